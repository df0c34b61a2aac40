// Writes EDN, the format of history files.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace ticketd::jepsen {

/// Numbers above 2^63 - 1 get the suffix N, as EDN requires.
void append_number(std::string& out, std::uint64_t number);

/// Appends a quoted string, with escapes where necessary.
void append_text(std::string& out, std::string_view text);

/// Writes a map. For each entry, call key(), and append the value to the string that key() returns.
class MapWriter {
 public:
  explicit MapWriter(std::string& out) : out_(out) { out_ += '{'; }
  ~MapWriter() { out_ += '}'; }

  std::string& key(std::string_view name) {
    if (!first_) out_ += ", ";
    first_ = false;
    out_ += name;
    return out_;
  }

 private:
  std::string& out_;
  bool first_ = true;
};

}  // namespace ticketd::jepsen
