// Notices locks that were probably meant as counters.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "redis/parser.h"

namespace ticketd::lock {
class Table;
}

namespace ticketd::redis {

/// A user who moves a counter with `SET invoices 20417`, but has not listed the key in
/// --redis-counters, gets OK and a lock that never expires. This class reports such keys. Owned by
/// the Server. Use only on the event loop's thread.
class MistakenCounters {
 public:
  /// Logs a warning for the first such SET of each key. Call this with every SET of a lock.
  void notice(Arguments arguments);
  /// Returns one of the noticed keys whose lock still holds a number, or an empty string.
  std::string first_held(const lock::Table& locks) const;

 private:
  std::set<std::string, std::less<>> keys_;
};

}  // namespace ticketd::redis
