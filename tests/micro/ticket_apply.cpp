// Applies log entries to the state machine of the ticket service.
#include <benchmark/benchmark.h>

#include <unordered_map>
#include <utility>

#include "services/ticket/state_machine.h"
#include "tests/micro/entries.h"

namespace ticketd {
namespace {

/// Keeps the records in memory, to measure only the state machine.
class MemoryRecords : public services::Records {
 public:
  std::optional<std::string> find(std::string_view key) override {
    const auto found = records_.find(std::string(key));
    return found == records_.end() ? std::nullopt : std::optional(found->second);
  }
  void put(std::string_view key, std::string_view value) override {
    records_.insert_or_assign(std::string(key), value);
  }
  void remove(std::string_view key) override { records_.erase(std::string(key)); }
  std::vector<services::Record> list(const services::Range&) override { return {}; }
  bool is_cached(std::string_view) override { return true; }

 private:
  std::unordered_map<std::string, std::string> records_;
};

void apply(benchmark::State& state, const std::vector<ticket::Batch>& batches,
           std::size_t requests) {
  MemoryRecords records;
  services::StateStore state_store(records, {});
  raft::Index index;
  std::size_t turn = 0;
  for (auto _ : state) {
    ticket::BatchCommand command(batches[turn++ % batches.size()]);
    state_store.apply(++index, raft::Term(1), &command);
    benchmark::DoNotOptimize(command.outcomes().data());
  }
  state.SetItemsProcessed(static_cast<std::int64_t>(requests) * state.iterations());
}

/// Applies entries with several requests for the unnamed sequence.
void apply_tickets(benchmark::State& state) {
  const auto requests = static_cast<std::uint64_t>(state.range(0));
  apply(state, {take_batch(requests)}, requests);
}

/// Applies entries with one request each, for many different sequences.
void apply_sequences(benchmark::State& state) {
  std::vector<ticket::Batch> batches;
  for (std::int64_t i = 0; i < state.range(0); ++i) {
    batches.push_back(take_batch(1));
    batches.back().operations.front().sequence =
        "tenant/" + std::to_string(i * 7919 % state.range(0));
  }
  apply(state, batches, 1);
}

void encode_batch(benchmark::State& state) {
  const ticket::Batch batch = take_batch(static_cast<std::uint64_t>(state.range(0)));
  for (auto _ : state) {
    benchmark::DoNotOptimize(ticket::encode(batch));
  }
}

void decode_batch(benchmark::State& state) {
  const std::string bytes = ticket::encode(take_batch(static_cast<std::uint64_t>(state.range(0))));
  for (auto _ : state) {
    benchmark::DoNotOptimize(ticket::decode_batch(bytes));
  }
}

BENCHMARK(apply_tickets)->ArgName("requests")->Arg(1)->Arg(64)->Arg(4096);
BENCHMARK(apply_sequences)->ArgName("sequences")->Arg(1000)->Arg(100'000);
BENCHMARK(encode_batch)->ArgName("requests")->Arg(1)->Arg(64);
BENCHMARK(decode_batch)->ArgName("requests")->Arg(1)->Arg(64);

}  // namespace
}  // namespace ticketd
