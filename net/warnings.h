#pragma once

#include <set>
#include <string>

#include "base/log/logger.h"
#include "net/clock.h"

namespace ticketd::net {

/// Limits warnings about external events, which may occur thousands of times per second. The first
/// warning of each kind in a time window is always logged, so frequent warnings never hide a new
/// kind.
class Warnings {
 public:
  /// Number of warnings per time window after which repeated kinds of warnings are suppressed.
  static constexpr std::size_t kBurst = 10;
  /// Maximum number of distinct kinds of warnings per time window. Without a limit, remote peers
  /// could flood the log by provoking new kinds.
  static constexpr std::size_t kKindsMax = 50;
  static constexpr std::chrono::seconds kWindow{10};

  /// Logs `text` unless it is rate-limited. Warnings with the same `kind` count as repeats.
  void warn(const std::string& kind, const std::string& text,
            Clock::time_point now = Clock::now()) {
    if (now - window_began_ >= kWindow) {
      if (left_out_ > 0) {
        logger::warn("suppressed {} more warnings about connections", left_out_);
      }
      window_began_ = now;
      written_ = left_out_ = 0;
      kinds_.clear();
    }
    const bool is_new = kinds_.size() < kKindsMax && kinds_.insert(kind).second;
    if (is_new || written_ < kBurst) {
      ++written_;
      logger::warn("{}", text);
    } else {
      ++left_out_;
    }
  }

 private:
  Clock::time_point window_began_;
  std::set<std::string> kinds_;
  std::size_t written_ = 0;
  std::size_t left_out_ = 0;
};

}  // namespace ticketd::net
