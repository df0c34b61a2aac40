// What a node knows about the other members in addition to the log.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/transport.h"
#include "net/wire/handshake.h"
#include "net/wire/status.h"
#include "raft/configuration.h"

namespace ticketd::replica {

/// Stores the addresses that members advertised in their handshakes, and the status that they
/// reported. Owned by Peers.
class MemberBook {
 public:
  explicit MemberBook(raft::MemberId self, raft::Addresses own_addresses)
      : self_(self), own_addresses_(std::move(own_addresses)) {}

  /// Changes this node's addresses. Forgets that any other member has advertised the same peer
  /// address, because that address leads to this node now.
  void set_own_addresses(raft::Addresses addresses);
  /// Records the addresses from a handshake. These override the addresses in the configuration
  /// until the leader updates the configuration. They also let a lagging or joining node reach
  /// members that are not in its log yet. `known` is the index of the newest committed
  /// configuration that `member` knew. Returns false if nothing changed.
  bool note_advertised(raft::MemberId member, const raft::Addresses& addresses,
                       raft::Index known = raft::Index(0));
  /// Records the status that a member reported. Returns true if the member's addresses have
  /// changed.
  bool reported(raft::MemberId member, const net::MemberStatus& status, raft::Time now);
  /// Records that a member refused this node's handshake. Returns true if the refusal is worth
  /// logging. That is the case for the first refusal, for a new reason, and for the first refusal
  /// after a status report from the member.
  bool is_new_refusal(raft::MemberId member, net::Refused::Reason reason);
  /// Call this when `configuration` is committed. Forgets removed members. Also forgets addresses
  /// that were advertised before the member knew `configuration`, so that a stale address cannot
  /// override a newer committed one, for instance after a partition.
  void committed(const raft::ConfigurationAt& configuration);
  /// Records the addresses of `peers`, as reported by another member. `committed` is the index of
  /// that member's newest committed configuration. Until forget_told(), these addresses override
  /// the configuration, but note_advertised() takes precedence. Returns false if nothing changed.
  bool told_of(raft::Index committed, const std::vector<net::Peer>& peers);
  /// Drops the addresses recorded by told_of(). Returns false if there were none.
  bool forget_told();

  /// Returns the newest known addresses. The reference is valid until this object changes, or
  /// `member` is destroyed.
  const raft::Addresses& addresses(const raft::Member& member) const;
  /// Returns all other nodes with their newest addresses. Includes the members of both
  /// configurations, because a removed member must still learn of its removal. Also includes the
  /// members that were recorded with note_advertised() or told_of().
  std::vector<net::Peer> peers(const raft::Configuration& newest,
                               const raft::Configuration& committed) const;
  /// Returns a member whose newest addresses differ from those in the configuration, or nullopt if
  /// there is none.
  std::optional<raft::MemberId> moved(const raft::Configuration& configuration) const;

  const net::MemberStatus* status(raft::MemberId member) const;
  /// Keeps the member's last report fresh while the next one waits behind a long message.
  void receiving(raft::MemberId member, raft::Time now);
  /// Call this when the connection to a member has broken, or cannot be established.
  void unreachable(raft::MemberId member);
  /// Returns the time of the member's last report, or nullopt if it has never reported.
  std::optional<raft::Time> heard_at(raft::MemberId member) const;
  /// Returns true if the member has reported after `since` and the connection has not been lost
  /// since that report.
  bool is_present(raft::MemberId member, raft::Time since) const;
  /// Returns a voter that reported low space within the last `freshness` microseconds, or nullopt
  /// if there is none.
  std::optional<raft::MemberId> voter_low_on_space(const raft::Configuration& configuration,
                                                   raft::Time now, raft::Micros freshness) const;

 private:
  static constexpr std::size_t kMaxAdvertised = 2 * raft::Configuration::kMaxMembers;

  struct Report {
    net::MemberStatus status;
    raft::Time heard;
    bool reachable = true;
  };
  raft::MemberId self_;
  raft::Addresses own_addresses_;
  raft::Configuration committed_;
  struct Advertised {
    raft::Addresses addresses;
    raft::Index known;
  };
  std::map<raft::MemberId, Advertised> advertised_;
  /// Addresses recorded by told_of(). `told_at_` is the index of the newest configuration that the
  /// reporting members had committed.
  std::map<raft::MemberId, std::string> told_;
  raft::Index told_at_;
  std::map<raft::MemberId, Report> reports_;
  std::map<raft::MemberId, net::Refused::Reason> refusals_;
};

/// Decides whether to accept a handshake. `configuration` is the newest one in this node's log, and
/// `committed` the newest committed one.
std::optional<net::Refused> refuse_hello(const net::Hello& hello, std::uint64_t cluster_id,
                                         raft::MemberId self,
                                         const raft::ConfigurationAt& configuration,
                                         const raft::ConfigurationAt& committed);

/// Remembers the digest of the state at each recently applied index, for comparison with the
/// reports of other members. At the same index, all members must have the same state.
class DigestHistory {
 public:
  void applied(raft::Index index, std::uint64_t digest);
  /// Returns whether this node had the same digest at that index, or nullopt if its digest there is
  /// not known.
  std::optional<bool> agrees(raft::Index index, std::uint64_t digest) const;

 private:
  static constexpr std::size_t kRemembered = 4'096;
  std::deque<std::pair<raft::Index, std::uint64_t>> digests_;
};

}  // namespace ticketd::replica
