// The numbers of the Raft paper as types that cannot be mixed up.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <ostream>

namespace ticketd::raft {

/// An unsigned 64-bit number with its own type, so that, for example, a Term does not convert to an
/// Index.
template <class Kind>
struct Number {
  std::uint64_t value = 0;

  constexpr Number() = default;
  constexpr explicit Number(std::uint64_t v) : value(v) {}

  constexpr auto operator<=>(const Number&) const = default;
  constexpr Number operator+(std::uint64_t steps) const { return Number(value + steps); }
  constexpr Number operator-(std::uint64_t steps) const { return Number(value - steps); }
  /// Requires other <= *this.
  constexpr std::uint64_t operator-(Number other) const { return value - other.value; }
  constexpr Number& operator++() {
    ++value;
    return *this;
  }

  friend std::ostream& operator<<(std::ostream& out, Number n) { return out << n.value; }
};

/// A Raft term. The term is 0 before the first election.
using Term = Number<struct TermKind>;

/// A log index. The first entry has index 1, and 0 is the position before it.
using Index = Number<struct IndexKind>;

/// The number that an operator gives to a node (`--id`). All 64-bit values are valid, so use
/// std::optional where there may be no node.
using NodeId = Number<struct NodeIdKind>;

/// Distinguishes members with the same NodeId. Its value is the index of the configuration entry
/// that admitted the member. A node that lost its disk returns with the same NodeId and a new
/// incarnation, so it cannot contradict the votes and acknowledgements of its predecessor.
using Incarnation = Number<struct IncarnationKind>;

/// A time on the caller's monotonic clock, in microseconds. The caller chooses the origin.
using Time = Number<struct TimeKind>;

/// A span of time in microseconds.
using Micros = std::uint64_t;

/// Identifies a member of the cluster in votes, acknowledgements and messages.
struct MemberId {
  NodeId node;
  Incarnation incarnation;

  constexpr auto operator<=>(const MemberId&) const = default;
  friend std::ostream& operator<<(std::ostream& out, const MemberId& id) {
    return out << id.node << '.' << id.incarnation;
  }
};

/// Persistent state besides the log (Raft figure 2). The commit index is only a hint. It may be
/// outdated after a crash, because a new commit index alone does not cause a save.
struct HardState {
  Term current_term;
  /// Whether this node has voted in current_term, and for which candidate.
  bool has_voted = false;
  MemberId voted_for;
  Index commit_index;

  bool operator==(const HardState&) const = default;
};

}  // namespace ticketd::raft

template <class Kind>
struct std::hash<ticketd::raft::Number<Kind>> {
  std::size_t operator()(ticketd::raft::Number<Kind> n) const noexcept {
    return std::hash<std::uint64_t>{}(n.value);
  }
};
