// The operation codes of ZooKeeper's protocol.
#pragma once

#include <cstdint>

namespace ticketd::jute {

enum class Op : std::int32_t {
  kCreate = 1,
  kDelete = 2,
  kExists = 3,
  kGetData = 4,
  kSetData = 5,
  kGetAcl = 6,
  kSetAcl = 7,
  kGetChildren = 8,
  kSync = 9,
  kPing = 11,
  kGetChildren2 = 12,
  kCheck = 13,
  kMulti = 14,
  kCreate2 = 15,
  kReconfig = 16,
  kCheckWatches = 17,
  kRemoveWatches = 18,
  kCreateContainer = 19,
  kCreateTtl = 21,
  kMultiRead = 22,
  kAuth = 100,
  kSetWatches = 101,
  kSasl = 102,
  kGetEphemerals = 103,
  kCountDescendants = 104,
  kSetWatches2 = 105,
  kAddWatch = 106,
  kWhoAmI = 107,
  kClose = -11,
  /// Specific to ticketd: advances the counter that is used to name a node's sequential children.
  kAdvance = 8000,
  /// Marks an error in the answer to a multi.
  kError = -1,
};

}  // namespace ticketd::jute
