// Compares the fast checker with the general one on small random histories.
#pragma once

#include <cstdint>
#include <string>

#include "base/random.h"
#include "jepsen/ticket/requests.h"

namespace ticketd::jepsen {

/// Returns a short linearizable history, made by stretching sequential operations until they
/// overlap. Some requests have an unknown outcome, and may or may not have taken effect. With
/// probability 2/3, all requests of unknown outcome have the same size.
SequenceRequests random_linearizable_sequence(Random& random);

/// Changes an answer, a time or an outcome, or adds or removes a request. The result may still be
/// linearizable.
void mutate(Random& random, SequenceRequests& sequence);

struct CrossCheck {
  std::uint64_t sequences = 0;
  std::uint64_t valid = 0, violated = 0;
  /// Number of sequences that the fast checker left undecided.
  std::uint64_t left_open = 0;
  /// Text of the first history on which the checkers disagree. The comparison stops at this
  /// history. Empty if the checkers always agree.
  std::string difference;
};

/// Runs both checkers on `sequences` random histories. Half of these are linearizable by
/// construction, the others are mutated.
CrossCheck cross_check(std::uint64_t seed, std::uint64_t sequences);

}  // namespace ticketd::jepsen
