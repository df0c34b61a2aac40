// Test helper that runs the lock service's state machine on in-memory records.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "services/lock/state_machine.h"
#include "services/lock/table.h"
#include "tests/services/map_records.h"

namespace ticketd::lock {

/// Applies lock requests as a member does: encodes and decodes each entry, and updates a Table.
struct Applied {
  Effects apply_entry(const std::string& entry) {
    const std::unique_ptr<services::Command> command = machine.decode(entry).value();
    state.apply(state.position().index + 1, raft::Term(1), command.get());
    const Effects& effects = static_cast<const BatchCommand&>(*command).effects();
    for (const Summary& summary : effects.changed) table.update(summary);
    return effects;
  }
  Effects apply_all(std::vector<Request> requests) {
    std::string entry = encode(Batch{now_us, wall_clock_ms, std::move(requests)});
    if (!stores_ttl) entry[1] = 1;  // the version
    return apply_entry(entry);
  }
  Outcome apply(Request request) { return apply_all({std::move(request)}).outcomes.at(0); }
  Verdict verdict(Request request) { return apply(std::move(request)).verdict; }
  /// Applies the request and returns the resulting state of the lock.
  View after(Request request) { return apply(std::move(request)).locks.at(0); }
  void recover() {
    const auto locks = state.list({"", "", 1'000'000});
    for (const std::string& entry : machine.recovery(locks, {now_us, wall_clock_ms})) {
      apply_entry(entry);
    }
  }

  const StateMachine machine{};
  services::MapRecords records;
  services::StateStore state{records, {}};
  Table table;
  std::uint64_t now_us = 1'000;
  std::uint64_t wall_clock_ms = 7;
  bool stores_ttl = true;
};

}  // namespace ticketd::lock
