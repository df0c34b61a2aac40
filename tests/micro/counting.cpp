// Measures the cost of counting an answer in the metrics.
#include <benchmark/benchmark.h>

#include <chrono>

#include "base/metrics/requests.h"

namespace ticketd {
namespace {

void count_answers(benchmark::State& state) {
  metrics::Requests requests;
  const metrics::Clock::time_point came{};
  auto now = came + std::chrono::microseconds(state.range(0));
  for (auto _ : state) {
    benchmark::DoNotOptimize(now);
    requests.answered({&metrics::kTake, metrics::Outcome::kDone, came}, now);
    benchmark::DoNotOptimize(requests);
  }
}

BENCHMARK(count_answers)->ArgName("us")->Arg(300)->Arg(3'000);

}  // namespace
}  // namespace ticketd
