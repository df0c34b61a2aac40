// The series checker knows that a batch is atomic, consecutive and repeatable.
#include <doctest/doctest.h>

#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include "jepsen/series/check.h"
#include "tests/jepsen/series_histories.h"

namespace ticketd::jepsen::series {
namespace {

/// Returns a register with a reference for each letter.
Texts register_of(std::string_view letters) {
  Texts lines;
  for (const char letter : letters) {
    lines.push_back("issued " + text_of(Place{0, std::ssize(lines) + 1}) + " " + letter);
  }
  return lines;
}

TEST_CASE_FIXTURE(SeriesHistory, "batches with new, known and repeated references are valid") {
  take("a", 1);
  unknown(kTake, "b");
  take("c", 3);
  batch("daebd", {4, 1, 5, 2, 4});
  batch("fg");
  batch("xhy");  // takes nothing
  take("h", 8);
  batch("fg", {6, 7});
  batch("iaj");  // takes all
  batch("az").type = EventType::kFail;
  CHECK_EQ(findings_with(register_of("abcdefghij")), "");
  CHECK_EQ(describe(verdict()->batches), "2 succeeded with 7 takes, 3 unknown, 1 failed");
}

TEST_CASE_FIXTURE(SeriesHistory, "a refused batch takes nothing") {
  batch("ab").type = EventType::kFail;
  CHECK_EQ(findings_with({kFirstA}),
           "a reference has a number, although no take can have succeeded: a");
}

TEST_CASE_FIXTURE(SeriesHistory,
                  "the refusal of a batch is evidence about the take that it names") {
  take("a", 1);
  Step& step = refused(kBatch, "b", kHasDocument);
  step.takes = {{"a", 0}, {"b", 0}};
  step.names = {kVoidB};
  CHECK_EQ(findings_with({kFirstA}), "a reference is void, although no void can have succeeded: b");
}

TEST_CASE_FIXTURE(SeriesHistory, "a batch with an unknown outcome takes all or nothing") {
  batch("ab");
  SUBCASE("the rest never comes") { read({kFirstA}); }
  SUBCASE("the rest comes with a repetition") {
    add(kLookUp, "a", {kFirstA});
    SUBCASE("after a lookup") { add(kLookUp, "b", {}); }
    SUBCASE("after a read of the register") { read({kFirstA}); }
    batch("ab", {1, 2});
    read({kFirstA, kSecondB});
  }
  CHECK_EQ(findings(), "a batch takes only some of its numbers: a");
  CHECK_EQ(verdict()->findings.at(0).operations, std::vector<std::uint32_t>{0, 1});
}

TEST_CASE_FIXTURE(SeriesHistory, "a batch takes nothing if one of its takes must be refused") {
  take("a", 1);
  SUBCASE("a void reference") {
    add(kVoid, "a", {kVoidA});
    batch("ab");
    read({kVoidA, kSecondB});
  }
  SUBCASE("a reference of another period") {
    batch("ba").takes[1].data = 1;
    read({kFirstA, kSecondB});
  }
  CHECK_EQ(findings(), "a batch takes only some of its numbers: b");
}

TEST_CASE_FIXTURE(DatedHistory, "a batch takes nothing if one take has another fingerprint") {
  batch("").takes = {{"a", kFirstMonth, 2, 1}, {"b", kFirstMonth, 2, 0}};
  CHECK_EQ(findings_with({kLineA, "issued CN-190001-2 b 1900-01-02 0"}),
           "a batch takes only some of its numbers: b");
}

TEST_CASE_FIXTURE(SeriesHistory, "the new references of a batch get consecutive numbers in order") {
  unknown(kTake, "b");
  unknown(kTake, "c");
  SUBCASE("another take in between") { batch("ac", {1, 3}); }
  SUBCASE("another order") { batch("ba", {2, 1}); }
  SUBCASE("the order of a reference's second take") { batch("bab", {2, 1, 2}); }
  SUBCASE("an unknown outcome") { batch("ac"); }
  SUBCASE("a register that ends in between") {
    batch("ab");
    read({kFirstA});
  }
  CHECK_EQ(findings_with(register_of("abc")),
           "a batch does not take its numbers at once and in order: a");
}

TEST_CASE_FIXTURE(SeriesHistory, "a batch is consecutive in each period, and atomic across them") {
  batch("axb").takes[1].data = 1;
  read({kFirstA, kSecondB});
  std::string expected;
  SUBCASE("both periods at once") {}
  SUBCASE("one period after the other") {
    add(kRegister, "", {}).data = 1;
    expected =
        "a batch takes only some of its numbers: a; a batch takes only some of its numbers: b";
  }
  add(kRegister, "", {"issued INV-1-1 x"}).data = 1;
  CHECK_EQ(findings(), expected);
}

TEST_CASE_FIXTURE(SeriesHistory, "a repeated batch gets the same numbers") {
  batch("ab", {1, 2});
  batch("ab", {1, 3});
  CHECK_EQ(findings_with(register_of("abb")), "a reference has two numbers: b");
}

TEST_CASE_FIXTURE(SeriesHistory, "a disaster may split only a batch of the time that it loses") {
  std::string expected = "a batch takes only some of its numbers: b";
  batch("abc");
  SUBCASE("seen before") {
    add(kLookUp, "b", {kSecondB});
    event("begin-restore");
  }
  SUBCASE("seen during") {
    event("begin-restore");
    add(kLookUp, "b", {kSecondB});
    expected = "";
  }
  SUBCASE("seen afterwards") { event("begin-restore"); }
  event("restore");
  event("end-restore");
  CHECK_EQ(findings_with({"lost INV-0-1 ", kSecondB}), expected);
}

TEST_CASE_FIXTURE(SeriesHistory, "a successful batch with too few documents is an error") {
  batch("ab", {1});
  CHECK_FALSE(verdict().ok());
}

TEST_CASE("the takes of a batch are written as they were read") {
  const std::string line =
      R"({:process 1, :type :invoke, :f :take-many, :takes [["a" 0] ["b" 190001 2 0]], :time 5})";
  const Result<Step> step = parse_step(line);
  REQUIRE(step.ok());
  std::string written;
  append_line(written, *step);
  CHECK_EQ(written, line + "\n");
}

}  // namespace
}  // namespace ticketd::jepsen::series
