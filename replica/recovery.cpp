#include "replica/recovery.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "replica/awaited_numbers.h"
#include "replica/contents.h"
#include "replica/members/lineage.h"
#include "replica/services.h"
#include "services/fence/state_machine.h"
#include "services/lock/encoding.h"
#include "services/lock/records.h"
#include "services/ticket/records.h"
#include "services/ticket/state_machine.h"
#include "services/timestamp/state_machine.h"
#include "services/tree/records.h"

namespace ticketd::replica {

namespace {

/// Maximum number of operations in one entry, which limits its size.
constexpr std::size_t kOperationsPerEntry = 1'000;
constexpr std::size_t kRecordsPerPage = 1'000;

/// Returns the highest number that a sequence without a record may have issued before an earlier
/// recovery, or nullopt if there was none. Nullopt compares as less than any number.
std::optional<std::uint64_t> last_of_unknown(const RecoveryPlan& plan) {
  if (!plan.was_recovered()) return std::nullopt;
  return plan.old_beginning - 1;
}

raft::Term last_term(const raft::Restored& restored) {
  return restored.term_starts.empty() ? restored.compacted.term : restored.term_starts.back().term;
}

/// Returns the newest configuration that lists the node, or nullptr if the node's removal is known
/// to be committed. An uncommitted removal is ignored, because it may never have reached another
/// node, and this node may be the only survivor.
const raft::Configuration* newest_with(raft::MemberId self, const raft::Restored& restored) {
  const raft::Index known = std::max(restored.hard_state.commit_index, restored.applied_index);
  for (auto at = restored.configurations.rbegin(); at != restored.configurations.rend(); ++at) {
    if (at->configuration.find(self) != nullptr) return &at->configuration;
    if (at->index <= known) break;
  }
  return nullptr;
}

/// Adds the series that only `other` knows, so that the operator is told to resume them. Returns
/// true if one of its series has more numbers.
bool include_series(std::vector<services::Record>& records, const RecoveryPlan& other) {
  const auto size = [](const services::Record& record) {
    const series::Counts counts = series::decode_record<series::StoredSeries>(record.value)->counts;
    return counts.issued + counts.voids + counts.lost;
  };
  std::map<std::string, std::uint64_t> sizes;
  for (const services::Record& record : records) {
    if (record.key.front() == series::kSeriesTag) sizes[record.key] = size(record);
  }
  bool is_ahead = false;
  for (const services::Record& record : other.records) {
    if (record.key.front() != series::kSeriesTag) continue;
    if (!sizes.contains(record.key)) records.push_back(record);
    is_ahead = is_ahead || size(record) > sizes[record.key];
  }
  return is_ahead;
}

/// Returns true if the record has a number above which the new cluster must continue.
bool has_last_number(const services::Record& record) {
  return record.key == lock::kNumberKey || record.key == tree::kTotalsKey ||
         record.key == timestamp::kBoundKey;
}

/// Included data may have timestamps although the plan's own data is older.
raft::LogFormat format_of_data(const RecoveryPlan& plan) {
  return std::max(plan.members.log_format(),
                  plan.uses_timestamps() ? raft::kTimestampsSince : raft::kOldestLogFormat);
}

/// Returns the last position up to which the log has every committed entry of its cluster. Entries
/// of a term that was not seen to commit do not count: a later leader may still commit other
/// entries of an earlier term in their place, and their mark would be lower.
fence::Mark covered_by(const raft::Restored& restored) {
  const raft::Index known = std::max(restored.hard_state.commit_index, restored.applied_index);
  fence::Mark mark{restored.compacted.term, restored.last_index};
  for (const raft::TermStart& start : restored.term_starts) {
    if (start.first <= known) mark.term = start.term;
    if (start.term > mark.term) return {mark.term, raft::Index(start.first.value - 1)};
  }
  return mark;
}

}  // namespace

std::vector<std::string> recovery_commands(const RecoveryPlan& plan, fence::Stop stopped,
                                           std::vector<fence::Acceptance> others) {
  std::vector<std::string> commands;
  ticket::Batch batch;
  batch.stamp_us = plan.stamp_us;
  for (const ticket::Found& found : plan.sequences) {
    batch.operations.push_back({ticket::Kind::kAdvance, found.sequence, {plan.moved(found)}, {}});
    if (batch.operations.size() == kOperationsPerEntry) {
      commands.push_back(ticket::encode(batch));
      batch.operations.clear();
    }
  }
  // Raise the start value of new sequences last. Otherwise the sequences that are created above
  // would start at the raised value instead of at their own, lower floor.
  batch.operations.push_back({ticket::Kind::kRaiseBeginning, "", {plan.beginning()}, {}});
  commands.push_back(ticket::encode(batch));
  std::vector<services::Record> records = plan.records;
  if (stopped == fence::Stop::kSeries) std::erase_if(records, std::not_fn(has_last_number));
  const services::Resumed now{plan.stamp_us, plan.clock_ms, format_of_data(plan)};
  for (const services::StateMachine* machine : machines().all()) {
    std::ranges::move(machine->recovery(records, now), std::back_inserter(commands));
  }
  std::ranges::move(commands_to_await(plan), std::back_inserter(commands));
  for (fence::Acceptance& other : others) {
    // For members of 2.0.0, the zero mark also accepts whatever a cluster of 1.3.0 does later.
    other.mark.index = std::max(other.mark.index, raft::Index(1));
  }
  fence::Decisions decisions{.accepted = plan.accepted};
  decisions.add({.accepted = std::move(others)});
  if (plan.raises_to_clock() && plan.floors.empty() && plan.unused_floors.empty()) {
    for (fence::Acceptance& each : decisions.accepted) each.has_jumped = true;
  }
  commands.push_back(fence::encode_command(decisions));
  return commands;
}

void for_each_record(const services::StateStore& state_store, std::string_view prefix,
                     const std::function<void(const services::Record&)>& visit) {
  services::Range range{std::string(prefix), "", kRecordsPerPage};
  while (true) {
    const std::vector<services::Record> page = state_store.list(range);
    for (const services::Record& record : page) visit(record);
    if (page.size() < range.limit) return;
    range.after = page.back().key;
  }
}

Status apply_rest(const store::Opened& opened, services::StateStore& state_store) {
  for (const raft::Entry& entry : opened.restored.entries) {
    if (entry.index <= state_store.position().index) continue;
    std::unique_ptr<services::Command> command;
    if (entry.type == raft::EntryType::kCommand) {
      auto decoded = machines().decode(entry.payload.view());
      if (!decoded) return decoded.error();
      command = *std::move(decoded);
    }
    state_store.apply(entry.index, entry.term, command.get());
  }
  return {};
}

std::uint64_t RecoveryPlan::moved(std::uint64_t last) const {
  if (raises_to_clock()) return std::max(last, clock_us());
  return last > kLastNumber - *forward ? kLastNumber : last + *forward;
}

std::uint64_t RecoveryPlan::moved(const ticket::Found& found) const {
  const auto floor = floors.find(found.sequence);
  return floor == floors.end() ? moved(*found.last) : floor->second;
}

void RecoveryPlan::start_from(const services::Position& position) {
  stamp_us = position.time_us;
  mark = {position.term, position.index};
  old_beginning = ticket::counters_of(position).beginning;
  // The unnamed sequence is included even if the state has no record of it, because the lost nodes
  // may have issued its first numbers.
  sequences = {ticket::Found{"", 0}};
}

void RecoveryPlan::add_record(const services::Record& record) {
  if (const auto name = ticket::sequence_name(record.key)) {
    ticket::Found& found = name->empty() ? sequences.front() : sequences.emplace_back();
    found = {std::string(*name), ticket::decode_last(record.value)};
    return;
  }
  if (record.key.front() == series::kPeriodTag) periods.emplace(record.key, record.value);
  if (record.key == fence::kDecisionsKey) {
    fence::Decisions decisions = fence::decode_record(record.value).value();
    mark.keeps = decisions.keeps;
    accepted = std::move(decisions.accepted);
    old_addresses.insert_range(decisions.old_addresses.all);
    return;
  }
  for (const services::StateMachine* machine : machines().all()) {
    const std::string_view prefix = machine->recovery_prefix();
    if (!prefix.empty() && record.key.starts_with(prefix)) records.push_back(record);
  }
  if (has_last_number(record)) records.push_back(record);
  // Fencing numbers begin at the clock in microseconds, and grow more slowly.
  if (record.key == lock::kNumberKey) {
    add_write(lock::decode_number(record.value).value_or(0) / 1'000'000);
  }
  // The last fencing number and the totals of the tree outlast all locks and sessions. But a
  // recovery writes them too.
  if (record.key.starts_with(lock::kLockPrefix) ||
      (record.key == lock::kNumberKey && !was_recovered())) {
    uses_locks = true;
  } else if (record.key == tree::kTotalsKey) {
    const std::optional<tree::Totals> totals = tree::decode_totals(record.value);
    uses_tree =
        totals && (!was_recovered() || totals->sessions > 0 || totals->nodes > kBuiltInTreeNodes);
  }
}

bool RecoveryPlan::uses_sequences() const {
  const bool has_only_unnamed = sequences.size() == 1;
  // Each recovery moves the unnamed sequence as far as the beginning.
  return !has_only_unnamed || sequences.front().last != old_beginning;
}

bool RecoveryPlan::uses_series() const {
  return std::ranges::any_of(records, [](const services::Record& record) {
    return record.key.front() == series::kSeriesTag;
  });
}

bool RecoveryPlan::uses_timestamps() const {
  return std::ranges::contains(records, timestamp::kBoundKey, &services::Record::key);
}

raft::LogFormat RecoveryPlan::new_format() const {
  if (!holds_format) return raft::kNewestLogFormat;
  return std::max(format_of_data(*this), raft::kOldestWrittenLogFormat);
}

void RecoveryPlan::set_floors(std::map<std::string, std::uint64_t> last_numbers) {
  floors = last_numbers;
  for (const ticket::Found& found : sequences) last_numbers.erase(found.sequence);
  for (const auto& [name, floor] : last_numbers) {
    if (floor >= last_of_unknown(*this)) {
      sequences.push_back({name, std::nullopt});
    } else {
      floors.erase(name);
      unused_floors.push_back(name);
    }
  }
}

bool RecoveryPlan::include(const RecoveryPlan& other) {
  for (std::string& address : other.addresses()) old_addresses.insert(std::move(address));
  add_write(other.last_write_s);
  if (may_be_later(other.before.cluster_id, predecessor()))
    later_cluster_id = other.before.cluster_id;
  if (other.before.cluster_id == before.cluster_id && other.last_term <= last_term &&
      other.last_index <= last_index) {
    return false;
  }
  std::ranges::copy_if(other.records, std::back_inserter(records), has_last_number);
  uses_locks = uses_locks || other.uses_locks;
  uses_tree = uses_tree || other.uses_tree;
  const std::optional<std::uint64_t> unknown_here = last_of_unknown(*this);
  const std::optional<std::uint64_t> unknown_there = last_of_unknown(other);
  bool is_ahead = other.old_beginning > old_beginning;
  if (is_ahead) old_beginning = other.old_beginning;
  // A sequence that exists only here may have been created there after that copy was made. But an
  // earlier cluster says nothing about the sequences that this one has let begin low.
  const bool may_lack_names = is_ahead || may_be_later(other.before.cluster_id, before.cluster_id);
  std::map<std::string, std::optional<std::uint64_t>> there;
  for (const auto& [name, last] : other.sequences) there.emplace_hint(there.end(), name, last);
  for (auto& [name, last] : sequences) {
    const auto found = there.extract(name);
    if (!found && !may_lack_names) continue;
    const std::optional<std::uint64_t> last_there = found ? found.mapped() : unknown_there;
    is_ahead = is_ahead || last_there > last;
    last = std::max(last, last_there);
  }
  for (const auto& [name, last] : there) {
    if (last <= unknown_here) continue;  // beginning() covers it
    sequences.push_back({name, last});
    is_ahead = true;
  }
  is_ahead = await_numbers_of(other, *this) || is_ahead;
  return include_series(records, other) || is_ahead;
}

std::vector<std::string> RecoveryPlan::addresses() const {
  std::vector<std::string> all;
  const auto add = [&all](const std::string& address) {
    const bool is_new = !address.empty() && !std::ranges::contains(all, address);
    if (is_new && all.size() < fence::kOldAddressesMax) all.push_back(address);
  };
  for (const raft::Member& member : members.members()) add(member.addresses.peer);
  for (const std::string& address : old_addresses) add(address);
  return all;
}

store::Founding new_cluster(const RecoveryPlan& plan, raft::Member self, raft::Term term) {
  self.id.incarnation = raft::Incarnation((plan.last_index + 1).value);
  self.voter = true;
  store::Founding founding;
  founding.identity.node = self.id.node;
  founding.identity.incarnation = self.id.incarnation;
  founding.identity.cluster_id = successor_of(plan.predecessor());
  // Includes the node's own address, because this may be a copy that starts at another one.
  founding.identity.contacts = plan.addresses();
  const auto append = [&](raft::EntryType type, std::string payload) {
    const raft::Index index = plan.last_index + 1 + founding.entries.size();
    founding.entries.push_back({index, term, type, raft::Payload(std::move(payload))});
  };
  const raft::LogFormat format = plan.new_format();
  append(raft::EntryType::kConfiguration, raft::Configuration({std::move(self)}, format).encode());
  for (std::string& command :
       recovery_commands(plan, fence::Stop::kEverything, {{plan.before.cluster_id, plan.mark}})) {
    append(raft::EntryType::kCommand, std::move(command));
  }
  founding.hard_state.current_term = term;
  founding.hard_state.commit_index = founding.entries.back().index;
  return founding;
}

Result<RecoveryPlan> plan_recovery(store::LmdbDisk& disk) {
  return plan_recovery(disk.opened(), disk.state());
}

Result<RecoveryPlan> plan_recovery(const store::Opened& opened, services::Records& records) {
  if (!opened.identity || !opened.identity->is_admitted()) {
    return Error{"the node in this directory never joined a cluster: there is nothing to recover"};
  }
  RecoveryPlan plan;
  plan.before = *opened.identity;
  plan.last_term = last_term(opened.restored);
  plan.last_index = opened.restored.last_index;
  plan.commit_index = opened.restored.hard_state.commit_index;
  plan.must_rejoin = opened.must_rejoin;
  const raft::Configuration* members =
      newest_with({plan.before.node, plan.before.incarnation}, opened.restored);
  if (members == nullptr) {
    return Error{
        "cannot recover from this node, because its own log does not list it as a member. Run the "
        "recovery on another node"};
  }
  plan.members = *members;
  for (std::string& address : old_addresses(plan.before)) {
    plan.old_addresses.insert(std::move(address));
  }
  services::StateStore state_store(records, opened.applied.position);
  const Status applied = apply_rest(opened, state_store);
  if (!applied) return applied.error();
  plan.start_from(state_store.position());
  plan.mark = covered_by(opened.restored);
  const auto add_records = [&](std::string_view prefix) {
    for_each_record(state_store, prefix, [&](const auto& record) { plan.add_record(record); });
  };
  // The key for the empty name is a prefix of every sequence key, so this adds all sequences.
  add_records(ticket::sequence_key(""));
  for (const services::StateMachine* machine : machines().all()) {
    if (!machine->recovery_prefix().empty()) add_records(machine->recovery_prefix());
  }
  add_records({&series::kPeriodTag, 1});
  add_records(fence::kDecisionsKey);
  add_records(timestamp::kBoundKey);
  // add_record() sets `uses_locks` and `uses_tree` from the following records.
  add_records(lock::kNumberKey);
  add_records(tree::kTotalsKey);
  return plan;
}

Status recover(store::LmdbDisk& disk, const RecoveryPlan& plan) {
  const raft::Member* before = plan.members.find({plan.before.node, plan.before.incarnation});
  ENSURE(before != nullptr);
  raft::Member self;
  self.id.node = plan.before.node;
  self.addresses = before->addresses;
  const store::Founding founding =
      new_cluster(plan, std::move(self), disk.opened().restored.hard_state.current_term + 1);
  return disk.append_recovery(founding.identity, founding.hard_state, founding.entries);
}

}  // namespace ticketd::replica
