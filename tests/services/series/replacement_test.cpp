// Replacing an import. random_test.cpp also compares it with the model.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/services/series/books.h"
#include "tests/sim/series/one_series_model.h"

namespace ticketd::series {
namespace {

/// A series with three imported documents.
struct MovedBooks : Books {
  explicit MovedBooks(std::uint8_t first_version = LogEntry{}.version) : Books({}, first_version) {
    accept(old_documents(1, 3));
    version = LogEntry{}.version;
  }
  Outcome trial() { return ask(BeginReplacement{"s"}); }
  std::uint64_t generation() { return std::stoull(trial().detail(kGenerationDetail).value()); }
  /// Returns the requests of a command that starts now, and imports the numbers from 5 to `last`.
  std::vector<Request> replacement(std::uint64_t last) {
    const std::uint64_t next = generation() + 1;
    Insert insert = old_documents(5, last);
    insert.generation = next;
    return {BeginReplacement{"s", {}, next - 1}, Continue{"s", "", last, "", next}, insert,
            Void{"s", "unsent", "canceled", "", "", next}, EndReplacement{"s", next}};
  }
  void replace(std::uint64_t last) {
    for (const Request& request : replacement(last)) accept(request);
  }
};

TEST_CASE("an interrupted replacement admits no other change, and the next one takes over") {
  for (std::size_t sent = 1; sent < 5; ++sent) {
    CAPTURE(sent);
    MovedBooks books;
    const std::vector<Request> first = books.replacement(9);
    for (std::size_t i = 0; i < sent; ++i) books.accept(first[i]);
    for (const Request& other : std::vector<Request>{
             Take{"s", "new"}, Take{"s", "old5"}, sim::batch_of({Take{"s", "new"}}), Delete{"s"},
             SetOperatorPause{"s", false}, EndRecoveryPause{"s"}, Declare{"s", {"A{number}"}},
             Void{"s", "new", "why"}, Continue{"s", "", 20}, books.old_documents(1, 3)}) {
      CHECK(books.verdict(other) == Verdict::kPaused);
    }
    CHECK(books.verdict(Declare{"s"}) == Verdict::kRepeated);
    CHECK(books.ask(Show{"s"}).detail(kIncompleteDetail));

    const std::vector<Request> second = books.replacement(6);
    for (const Request& request : second) {
      books.accept(request);
      for (const Request& late : first) CHECK(books.verdict(late) == Verdict::kConflict);
    }
    books.apply_all(second);
    books.accept(books.old_documents(7, 7));  // release 1.1.0 names no generation
    CHECK(books.take("old1") == "8");
    CHECK(books.lines() == "4:before 5=old5 6=old6 7=old7 8=old1");
  }
}

TEST_CASE("a replacement without a number cannot end") {
  MovedBooks books;
  const std::vector<Request> requests = books.replacement(6);
  books.accept(requests.front());
  CHECK(books.verdict(requests.back()) == Verdict::kConflict);
}

TEST_CASE("an operator's pause outlasts a replacement, even an interrupted one") {
  MovedBooks books;
  books.accept(SetOperatorPause{"s"});
  books.accept(books.replacement(9).front());
  books.replace(6);
  books.accept(SetOperatorPause{"s", false});
  CHECK(totals_of(books.state).paused_series == 0);
}

TEST_CASE("any use of a series makes its import final, even after the replacement was planned") {
  const std::vector<std::vector<Request>> uses{{Take{"s", "new"}},
                                               {sim::batch_of({Take{"s", "new"}})},
                                               {LegacyInsert{"s", "", {{4}}}},
                                               {Void{"s", "old1", "why"}},
                                               {Void{"s", "new", "why"}},
                                               {VoidNumber{"s", "2", "why"}},
                                               {Close{"s", "", 3}},
                                               {CloseUntil{"s", on("2020-01-01")}},
                                               {BeginRecoveryPause{}, EndRecoveryPause{"s"}},
                                               {BeginRecoveryPause{}, EndAllRecoveryPauses{}}};
  for (std::uint8_t version = 3; version <= 4; ++version) {
    for (const std::vector<Request>& use : uses) {
      CAPTURE(use.back().index());
      MovedBooks books(version);
      const Request begin = books.replacement(6).front();
      for (const Request& request : use) books.accept(request);
      CHECK(books.verdict(begin) == Verdict::kSeriesInUse);
      CHECK(books.trial().verdict == Verdict::kSeriesInUse);
    }
  }
}

TEST_CASE("another definition does not make a final import replaceable") {
  for (const Request& use : std::vector<Request>{Void{"s", "new", "why"}, BeginRecoveryPause{}}) {
    Books books{Definition{}};
    books.accept(use);
    books.accept(Declare{.series = "s", .definition = kByMonth, .names_restart = true});
    CHECK(books.verdict(BeginReplacement{"s"}) == Verdict::kSeriesInUse);
  }
}

TEST_CASE("only log format 9 can tell that a void was imported, or that a recovery came earlier") {
  Insert canceled{"s", "", Source::kImport, {{State::kVoid, "old", "", 1, "1"}}};
  canceled.documents.front().reason = "canceled";
  for (const auto& history : std::vector<std::vector<Request>>{
           {Declare{"s"}, canceled},
           {BeginRecoveryPause{}, EndAllRecoveryPauses{}, Declare{"s"}}}) {
    for (std::uint8_t version = 3; version <= 4; ++version) {
      Applied<> series;
      series.apply_entry(encode(LogEntry{1, 1, history, version}));
      CHECK(series.ask(BeginReplacement{"s", {}, 1}).is_refused() == (version == 3));
    }
  }
}

TEST_CASE("after a recovery, an interrupted replacement is resumed like an interrupted import") {
  MovedBooks books;
  books.accept(books.replacement(6).front());
  books.recover();
  CHECK(books.trial().verdict == Verdict::kSeriesInUse);
  CHECK(books.verdict(SetOperatorPause{"s", false}) == Verdict::kListRequired);
  books.accept(books.old_documents(1, 6));
  CHECK(books.ask(Show{"s"}).detail(kIncompleteDetail));
  books.accept(EndRecoveryPause{"s"});
  books.accept(SetOperatorPause{"s", false});
  CHECK_FALSE(books.ask(Show{"s"}).detail(kIncompleteDetail));
  CHECK(books.take("new") == "7");
}

TEST_CASE("a series from before log format 9 has no generation") {
  CHECK_FALSE(MovedBooks(3).ask(Show{"s"}).detail(kGenerationDetail));
}

}  // namespace
}  // namespace ticketd::series
