// A cluster for tests of named sequences.
#pragma once

#include <doctest/doctest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {

/// A cluster whose leader receives the requests.
struct Sequences : Three {
  ticket::Done done(ticket::Request request) {
    const auto answer = change(await_leader(), std::move(request));
    REQUIRE(std::holds_alternative<ticket::Done>(answer));
    return std::get<ticket::Done>(answer);
  }
  services::Reason refused(ticket::Request request) {
    const auto answer = change(await_leader(), std::move(request));
    REQUIRE(std::holds_alternative<services::Refusal>(answer));
    return std::get<services::Refusal>(answer).why;
  }
  std::optional<std::uint64_t> last(const std::string& sequence) {
    const auto answer = read(await_leader(), ticket::Lookup{{sequence}});
    REQUIRE(std::holds_alternative<ticket::QueryResult>(answer));
    return std::get<ticket::QueryResult>(answer).found.at(0).last;
  }
};

inline ticket::Request take(std::string sequence, std::uint64_t count = 1, std::string key = {}) {
  return {ticket::Kind::kTake, std::move(sequence), count, std::move(key)};
}

}  // namespace ticketd::replica::testing
