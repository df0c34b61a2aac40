// Finds damage before a client asks for the damaged record.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "net/wire/status.h"
#include "replica/applier.h"
#include "replica/context.h"
#include "replica/members/member_book.h"
#include "replica/members/peers.h"

namespace ticketd::replica {

/// Verifies all data of this member in the background: first the disk's files, then the records
/// against their digest. That happens at intervals, and whenever another member has a different
/// digest. Ends the replica if its data is damaged, or if a majority has a different state.
///
/// Owned by a Replica. Use only on the event loop's thread.
class Verifier {
 public:
  Verifier(const Context& context, const Peers& peers, Applier& applier,
           const services::StateMachines& machines);

  /// Call this after each applied entry.
  void applied(const services::Position& position) {
    digests_.applied(position.index, position.digest);
  }
  /// Compares the last reports of the other members with this member's states. Call this after a
  /// report, and a few times a second, because a report may be ahead of this member.
  void compare_digests();

  bool differs(raft::MemberId member) const { return differing_.contains(member); }

  /// Returns nullopt while the disk is working on a step, or if nothing is planned.
  std::optional<raft::Time> next_deadline() const;
  void expire(raft::Time now);

 private:
  enum class Stage : std::uint8_t { kIdle, kFiles, kRecords };

  void begin_again();
  bool is_indispensable() const;
  void recount(const services::Range& range);
  void finish();
  void pause();

  const Context& context_;
  const Peers& peers_;
  Applier& applier_;
  const services::StateMachines& machines_;
  DigestHistory digests_;
  /// The members whose digest was different when it could last be compared.
  std::set<raft::MemberId> differing_;
  bool had_checksums_;
  const bool began_empty_;

  Stage stage_ = Stage::kIdle;
  /// True if there is a reason to verify what the current verification may have passed already.
  bool repeats_ = false;
  std::optional<raft::Time> due_;
  raft::Time began_;
  raft::Time step_began_;
};

}  // namespace ticketd::replica
