// Test helper that runs the ticket state machine on in-memory records.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <utility>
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

inline Operation take(std::string sequence, std::vector<std::uint64_t> counts,
                      std::string key = {}) {
  return {Kind::kTake, std::move(sequence), std::move(counts), std::move(key)};
}

inline constexpr std::uint64_t kMax = std::numeric_limits<std::uint64_t>::max();

}  // namespace ticketd::ticket
