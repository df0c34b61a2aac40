// The request that `ticketd import` sends to the leader. Moves many sequences forward, and is
// idempotent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "services/ticket/request.h"

namespace ticketd::ticket {

/// Moves a sequence forward, so that its last number is at least `last`.
struct Move {
  /// Empty for the unnamed sequence.
  std::string sequence;
  std::uint64_t last = 0;

  bool operator==(const Move&) const = default;
};

/// Maximum number of sequences that one import request may advance. Such a request fits into one
/// network frame even if all names have the maximum length.
inline constexpr std::size_t kMaxMoves = 400;

struct Imported {
  /// Number of sequences that were already past the requested number and did not change.
  std::uint64_t left_alone = 0;
  /// Why the request failed or has an unknown outcome. Empty if everything was done.
  std::string fault;

  bool operator==(const Imported&) const = default;
};

/// Encodes an import request. `moves` must have 1 to kMaxMoves elements. `kind` is kAdvance or
/// kCreate.
std::string encode_import(std::span<const Move> moves, Kind kind = Kind::kAdvance);
/// Decodes an import into one request per move. The error message is meant for the sender.
Result<std::vector<Request>> decode_import(std::string_view bytes);

Imported imported(const GroupAnswer& answers);
std::string encode(const Imported& imported);
/// Fails if a different version of ticketd wrote the reply.
Result<Imported> decode_imported(std::string_view bytes);

}  // namespace ticketd::ticket
