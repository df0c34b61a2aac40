// Runs the parser on bytes in pieces, and collects the results.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/check.h"
#include "redis/parser.h"

namespace ticketd::redis {

using Words = std::vector<std::string>;

/// The parsed requests, and how parsing ended. `end` is empty on success. It is "!" followed by the
/// message after an error, and "..." if the last request is incomplete.
struct Read {
  std::vector<Words> requests;
  std::string end;

  bool operator==(const Read&) const = default;
};

/// Feeds the input to a parser in pieces: `first` bytes, then `size` bytes at a time. Like a real
/// connection, it calls take_repeats(), which here may consume up to two repeated requests.
inline Read parse_all(std::string_view bytes, std::size_t first, std::size_t size,
                      const RequestLimits& limits = {}, const Parser::AdmitBatch& admit = {}) {
  Parser parser(limits, admit);
  Read read;
  std::size_t piece = first;
  while (!bytes.empty()) {
    // Copy the piece, so that AddressSanitizer detects reads beyond its end.
    const std::string_view taken = bytes.substr(0, piece);
    const std::vector<char> copy(taken.begin(), taken.end());
    bytes.remove_prefix(copy.size());
    piece = size;
    std::string_view input(copy.data(), copy.size());
    while (!input.empty()) {
      const Parsed parsed = parser.next(input);
      if (const auto* arguments = std::get_if<Arguments>(&parsed)) {
        ENSURE(!arguments->empty() && !parser.in_request());
        const Words words(arguments->begin(), arguments->end());
        read.requests.insert(read.requests.end(), 1 + parser.take_repeats(input, 2), words);
      } else if (const auto* error = std::get_if<ProtocolError>(&parsed)) {
        read.end = "!" + error->message;
        return read;
      } else if (std::holds_alternative<RefusedBatch>(parsed)) {
        read.end = "!refused";
        return read;
      } else {
        ENSURE(input.empty());
      }
    }
    if (bytes.size() % 2 == 0) parser.release_memory();  // must not change the result
  }
  read.end = parser.in_request() ? "..." : "";
  return read;
}

inline Read parse_whole(std::string_view bytes, const RequestLimits& limits = {}) {
  return parse_all(bytes, bytes.size(), 1, limits);
}

/// Encodes a request like clients do.
inline std::string written(const Words& words) {
  std::string bytes = "*" + std::to_string(words.size()) + "\r\n";
  for (const std::string& word : words) {
    bytes += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  }
  return bytes;
}

}  // namespace ticketd::redis
