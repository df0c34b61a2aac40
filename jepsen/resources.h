// The resources that locks protect.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace ticketd::jepsen {

/// One resource for each lock. A resource rejects a fencing number (`number`) that is lower than
/// the highest token it has accepted.
class Resources {
 public:
  bool use(const std::string& lock, std::int64_t number) {
    std::int64_t& highest = highest_[lock];
    if (number < highest) return false;
    highest = number;
    return true;
  }

 private:
  std::map<std::string, std::int64_t> highest_;
};

}  // namespace ticketd::jepsen
