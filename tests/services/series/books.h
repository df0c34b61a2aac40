// A series with dated documents, on in-memory records.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/services/series/applied.h"

namespace ticketd::series {

inline Date on(const std::string& day) { return Date::parse(day).value(); }

/// Counts the work of an entry, which does not depend on the machine's speed.
struct CountedRecords : services::MapRecords {
  std::optional<std::string> find(std::string_view key) override {
    ++finds;
    return MapRecords::find(key);
  }
  std::vector<services::Record> list(const services::Range& range) override {
    ++lists;
    return MapRecords::list(range);
  }

  std::size_t finds = 0, lists = 0;
};

/// The series "s" at the beginning of 2026-12-30.
struct Books : Applied<CountedRecords> {
  explicit Books(const Definition& definition, std::uint8_t first_version = LogEntry{}.version)
      : numbering(definition) {
    version = first_version;
    wall_clock_s = 1'798'588'800;
    accept(Declare{.series = "s", .definition = definition, .names_restart = numbering.restarts()});
  }
  void accept(const Request& request) {
    const Outcome outcome = ask(request);
    REQUIRE_MESSAGE(outcome.verdict == Verdict::kDone, outcome.message);
  }
  /// Takes a number for a new reference. Returns its text, or the name of the refusal.
  std::string issue(const std::string& day, const std::string& highest = "") {
    const Outcome outcome =
        ask(Take{"s", "r" + std::to_string(++takes), "", "", on(day), "", highest});
    return outcome.is_refused() ? std::string(name_of(outcome.verdict))
                                : outcome.documents.at(0).text;
  }
  /// The references are "old" with the number.
  Insert old_documents(std::uint64_t first, std::uint64_t last, const std::string& period = "",
                       Date date = {}) const {
    Insert insert{"s", period, Source::kImport, {}};
    for (std::uint64_t number = first; number <= last; ++number) {
      insert.documents.push_back({.reference = "old" + std::to_string(number),
                                  .number = number,
                                  .text = numbering.text(period, number, {}),
                                  .date = date});
    }
    return insert;
  }

  const Numbering numbering;
  int takes = 0;
};

inline const Definition kByMonth{"{yy}{month}-{number}", 1, kNumberMax, Restart::kMonthly};

}  // namespace ticketd::series
