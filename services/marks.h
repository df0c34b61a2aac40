// What a cluster knows about the changes of other clusters, and the rule that follows from it:
//
//   A cluster is fenced once it has met another that has changes which no operator has accepted.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "raft/types.h"
#include "services/fields.h"

namespace ticketd::fence {

/// Maximum number of other clusters that a cluster remembers.
inline constexpr std::size_t kOthersMax = 64;

/// The log position of a cluster's last change. It never decreases. The zero mark stands for a
/// cluster of release 1.3 or earlier, which has no mark.
struct Mark {
  raft::Term term{};
  raft::Index index{};
  /// How often `ticketd keep` has begun or ended on that cluster.
  std::uint64_t keeps = 0;

  /// The term decides first: a new leader may overwrite entries that a copy of the log still has.
  bool is_after(const Mark& other) const {
    return std::pair(term, index) > std::pair(other.term, other.index);
  }
  bool is_zero() const { return index.value == 0; }
  bool operator==(const Mark&) const = default;
};

/// Returns the later position, with the larger number of keeps.
Mark latest(const Mark& one, const Mark& other);

/// An operator's decision, by `recover`, `restore` or `keep`, to go on in spite of the changes that
/// another cluster has made up to `mark`.
struct Acceptance {
  std::uint64_t cluster_id = 0;
  Mark mark{};
  /// True if this cluster's ids have jumped to the clock. Whatever the other cluster issues then
  /// lies far below, until a `keep` moves it forward too.
  bool has_jumped = false;

  bool operator==(const Acceptance&) const = default;
};

/// Returns all that was accepted by either decision. Requires that both concern the same cluster.
Acceptance latest(const Acceptance& one, const Acceptance& other);

/// Matches the encoders of stored data. The peer protocol lists the same fields for its own.
template <class Io>
concept FieldIo =
    std::same_as<Io, services::FieldWriter> || std::same_as<Io, services::FieldReader>;

void fields(FieldIo auto& io, services::Is<Mark> auto& mark) {
  constexpr std::uint64_t kPositionMax = (std::uint64_t{1} << 62) - 1;
  io.number(mark.term.value, 0, kPositionMax);
  io.number(mark.index.value, 0, kPositionMax);
  io.number(mark.keeps);
}

void fields(FieldIo auto& io, services::Is<Acceptance> auto& acceptance) {
  io.hash(acceptance.cluster_id);
  io.nested(acceptance.mark);
  io.flag(acceptance.has_jumped);
}

/// What a fence stops. Each value includes the ones before it.
enum class Stop : std::uint8_t { kNothing, kSeries, kEverything };

struct OtherCluster {
  /// 0 if it comes from a file `fence` of version 1.
  std::uint64_t id = 0;
  /// The peer address of one of its members. Empty until this cluster has met it.
  std::string address{};
  /// The highest mark that it has shown to any member.
  std::optional<Mark> seen{};
  std::optional<Acceptance> accepted{};
  /// The mark of this cluster that it has accepted. Only for messages.
  std::optional<Mark> has_ours{};

  Stop stop() const;
  /// Adds what `news` knows about the same cluster. The order of the calls makes no difference,
  /// except that the address comes from the first one with the highest mark.
  void merge(const OtherCluster& news);
  bool operator==(const OtherCluster&) const = default;
};

Stop stop_for(const std::vector<OtherCluster>& others);

/// The verdicts of releases 1.2 and 1.3, in the file `fence`. A replacement is seen at the zero
/// mark, and a copy over which the cluster has prevailed is accepted at that mark.
struct OldVerdicts {
  /// A peer address of the cluster that has replaced this one. Empty unless the node is fenced.
  std::string replacement{};
  std::uint64_t replacement_id = 0;
  std::vector<std::uint64_t> prevailed_over{};

  std::vector<OtherCluster> as_marks() const;
};

}  // namespace ticketd::fence
