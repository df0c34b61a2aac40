// Converts steps to and from messages of the ZooKeeper protocol.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/protocol_clients/zookeeper.h"
#include "jepsen/tree/history.h"

namespace ticketd::jepsen::tree {

/// The paths that a client watches, by kind of watch.
struct Watched {
  std::set<std::string> data;
  /// Znodes that did not exist when the watch was set.
  std::set<std::string> missing;
  std::set<std::string> children;

  bool empty() const { return data.empty() && missing.empty() && children.empty(); }
};

/// Encodes a request that sets all watches again after a reconnect. The server answers with events
/// for the changes after `last_zxid`.
client::Request watch_again(const Watched& watched, std::int64_t last_zxid);
/// Encodes the request of a step. Requires that is_request() is true for the step's function.
client::Request request(const Step& asked);

/// Stores the answer in the step of its request, and sets the type to kOk or kFail. Returns false
/// if the answer is malformed.
bool read_answer(const client::Header& header, Step& asked);

/// Parses the event of a watch. Sets the function and the path of the step.
Result<Step> read_event(std::string_view body);

}  // namespace ticketd::jepsen::tree
