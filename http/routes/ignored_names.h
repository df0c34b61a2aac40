// Reports the unknown parameters of requests to sequences.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "http/request.h"

namespace ticketd::http {

/// Collects the names of one request's ignored parameters. Never keeps a value, which may be a
/// secret.
class IgnoredNames {
 public:
  static constexpr std::size_t kNamesMax = 8, kNameBytesMax = 32;

  void add(std::string_view name);
  bool empty() const { return names_.empty(); }
  /// Returns the names, percent-encoded and separated by commas.
  std::string text() const;

 private:
  std::vector<std::string> names_;
};

/// Logs the ignored parameters of one route, at most once a minute. Owned by the route's handler.
class IgnoredLog {
 public:
  /// `path` must be a literal.
  IgnoredLog(Method method, std::string_view path) : method_(method), path_(path) {}

  /// Logs the names if there are any, and returns their text() for the response.
  std::string report(const IgnoredNames& names) { return names.empty() ? "" : add(names.text()); }

 private:
  std::string add(std::string names);

  Method method_;
  std::string_view path_;
  std::chrono::steady_clock::time_point next_;
};

}  // namespace ticketd::http
