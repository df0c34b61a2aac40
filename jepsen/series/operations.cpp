#include "jepsen/series/operations.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <functional>
#include <iterator>
#include <system_error>
#include <utility>

#include "base/text/format.h"
#include "jepsen/history/fault_window.h"

namespace ticketd::jepsen::series {

namespace {

constexpr std::chrono::seconds kStepTimeout(30);
/// The clients get at least this many numbers before, during and after the time that is lost.
constexpr std::size_t kNumbersPerStep = 30;
constexpr std::size_t kPausedAnswersMin = 5, kBatchesPerMix = 4;
/// The ranges of one step have over a million ids, so a jump by a small distance repeats some.
constexpr std::uint64_t kRangesPerStep = 2, kIdsPerRange = 600'000;
constexpr const char* kBusySequence = "ranges";
constexpr const char* kQuietSequence = "singles";

Status wait_until(const std::string& what, const std::function<bool()>& ready) {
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
      setup_(setup),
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
    if (Status stopped = stop(node); !stopped) return stopped;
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
  const Loss loss = name == kRestore ? Loss::kSinceBackup : Loss::kEndOfLog;
  Status done = issue_numbers(survivor, {kBusySequence});
  if (done) {
    done =
        name == kReturn ? replace_and_return(survivor) : replace(loss, survivor, cluster_.size());
  }
  has_failed_ = !done;
  if (has_failed_) add_failure(name + ": " + done.error().message);
}

Status OperatedWorkload::replace(Loss loss, std::uint32_t survivor, std::uint32_t size) {
  const bool restores = loss == Loss::kSinceBackup;
  const std::string name(restores ? kRestore : kRecover), id = std::to_string(survivor);
  announce(std::string(kBeginFault) + name, "on node " + id);
  Status failed = restores                  ? fail_after_backup(survivor)
                  : loss == Loss::kEndOfLog ? fail_after_survivor(survivor)
                                            : fail_before_leader(survivor);
  if (!failed) return failed;
  wait_for_answers();
  announce(name, "all nodes are down");
  // The command would read data directories next to its own, which a failed site does not offer.
  for (const std::uint32_t node : nodes_from(survivor + size, cluster_.size() - size)) {
    std::filesystem::create_directories(failed_disk(node).parent_path());
    std::filesystem::rename(cluster_.data(node), failed_disk(node));
  }
  const Nodes joining = nodes_from(survivor + 1, size - 1);
  for (const std::uint32_t node : joining) cluster_.wipe(node);
  if (restores) cluster_.wipe(survivor);
  std::vector<std::string> arguments{name, "--forward", "clock"};
  if (restores) arguments.insert(arguments.end(), {backup_file(), "--id", id});
  if (Status rebuilt = change_data(survivor, arguments); !rebuilt) return rebuilt;

  if (Status started = cluster_.start(survivor); !started) return started;
  cluster_.wait_responsive(survivor);
  for (const std::uint32_t node : joining) {
    if (Status joined = cluster_.join(node, survivor); !joined) return joined;
  }
  Status joined = size == cluster_.size()
                      ? cluster_.wait_all_voters(kStepTimeout)
                      : cluster_.wait_voters(size, Cluster::Clock::now() + kStepTimeout);
  if (!joined) return joined;
  if (Status resumed = resume(survivor); !resumed) return resumed;
  announce(std::string(kEndFault) + name, "the series is resumed");
  return issue_numbers(survivor, {kBusySequence, lost_sequence()});
}

Status OperatedWorkload::fail_after_survivor(std::uint32_t survivor) {
  // The checker relies on everything that was answered before the disaster began.
  std::uint64_t applied = 0;
  for (std::uint32_t node = 1; node <= cluster_.size(); ++node) {
    const auto status = cluster_.status(node, kStepTimeout);
    if (!status) return Error{formatted("node {} does not answer", node)};
    applied = std::max(applied, status->applied_index);
  }
  Status safe = wait_until("the survivor has caught up", [&] {
    const auto status = cluster_.status(survivor);
    return status && status->applied_index >= applied;
  });
  if (!safe) return safe;
  cluster_.kill(survivor);
  return issue_and_fail(survivor % cluster_.size() + 1);
}

Status OperatedWorkload::fail_after_backup(std::uint32_t survivor) {
  Status saved = command_at(survivor, {"backup", backup_file()});
  return saved ? issue_and_fail(survivor) : saved;
}

/// No other node has an entry that the leader lacks.
Status OperatedWorkload::fail_before_leader(std::uint32_t survivor) {
  Status leads = wait_until("the survivor leads", [&] {
    if (const auto status = cluster_.status(survivor); status && status->leads) return true;
    static_cast<void>(command_at(survivor, {"transfer", std::to_string(survivor)}));
    return false;
  });
  if (!leads) return leads;
  for (const std::uint32_t node : nodes_from(survivor + 1, cluster_.size() - 1)) {
    cluster_.kill(node);
  }
  return stop(survivor);
}

Status OperatedWorkload::issue_and_fail(std::uint32_t node) {
  if (Status issued = issue_numbers(node, {kBusySequence, lost_sequence()}); !issued) return issued;
  for (const std::uint32_t each : nodes_from(1, cluster_.size())) cluster_.kill(each);
  return {};
}

Status OperatedWorkload::resume(std::uint32_t node, bool is_after_keep) {
  const std::size_t enough = paused_answers() + kPausedAnswersMin;
  Status paused = wait_until("the series is paused", [&] { return paused_answers() >= enough; });
  if (!paused) return paused;
  if (has_new_format()) {  // the disaster may have lost it
    Status repeated =
        command_at(node, {"series", "reformat", kDatedSeriesName, "--format", kNewDatedFormat});
    if (!repeated) return repeated;
  }
  for (const bool dated : {false, true}) {
    if (dated && !is_dated_declared()) continue;
    const std::string name = dated ? kDatedSeriesName : kSeriesName;
    const std::string list = (run_.directory / (name + ".tsv")).string();
    std::ofstream file(list);
    if (!(file << stored_list(dated) << std::flush)) return Error{"cannot write " + list};
    // The list may lack the last number of a period, if its take had an unknown outcome.
    std::vector<std::string> words{"series", "resume", name, list, "--yes"};
    if (is_after_keep) words.emplace_back("--never-used");
    if (Status resumed = command_at(node, words); !resumed) return resumed;
  }
  return command_at(node, {"series", "resume", "--all"});
}

// --- A replaced site returns ---------------------------------------------------------------------

Status OperatedWorkload::replace_and_return(std::uint32_t survivor) {
  constexpr Loss kLosses[] = {Loss::kNothing, Loss::kEndOfLog, Loss::kSinceBackup};
  const Loss loss = kLosses[(run_.seed + returns_begun_++) % std::size(kLosses)];
  // The old site has a majority of the old members, so only the fence keeps it from serving.
  const std::uint32_t size = (cluster_.size() - 1) / 2;
  const Nodes new_site = nodes_from(survivor, size),
              old_site = nodes_from(survivor + size, cluster_.size() - size);
  const SiteClients clients(setup_, recorder(),
                            [this](std::string message) { add_failure(std::move(message)); });
  const auto wait_for_ids_and_locks = [&clients](const Nodes& nodes) {
    return wait_until(node_names(nodes) + " serve ids and locks", clients.expect_answers(nodes));
  };
  Status done = wait_for_ids_and_locks(old_site);
  if (done) done = replace(loss, survivor, size);
  if (done) done = wait_for_ids_and_locks(new_site);
  if (done) done = start_old_site(old_site, clients);
  if (done) done = wait_for_ids_and_locks(new_site);
  if (done && loss != Loss::kNothing) done = keep(new_site);
  if (done) done = issue_numbers(survivor, {kBusySequence});
  if (done) done = drop_and_join(old_site, survivor);
  if (done) done = wait_for_ids_and_locks(nodes_from(1, cluster_.size()));
  if (done) announce(std::string(kEndFault).append(kReturn), "all nodes are voters");
  return done;
}

Status OperatedWorkload::start_old_site(const Nodes& old_site, const SiteClients& clients) {
  announce(std::string(kBeginFault).append(kReturn), node_names(old_site));
  for (const std::uint32_t node : old_site) {
    std::filesystem::rename(failed_disk(node), cluster_.data(node));
    if (Status started = cluster_.start(node); !started) return started;
    if (survivors_.chance(1, 2)) cluster_.wait_responsive(node);
  }
  const auto leads = [this](std::uint32_t node) {
    const auto status = cluster_.status(node);
    return status && status->leads;
  };
  Status done =
      wait_until("the old site has a leader", [&] { return std::ranges::any_of(old_site, leads); });
  if (done) done = wait_until("the old site answers", clients.expect_answers(old_site));
  return done ? wait_until_fenced(old_site) : done;
}

Status OperatedWorkload::keep(const Nodes& new_site) {
  if (Status fenced = wait_until_fenced(new_site); !fenced) return fenced;
  const std::string name(kKeep);
  announce(std::string(kBeginFault) + name, "on " + node_names(new_site));
  announce(name, "the series are fenced");
  if (Status kept = command_at(new_site.back(), {name, "--yes"}); !kept) return kept;
  announce(std::string(kHealedFault) + name, "the series are paused");
  if (Status resumed = resume(new_site.front(), true); !resumed) return resumed;
  announce(std::string(kEndFault) + name, "the series is resumed");
  return {};
}

Status OperatedWorkload::drop_and_join(const Nodes& old_site, std::uint32_t contact) {
  const std::filesystem::path backup = failed_disk(old_site.front()).replace_filename("backup");
  if (Status saved = command_at(old_site.front(), {"backup", backup}); !saved) return saved;
  std::filesystem::remove(backup);
  for (const std::uint32_t node : old_site) {
    if (Status stopped = stop(node); !stopped) return stopped;
    if (Status dropped = change_data(node, {"drop"}); !dropped) return dropped;
  }
  announce(std::string(kHealedFault).append(kReturn), "the old site is dropped");
  for (const std::uint32_t node : old_site) {
    if (Status joined = cluster_.join(node, contact); !joined) return joined;
  }
  return cluster_.wait_all_voters(kStepTimeout);
}

Status OperatedWorkload::wait_until_fenced(const Nodes& site) {
  for (const std::uint32_t node : site) {
    const std::size_t before = fenced_answers(node);
    Status fenced = wait_until("the series are fenced at " + node_names({node}),
                               [&] { return fenced_answers(node) > before; });
    if (!fenced) return fenced;
  }
  return {};
}

std::filesystem::path OperatedWorkload::failed_disk(std::uint32_t node) const {
  return run_.directory / "failed" / "site" / cluster_.data(node).filename();
}

// --- Helpers -------------------------------------------------------------------------------------

Nodes OperatedWorkload::nodes_from(std::uint32_t first, std::uint32_t count) const {
  Nodes nodes(count);
  for (std::uint32_t at = 0; at < count; ++at) nodes[at] = (first + at - 1) % cluster_.size() + 1;
  return nodes;
}

Status OperatedWorkload::stop(std::uint32_t node) {
  if (cluster_.stop(node) == Ending{}) return {};
  return Error{formatted("{} did not exit cleanly; see {}", node_names({node}),
                         cluster_.log(node).string())};
}

Status OperatedWorkload::command(const std::vector<std::string>& arguments) {
  const auto done = cluster_.command(arguments, kStepTimeout);
  if (!done) return done.error();
  if (done->ending == Ending{}) return {};
  return Error{formatted("`ticketd {}` failed: {}", arguments.front(), done->output)};
}

Status OperatedWorkload::command_at(std::uint32_t node, std::vector<std::string> arguments) {
  arguments.insert(arguments.end(), {"--peer", to_string(cluster_.peer(node))});
  return command(arguments);
}

Status OperatedWorkload::change_data(std::uint32_t node, std::vector<std::string> arguments) {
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
  const Status taken = wait_until(formatted("the sequence {} issues ids", sequence), [&] {
    const auto done = cluster_.command({"next", sequence, "--count", std::to_string(count),
                                        "--peer", to_string(cluster_.peer(node))},
                                       kStepTimeout);
    output = done ? done->output : done.error().message;
    return done && done->ending == Ending{};
  });
  if (!taken) return Error{taken.error().message + ": " + output};
  if (Status added = ids_.add(sequence, count, output); !added) return added;
  // `--forward clock` protects only sequences that have not outrun the clock.
  return wait_until("the clock has passed the sequence " + sequence, [&] {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return std::cmp_greater(now / std::chrono::microseconds(1), ids_.last(sequence));
  });
}

std::string OperatedWorkload::lost_sequence() const {
  return formatted("lost-{}", disasters_begun_);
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
