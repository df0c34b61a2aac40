// Shared by the benchmarks of request parsers.
#pragma once

#include <benchmark/benchmark.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "base/check.h"

namespace ticketd {

/// Returns `count` copies of a request, as if all had arrived with one read.
inline std::string copies_of(std::string_view request, std::int64_t count) {
  std::string bytes;
  for (std::int64_t i = 0; i < count; ++i) {
    bytes += request;
  }
  return bytes;
}

/// Parses several copies of a request. The parser must return `Whole` for each copy, and then
/// `NeedMore`.
template <class Whole, class NeedMore, class Parser>
void parse(benchmark::State& state, Parser parser, std::string_view request) {
  const std::int64_t count = state.range(0);
  const std::string bytes = copies_of(request, count);
  for (auto _ : state) {
    std::string_view input = bytes;
    for (std::int64_t i = 0; i < count; ++i) {
      auto parsed = parser.next(input);
      ENSURE(std::holds_alternative<Whole>(parsed));
      benchmark::DoNotOptimize(parsed);
    }
    ENSURE(std::holds_alternative<NeedMore>(parser.next(input)));
  }
  state.SetItemsProcessed(count * state.iterations());
}

}  // namespace ticketd
