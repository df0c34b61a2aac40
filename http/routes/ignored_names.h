// Reports the parameters that sequences and locks accept, but do not use.
#pragma once

#include <chrono>
#include <cstddef>
#include <span>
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
  /// Adds the parameters of a query or a form that are not in `known`.
  void add_unknown(std::string_view form, std::span<const std::string_view> known);
  /// Returns the names, percent-encoded and separated by commas.
  std::string text() const;

 private:
  std::vector<std::string> names_;
};

/// Logs the ignored parameters of one route, at most once a minute. Owned by the route's handler.
class IgnoredLog {
 public:
  using Clock = std::chrono::steady_clock;

  /// `path` must be a literal.
  IgnoredLog(Method method, std::string_view path) : method_(method), path_(path) {}

  /// Requires an IgnoredNames::text() that is not empty.
  void add(const std::string& names, Clock::time_point now = Clock::now());

 private:
  Method method_;
  std::string_view path_;
  Clock::time_point next_;
};

}  // namespace ticketd::http
