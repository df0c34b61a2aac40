// Each check of series histories catches its violation, and accepts correct histories.
#include <doctest/doctest.h>

#include <string>

#include "jepsen/series/check.h"
#include "tests/jepsen/series_histories.h"

namespace ticketd::jepsen::series {
namespace {

/// Returns a history in which "a" has number 1.
SeriesHistory with_first_number() {
  SeriesHistory history;
  history.take("a", 1);
  return history;
}

// --- Numbers -------------------------------------------------------------------------------------

TEST_CASE("a series history with repeats, refusals, unknown outcomes and voids is valid") {
  SeriesHistory history;
  history.refused(kDeclare, "", kNoSeries);
  history.add(kLookUp, "a", {});
  history.take("a", 1);
  history.refused(kTake, "b");
  history.unknown(kTake, "b");
  history.unknown(kTake, "never");
  history.take("a", 1);
  history.add(kVoid, "a", {kVoidA});
  history.refused(kTake, "a", kHasDocument).names = {kVoidA};
  history.add(kVoid, "c", {"void - c"});
  CHECK_EQ(history.findings_with({kVoidA, kSecondB}), "");
  const Verdict verdict = *history.verdict();
  CHECK_EQ(verdict.requests, 11);
  CHECK_EQ(verdict.failed, 2);
  CHECK_EQ(verdict.unknown, 2);
  CHECK_EQ(verdict.numbers, 2);
  CHECK_EQ(verdict.voids, 2);
}

TEST_CASE("the series checker finds a reference with two numbers") {
  SeriesHistory history = with_first_number();
  SUBCASE("in a repeated take") { history.take("a", 2); }
  SUBCASE("only in the register") { history.unknown(kTake, "a"); }
  CHECK_EQ(history.findings_with({kFirstA, "issued INV-0-2 a"}), "a reference has two numbers: a");
}

TEST_CASE("the series checker finds a number with two references") {
  SeriesHistory history = with_first_number();
  SUBCASE("in two takes") {
    history.take("b", 1).invoked_ns = 0;
    history.read({kFirstA});
  }
  SUBCASE("in a take and the register") {
    history.add(kTake, "b", {}).invoked_ns = 0;
    history.read({"issued INV-0-1 b"});
  }
  CHECK_EQ(history.findings(), "a number has two references: INV-0-1");
}

TEST_CASE("the series checker finds a number without a take that can have succeeded") {
  SeriesHistory history = with_first_number();
  SUBCASE("the take was refused") { history.refused(kTake, "b"); }
  SUBCASE("the take named another period") { history.add(kTake, "b", {}).data = 1; }
  SUBCASE("the take came later") {
    history.add(kLookUp, "b", {kSecondB});
    history.take("b", 2);
  }
  CHECK_EQ(history.findings_with({kFirstA, kSecondB}),
           "a reference has a number, although no take can have succeeded: b");
}

TEST_CASE("numbers of a series must follow real time, unless their takes overlap") {
  SeriesHistory history;
  std::string expected;
  SUBCASE("one after the other") { expected = "a later take gets a number that is not higher: a"; }
  SUBCASE("an earlier take may have succeeded") { history.unknown(kTake, "a"); }
  history.take("b", 2);
  history.take("a", 1);
  CHECK_EQ(history.findings_with({kFirstA, kSecondB}), expected);
}

TEST_CASE("the series checker finds a take that returns a number of another period") {
  SeriesHistory history = with_first_number();
  history.take("a", 1).data = 1;
  CHECK_EQ(history.findings_with({kFirstA}), "a take returns a number of another period: a");
}

TEST_CASE("a register is never behind a number that a client has, even after a disaster") {
  SeriesHistory history;
  SUBCASE("without a disaster") {}
  SUBCASE("with one") { history.event("begin-restore"); }
  history.take("a", 1);
  history.event("restore");
  history.event("end-restore");
  history.refused(kTake, "b", kBehind).expected = 2;
  CHECK_EQ(history.findings_with({kFirstA}), "");
  history.refused(kTake, "b", kBehind).expected = 1;
  CHECK_EQ(history.findings_with({kFirstA}),
           "the register is behind a number that it has issued: INV-0-1");
}

TEST_CASE("the series checker finds a take that ignores its highest number") {
  SeriesHistory history = with_first_number();
  history.take("a", 1).expected = 7;  // a known reference is judged first
  history.take("b", 2).expected = 1;
  history.take("c", 3).expected = 3;
  CHECK_EQ(history.findings_with({kFirstA, kSecondB, "issued INV-0-3 c"}),
           "a reference has a number, although no take can have succeeded: c");
}

// --- Reads ---------------------------------------------------------------------------------------

TEST_CASE("the series checker finds a stale lookup") {
  SeriesHistory history;
  SUBCASE("of a number that a client has") { history.take("a", 1); }
  SUBCASE("of a number below one that a client has") { history.unknown(kTake, "a"); }
  history.take("b", 2);
  history.add(kLookUp, "a", {});
  CHECK_EQ(history.findings_with({kFirstA, kSecondB}),
           "a lookup misses a number that was issued before: a");
}

TEST_CASE("the series checker finds a hole in the register") {
  SeriesHistory history = with_first_number();
  history.take("c", 3);
  CHECK_EQ(history.findings_with({kFirstA, "issued INV-0-3 c"}),
           "the register has a hole: INV-0-2");
}

TEST_CASE("the series checker finds a register that ends too early") {
  SeriesHistory history = with_first_number();
  history.take("b", 2);
  CHECK_EQ(history.findings_with({kFirstA}),
           "the register lacks a number that was issued before: INV-0-2");
}

TEST_CASE("a series history must end with a read of the register") {
  SeriesHistory history = with_first_number();
  SUBCASE("no read") {}
  SUBCASE("an early read") { history.read({kFirstA}); }
  history.take("b", 2);
  CHECK_EQ(history.findings(), "the register was not read at the end: period 0");
}

TEST_CASE("a series must not disappear, or pause by itself") {
  SeriesHistory history = with_first_number();
  history.refused(kTake, "b", kNoSeries);
  history.refused(kTake, "b", kPaused);
  CHECK_EQ(history.findings_with({kFirstA}),
           "the series has disappeared; the series is paused without a recovery or a restore");
}

// --- Voids ---------------------------------------------------------------------------------------

TEST_CASE("the series checker finds a void that is not final") {
  SeriesHistory history = with_first_number();
  history.add(kVoid, "a", {kVoidA});
  SUBCASE("in a take") { history.take("a", 1); }
  SUBCASE("in the register") { history.read({kFirstA}); }
  CHECK_EQ(history.findings_with({kVoidA}), "a void is not final: a");
}

TEST_CASE("a reference that is void without a number must stay so") {
  SeriesHistory history = with_first_number();
  history.unknown(kTake, "b");
  history.add(kVoid, "b", {kVoidB});
  SUBCASE("a lookup finds nothing") {
    history.add(kLookUp, "b", {});
    CHECK_EQ(history.findings_with({kFirstA}), "a void is not final: b");
  }
  SUBCASE("a delayed take gets a number") {
    CHECK_EQ(history.findings_with({kFirstA, "void INV-0-2 b"}),
             "a reference has a number, but is also void without one: b");
  }
}

TEST_CASE("the series checker finds a refused void that took effect") {
  SeriesHistory history = with_first_number();
  history.refused(kVoid, "a");
  CHECK_EQ(history.findings_with({kVoidA}),
           "a reference is void, although no void can have succeeded: a");
}

// --- The dated series ----------------------------------------------------------------------------

TEST_CASE_FIXTURE(DatedHistory, "a text never changes, and belongs to one document") {
  add(kReformat, "", {});
  add(kLookUp, "a", {"issued RE-190001-1 a"});
  add(kTake, "b", {"issued CN-190001-1 b"}).invoked_ns = 0;
  CHECK_EQ(findings_with({kLineA}),
           "the text of a number has changed: a; a number has two references: CN-190001-1");
}

TEST_CASE_FIXTURE(DatedHistory,
                  "a new format holds once it is confirmed, and not before it is sent") {
  std::string text = "issued RE-190001-2 b", expected;
  SUBCASE("a confirmed format") { add(kReformat, "", {}); }
  SUBCASE("an unknown outcome") { unknown(kReformat, ""); }
  SUBCASE("a refusal") {
    refused(kReformat, "");
    expected = "a number has the new format too early: b";
  }
  SUBCASE("the old format") {
    add(kReformat, "", {});
    text = "issued CN-190001-2 b";
    expected = "a take after the new format gets the old one: b";
  }
  add(kTake, "b", {text});
  add(kReformat, "", {});
  CHECK_EQ(findings_with({kLineA, text + " 1900-01-02 0"}), expected);
}

TEST_CASE_FIXTURE(DatedHistory, "the series checker finds wrong dates") {
  add(kTake, "b", {"issued CN-190001-2 b"});
  CHECK_EQ(findings_with({kLineA, "issued CN-190001-2 b 1900-01-01 0"}),
           "the register has another date than the take: b; a date is out of order: b");
}

TEST_CASE_FIXTURE(DatedHistory, "another fingerprint never gets or voids a number") {
  add(kTake, "a", {"issued CN-190001-1 a"}).fingerprint = 1;
  unknown(kVoid, "a").fingerprint = 1;
  CHECK_EQ(findings_with({kVoidLineA}),
           "another fingerprint gets or voids a number: a; "
           "a reference is void, although no void can have succeeded: a");
}

TEST_CASE_FIXTURE(DatedHistory, "a void by number takes effect only before the closing") {
  unknown(kVoid, "a").fingerprint = kMissing;
  close(1);
  std::string expected;
  SUBCASE("before") {}
  SUBCASE("afterwards") {
    read({kLineA});
    expected = "a number is voided after its period was closed: a";
  }
  CHECK_EQ(findings_with({kVoidLineA}), expected);
}

TEST_CASE_FIXTURE(DatedHistory,
                  "nothing changes a closed period, unless a disaster loses the closing") {
  std::string expected;
  SUBCASE("a disaster") { event("begin-restore"); }
  SUBCASE("no disaster") {
    expected =
        "a closed period has another last number: period 190001; "
        "a reference is void, although no void can have succeeded: a; "
        "a reference has a number, although no take can have succeeded: b";
  }
  close(1);
  event("restore");
  event("end-restore");
  unknown(kVoid, "a");
  unknown(kTake, "b");
  CHECK_EQ(findings_with({kVoidLineA, "issued CN-190001-2 b 1900-01-02 0"}), expected);
}

TEST_CASE_FIXTURE(DatedHistory,
                  "nothing changes a closed day, unless a disaster loses the closing") {
  std::string expected =
      "a reference is void, although no void can have succeeded: a; "
      "a reference has a number, although no take can have succeeded: b";
  SUBCASE("that day") { add(kClose, "", {}).day = 2; }
  SUBCASE("a later month") {
    Step& closing = add(kClose, "", {});
    closing.data = kFirstMonth + 1;
    closing.day = 1;
  }
  SUBCASE("the day before") {
    add(kClose, "", {}).day = 1;
    expected = "";
  }
  SUBCASE("a disaster") {
    event("begin-restore");
    add(kClose, "", {}).day = 2;
    expected = "";
  }
  event("restore");
  event("end-restore");
  unknown(kVoid, "a");
  unknown(kTake, "b");
  CHECK_EQ(findings_with({kVoidLineA, "issued CN-190001-2 b 1900-01-02 0"}), expected);
}

// --- Disasters -----------------------------------------------------------------------------------

TEST_CASE("a disaster may forget only the voids of the time that it loses") {
  SeriesHistory history = with_first_number();
  std::string expected = "a void is not final: a";
  SUBCASE("before") {
    history.add(kVoid, "a", {kVoidA});
    history.event("begin-recover");
    history.event("recover");
  }
  SUBCASE("during") {
    history.event("begin-recover");
    history.add(kVoid, "a", {kVoidA});
    history.add(kVoid, "b", {kVoidB});
    history.event("recover");
    expected = "";
  }
  SUBCASE("afterwards") {
    history.event("begin-recover");
    history.event("recover");
    history.add(kVoid, "a", {kVoidA});
  }
  history.event("end-recover");
  history.take("b", 2);
  CHECK_EQ(history.findings_with({kFirstA, kSecondB}), expected);
}

TEST_CASE("a void waits for the end of a recovery's pause") {
  SeriesHistory history = with_first_number();
  std::string expected;
  SUBCASE("a repetition") { history.unknown(kVoid, "a"); }
  SUBCASE("a new void") {
    expected = "a reference is void, although no void can have succeeded: a";
  }
  history.event("begin-recover");
  history.event("recover");
  history.add(kVoid, "a", {kVoidA});
  history.refused(kVoid, "b", kPaused);
  history.add(kVoid, "b", {kVoidB});  // the series may be resumed by now
  history.event("end-recover");
  CHECK_EQ(history.findings_with({kVoidA}), expected);
}

TEST_CASE("the register may end early only until the series is resumed, and no lookup may miss") {
  SeriesHistory history;
  history.event("begin-restore");
  history.take("a", 1);
  history.event("restore");
  history.refused(kTake, "a", kPaused);
  std::string expected;
  SUBCASE("the register during the pause") { history.read({}); }
  SUBCASE("a lookup during the pause") {
    history.add(kLookUp, "a", {});
    expected = "a lookup misses a number that was issued before: a";
  }
  history.event("end-restore");
  SUBCASE("the register afterwards") {
    history.read({});
    expected = "the register lacks a number that was issued before: INV-0-1";
  }
  CHECK_EQ(history.findings_with({kFirstA}), expected);
}

TEST_CASE("a disaster may lose only numbers that no client got") {
  SeriesHistory history;
  std::string expected;
  history.event("begin-restore");
  SUBCASE("an unknown outcome") { history.unknown(kTake, "a"); }
  SUBCASE("a refusal") {
    history.refused(kTake, "a");
    expected = "more numbers are lost than a disaster can explain: period 0";
  }
  SUBCASE("an answer") {
    history.take("a", 1);
    expected = "a number that a client got is recorded as lost: INV-0-1";
  }
  history.take("b", 2);
  history.event("restore");
  history.event("end-restore");
  CHECK_EQ(history.findings_with({"lost INV-0-1 ", kSecondB}), expected);
}

TEST_CASE("no number of a series is lost without a disaster") {
  SeriesHistory history;
  history.unknown(kTake, "a");
  CHECK_EQ(history.findings_with({"lost INV-0-1 "}),
           "more numbers are lost than a disaster can explain: period 0");
}

// --- The whole history ---------------------------------------------------------------------------

TEST_CASE("a series history without numbers fails") {
  SeriesHistory history;
  history.refused(kDeclare, "");
  CHECK_EQ(history.findings(), "no number was issued, so the run proves nothing");
}

TEST_CASE("a malformed document in a series history is an error") {
  for (const char* text : {"", "issued", "issued - a", "issued INV-0-1 ", "lost INV-0-1 a",
                           "taken INV-0-1 a", "issued INV-0-1x a", "void INV-0 a"}) {
    CAPTURE(text);
    SeriesHistory history;
    history.read({text});
    CHECK_FALSE(history.verdict().ok());
  }
}

}  // namespace
}  // namespace ticketd::jepsen::series
