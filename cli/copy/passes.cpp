// Runs the passes over the source's tree. Each pass ends by advancing the counters for sequential
// names, and by deleting extra nodes at the target.
#include <algorithm>
#include <iterator>
#include <thread>
#include <utility>

#include "base/text/format.h"
#include "cli/copy/copier.h"

namespace ticketd::copy {

namespace {

/// Number of nodes per batch. It is large, because each batch takes several round trips to servers
/// that may be busy.
constexpr std::size_t kAtOnce = 5'000;
constexpr std::chrono::milliseconds kNap{100};
/// Minimum pause between two scans of a source that has no persistent watches. After a slow scan,
/// the pause is kPauses times as long as the scan.
constexpr std::chrono::seconds kBetweenPasses{1};
constexpr int kPauses = 3;
/// After saving the list of copied nodes, wait this many times as long as the save took before
/// saving again.
constexpr int kSavePauses = 100;
/// Maximum size of a use_up() request, which advances a counter by creating and deleting children.
constexpr std::size_t kRequestBytes = 800'000;
constexpr std::size_t kPairBytes = 120;

bool is_within(const std::string& path, const std::string& top) {
  return top == "/" || path == top || path.starts_with(top + "/");
}

}  // namespace

Status Copier::run() {
  Result<Record> record = Record::open(options_.record);
  if (!record) return record.error();
  record_ = *std::move(record);
  Status done = options_.follow ? follow() : copy_all();
  // Save the record even after a failure, so that the next run knows which nodes were copied.
  if (!options_.dry_run && keeps_record()) {
    if (Status saved = record_->save(); !saved && done) done = saved;
  }
  from_.close();
  to_.close();
  return done;
}

Status Copier::copy_all() {
  report_.compared = report_.unchanged = report_.ephemeral = report_.only_at_target =
      report_.failed = 0;
  report_.failures.clear();
  already_existed_.clear();
  extras_.clear();
  behind_.clear();
  found_ = 0;
  // Sync both servers first, because either may be a follower that lags behind its leader.
  const Result<Answers> synced = ask_both({client::sync("/")}, {client::sync("/")});
  if (!synced) return synced.error();
  const Result<Answer> top = from_.ask(get_stat(options_.top));
  if (!top) return top.error();
  if (top->code == kNoNode) return Error{"the source has no node " + options_.top};
  if (Status copied = copy_parents(); !copied) return copied;
  waiting_ = {options_.top};
  if (Status done = copy_queued(Reach::kAll); !done) return done;
  ++report_.passes;
  if (on_progress_) on_progress_(report_);
  return {};
}

Status Copier::copy_parents() {
  for (std::size_t end = options_.top.find('/', 1); end != std::string::npos;
       end = options_.top.find('/', end + 1)) {
    const std::string path = options_.top.substr(0, end);
    const Result<Answer> there = to_.ask(get_stat(path));
    if (!there) return there.error();
    if (there->code != kNoNode) continue;
    if (Status copied = scan({path}, Reach::kNone); !copied) return copied;
  }
  return {};
}

Status Copier::copy_queued(Reach reach) {
  while (!waiting_.empty()) {
    if (is_stopped()) return Error{"interrupted: nodes copied so far are kept"};
    // Take nodes from the end (depth first), which keeps waiting_ short, however large the tree is.
    const std::size_t count = std::min(waiting_.size(), kAtOnce);
    const auto from = waiting_.end() - static_cast<std::ptrdiff_t>(count);
    std::vector<std::string> paths(std::make_move_iterator(from),
                                   std::make_move_iterator(waiting_.end()));
    waiting_.erase(from, waiting_.end());
    std::sort(paths.begin(), paths.end());  // parents first
    if (Status scanned = scan(paths, reach); !scanned) return scanned;
  }
  if (reach == Reach::kAll && found_ == 0 && !extras_.empty() &&
      options_.removal != Removal::kNothing) {
    return Error{
        formatted("the source has no node below {}, so nothing was deleted at the target, as a "
                  "precaution. Check that the source is correct",
                  options_.top)};
  }
  if (Status advanced = advance_counters(); !advanced) return advanced;
  return remove_extras();
}

// --- Counters ------------------------------------------------------------------------------------

/// Call this after copying the nodes, because creating nodes changes the counters.
Status Copier::advance_counters() {
  const std::vector<Behind> behind = std::exchange(behind_, {});
  if (options_.dry_run) return {};
  for (std::size_t begin = 0; begin < behind.size(); begin += kAtOnce) {
    const std::size_t end = std::min(begin + kAtOnce, behind.size());
    std::vector<Request> requests;
    for (std::size_t i = begin; i < end; ++i) requests.push_back(get_stat(behind[i].path));
    const Result<std::vector<Answer>> answers = to_.ask(requests);
    if (!answers) return answers.error();
    requests.clear();
    std::vector<const Behind*> asked;
    for (std::size_t i = begin; i < end; ++i) {
      const Answer& answer = (*answers)[i - begin];
      const std::optional<Stat> stat = answer.code == kOk ? read_stat(answer.body) : std::nullopt;
      if (!stat || children_created(*stat) >= behind[i].number) continue;
      // Leave the counter of an empty container at 0. With a higher counter, the server would
      // assume that the container's last child was removed, and would delete the container.
      if (stat->children == 0 && kind_of(behind[i].path, options_.kinds).container) continue;
      if (!advances_) {
        // Test whether the target supports the Advance request, a ticketd extension. A permission
        // error also shows that the target knows the request.
        const Result<Answer> tried = to_.ask(copy::advance("/", 0));
        if (!tried) return tried.error();
        advances_ = tried->code == kOk || tried->code == kNoAuth;
      }
      if (*advances_) {
        requests.push_back(copy::advance(behind[i].path, behind[i].number));
        asked.push_back(&behind[i]);
      } else if (Status used = use_up_names(behind[i], children_created(*stat)); !used) {
        return used;
      }
    }
    const Result<std::vector<Answer>> advanced = to_.ask(requests);
    if (!advanced) return advanced.error();
    for (std::size_t i = 0; i < asked.size(); ++i) {
      const std::int32_t code = (*advanced)[i].code;
      if (code == kOk)
        ++report_.advanced;
      else
        fail(asked[i]->path,
             "cannot advance the counter for sequential names: the target returned " +
                 describe_code(code));
    }
  }
  return {};
}

/// Advances a counter on a ZooKeeper server by creating and deleting children. ZooKeeper has no
/// request that sets the counter directly.
Status Copier::use_up_names(const Behind& behind, std::uint32_t known) {
  const auto most =
      static_cast<std::uint32_t>(kRequestBytes / (kPairBytes + 2 * behind.path.size()));
  for (std::uint32_t left = behind.number - known; left > 0;) {
    const std::uint32_t times = std::min(left, std::max<std::uint32_t>(most, 1));
    const Result<Answer> answer = to_.ask(use_up(behind.path, times));
    if (!answer) return answer.error();
    if (answer->code != kOk || !is_done(answer->body)) {
      fail(behind.path,
           "cannot advance the counter for sequential names: the target does not allow creating "
           "and deleting a child");
      return {};
    }
    left -= times;
  }
  ++report_.advanced;
  return {};
}

// --- Deletions -----------------------------------------------------------------------------------

/// Checks `paths` at the source again, and returns those that are still missing there.
Result<std::vector<std::string>> Copier::gone_at_source(const std::vector<std::string>& paths) {
  std::vector<Request> requests;
  requests.reserve(paths.size());
  for (const std::string& path : paths) requests.push_back(get_stat(path));
  const Result<std::vector<Answer>> answers = from_.ask(requests);
  if (!answers) return answers.error();
  std::vector<std::string> gone;
  for (std::size_t i = 0; i < paths.size(); ++i) {
    const Answer& answer = (*answers)[i];
    const std::optional<Stat> stat = answer.code == kOk ? read_stat(answer.body) : std::nullopt;
    if (answer.code == kNoNode || (stat && stat->owner != 0)) gone.push_back(paths[i]);
  }
  return gone;
}

Status Copier::remove_extras() {
  const std::vector<std::string> extras = std::exchange(extras_, {});
  if (options_.removal == Removal::kNothing) {
    report_.only_at_target += extras.size();
    return {};
  }
  const Result<std::vector<std::string>> gone = gone_at_source(extras);
  if (!gone) return gone.error();
  const Result<std::vector<Found>> found = find_all(to_, *gone);
  if (!found) return found.error();
  const std::vector<std::string> paths = removable(*found, [&](const Found& each) {
    return options_.removal == Removal::kAll || record_->has(each.path);
  });
  report_.only_at_target += found->size() - paths.size();
  if (options_.dry_run) {
    report_.deleted += paths.size();
    return {};
  }
  for (std::size_t begin = 0; begin < paths.size(); begin += kAtOnce) {
    const std::size_t end = std::min(begin + kAtOnce, paths.size());
    std::vector<Request> requests;
    for (std::size_t i = begin; i < end; ++i) requests.push_back(client::remove(paths[i]));
    const Result<std::vector<Answer>> answers = to_.ask(requests);
    if (!answers) return answers.error();
    for (std::size_t i = begin; i < end; ++i) {
      const std::int32_t code = (*answers)[i - begin].code;
      if (code == kOk) ++report_.deleted;
      if (code == kOk || code == kNoNode) {
        record_->remove(paths[i]);
        record_is_dirty_ = true;
      } else {
        fail(paths[i], "not deleted: the target returned " + describe_code(code));
      }
    }
  }
  return {};
}

// --- Following -----------------------------------------------------------------------------------

Status Copier::follow() {
  bool watches = true;
  std::optional<std::uint64_t> watched_on;
  while (!is_stopped()) {
    if (Status saved = save_deletions(); !saved) return saved;
    const auto began = Clock::now();
    if (watches && from_.connects() != watched_on) {
      const Result<Answer> watched = from_.ask(watch_all(options_.top));
      if (!watched) return watched.error();
      watches = watched->code == kOk;
      watched_on = from_.connects();
    } else if (watches) {
      if (Status copied = copy_changed(); !copied && !is_stopped()) return copied;
      continue;
    }
    if (Status copied = copy_all(); !copied) {
      if (is_stopped()) break;
      return copied;
    }
    const auto next =
        Clock::now() + std::max<Clock::duration>(kBetweenPasses, kPauses * (Clock::now() - began));
    const bool rests = !watches || from_.connects() != watched_on;
    while (rests && !is_stopped() && Clock::now() < next) std::this_thread::sleep_for(kNap);
  }
  finishing_ = true;
  return copy_all();
}

/// Saves the list of copied nodes soon after deletions, in case this process is killed. A deleted
/// path must not stay in the list: if somebody creates a new node there, the next run with
/// `--delete copied` would delete it.
Status Copier::save_deletions() {
  const auto began = Clock::now();
  if (!record_is_dirty_ || began < next_save_) return {};
  Status saved = record_->save();
  record_is_dirty_ = false;
  next_save_ = Clock::now() + kSavePauses * (Clock::now() - began);
  return saved;
}

Status Copier::copy_changed() {
  if (Status heard = from_.listen(Clock::now() + kBetweenPasses); !heard) return heard;
  if (const Result<Answer> alive = to_.ask(Request{jute::Op::kPing}); !alive) return alive.error();
  std::set<std::string> paths;
  for (const std::string& path : from_.take_changed()) {
    // Also copy the parent. If the node was created or deleted, the parent's children and counter
    // have changed.
    const std::string above = path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
    for (const std::string& each : {above, path}) {
      const bool is_system = is_within(each, "/zookeeper");
      if (is_within(each, options_.top) && !is_system) paths.insert(each);
    }
  }
  already_existed_.clear();
  // In reverse order, because copy_queued() takes nodes from the end, and parents must come first.
  waiting_.assign(paths.rbegin(), paths.rend());
  return copy_queued(Reach::kNew);
}

}  // namespace ticketd::copy
