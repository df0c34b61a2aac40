// Generates HTML without the risk of injection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace ticketd::status {

/// Builds HTML. String literals are markup. All other strings are text, and are escaped for
/// elements and for attribute values in double quotes.
class Html {
 public:
  template <std::size_t size>
  Html& operator<<(const char (&markup)[size]) {
    out_.append(markup, size - 1);
    return *this;
  }
  Html& operator<<(std::string_view text);
  Html& operator<<(std::uint64_t number) {
    out_ += std::to_string(number);
    return *this;
  }
  Html& operator<<(const Html& other) {
    out_ += other.out_;
    return *this;
  }
  /// Appends trusted markup that is not a literal, such as styles and scripts.
  Html& raw(std::string_view markup) {
    out_ += markup;
    return *this;
  }

  std::size_t size() const { return out_.size(); }
  std::string take() { return std::move(out_); }

 private:
  std::string out_;
};

/// Escapes text for the content of an element, and highlights what is hard to see: invisible
/// characters, changes of text direction, and repeated spaces. If `whole` is true, also highlights
/// leading and trailing spaces. The highlighting is not included when a user copies the text from a
/// browser.
Html visible(std::string_view text, bool whole = true);

}  // namespace ticketd::status
