// Tells operators about series and sequences that are behind their application.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace ticketd::services {

/// Logs, counts and remembers the takes that were refused because of their `highest`. Such a
/// refusal changes no record, so each member keeps its own list in memory. Series and the Issuer
/// each own one. Times are seconds since 1970.
class BehindWatch {
 public:
  /// The refusals of further names are only counted.
  static constexpr std::size_t kNamesMax = 10;
  static constexpr std::uint64_t kNamedForS = 3'600, kLogIntervalS = 60;
  /// The names of series have their own entry among the services of the status, which earlier
  /// releases ignore. No service may have this number.
  static constexpr std::uint8_t kSeriesStatusNumber = 'S';

  /// Takes the names of the log event and of its field, which must be literals.
  BehindWatch(std::string_view event, std::string_view field) : event_(event), field_(field) {}

  /// `refused_s` is the time of the log entry, which is old if the member is catching up.
  void add(const std::string& name, const std::string& message, std::uint64_t refused_s,
           std::uint64_t now_s);
  std::uint64_t refusals() const { return refusals_; }
  /// Returns the names with a refusal in the last kNamedForS seconds, sorted.
  std::vector<std::string> names(std::uint64_t now_s) const;

  static std::string encode_names(const std::vector<std::string>& names);
  /// Accepts untrusted bytes, and returns no names if they are malformed.
  static std::vector<std::string> decode_names(std::string_view bytes);

 private:
  struct Times {
    std::uint64_t end_s = 0, next_log_s = 0;
  };

  std::string_view event_, field_;
  std::map<std::string, Times> recent_;
  std::uint64_t refusals_ = 0;
};

}  // namespace ticketd::services
