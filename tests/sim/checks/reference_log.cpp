#include "tests/sim/checks/reference_log.h"

#include <algorithm>
#include <utility>

#include "replica/services.h"
#include "services/fence/state_machine.h"
#include "services/series/state_machine.h"
#include "services/timestamp/state_machine.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Returns the log format that must be active before this command is written.
raft::LogFormat format_of_command(std::string_view command) {
  if (command.front() == timestamp::kServiceNumber) return raft::kTimestampsSince;
  const std::optional<fence::Decisions> decisions = fence::decode_command(command);
  if (decisions && !decisions->old_addresses.all.empty()) return raft::kOldAddressesSince;
  return raft::kOldestLogFormat;
}

}  // namespace

std::optional<std::string> ReferenceLog::Records::find(std::string_view key) {
  const auto found = records_.find(key);
  return found == records_.end() ? std::nullopt : std::optional(found->second);
}

/// Goes through all records, but few entries list any.
std::vector<services::Record> ReferenceLog::Records::list(const services::Range& range) {
  std::vector<services::Record> found;
  for (const auto& [key, value] : records_) {
    if (key.starts_with(range.prefix) && key > range.after) found.push_back({key, value});
  }
  std::ranges::sort(found, {}, &services::Record::key);
  found.resize(std::min(found.size(), range.limit));
  return found;
}

void ReferenceLog::Records::put(std::string_view key, std::string_view value) {
  const auto found = records_.find(key);
  if (found != records_.end()) {
    found->second = value;
  } else {
    records_.emplace(key, value);
  }
}

void ReferenceLog::Records::remove(std::string_view key) {
  const auto found = records_.find(key);
  if (found != records_.end()) records_.erase(found);
}

ReferenceLog::ReferenceLog() : state_store_(state_, {}) {
  entries_.push_back({});
  configurations_.push_back({});
}

const raft::ConfigurationAt& ReferenceLog::configuration(raft::Index index) const {
  auto at = configurations_.rbegin();
  while (at->index > index) ++at;  // the first configuration has index 0
  return *at;
}

bool ReferenceLog::has_term(raft::Term term) const {
  const auto found = std::lower_bound(
      entries_.begin() + 1, entries_.end(), term,
      [](const EntryInfo& entry_info, raft::Term t) { return entry_info.term < t; });
  return found != entries_.end() && found->term == term;
}

raft::Index ReferenceLog::last_before(raft::Term term) const {
  const auto above = std::lower_bound(
      entries_.begin() + 1, entries_.end(), term,
      [](const EntryInfo& entry_info, raft::Term t) { return entry_info.committed_in < t; });
  return raft::Index(static_cast<std::uint64_t>(above - entries_.begin() - 1));
}

const std::vector<ExecutedRequest>& ReferenceLog::append(const raft::Entry& entry,
                                                         std::uint64_t chain,
                                                         raft::Term committed_in) {
  executed_.clear();
  require(entry.index == last() + 1, "cannot append entry ", entry.index,
          " to the reference log, which ends at ", last());
  require(entry.term >= entries_.back().term, "entry ", entry.index, " is committed with term ",
          entry.term, ", but the previous entry has term ", entries_.back().term);
  require(committed_in >= entries_.back().committed_in, "entry ", entry.index,
          " is committed in term ", committed_in, ", but the previous entry was committed in term ",
          entries_.back().committed_in);
  command_.reset();
  if (entry.type == raft::EntryType::kCommand) {
    apply(entry);
  } else {
    state_store_.apply(entry.index, entry.term, nullptr);
  }
  if (entry.type == raft::EntryType::kConfiguration) {
    raft::ConfigurationAt next{entry.index,
                               raft::Configuration::decode(entry.payload.view()).value()};
    check_configuration_step(next);
    configurations_.push_back(std::move(next));
  }
  entries_.push_back({entry.term, committed_in, chain, position().digest, position().time_us});
  return executed_;
}

