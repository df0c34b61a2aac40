// Runs scans on a state in memory.
#pragma once

#include <doctest/doctest.h>

#include <array>
#include <functional>
#include <random>

#include "services/series/reads/searches.h"
#include "tests/services/series/applied.h"

namespace ticketd::series {

/// While a scan runs, fails the test for each record that the scan reads without having loaded it.
struct UnloadedRecords : services::MapRecords {
  std::optional<std::string> find(std::string_view key) override {
    if (!is_cached(key)) FAIL("a scan has waited for the disk");
    return MapRecords::find(key);
  }
  bool is_cached(std::string_view key) override { return !loaded || loaded->contains(key); }

  std::optional<std::set<std::string, std::less<>>> loaded;
};

struct Scanned : Applied<UnloadedRecords> {
  template <class Kind>
  void run(Kind& scan, bool is_late = false) {
    for (bool more = true; more;) {
      records.loaded.emplace();
      for (auto keys = scan.needs(state).keys; !keys.empty(); keys = scan.needs(state).keys) {
        records.loaded->insert(keys.begin(), keys.end());
      }
      more = scan.step(state, is_late);
      records.loaded.reset();
      if (between_steps) between_steps();
    }
  }
  void declare(const std::string& name, const std::string& format) {
    REQUIRE(verdict(Declare{name, {format}}) == Verdict::kDone);
  }
  void take_many(std::size_t count, const std::string& period) {
    for (std::size_t i = 0; i < count; ++i) apply_all({Take{"s", reference(), period}});
  }
  std::string reference() { return "r" + std::to_string(++references); }
  std::vector<Document> all_lines(const std::string& period) {
    std::vector<Document> all;
    for (bool more = true; more;) {
      const Outcome page = ask(Numbers{"s", period, all.empty() ? 0 : *all.back().number + 1});
      all.insert(all.end(), page.documents.begin(), page.documents.end());
      more = page.more;
    }
    return all;
  }
  /// Returns the documents that a search finds, as in "a:A-1 b:B-1".
  std::string found(std::string_view text) {
    DocumentSearch search({[](std::string_view) { return true; }}, text, 100);
    run(search);
    std::string all;
    for (const auto& [name, document] : search.found()) {
      all += (all.empty() ? "" : " ") + name + ":" + document.text;
    }
    return all;
  }

  std::size_t references = 0;
  std::function<void()> between_steps;
};

/// Fills period "26" with stretches of numbers in each state, in more lines than one step reads.
inline void fill_at_random(Scanned& series, std::mt19937_64& random) {
  series.declare("s", "{period}-{number}");
  for (const char* neighbor : {"2", "260"}) {
    series.apply_all({Take{"s", neighbor, neighbor}, Void{"s", neighbor, "canceled"}});
  }
  std::uint64_t last =
      std::array<std::uint64_t, 5>{0, 1, 40, 65'000, 4'294'967'000}.at(random() % 5);
  if (last > 0) series.ask(Continue{"s", "26", last});
  for (const std::uint64_t end = last + 2 * kRecordsPerStep; last < end;) {
    const std::size_t count = 1 + random() % (random() % 4 == 0 ? 400 : 3);
    const auto kind = random() % 6;
    const Source source = kind % 2 == 0 ? Source::kImport : Source::kList;
    Insert insert{"s", "26", source, {}};
    for (std::size_t i = 0; i < count; ++i) {
      Document line{.reference = kind < 2 ? "" : series.reference(), .number = ++last};
      line.text = "26-" + std::to_string(last);
      if (kind < 2) line.state = source == Source::kImport ? State::kGap : State::kLost;
      if (random() % 2 == 0 && kind >= 2) line.date = Date::of(1970, 1, 1);
      if (kind < 4) insert.documents.push_back(line);
      if (kind >= 4) series.apply_all({Take{"s", line.reference, "26", "anna", line.date}});
    }
    if (kind < 4) REQUIRE(series.apply_all({insert}).at(0).verdict == Verdict::kDone);
    if (kind >= 2) series.apply_all({VoidNumber{"s", "26-" + std::to_string(last), "canceled"}});
  }
}

}  // namespace ticketd::series
