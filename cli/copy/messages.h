// Encodes the requests of a copy, and decodes the replies.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/protocol_clients/zookeeper.h"

namespace ticketd::copy {

using client::Acl;
using client::AclEntry;
using client::kInvalidAcl;
using client::kNoAuth;
using client::kNodeExists;
using client::kNoNode;
using client::kOk;
using client::Request;
using client::Stat;

/// The result of a request that breaks the connection every time it is sent. Session generates this
/// code; servers never return it.
inline constexpr std::int32_t kConnectionLoss = -4;
/// Returns a description of the code for the operator.
std::string describe_code(std::int32_t code);

/// Default limit of servers for the size of a request (jute.maxbuffer).
inline constexpr std::size_t kRequestBytesMax = 0xfffff;
inline std::size_t bytes_of(const Request& request) {
  return 2 * sizeof(std::int32_t) + request.body.size();
}

struct Answer {
  std::int32_t code = kOk;
  /// Empty unless the code is kOk.
  std::string body;
};

/// Returns how many children were ever created, modulo 2^31 (the range of ZooKeeper's counter). The
/// next sequential child gets this number.
inline std::uint32_t children_created(const Stat& stat) {
  return (static_cast<std::uint32_t>(stat.children_version) +
          static_cast<std::uint32_t>(stat.children)) /
         2;
}

/// Node properties that are chosen at creation and cannot be read back from a server.
struct Kind {
  bool container = false;
  /// 0 for a node that does not expire.
  std::int64_t ttl_ms = 0;
};

/// Selects the kind for nodes whose path matches `pattern`. `*` matches any part of a name.
struct KindRule {
  std::string pattern;
  Kind kind;
};
/// Returns the kind from the first rule that matches the path, or the default kind.
Kind kind_of(const std::string& path, const std::vector<KindRule>& rules);

struct NodeData {
  /// Unset if the node's data is null, which is not the same as empty.
  std::optional<std::string> data;
};
struct NodeAcl {
  Acl acl;
  Stat stat;
};

Request get_acl(const std::string& path);
Request get_data(const std::string& path);
Request get_children(const std::string& path);
Request get_stat(const std::string& path);
Request create(const std::string& path, const std::optional<std::string>& data, const Acl& acl,
               const Kind& kind);
Request set_acl(const std::string& path, const Acl& acl);
/// Advances the counter for sequential names to `number`. Only ticketd supports this.
Request advance(const std::string& path, std::uint32_t number);
/// Advances the counter by `times` on any server. To do so, the request creates and deletes `times`
/// children.
Request use_up(const std::string& path, std::uint32_t times);
/// Tests whether the server accepts the ACL. The request creates a node with this ACL inside a
/// transaction that always fails, so nothing changes.
Request try_acl(const Acl& acl);
/// Watches the node and all its descendants until the connection ends.
Request watch_all(const std::string& path);

// These functions parse answers. They return nullopt if an answer is malformed.
std::optional<NodeAcl> read_acl(std::string_view body);
std::optional<NodeData> read_data(std::string_view body);
std::optional<std::vector<std::string>> read_children(std::string_view body);
std::optional<Stat> read_stat(std::string_view body);
/// Returns true if `multi_body` is the reply to a successful transaction.
bool is_done(std::string_view multi_body);
/// Returns true if try_acl() has failed because of the ACL.
bool is_acl_refused(std::string_view multi_body);

}  // namespace ticketd::copy
