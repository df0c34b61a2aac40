// The resources that locks protect.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace ticketd::jepsen {

/// Simulates one protected resource per lock. A resource rejects any fencing number below the
/// highest one that it has accepted.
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
