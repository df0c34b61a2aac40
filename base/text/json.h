// Writes JSON. Only json.cpp includes the library, which takes long to compile.
#pragma once

#include <concepts>
#include <cstddef>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace ticketd {

/// A JSON value, kept as its text. Fields stay in the order in which they were added. Invalid UTF-8
/// in a string is replaced by U+FFFD.
///
///   Json lock{{"name", name}, {"held", true}};
///   lock.add("owner", owner);
///   print(lock.text());
class Json {
 public:
  Json(std::nullptr_t = nullptr) : text_("null") {}
  Json(std::same_as<bool> auto value) : text_(value ? "true" : "false") {}
  template <std::integral Number>
  requires(!std::same_as<Number, bool>) Json(Number number) : text_(std::to_string(number)) {}
  Json(double number);
  Json(std::string_view text);
  Json(const std::string& text) : Json(std::string_view(text)) {}
  Json(const char* text) : Json(std::string_view(text)) {}
  template <class T>
  Json(const std::optional<T>& value) : Json(value ? Json(*value) : Json()) {}
  Json(std::initializer_list<std::pair<std::string_view, Json>> fields);

  static Json object();
  static Json array();
  static Json array(std::span<const std::string> texts);

  /// Requires an object that has no field of this name.
  void add(std::string_view name, const Json& value);
  /// Requires an array.
  void push_back(const Json& element);

  /// Returns the text without white space.
  const std::string& text() const { return text_; }
  /// Returns the text with one field or element on each line.
  std::string indented() const;

 private:
  /// Removes the closing bracket, so that another field or element can be appended.
  void reopen(char bracket);

  std::string text_;
};

}  // namespace ticketd
