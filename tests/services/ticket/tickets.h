// Test helper that runs the ticket state machine on in-memory records.
#pragma once

#include <cstdint>
#include <vector>

#include "services/ticket/state_machine.h"
#include "tests/services/map_records.h"

namespace ticketd::ticket {

struct Tickets {
  std::vector<Outcome> apply(const Batch& batch) {
    BatchCommand command(batch);
    state.apply(state.position().index + 1, raft::Term(1), &command);
    return command.outcomes();
  }
  std::optional<std::uint64_t> last(std::string_view sequence) const {
    return last_number(state, sequence);
  }
  Counters counters() const { return counters_of(state.position()); }
  /// Returns true if digest and counters match the records.
  bool agrees() const {
    const std::uint64_t digest = records.digest() + beginning_hash(counters().beginning);
    return state.position().digest == digest &&
           counters().sequences + 2 * counters().keys() == records.records.size();
  }

  services::MapRecords records;
  services::StateStore state{records, {}};
};

}  // namespace ticketd::ticket
