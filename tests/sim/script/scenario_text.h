// Formats messages, answers and log entries for transcripts, and parses messages to inject.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "net/wire/call.h"
#include "net/wire/message.h"
#include "raft/configuration.h"
#include "raft/entry.h"
#include "raft/message.h"
#include "services/ticket/request.h"
#include "tests/sim/node/durable_state.h"
#include "tests/sim/node/network.h"
#include "tests/sim/script/scenario_script.h"

namespace ticketd::sim {

/// Returns the kind of the frame, such as "AppendRequest" or "Response".
const char* name_of(const net::Frame& frame);
/// The frame's name and, for Raft messages, its fields.
std::string text_of(const net::Frame& frame);
/// Decodes a frame. Returns nullopt if frames of this kind are not sent on that lane.
std::optional<net::Frame> frame_of(const std::string& bytes, Lane lane);

/// Returns, for example, "done 5..7", "done 5 again", "refused: no leader" or "unknown".
std::string text_of(const ticket::Answer& answer);
/// Returns, for example, "s is 5, t is 7" or "refused: no leader".
std::string text_of(const ticket::QueryAnswer& answer);
/// The reply to an operator's request.
std::string text_of(const std::optional<net::Reply>& reply);

/// Lists the members, such as "1 2 3? 4-". Learners have a question mark if they will be promoted,
/// and a minus sign if not. `name` returns the name of a member.
std::string text_of(const raft::Configuration& configuration,
                    const std::function<std::string(raft::MemberId)>& name);
/// The entry's index, term and content.
std::string text_of(const raft::Entry& entry,
                    const std::function<std::string(raft::MemberId)>& name);

/// Parses a message: first its kind, then fields as NAME=VALUE and flags as plain words. Entries
/// are written INDEX/TERM and become no-ops. Snapshots are one byte long.
raft::Message message_of(Arguments& arguments);

}  // namespace ticketd::sim
