// Writes answers to ZooKeeper clients.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "services/tree/client.h"
#include "services/tree/outcome.h"
#include "zookeeper/requests.h"

namespace ticketd::zookeeper {

/// The xid of watch events.
inline constexpr std::int32_t kEventXid = -1;

void put_stat(jute::Writer& out, const tree::Stat& stat);
/// Writes an ACL. If `masked` is true, hides the password hashes in `digest` identities.
void put_acl(jute::Writer& out, const tree::Acl& acl, bool masked);
void put_header(jute::Writer& out, std::int32_t xid, tree::Zxid zxid, tree::Code code);

/// Answers a connect request. Like all append_*() functions, appends a complete frame.
void append_connect_response(std::string& out, const tree::Attached& attached, bool has_read_only);
/// Answers a connect request whose session has expired.
void append_session_expired(std::string& out, bool has_read_only);
void append_event(std::string& out, const tree::Event& event);
void append_error(std::string& out, std::int32_t xid, tree::Zxid zxid, tree::Code code);
/// Appends the answer to a write. If `multi` is set, the answer has one result per change.
void append_written(std::string& out, std::int32_t xid, const tree::Outcome& outcome,
                    const std::vector<Op>& ops, bool multi);

/// Writes the header of one part of the answer to a multi, or its end marker.
void put_part(jute::Writer& out, Op op, tree::Code code);
void put_end(jute::Writer& out);
/// Writes the result of a failed part of a multi. The protocol repeats the error code in the header
/// and the body.
void put_failed_part(jute::Writer& out, tree::Code code);

}  // namespace ticketd::zookeeper