/// A configuration may add or remove only one voter (thesis 4.1), must not promote permanent
/// learners, and must not lower the log format.
void ReferenceLog::check_configuration_step(const raft::ConfigurationAt& next) const {
  const raft::Configuration& before = configurations_.back().configuration;
  if (before.empty()) return;
  std::size_t changed = 0;
  for (const raft::Member& member : next.configuration.members()) {
    changed += member.voter && !before.is_voter(member.id);
    const raft::Member* known = before.find(member.id);
    require(known == nullptr || !known->stays_learner() || !member.voter, "the configuration at ",
            next.index, " promotes ", member.id, ", a permanent learner");
  }
  for (const raft::Member& member : before.members()) {
    changed += member.voter && !next.configuration.is_voter(member.id);
  }
  require(changed <= 1, "the configuration at ", next.index, " changes ", changed, " voters");
  require(next.configuration.log_format() >= before.log_format(), "the configuration at ",
          next.index, " lowers the log format from ", before.log_format(), " to ",
          next.configuration.log_format());
}

void ReferenceLog::apply(const raft::Entry& entry) {
  auto decoded = replica::machines().decode(entry.payload.view());
  require(decoded.ok(), "entry ", entry.index, " is committed but cannot be decoded");
  const raft::Configuration& members = configurations_.back().configuration;
  const raft::LogFormat needed = format_of_command(entry.payload.view());
  require(members.empty() || members.log_format() >= needed, "entry ", entry.index,
          " needs log format ", needed, ", which is not active");
  payload_ = entry.payload;
  command_ = *std::move(decoded);
  written_stamp_us_ = command_->time_us();
  state_store_.apply(entry.index, entry.term, command_.get());
  if (const auto* tickets = dynamic_cast<const ticket::BatchCommand*>(command_.get())) {
    check_tickets(entry, *tickets);
  } else {
    model_.advance_time(written_stamp_us_);
  }
}

void ReferenceLog::recount() const {
  services::Census census;
  for (const auto& [key, value] : state_.all()) replica::machines().count(key, value, census);
  const Status matches = replica::machines().match(census, position());
  if (!matches) fail("the state after entry ", last(), " is wrong: ", matches.error().message);
}

/// Compares the state machine's outcomes with the model's.
void ReferenceLog::check_tickets(const raft::Entry& entry, const ticket::BatchCommand& command) {
  const std::vector<ticket::Outcome>& outcomes = command.outcomes();
  const ticket::Batch& batch = command.batch();
  model_.begin_entry(entry.index, batch);
  std::size_t next = 0;
  for (const ticket::Operation& operation : batch.operations) {
    for (std::size_t i = 0; const std::uint64_t value : operation.values) {
      const ticket::Outcome expected =
          model_.apply(operation.kind, operation.sequence, value, operation.key,
                       highest_at(operation, i++), operation.user);
      require(next < outcomes.size(), "entry ", entry.index, " has too few outcomes");
      const ticket::Outcome& outcome = outcomes[next++];
      require(outcome == expected, "entry ", entry.index, " has outcome ", text_of(outcome),
              ", expected ", text_of(expected), " (kind ", static_cast<int>(operation.kind),
              ", value ", value, ", sequence \"", operation.sequence, "\", key \"", operation.key,
              "\")");
      if (ticket::takes_numbers(operation.kind) && !expected.replayed) tickets_ += expected.count;
      executed_.push_back({entry.index, operation.kind, model_.stored_name(operation.sequence),
                           value, operation.key, outcome});
    }
  }
  require(next == outcomes.size(), "entry ", entry.index, " has too many outcomes");
  const services::Position& position = state_store_.position();
  const std::uint64_t keys = ticket::counters_of(position).keys();
  require(position.time_us == model_.stamp_us(), "after entry ", entry.index,
          ", the replicated time is ", position.time_us, ", expected ", model_.stamp_us());
  require(keys == model_.keys(), "after entry ", entry.index, ", the state has ", keys,
          " idempotency keys, expected ", model_.keys());
}

}  // namespace ticketd::sim
