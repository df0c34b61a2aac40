// The members of the cluster, their addresses, and which of them vote.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "raft/log_format.h"
#include "raft/types.h"

namespace ticketd::raft {

/// The address at which clients reach one front end of a member, such as "http" or "redis".
struct FrontEnd {
  std::string name;
  std::string address;

  bool operator==(const FrontEnd&) const = default;
};

/// The addresses of a member. Each is HOST:PORT, with an IPv6 host in brackets.
struct Addresses {
  static constexpr std::size_t kMaxAddressBytes = 300;
  static constexpr std::size_t kMaxFrontEnds = 8;
  static constexpr std::size_t kMaxNameBytes = 32;

  /// The address for other members. Never empty.
  std::string peer;
  /// The front ends that the member offers, sorted by name, without duplicates.
  std::vector<FrontEnd> front_ends;

  /// Returns the address of `front_end`, or an empty string if the member does not offer it.
  const std::string& of(std::string_view front_end) const;
  /// Sets the address of `front_end`. An empty address removes the front end.
  void set(std::string_view front_end, std::string address);
  /// Returns true if every front end has a name and an address, the front ends are sorted by name,
  /// and no size limit is exceeded.
  bool is_valid() const;

  bool operator==(const Addresses&) const = default;
};

struct Member {
  MemberId id;
  /// If false, the member is a learner. It receives the log but does not count toward majorities
  /// (thesis 4.2.1).
  bool voter = false;
  /// If true, the leader promotes this learner as soon as it has caught up. The flag is replicated,
  /// so a promotion survives a change of leader.
  bool promote = false;
  /// The member that this member replaces (`join --replace`). Stays set until this member
  /// has taken over its vote.
  std::optional<MemberId> replaces;
  /// A random number that a node chooses and saves before it asks to join. If the node is killed
  /// before it receives the answer, it asks again with the same token, and gets the same
  /// incarnation. 0 for an initial member of the cluster.
  std::uint64_t join_token = 0;
  Addresses addresses;

  /// Returns true for a permanent learner, which only holds a copy of the data (`join --learner`).
  bool stays_learner() const { return !voter && !promote; }

  bool operator==(const Member&) const = default;
};

/// The members of the cluster, ordered by id, and the log format that all of them can read. A
/// joining node has an empty configuration until it hears from the cluster. All other
/// configurations have at least one voter. Objects are immutable, so copies are cheap and share the
/// members.
///
/// The log format is part of the configuration because every member must support the format. Each
/// membership change or format change is one log entry, and only one change may be uncommitted at a
/// time.
///
/// A cluster that several nodes bootstrap together is closed until all of them have joined. A
/// closed cluster accepts no commands (docs/internals/raft.md, "Founding").
class Configuration {
 public:
  static constexpr std::size_t kMaxMembers = 32;
  static constexpr std::size_t kMaxFounders = 9;

  Configuration() = default;
  /// Requires distinct ids.
  explicit Configuration(std::vector<Member> members, LogFormat log_format = kNewestLogFormat);

  const std::vector<Member>& members() const;
  bool empty() const { return members_ == nullptr; }
  /// Returns the member, or nullptr. The pointer is valid as long as any copy of this configuration
  /// exists.
  const Member* find(MemberId id) const;
  /// Returns the member with this NodeId, or nullptr. If the configuration has two incarnations of
  /// the node, returns the newer one.
  const Member* find_node(NodeId node) const;
  bool is_voter(MemberId id) const;
  std::size_t voter_count() const { return voter_count_; }
  /// Returns true if the voter that `member` replaces is gone, and `member` does not vote yet. The
  /// cluster can then afford as few failures as with a dead voter.
  bool has_vacancy_for(const Member& member) const {
    return !member.voter && member.replaces && find(*member.replaces) == nullptr;
  }
  /// Returns voter_count() plus the number of such members.
  std::size_t voters_and_vacancies() const;
  /// Number of voters that make a majority.
  std::size_t quorum_size() const { return voter_count() / 2 + 1; }

  /// Returns the peer addresses of the initial members, ordered by node id (1, 2, ...). Returns an
  /// empty list once all of them have joined and the cluster is open for requests.
  const std::vector<std::string>& founders() const;
  bool is_open() const { return founders_ == nullptr; }
  /// Returns true if all initial members have become voters, but the cluster is not yet open for
  /// requests. The initial members stay voters until then.
  bool is_full() const;
  /// Returns a copy that is closed: the cluster accepts no commands until all initial members have
  /// joined. `founders` lists their peer addresses. Requires 1 to kMaxFounders addresses, and a log
  /// format that can store them.
  Configuration closed_for(std::vector<std::string> founders) const;
  Configuration opened() const;

  /// Returns a copy whose members are replaced by `members`. Requires distinct ids.
  Configuration with_members(std::vector<Member> members) const;
  Configuration with(Member member) const;
  Configuration without(MemberId id) const;

  /// The newest log format that leaders may write once this configuration is in the log. Later
  /// configurations never have an older one.
  LogFormat log_format() const { return log_format_; }
  Configuration in_format(LogFormat log_format) const;

  /// Requires valid addresses, and at most kMaxMembers members.
  std::string encode() const;
  /// Fails for bytes that encode() cannot have written, and for configurations without a voter.
  static Result<Configuration> decode(std::string_view bytes);

  bool operator==(const Configuration& other) const {
    return log_format_ == other.log_format_ &&
           (members_ == other.members_ || members() == other.members()) &&
           (founders_ == other.founders_ || founders() == other.founders());
  }

 private:
  /// Null if there are no members.
  std::shared_ptr<const std::vector<Member>> members_;
  std::size_t voter_count_ = 0;
  LogFormat log_format_ = kOldestLogFormat;
  /// Peer addresses of the initial members. Null once the cluster is open for requests.
  std::shared_ptr<const std::vector<std::string>> founders_;
};

/// A configuration and the index of its log entry (0 for an empty configuration).
struct ConfigurationAt {
  Index index;
  Configuration configuration;

  bool operator==(const ConfigurationAt&) const = default;
};

}  // namespace ticketd::raft
