#include "jepsen/series/operations.h"

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <system_error>
#include <utility>

#include "jepsen/history/fault_window.h"

namespace ticketd::jepsen::series {

namespace {

constexpr std::chrono::seconds kStepTimeout(30);
/// The clients get at least this many numbers before, during and after the time that is lost.
constexpr std::size_t kNumbersPerStep = 30;
constexpr std::size_t kPausedAnswersMin = 5, kBatchesPerMix = 4;
/// The ranges of one step exceed the shortest distance of a recovery, so only an estimate skips
/// them.
constexpr std::uint64_t kRangesPerStep = 2, kIdsPerRange = 600'000;
constexpr const char* kBusySequence = "ranges";
constexpr const char* kQuietSequence = "singles";

template <class Ready>
Status wait_until(const std::string& what, Ready ready) {
  if (jepsen::wait_until(kStepTimeout, ready)) return {};
  return Error{"timed out waiting until " + what};
}

}  // namespace

std::filesystem::path install(const std::filesystem::path& program, const RunOptions& run) {
  std::filesystem::path link = run.directory / "ticketd";
  std::error_code error;  // starting a node reports a missing link
  std::filesystem::remove(link, error);
  std::filesystem::create_symlink(std::filesystem::absolute(program), link, error);
  return link;
}

OperatedWorkload::OperatedWorkload(const Plugin& plugin, const ClientSetup& setup,
                                   Operations operations)
    : Workload(plugin, setup),
      run_(setup.options),
      cluster_(setup.cluster),
      operations_(std::move(operations)),
      survivors_(setup.options.seed) {}

Status OperatedWorkload::start(std::chrono::milliseconds timeout) {
  Status started = Workload::start(timeout);
  return started && !operations_.upgrade_from.empty() ? upgrade() : started;
}

void OperatedWorkload::fault(const std::string& name, const std::string& what) {
  Workload::fault(name, what);
  if (name.starts_with(kEndFault) && !operations_.disasters.empty()) next_disaster();
}

void OperatedWorkload::wind_down() {
  while (disasters_begun_ < operations_.disasters.size()) next_disaster();
  if (Status sent = wait_for_batches(); !sent) add_failure(sent.error().message);
  Workload::wind_down();
}

// --- Upgrade -------------------------------------------------------------------------------------

Status OperatedWorkload::upgrade() {
  announce(std::string(kBeginFault) + "upgrade", "from " + operations_.upgrade_from.string());
  install(run_.program, run_);
  for (std::uint32_t node = 1; node <= cluster_.size(); ++node) {
    // Let the clients try each mix of old and new nodes.
    if (Status tried = wait_for_more_batches(); !tried) return tried;
    if (cluster_.stop(node) != Ending{}) {
      return Error{"node " + std::to_string(node) + " did not exit cleanly; see " +
                   cluster_.log(node).string()};
    }
    if (Status started = cluster_.start(node); !started) return started;
    if (Status joined = cluster_.wait_all_voters(kStepTimeout); !joined) return joined;
  }
  if (Status tried = wait_for_more_batches(); !tried) return tried;
  if (Status activated = command_at(1, {"upgrade"}); !activated) return activated;
  announce(std::string(kEndFault) + "upgrade", "the new log format is active");
  if (Status sent = wait_for_batches(); !sent) return sent;
  return issue_numbers(1, {});
}

// --- Disasters -----------------------------------------------------------------------------------

void OperatedWorkload::next_disaster() {
  const std::string& name =
      operations_.disasters[disasters_begun_++ % operations_.disasters.size()];
  if (has_failed_) return;
  const auto survivor = static_cast<std::uint32_t>(survivors_.between(1, cluster_.size()));
  Status done = issue_numbers(survivor, {kBusySequence});
  if (done) {
    announce(std::string(kBeginFault) + name, "on node " + std::to_string(survivor));
    done = name == kRecover ? recover(survivor) : restore(survivor);
  }
  if (done) done = resume(survivor);
  if (done) {
    announce(std::string(kEndFault) + name, "the series is resumed");
    done = issue_numbers(survivor, {kBusySequence, lost_sequence()});
  }
  has_failed_ = !done;
  if (has_failed_) add_failure(name + ": " + done.error().message);
}

Status OperatedWorkload::recover(std::uint32_t survivor) {
  // The checker relies on everything that was answered before the disaster began.
  std::uint64_t applied = 0;
  for (std::uint32_t node = 1; node <= cluster_.size(); ++node) {
    const auto status = cluster_.status(node, kStepTimeout);
    if (!status) return Error{"node " + std::to_string(node) + " does not answer"};
    applied = std::max(applied, status->applied_index);
  }
  Status safe = wait_until("the survivor has caught up", [&] {
    const auto status = cluster_.status(survivor);
    return status && status->applied_index >= applied;
  });
  if (!safe) return safe;
  cluster_.kill(survivor);
  if (Status destroyed = destroy(kRecover, survivor); !destroyed) return destroyed;
  return rebuild(survivor, {"recover", "--forward", "clock"});
}

Status OperatedWorkload::restore(std::uint32_t survivor) {
  const std::string backup = (run_.directory / "backup").string();
  if (Status saved = command_at(survivor, {"backup", backup}); !saved) return saved;
  if (Status destroyed = destroy(kRestore, 0); !destroyed) return destroyed;
  const std::string id = std::to_string(survivor);
  return rebuild(survivor, {"restore", backup, "--id", id, "--forward", "clock"});
}

Status OperatedWorkload::destroy(std::string_view disaster, std::uint32_t spared) {
  const std::uint32_t running = spared % cluster_.size() + 1;
  Status issued = issue_numbers(running, {kBusySequence, lost_sequence()});
  if (!issued) return issued;
  for (std::uint32_t node = 1; node <= cluster_.size(); ++node) cluster_.kill(node);
  wait_for_answers();
  announce(std::string(disaster), "all nodes are down");
  for (std::uint32_t node = 1; node <= cluster_.size(); ++node) {
    if (node != spared) cluster_.wipe(node);
  }
  return {};
}

Status OperatedWorkload::resume(std::uint32_t survivor) {
  const std::size_t enough = paused_answers() + kPausedAnswersMin;
  if (Status started = cluster_.start(survivor); !started) return started;
  cluster_.wait_responsive(survivor);
  for (std::uint32_t node = 1; node <= cluster_.size(); ++node) {
    if (node == survivor) continue;
    if (Status joined = cluster_.join(node, survivor); !joined) return joined;
  }
  if (Status joined = cluster_.wait_all_voters(kStepTimeout); !joined) return joined;
  Status paused = wait_until("the series is paused", [&] { return paused_answers() >= enough; });
  if (!paused) return paused;
  if (has_new_format()) {  // the disaster may have lost it
    Status repeated =
        command_at(survivor, {"series", "reformat", kDatedSeriesName, "--format", kNewDatedFormat});
    if (!repeated) return repeated;
  }
  for (const bool dated : {false, true}) {
    if (dated && !is_dated_declared()) continue;
    const std::string name = dated ? kDatedSeriesName : kSeriesName;
    const std::string list = (run_.directory / (name + ".tsv")).string();
    std::ofstream file(list);
    if (!(file << stored_list(dated) << std::flush)) return Error{"cannot write " + list};
    // The list may lack the last number of a period, if its take had an unknown outcome.
    Status resumed = command_at(survivor, {"series", "resume", name, list, "--yes"});
    if (!resumed) return resumed;
  }
  return command_at(survivor, {"series", "resume", "--all"});
}

// --- Helpers -------------------------------------------------------------------------------------

Status OperatedWorkload::command(const std::vector<std::string>& arguments) {
  const auto done = cluster_.command(arguments, kStepTimeout);
  if (!done) return done.error();
  if (done->ending == Ending{}) return {};
  return Error{"`ticketd " + arguments.front() + "` failed: " + done->output};
}

Status OperatedWorkload::command_at(std::uint32_t node, std::vector<std::string> arguments) {
  arguments.insert(arguments.end(), {"--peer", to_string(cluster_.peer(node))});
  return command(arguments);
}

Status OperatedWorkload::rebuild(std::uint32_t node, std::vector<std::string> arguments) {
  const Address peer = cluster_.peer(node);
  arguments.insert(arguments.end(), {"--yes", "--path", cluster_.data(node).string(), "--host",
                                     peer.host, "--raft-port", std::to_string(peer.port)});
  // The command runs without the shim, so a later power cut must not undo older writes.
  if (NodeShim* const node_shim = cluster_.shim(node)) node_shim->forget();
  return command(arguments);
}

Status OperatedWorkload::issue_numbers(std::uint32_t node,
                                       const std::vector<std::string>& sequences) {
  const std::size_t enough = stored() + kNumbersPerStep;
  if (Status taken = take_ids(node, kQuietSequence, 1); !taken) return taken;
  for (const std::string& sequence : sequences) {
    for (std::uint64_t i = 0; i < kRangesPerStep; ++i) {
      if (Status taken = take_ids(node, sequence, kIdsPerRange); !taken) return taken;
    }
  }
  return wait_until("clients get new numbers", [&] { return stored() >= enough; });
}

Status OperatedWorkload::take_ids(std::uint32_t node, const std::string& sequence,
                                  std::uint64_t count) {
  std::string output;
  const Status taken = wait_until("the sequence " + sequence + " issues ids", [&] {
    const auto done = cluster_.command({"next", sequence, "--count", std::to_string(count),
                                        "--peer", to_string(cluster_.peer(node))},
                                       kStepTimeout);
    output = done ? done->output : done.error().message;
    return done && done->ending == Ending{};
  });
  if (!taken) return Error{taken.error().message + ": " + output};
  return ids_.add(sequence, count, output);
}

std::string OperatedWorkload::lost_sequence() const {
  return "lost-" + std::to_string(disasters_begun_);
}

Status OperatedWorkload::wait_for_more_batches() {
  const std::size_t enough = batches() + kBatchesPerMix;
  return wait_until("more batches succeed", [&] { return batches() >= enough; });
}

Status OperatedWorkload::wait_for_batches() {
  return wait_until("a batch succeeds over each protocol", [&] { return has_batches(); });
}

void OperatedWorkload::announce(const std::string& event, const std::string& what) {
  recorder().fault(event, what);
  std::printf("%s: %s\n", event.c_str(), what.c_str());
}

}  // namespace ticketd::jepsen::series
