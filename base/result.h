#pragma once

#include <expected>
#include <string>
#include <type_traits>
#include <utility>

#include "base/check.h"

namespace ticketd {

/// An error message for the operator: what failed, what was found, and what was expected.
struct Error {
  std::string message;
  /// True if stored data is damaged, so that only another copy can help.
  bool is_damage = false;

  friend const std::string& to_string(const Error& error) { return error.message; }
};

/// A std::expected to which a value and an error both convert implicitly:
///
///   Result<int> parse(std::string_view text) {
///     if (text.empty()) return Error{"the number is empty"};
///     return 17;
///   }
///
/// value(), * and -> require ok(); error() requires !ok(). Otherwise they abort, in every build.
template <class T, class E = Error>
class [[nodiscard]] Result : public std::expected<T, E> {
  static_assert(!std::is_same_v<std::remove_cv_t<T>, E>);
  using Expected = std::expected<T, E>;

 public:
  Result(T value) : Expected(std::in_place, std::move(value)) {}
  Result(E error) : Expected(std::unexpect, std::move(error)) {}

  bool ok() const { return this->has_value(); }

  T& value() & {
    ENSURE_MSG(ok(), to_string(error()));
    return Expected::operator*();
  }
  const T& value() const& {
    ENSURE_MSG(ok(), to_string(error()));
    return Expected::operator*();
  }
  T&& value() && { return std::move(value()); }

  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T&& operator*() && { return std::move(value()); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

  const E& error() const& {
    ENSURE(!ok());
    return Expected::error();
  }
  E&& error() && {
    ENSURE(!ok());
    return std::move(Expected::error());
  }
};

/// Success or an Error. `return {};` means success.
template <>
class [[nodiscard]] Result<void> : public std::expected<void, Error> {
 public:
  Result() = default;
  Result(Error error) : expected(std::unexpect, std::move(error)) {}

  bool ok() const { return has_value(); }

  const Error& error() const& {
    ENSURE(!ok());
    return expected::error();
  }
  Error&& error() && {
    ENSURE(!ok());
    return std::move(expected::error());
  }
};

using Status = Result<void>;

}  // namespace ticketd
