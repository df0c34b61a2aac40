// Parses the requests of ZooKeeper clients.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "services/tree/command.h"
#include "zookeeper/jute/message.h"
#include "zookeeper/jute/op.h"

namespace ticketd::zookeeper {

using jute::Op;

/// The first message of a connection.
struct ConnectRequest {
  std::int64_t last_zxid_seen = 0;
  std::int32_t timeout_ms = 0;
  /// 0 requests a new session.
  std::int64_t session = 0;
  std::string password;
  /// True if the client's message contains the read-only flag. Older clients do not send this flag,
  /// and do not expect it in the answer.
  bool has_read_only = false;
};
/// Parses a connect request. Returns nullopt if the frame contains anything else.
std::optional<ConnectRequest> read_connect_request(std::string_view frame);

/// A parsed write request.
struct Written {
  std::vector<tree::Change> changes;
  /// The operation of each change, which determines the format of its answer.
  std::vector<Op> ops;
};
bool writes(Op op);
/// Parses a write request. Invalid changes become a tree::Refuse. Returns nullopt if the body is
/// malformed.
std::optional<Written> read_changes(Op op, jute::Reader& in, const tree::Identities& client);

/// Returns the path of the node that a request reads or writes. Empty if the request concerns
/// several nodes, or if the path is invalid.
std::string path_of(Op op, std::string_view body);

/// One read of a multi, or the body of a single read request.
struct Read {
  Op op = Op::kGetData;
  std::string path;
  bool watch = false;
};
/// Parses a kMultiRead request into its individual reads.
std::optional<std::vector<Read>> read_multi_read(jute::Reader& in);

}  // namespace ticketd::zookeeper
