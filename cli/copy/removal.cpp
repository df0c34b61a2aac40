#include "cli/copy/removal.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <unordered_map>
#include <utility>

#include "base/text/format.h"
#include "store/files/file.h"

namespace ticketd::copy {

namespace {

constexpr std::size_t kRemovedAtOnce = 1'000;
constexpr const char* kFirstLine = "nodes that `ticketd copy-tree` has seen at its source";

std::string parent_of(const std::string& path) {
  return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
}

}  // namespace

Result<std::vector<Found>> find_all(Session& session, std::vector<std::string> tops) {
  std::vector<Found> found;
  while (!tops.empty()) {
    const auto from =
        tops.end() - static_cast<std::ptrdiff_t>(std::min(tops.size(), kRemovedAtOnce));
    const std::vector<std::string> paths(std::make_move_iterator(from),
                                         std::make_move_iterator(tops.end()));
    tops.erase(from, tops.end());
    std::vector<Request> requests;
    for (const std::string& path : paths) {
      requests.push_back(get_stat(path));
      requests.push_back(get_children(path));
    }
    const Result<std::vector<Answer>> answers = session.ask(requests);
    if (!answers) return answers.error();
    for (std::size_t i = 0; i < paths.size(); ++i) {
      const Answer& told = (*answers)[2 * i];
      const auto stat = told.code == kOk ? read_stat(told.body) : std::nullopt;
      if (!stat) continue;  // deleted meanwhile
      found.push_back({paths[i], stat->children, stat->owner != 0});
      const Answer& listed = (*answers)[2 * i + 1];
      const auto names = listed.code == kOk ? read_children(listed.body) : std::nullopt;
      if (!names) continue;  // the children are unknown, so this subtree is not deleted
      for (const std::string& name : *names) tops.push_back(paths[i] + "/" + name);
    }
  }
  return found;
}

std::vector<std::string> removable(const std::vector<Found>& found,
                                   const std::function<bool(const Found&)>& may_delete) {
  std::vector<std::string> paths;
  std::unordered_map<std::string, std::int32_t> gone;
  for (auto each = found.rbegin(); each != found.rend(); ++each) {
    if (each->ephemeral || !may_delete(*each) || gone[each->path] != each->children) continue;
    ++gone[parent_of(each->path)];
    paths.push_back(each->path);
  }
  return paths;
}

// --- The record ----------------------------------------------------------------------------------

Result<Record> Record::open(std::string file) {
  Record record(std::move(file));
  if (record.file_.empty()) return record;
  std::ifstream in(record.file_);
  if (!in) {
    if (errno == ENOENT) return record;
    return Error{formatted("cannot read {}: {}", record.file_, std::strerror(errno))};
  }
  std::string line;
  if (!std::getline(in, line) || line != kFirstLine) {
    return Error{record.file_ + " was not written by copy-tree: choose another file"};
  }
  while (std::getline(in, line)) record.add(line);
  if (in.bad()) return Error{"cannot read " + record.file_};
  return record;
}

Status Record::save() const {
  if (file_.empty()) return {};
  std::string text = std::string(kFirstLine) + "\n";
  for (const std::string& path : paths_) {
    // Skip paths with a newline. Servers do not accept them anyway.
    if (!path.contains('\n')) text.append(path).append("\n");
  }
  const std::string next = file_ + ".new";
  Result<store::File> out = store::File::open(next, store::File::Mode::kCreate);
  if (!out) return out.error();
  if (Status written = out->write(0, text); !written) return written;
  // Sync before the rename. Otherwise a power failure might replace the old file with an empty one.
  if (Status synced = out->sync(); !synced) return synced;
  if (Status renamed = store::rename_file(next, file_); !renamed) return renamed;
  return store::sync_directory(std::filesystem::absolute(file_).parent_path());
}

}  // namespace ticketd::copy
