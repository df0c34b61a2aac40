// Test helper that runs the series service's state machine on in-memory records.
#pragma once

#include <doctest/doctest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "services/series/checks.h"
#include "services/series/reads/reads.h"
#include "services/series/state_machine.h"
#include "tests/services/map_records.h"

namespace ticketd::series {

/// Applies requests as a member does: encodes and decodes each entry.
template <class Records = services::MapRecords>
struct Applied {
  std::vector<Outcome> apply_entry(const std::string& entry) {
    const std::unique_ptr<services::Command> command = machine.decode(entry).value();
    state.apply(state.position().index + 1, raft::Term(1), command.get());
    const auto& applied = static_cast<const EntryCommand&>(*command);
    std::vector<Outcome> outcomes(applied.effects().decisions.size());
    for (std::size_t i = 0; i < outcomes.size(); ++i) outcomes[i] = applied.outcome(i);
    return outcomes;
  }
  std::vector<Outcome> apply_all(std::vector<Request> requests) {
    LogEntry entry{1, wall_clock_s, std::move(requests), version};
    entry.uncomposed_periods = uncomposed_periods(entry.requests);
    return apply_entry(encode(entry));
  }
  /// Also checks that a refusal has a message, and changes nothing.
  Outcome ask(const Request& request) {
    if (!is_change(request)) return answer_read(state, request);
    const auto before = records.records;
    Outcome outcome = apply_all({request}).at(0);
    CHECK(outcome.is_refused() == !outcome.message.empty());
    if (outcome.verdict != Verdict::kDone && !before.empty()) CHECK(records.records == before);
    return outcome;
  }
  Verdict verdict(const Request& request) { return ask(request).verdict; }
  /// Returns the text of the number, or the message of the refusal.
  std::string take(const std::string& reference, const std::string& period = "") {
    const Outcome outcome = ask(Take{"s", reference, period});
    return outcome.is_refused() ? outcome.message : outcome.documents.at(0).text;
  }
  /// Returns the register in short, as in "1=a 2:void 3:lost".
  std::string lines(const std::string& period = "", std::uint64_t from = 0) {
    std::string text;
    for (const Document& each : ask(Numbers{"s", period, from}).documents) {
      const std::string states[] = {"=" + each.reference, ":void", ":lost", ":before", ":gap"};
      text += (text.empty() ? "" : " ") + std::to_string(*each.number) +
              states[static_cast<std::size_t>(each.state)];
    }
    return text;
  }
  void recover() {
    for (const std::string& entry : machine.recovery({}, {1, wall_clock_s * 1'000})) {
      apply_entry(entry);
    }
  }

  const StateMachine machine{};
  Records records;
  services::StateStore state{records, {}};
  std::uint64_t wall_clock_s = 1'000;
  std::uint8_t version = LogEntry{}.version;
};

}  // namespace ticketd::series
