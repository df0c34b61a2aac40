// Read requests for sequences, and their results.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace ticketd::ticket {

/// Maximum number of sequences on one page of a list.
inline constexpr std::size_t kMaxListed = 1'000;

/// Maximum number of sequences in one lookup, and maximum total length of their names.
inline constexpr std::size_t kMaxLookupNames = 16'384;
inline constexpr std::size_t kMaxLookupBytes = 64 << 10;

/// A request for the last number of each sequence. Limited by kMaxLookupNames and kMaxLookupBytes.
struct Lookup {
  std::vector<std::string> sequences;

  bool operator==(const Lookup&) const = default;
};

/// Requests the named sequences that start with `prefix` and sort after `after`, in byte order.
struct Listing {
  std::string prefix;
  std::string after;
  /// Maximum number of sequences to return, from 1 to kMaxListed.
  std::size_t limit = 100;

  bool operator==(const Listing&) const = default;
};

using Query = std::variant<Lookup, Listing>;

struct Read {
  Query query;
  /// If true, the answer comes from the state of this member, however old that state is.
  bool stale = false;
  /// If set, the query waits until the sequence's last number has reached this value. Allowed only
  /// in a lookup of one sequence.
  std::optional<std::uint64_t> at_least{};
};

struct Found {
  std::string sequence;
  /// Unset if the sequence does not exist. Always set in a listing.
  std::optional<std::uint64_t> last;

  bool operator==(const Found&) const = default;
};

struct QueryResult {
  /// For a lookup, in the order of the requested names.
  std::vector<Found> found;
  /// For a listing: true if more sequences follow.
  bool more = false;
  /// Log index of the state that was read.
  std::uint64_t applied_index = 0;
};

}  // namespace ticketd::ticket
