// Parses a command line that is given as one string.
#pragma once

#include <doctest/doctest.h>

#include <sstream>
#include <string>
#include <variant>
#include <vector>

#include "cli/options/options.h"

namespace ticketd::cli {

/// Splits a command line at blanks.
inline std::vector<std::string> split(const std::string& line) {
  std::istringstream in(line);
  std::vector<std::string> words;
  for (std::string word; in >> word;) {
    words.push_back(word);
  }
  return words;
}

inline Result<Invocation> parse(const std::string& line) { return parse_arguments(split(line)); }

template <class T>
T parsed(const std::string& line) {
  CAPTURE(line);
  const Result<Invocation> invocation = parse(line);
  REQUIRE_MESSAGE(invocation.ok(), (invocation.ok() ? "" : invocation.error().message));
  REQUIRE(std::holds_alternative<T>(invocation->command));
  return std::get<T>(invocation->command);
}

inline std::string fault(const std::string& line) {
  CAPTURE(line);
  const Result<Invocation> invocation = parse(line);
  REQUIRE_FALSE(invocation.ok());
  return invocation.error().message;
}

/// The configuration file of the installed service.
inline constexpr const char* kServiceFile = "/etc/ticketd/ticketd.conf";

}  // namespace ticketd::cli
