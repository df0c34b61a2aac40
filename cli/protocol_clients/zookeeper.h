// ZooKeeper's protocol for clients: encodes requests and parses replies.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/protocol_clients/parsed.h"
#include "zookeeper/jute/message.h"
#include "zookeeper/jute/op.h"

namespace ticketd::client {

/// Removes the next frame from `input`, and stores its content, without the length, in `frame`.
/// Each of the messages below is sent in a frame.
Parsed take_frame(std::string_view& input, std::string_view& frame);

// --- Sessions ------------------------------------------------------------------------------------

struct SessionKey {
  /// 0 for a new session.
  std::int64_t id = 0;
  std::string password{};
};
/// Returns the first message of a connection, as a frame. The server refuses the client if the
/// server has not yet applied the transaction `last_zxid`.
std::string greeting(const SessionKey& session, std::int64_t last_zxid, std::int32_t timeout_ms);

struct ConnectResponse {
  SessionKey session;
  bool is_expired = false;
};
/// Parses the server's answer to greeting(). Returns nullopt if it is malformed.
std::optional<ConnectResponse> read_connect_response(std::string_view frame);

// --- Requests ------------------------------------------------------------------------------------

/// The xids that identify special messages.
inline constexpr std::int32_t kEventXid = -1, kPingXid = -2, kAuthXid = -4, kSetWatchesXid = -8;

struct Request {
  jute::Op op{};
  std::string body{};
};
/// Encodes a request as a frame.
std::string message(std::int32_t xid, const Request& request);

/// Creates a request. `write` is called with a jute::Writer to write the body.
template <class Write>
Request make_request(jute::Op op, Write write) {
  Request request{op};
  jute::Writer out(request.body);
  write(out);
  return request;
}

struct AclEntry {
  std::int32_t permissions = 0;
  std::string scheme;
  std::string id;

  auto operator<=>(const AclEntry&) const = default;
};
using Acl = std::vector<AclEntry>;
void put_acl(jute::Writer& out, const Acl& acl);
/// Returns the ACL that gives everybody all permissions.
Acl open_acl();

/// Modes of a new node. kEphemeral and kSequential can be combined.
inline constexpr std::int32_t kPersistent = 0, kEphemeral = 1, kSequential = 2, kContainer = 4,
                              kWithTtl = 5;
inline constexpr std::int32_t kAnyVersion = -1;

/// `op` is kCreate, kCreate2 or kCreateContainer. For kCreateTtl, append a time to live to the
/// returned request.
Request create(jute::Op op, const std::string& path, const std::optional<std::string>& data,
               const Acl& acl, std::int32_t mode);
Request set_data(const std::string& path, const std::optional<std::string>& data,
                 std::int32_t version = kAnyVersion);
Request remove(const std::string& path, std::int32_t version = kAnyVersion);
/// `op` is kGetData, kExists or kGetChildren.
Request read(jute::Op op, const std::string& path, bool watch = false);
Request sync(const std::string& path);
/// `user` is NAME:SECRET.
Request authenticate(const std::string& user);

// --- Replies -------------------------------------------------------------------------------------

/// Result codes in replies.
inline constexpr std::int32_t kOk = 0, kNoNode = -101, kNoAuth = -102, kBadVersion = -103,
                              kNodeExists = -110, kNotEmpty = -111, kInvalidAcl = -114;

struct Header {
  std::int32_t xid = 0;
  std::int64_t zxid = 0;
  std::int32_t code = kOk;
  /// The rest of the frame after the reply header.
  std::string_view body{};
};
std::optional<Header> read_header(std::string_view frame);

struct Stat {
  std::int64_t created_zxid = 0;
  std::int64_t modified_zxid = 0;
  std::int32_t version = 0;
  std::int32_t children_version = 0;
  /// Id of the session that owns an ephemeral node. 0 for other nodes.
  std::int64_t owner = 0;
  std::int32_t data_bytes = 0;
  std::int32_t children = 0;
};
Stat take_stat(jute::Reader& in);

}  // namespace ticketd::client
