// The first frames of a connection on the peer port.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "raft/configuration.h"
#include "raft/types.h"
#include "services/marks.h"

namespace ticketd::net {

enum class Lane : std::uint8_t {
  /// Raft messages, status and requests.
  kControl = 0,
  /// Snapshot chunks, so that they never delay a heartbeat, and copies of delayed heartbeats.
  kBulk = 1,
};

/// What the members of two clusters tell each other (replica::Fence).
struct Introduction {
  /// Unset if release 1.2 or 1.3 has fenced the sender, until `keep` runs there.
  std::optional<fence::Mark> mark{};
  /// True if the sender issues no numbers of any kind.
  bool is_fenced = false;
  /// Lets the receiver tell its operator which of its changes the sender has.
  std::optional<fence::Acceptance> newest_acceptance{};

  bool operator==(const Introduction&) const = default;
};

/// First frame from a member that dials another member.
struct Hello {
  std::uint64_t cluster_id = 0;
  raft::MemberId from;
  /// The member that the dialer expects to reach.
  raft::MemberId to;
  Lane lane = Lane::kControl;
  /// The addresses that the dialer advertises.
  raft::Addresses addresses;
  /// The newest log format that the dialer can read.
  raft::LogFormat newest_format = 0;
  /// Index and log format of the newest configuration that the dialer knows to be committed.
  raft::Index configuration_index;
  raft::LogFormat log_format = raft::kOldestLogFormat;
  Introduction introduction{};

  bool operator==(const Hello&) const = default;
};

/// The first frame from a client. A client is either a command or a node that is joining.
struct ClientHello {
  /// Authenticates a caller without a key or certificate (see net/caller_rights.h). May be empty.
  std::string token;

  bool operator==(const ClientHello&) const = default;
};

/// The listener's answer to Hello and ClientHello.
struct Welcome {
  std::uint64_t cluster_id = 0;
  raft::MemberId self;
  /// The newest log format that the listener can read.
  raft::LogFormat newest_format = 0;
  raft::Index configuration_index;

  bool operator==(const Welcome&) const = default;
};

/// The listener's answer if it refuses the connection. The listener closes the connection
/// afterwards.
struct Refused {
  enum class Reason : std::uint8_t {
    kWrongCluster = 1,
    /// The listener is not the member that the dialer expected (`Hello::to`).
    kWrongMember = 2,
    /// The dialer was removed from the cluster. It is missing from a configuration that was
    /// committed after it joined.
    kRemoved = 3,
    kUnknownMember = 4,
    kStarting = 5,
    kTooManyConnections = 6,
  };
  Reason reason = Reason::kUnknownMember;
  std::uint64_t cluster_id = 0;
  /// Index of the newest configuration that the listener knows to be committed.
  raft::Index configuration_index;
  std::string message;
  /// Set only if the dialer belongs to another cluster with the same data.
  std::optional<Introduction> introduction{};

  bool operator==(const Refused&) const = default;
};

/// A member that looks for other clusters.
struct Prober {
  std::uint64_t cluster_id = 0;
  /// The member's peer address.
  std::string address{};
  Introduction introduction{};

  bool operator==(const Prober&) const = default;
};

/// First frame from a node that searches for the nodes on its --cluster list, or for other
/// clusters.
struct Probe {
  /// Set by `ticketd found`. Lets an empty node start a new cluster now.
  bool permits_founding = false;
  /// If this is set, each side counts the other only if it has a member's credentials.
  std::optional<Prober> prober{};

  bool operator==(const Probe&) const = default;
};

/// The answer to Probe. Nodes send it even if they belong to no cluster, and then close the
/// connection.
struct Probed {
  enum class State : std::uint8_t {
    /// The node belongs to no cluster.
    kEmpty = 0,
    /// The node's cluster has not opened yet (has never issued numbers), according to its disk.
    kClosed = 1,
    /// The node belongs to a cluster, but does not know whether it is open (issues numbers).
    kFull = 2,
    kOpen = 3,
  };
  /// Random id of the process. If two addresses return the same id, they lead to the same node.
  std::uint64_t process = 0;
  State state = State::kEmpty;
  /// 0 if the state is kEmpty.
  std::uint64_t cluster_id = 0;
  raft::MemberId member;
  /// The node's --cluster list. Empty if it has none, or if its cluster already issues numbers.
  std::vector<std::string> founders;
  /// What the node is waiting for, as text for messages. Empty if the node is not waiting.
  std::string waits_for;
  Introduction introduction{};
  /// Addresses of further clusters with the same data, at most kRelatedMax. So two copies of one
  /// cluster find each other. Empty unless `founders` is, so that the frame stays small.
  std::vector<std::string> related{};

  bool operator==(const Probed&) const = default;
};
inline constexpr std::size_t kRelatedMax = 8;

}  // namespace ticketd::net
