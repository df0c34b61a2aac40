// Compares the ticket state machine with the simulator's model, for random batches. Also checks
// that replaying the log, or continuing from a copy of the records, gives the same state.
#include <doctest/doctest.h>
#include <rapidcheck.h>

#include <map>
#include <string>
#include <vector>

#include "tests/services/ticket/tickets.h"
#include "tests/sim/ticket/ticket_model.h"

namespace ticketd::ticket {
namespace {

template <class T>
std::vector<T> some(int least, int most, const rc::Gen<T>& gen) {
  const auto size = static_cast<std::size_t>(*rc::gen::inRange(least, most + 1));
  return *rc::gen::container<std::vector<T>>(size, gen);
}

/// Generates a ticket count. Most counts are small, so that some still fit below the maximum.
rc::Gen<std::uint64_t> any_count() {
  return rc::gen::weightedOneOf<std::uint64_t>(
      {{400, rc::gen::inRange<std::uint64_t>(1, 60)},
       {1, rc::gen::element<std::uint64_t>(999, 5000, kMaxCount)}});
}

/// Generates a number that is either small or within 100 of the maximum.
rc::Gen<std::uint64_t> any_number() {
  return rc::gen::oneOf(rc::gen::inRange<std::uint64_t>(0, 300),
                        rc::gen::map(rc::gen::inRange<std::uint64_t>(0, 100),
                                     [](std::uint64_t below) { return kMax - below; }));
}

/// Generates an operation. Uses only a few names and keys, so that they often repeat within a
/// batch.
rc::Gen<Operation> any_change() {
  return rc::gen::exec([] {
    Operation operation;
    operation.kind = *rc::gen::weightedElement<Kind>({{24, Kind::kTake},
                                                      {6, Kind::kIncrement},
                                                      {4, Kind::kExceed},
                                                      {3, Kind::kInitialize},
                                                      {2, Kind::kRead},
                                                      {6, Kind::kAdvance},
                                                      {3, Kind::kCreate},
                                                      {3, Kind::kRemove},
                                                      {1, Kind::kRaiseBeginning}});
    const bool raises = operation.kind == Kind::kRaiseBeginning;
    operation.sequence = raises ? ""
                         : operation.kind == Kind::kRemove || is_for_counters(operation.kind)
                             ? *rc::gen::element<std::string>("a", "b")
                             : *rc::gen::element<std::string>("", "a", "b");
    const bool may_have_key = operation.kind == Kind::kTake || operation.kind == Kind::kAdvance;
    if (may_have_key && *rc::gen::inRange(0, 3) == 0) {
      operation.key = *rc::gen::element<std::string>("1", "2", "3", "4", "5", "6", "7", "8");
    }
    switch (operation.kind) {
      case Kind::kTake:
      case Kind::kIncrement:
        // Give requests with an idempotency key only two possible counts, so that some requests are
        // exact retries of earlier ones.
        operation.values = operation.key.empty()
                               ? some(1, 6, any_count())
                               : std::vector{*rc::gen::element<std::uint64_t>(1, 7)};
        break;
      case Kind::kAdvance:
      case Kind::kCreate:
      case Kind::kExceed:
      case Kind::kInitialize:
      case Kind::kRaiseBeginning:
        operation.values = {*any_number()};
        break;
      case Kind::kRemove:
      case Kind::kRead:
        operation.values = {0};
        break;
    }
    if (operation.kind == Kind::kTake && *rc::gen::inRange(0, 3) == 0) {
      const int size = static_cast<int>(operation.values.size());
      operation.highest = some(size, size, any_number());
    }
    return operation;
  });
}

std::vector<Batch> any_batches() {
  std::vector<Batch> batches;
  std::uint64_t now = 0;
  // The last batches of the log have users in their keys.
  const int with_users = *rc::gen::inRange(0, 30);
  for (int count = *rc::gen::inRange(1, 30); count > 0; --count) {
    now += *rc::gen::inRange<std::uint64_t>(0, 40);
    batches.push_back({.stamp_us = now, .limits = {}, .operations = some(1, 6, any_change())});
    for (Operation& operation : batches.back().operations) {
      if (!operation.key.empty()) {
        batches.back().limits = {.age_us = *rc::gen::element<std::uint64_t>(0, 50, 200),
                                 .keys = *rc::gen::element<std::uint64_t>(0, 2, 5)};
        batches.back().keys_have_users = count <= with_users;
        if (count <= with_users) operation.user = *rc::gen::element<std::uint64_t>(0, 1, kMax);
      }
    }
  }
  return batches;
}

std::map<std::string, std::uint64_t> last_numbers(const services::MapRecords& records) {
  std::map<std::string, std::uint64_t> numbers;
  for (const auto& [key, value] : records.records) {
    if (const auto name = sequence_name(key)) {
      numbers[std::string(*name)] = decode_last(value).value();
    }
  }
  return numbers;
}

std::map<std::string, std::uint64_t> last_numbers(const sim::TicketModel& model) {
  std::map<std::string, std::uint64_t> numbers;
  for (const std::string_view name : model.sequences()) {
    if (const auto last = model.value(name)) numbers[std::string(name)] = *last;
  }
  return numbers;
}

TEST_CASE("the state machine gives the same answers as the model") {
  CHECK(rc::check([] {
    Tickets tickets;
    sim::TicketModel model;
    for (const Batch& batch : any_batches()) {
      model.begin_entry(tickets.state.position().index + 1, batch);
      std::vector<Outcome> expected;
      for (const Operation& operation : batch.operations) {
        for (std::size_t i = 0; const std::uint64_t value : operation.values) {
          expected.push_back(model.apply(operation.kind, operation.sequence, value, operation.key,
                                         sim::highest_at(operation, i++), operation.user));
        }
      }
      RC_ASSERT(tickets.apply(batch) == expected);
      RC_ASSERT(last_numbers(tickets.records) == last_numbers(model));
      RC_ASSERT(tickets.counters().keys() == model.keys());
      RC_ASSERT(tickets.counters().beginning == model.beginning());
      RC_ASSERT(tickets.agrees());
      for (const auto& [key, value] : tickets.records.records) {
        RC_ASSERT(is_record(key, value));
      }
    }
  }));
}

TEST_CASE("replaying the log, or continuing from a copy, leads to the same state") {
  CHECK(rc::check([] {
    const std::vector<Batch> batches = any_batches();
    Tickets tickets;
    const auto copied_at = *rc::gen::inRange<std::size_t>(0, batches.size() + 1);
    Tickets copy;
    for (std::size_t i = 0; i < batches.size(); ++i) {
      if (i == copied_at) {
        copy.records = tickets.records;
        copy.state.reset(tickets.state.position());
      }
      const auto outcomes = tickets.apply(batches[i]);
      if (i >= copied_at) {
        RC_ASSERT(copy.apply(batches[i]) == outcomes);
      }
    }
    Tickets replayed;
    for (const Batch& batch : batches) {
      const auto decoded = decode_batch(encode(batch));
      RC_ASSERT(decoded.ok());
      replayed.apply(*decoded);
    }
    RC_ASSERT(replayed.records.records == tickets.records.records);
    RC_ASSERT(replayed.state.position() == tickets.state.position());
    if (copied_at < batches.size()) {
      RC_ASSERT(copy.records.records == tickets.records.records);
      RC_ASSERT(copy.state.position() == tickets.state.position());
    }
  }));
}

}  // namespace
}  // namespace ticketd::ticket
