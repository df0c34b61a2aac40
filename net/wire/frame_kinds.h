// The frame type and the name of each message.
#pragma once

#include <tuple>

#include "net/wire/message.h"
#include "net/wire/wire.h"

namespace ticketd::net {

template <class Message>
struct FrameKind {
  FrameType type;
  const char* name;
};

inline constexpr std::tuple kFrameKinds{
    FrameKind<Hello>{FrameType::kHello, "Hello"},
    FrameKind<ClientHello>{FrameType::kClientHello, "ClientHello"},
    FrameKind<Welcome>{FrameType::kWelcome, "Welcome"},
    FrameKind<Refused>{FrameType::kRefused, "Refused"},
    FrameKind<Probe>{FrameType::kProbe, "Probe"},
    FrameKind<Probed>{FrameType::kProbed, "Probed"},
    FrameKind<raft::VoteRequest>{FrameType::kVoteRequest, "VoteRequest"},
    FrameKind<raft::VoteResponse>{FrameType::kVoteResponse, "VoteResponse"},
    FrameKind<raft::AppendRequest>{FrameType::kAppendRequest, "AppendRequest"},
    FrameKind<raft::AppendResponse>{FrameType::kAppendResponse, "AppendResponse"},
    FrameKind<raft::HeartbeatRequest>{FrameType::kHeartbeatRequest, "HeartbeatRequest"},
    FrameKind<raft::HeartbeatResponse>{FrameType::kHeartbeatResponse, "HeartbeatResponse"},
    FrameKind<raft::SnapshotRequest>{FrameType::kSnapshotRequest, "SnapshotRequest"},
    FrameKind<raft::SnapshotResponse>{FrameType::kSnapshotResponse, "SnapshotResponse"},
    FrameKind<raft::TimeoutNowRequest>{FrameType::kTimeoutNowRequest, "TimeoutNowRequest"},
    FrameKind<MemberStatus>{FrameType::kMemberStatus, "MemberStatus"},
    FrameKind<Request>{FrameType::kRequest, "Request"},
    FrameKind<Response>{FrameType::kResponse, "Response"},
};

}  // namespace ticketd::net
