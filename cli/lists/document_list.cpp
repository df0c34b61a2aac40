#include "cli/lists/document_list.h"

#include <algorithm>
#include <utility>

#include "base/text/format.h"
#include "base/text/text_file.h"
#include "cli/console.h"
#include "cli/lists/documents/document_reader.h"
#include "cli/progress.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

Status check_series_exist(const DocumentList& list, const ListRules& rules) {
  if (rules.is_for_all && !list.other_series.empty()) {
    return Error{formatted(
        "the list has series that were not created: {}. Correct the names, or create each with {}",
        series::some_names(list.other_series),
        series::command_for("create", "NAME", "", " --format FORMAT"))};
  }
  return {};
}

Status add_file(const std::string& path, const ListRules& rules, bool is_one_of_several,
                DocumentList& list) {
  Result<TextFile> saved = TextFile::open_input(path, kDocumentListBytesMax);
  if (!saved) return saved.error();
  std::optional<Progress> progress(std::in_place);
  bool is_readable = true;
  const auto take = [&](std::size_t bytes) {
    Result<std::string> part = saved->read(bytes);
    is_readable = part.ok();
    progress->show("read", saved->bytes_read(), saved->size(), "bytes");
    return part;
  };
  list.files.push_back({path, saved->written_s()});
  Status read = add_documents(take, rules, is_one_of_several, list);
  if (read) read = check_series_exist(list, rules);
  progress.reset();
  const std::string in_file = "'" + path + "': ";
  if (!read) return is_readable ? Error{in_file + read.error().message} : read.error();
  for (const std::string& warning : std::exchange(list.warnings, {})) print_note(in_file + warning);
  return {};
}

}  // namespace

bool uses_details(const series::Outcome& shown) {
  const series::Summary& summary = shown.series.front();
  const auto has_details = [](const series::Period& period) {
    return period.contents.has_details();
  };
  return series::Numbering(summary.definition).needs_date() ||
         std::ranges::any_of(shown.periods, has_details);
}

std::string advice_for_lost_format(const std::string& name) {
  return ". If the recovery has lost a new format, first run " +
         series::command_for("reformat", name, "", " --format FORMAT");
}

void ListRules::add(const std::vector<series::Summary>& summaries) {
  for (const series::Summary& each : summaries) {
    numberings.try_emplace(each.name, each.definition, each.earlier);
  }
}

Result<DocumentList> parse_documents(std::string_view saved, const ListRules& rules) {
  DocumentList list;
  list.files.emplace_back();
  Status read = add_documents(ListText::source_of(saved), rules, false, list);
  if (read) read = check_series_exist(list, rules);
  if (!read) return read.error();
  return list;
}

Result<DocumentList> read_documents(const std::vector<std::string>& paths, const ListRules& rules) {
  DocumentList list;
  for (const std::string& path : paths) {
    for (const auto& [name, numbering] : rules.numberings) {
      if (paths.size() > 1) list.series[name].documents.begin_file(path);
    }
    if (Status read = add_file(path, rules, paths.size() > 1, list); !read) return read.error();
  }
  return list;
}

}  // namespace ticketd::cli
