#include "services/state_machine.h"

#include <algorithm>

#include "base/text/format.h"

namespace ticketd::services {

void Census::add(std::string_view key, std::string_view value) {
  ++kinds_[static_cast<unsigned char>(key.front())];
  ++records_;
  digest_ += record_hash(key, value);
}

void StateMachine::count(std::string_view, std::string_view, Census::Sums&) const {}
Status StateMachine::matches(const Census&, const Position&) const { return {}; }
std::uint64_t StateMachine::counters_hash(const Position&) const { return 0; }
std::string StateMachine::summary(const Position&) const { return {}; }
std::vector<std::string> StateMachine::recovery(const std::vector<Record>&, const Resumed&) const {
  return {};
}

Result<std::unique_ptr<Command>> StateMachines::decode(std::string_view entry) const {
  if (entry.empty()) {
    return Error{"an empty command"};
  }
  const StateMachine* machine = owner_of(entry);
  if (machine == nullptr) {
    return Error{formatted("a command for service {}, which this ticketd does not know",
                           static_cast<unsigned char>(entry.front()))};
  }
  return machine->decode(entry);
}

const StateMachine* StateMachines::owner_of(std::string_view entry) const {
  if (entry.empty()) return nullptr;
  const auto number = static_cast<std::uint8_t>(entry.front());
  const auto machine = std::ranges::find(all_, number, &StateMachine::number);
  return machine == all_.end() ? nullptr : *machine;
}

bool StateMachines::accept(std::string_view key, std::string_view value) const {
  return !key.empty() && std::any_of(all_.begin(), all_.end(), [&](const StateMachine* each) {
    return each->accepts(key, value);
  });
}

void StateMachines::count(std::string_view key, std::string_view value, Census& census) const {
  census.add(key, value);
  for (const StateMachine* each : all_) each->count(key, value, census.sums);
}

Status StateMachines::match(const Census& census, const Position& position) const {
  for (const StateMachine* each : all_) {
    if (Status matches = each->matches(census, position); !matches) {
      return matches;
    }
  }
  if (census.digest() + counters_hash(position) != position.digest) {
    return Error{formatted("its records do not match their digest (as of log entry {})",
                           position.index.value)};
  }
  return {};
}

std::uint64_t StateMachines::counters_hash(const Position& position) const {
  std::uint64_t hash = 0;
  for (const StateMachine* each : all_) {
    hash += each->counters_hash(position);
  }
  return hash;
}

std::string StateMachines::summary(const Position& position) const {
  std::string text;
  for (const StateMachine* each : all_) {
    const std::string part = each->summary(position);
    text += (text.empty() || part.empty() ? "" : ", ") + part;
  }
  return text;
}

}  // namespace ticketd::services
