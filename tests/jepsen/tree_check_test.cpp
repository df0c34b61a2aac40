// Each checker of tree histories catches its violations, and accepts correct histories.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "jepsen/history/fault_times.h"
#include "jepsen/history/fault_window.h"
#include "jepsen/tree/check.h"

namespace ticketd::jepsen::tree {
namespace {

constexpr std::int64_t kSecond = 1'000'000'000;

/// Builds histories of tree clients. Times are in milliseconds.
class TreeHistory {
 public:
  /// Returns the new step, so that tests can change it.
  Step& add(std::uint32_t process, StepFunction function, std::string path, std::int64_t from_ms,
            std::int64_t to_ms) {
    Step step;
    step.process = process;
    step.function = function;
    step.path = std::move(path);
    step.invoked_ns = from_ms * 1'000'000;
    step.time_ns = to_ms * 1'000'000;
    history_.steps.push_back(std::move(step));
    return history_.steps.back();
  }

  Step& answer(std::uint32_t process, StepFunction function, std::string path, std::int64_t from_ms,
               std::int64_t to_ms, std::int64_t zxid) {
    Step& step = add(process, function, std::move(path), from_ms, to_ms);
    step.type = EventType::kOk;
    step.zxid = zxid;
    return step;
  }

  /// Writes to the znode /a, which was created at zxid 1. The data is the zxid of the write.
  Step& set(std::uint32_t process, std::int64_t from_ms, std::int64_t to_ms, std::int64_t zxid,
            std::int64_t version) {
    Step& step = answer(process, StepFunction::kSet, "/a", from_ms, to_ms, zxid);
    return write(step, zxid, version);
  }

  Step& get(std::uint32_t process, std::int64_t from_ms, std::int64_t to_ms, std::int64_t zxid,
            std::int64_t modified, std::int64_t version) {
    Step& step = answer(process, StepFunction::kGet, "/a", from_ms, to_ms, zxid);
    return write(step, modified, version);
  }

  Step& lost(std::uint32_t process, StepFunction function, std::string path, std::int64_t from_ms,
             std::int64_t to_ms, std::int64_t data) {
    Step& step = add(process, function, std::move(path), from_ms, to_ms);
    step.data = data;
    return step;
  }

  Step& create(std::uint32_t process, std::string path, std::int64_t from_ms, std::int64_t to_ms,
               std::int64_t zxid) {
    Step& step = answer(process, StepFunction::kCreate, std::move(path), from_ms, to_ms, zxid);
    write(step, zxid, 0);
    step.created = zxid;
    return step;
  }

  Step& connect(std::uint32_t process, std::int64_t session, std::int64_t ms) {
    Step& step = add(process, StepFunction::kConnected, "", ms, ms);
    step.session = session;
    return step;
  }

  Step& list(std::uint32_t process, std::string path, std::int64_t from_ms, std::int64_t to_ms,
             std::int64_t zxid, std::vector<std::string> names) {
    Step& step = answer(process, StepFunction::kChildren, std::move(path), from_ms, to_ms, zxid);
    step.names = std::move(names);
    return step;
  }

  void hold(std::uint32_t process, std::int64_t number, std::int64_t zxid, std::int64_t from_ms,
            std::int64_t until_ms) {
    Step& holds = add(process, StepFunction::kHolds, "/lock", from_ms, from_ms);
    holds.created = number;
    holds.zxid = zxid;
    Step& released = add(process, StepFunction::kReleased, "/lock", until_ms, until_ms);
    released.created = number;
    released.until_ns = until_ms * 1'000'000;
  }

  void fault(const std::string& name, std::int64_t from_s, std::int64_t to_s) {
    history_.faults.push_back({from_s * kSecond, std::string(kBeginFault) + name, ""});
    history_.faults.push_back({to_s * kSecond, std::string(kHealedFault) + name, ""});
    history_.faults.push_back({to_s * kSecond, std::string(kEndFault) + name, ""});
  }

  /// Returns the texts of all findings, or "" if the history is correct.
  std::string findings() {
    std::ranges::stable_sort(history_.steps, {}, &Step::time_ns);
    std::string found;
    for (const Finding& finding : check(history_).findings) found += finding.what + "; ";
    return found;
  }

  const StepHistory& history() const { return history_; }

 private:
  static Step& write(Step& step, std::int64_t modified, std::int64_t version) {
    step.data = step.modified = modified;
    step.created = 1;
    step.version = version;
    return step;
  }

  StepHistory history_;
};

bool has(const std::string& text, const std::string& part) { return text.contains(part); }

// --- Order ---------------------------------------------------------------------------------------

TEST_CASE("the tree checker accepts writes and reads in the order of their zxids") {
  TreeHistory history;
  history.create(0, "/a", 0, 1, 1);
  history.set(0, 2, 5, 2, 1);
  history.set(1, 2, 4, 3, 2);  // overlaps the previous write, but is answered first
  history.get(1, 6, 7, 3, 3, 2);
  history.get(2, 6, 7, 2, 2, 1);  // another client may lag behind
  CHECK(history.findings().empty());
}

TEST_CASE("the tree checker catches a client that sees an older state than before") {
  TreeHistory history;
  history.create(0, "/a", 0, 1, 1);
  history.set(0, 2, 3, 2, 1);
  history.get(1, 4, 5, 2, 2, 1);
  history.get(1, 6, 7, 1, 1, 0);
  CHECK(history.findings() == "a client sees an older state than before; ");
}

TEST_CASE("the tree checker catches consecutive writes whose zxids decrease") {
  TreeHistory history;
  history.create(0, "/a", 0, 1, 1);
  history.set(0, 2, 3, 5, 2);
  history.set(1, 4, 6, 4, 1);
  CHECK(has(history.findings(), "a change is ordered before one that was seen"));
}

TEST_CASE("the tree checker catches a sync that misses an answered write") {
  for (const std::int64_t sent_ms : {2, 4}) {
    TreeHistory history;
    history.create(0, "/a", 0, 1, 1);
    history.set(0, 2, 3, 2, 1);
    history.answer(1, StepFunction::kSync, "/", sent_ms, 5, 1);
    CHECK(history.findings().empty() == (sent_ms == 2));
  }
}

TEST_CASE("the tree checker catches two changes with the same zxid") {
  TreeHistory history;
  history.create(0, "/a", 0, 5, 1);
  history.create(1, "/b", 0, 5, 1).data = 7;
  CHECK(history.findings() == "two changes have the same zxid; ");
}

// --- Data ----------------------------------------------------------------------------------------

TEST_CASE("the tree checker catches a read that returns overwritten data") {
  TreeHistory history;
  history.create(0, "/a", 0, 1, 1);
  history.set(0, 2, 3, 2, 1);
  history.get(1, 4, 5, 2, 1, 0);
  CHECK(history.findings() == "a read returned stale data; ");
}

TEST_CASE("the tree checker catches a read of data that was never successfully written") {
  TreeHistory history;
  history.create(0, "/a", 0, 1, 1);
  history.get(1, 4, 5, 2, 2, 1);
  CHECK(has(history.findings(), "data that was never written"));
  TreeHistory refused;
  refused.create(0, "/a", 0, 1, 1);
  refused.lost(0, StepFunction::kSet, "/a", 2, 3, 2).type = EventType::kFail;
  refused.get(1, 4, 5, 2, 2, 1);
  CHECK(has(refused.findings(), "data of a refused write"));
}

TEST_CASE("the tree checker catches a write that takes effect twice") {
  TreeHistory seen;
  seen.create(0, "/a", 0, 1, 1);
  seen.set(0, 2, 3, 2, 1);
  seen.get(1, 4, 5, 3, 3, 2).data = 2;
  CHECK(has(seen.findings(), "a write took effect twice"));
  for (const bool lost : {false, true}) {
    TreeHistory counted;
    counted.create(0, "/a", 0, 1, 1);
    if (lost) counted.lost(1, StepFunction::kSet, "/a", 2, 3, 99);
    counted.set(0, 4, 5, 3, 2);
    CHECK(counted.findings() == (lost ? "" : "a znode has more versions than writes; "));
  }
}

TEST_CASE("the tree checker catches conditional writes that ignore the version") {
  TreeHistory over;
  over.create(0, "/a", 0, 1, 1);
  over.set(0, 2, 3, 2, 1);
  over.set(1, 4, 5, 3, 2).expected = 0;
  CHECK(has(over.findings(), "a conditional write succeeded on the wrong version"));
  TreeHistory refused;
  refused.create(0, "/a", 0, 1, 1);
  refused.set(0, 2, 3, 2, 1);
  Step& fail = refused.answer(1, StepFunction::kSet, "/a", 4, 5, 2);
  fail.type = EventType::kFail;
  fail.error = kBadVersion;
  fail.expected = 1;
  refused.set(0, 6, 7, 3, 2);
  CHECK(has(refused.findings(), "a write was refused although its version was correct"));
}

TEST_CASE("the tree checker catches an unanswered write that takes effect after a reconnect") {
  for (const bool late : {false, true}) {
    TreeHistory history;
    history.create(0, "/a", 0, 1, 1);
    history.connect(1, 7, 1);
    history.lost(1, StepFunction::kSet, "/a", 2, 3, 50);
    history.connect(1, 7, 4);
    history.get(1, 5, 6, late ? 1 : 2, late ? 1 : 2, late ? 0 : 1).data = late ? 1 : 50;
    history.get(1, 7, 8, 2, 2, 1).data = 50;
    CHECK(has(history.findings(), "took effect after its client had reconnected") == late);
  }
  // Here no client reads the data of the unanswered write. The write shows up only as a higher
  // znode version.
  for (const bool late : {false, true}) {
    TreeHistory history;
    history.create(0, "/a", 0, 1, 1);
    history.connect(1, 7, 1);
    history.lost(1, StepFunction::kSet, "/a", 2, 3, 50);
    history.connect(1, 7, 4);
    history.answer(1, StepFunction::kSync, "/", 5, 6, 1);
    if (late) history.set(0, 7, 8, 2, 1);
    history.set(0, 9, 10, 4, late ? 3 : 1);
    CHECK(history.findings() == (late ? "a znode has more versions than writes; " : ""));
  }
  // An unanswered create of a sequential znode must also take effect before the reconnect.
  TreeHistory history;
  history.connect(1, 7, 1);
  history.lost(1, StepFunction::kCreate, "/l/x-", 2, 3, 50).sequential = 1;
  history.connect(1, 7, 4);
  history.list(1, "/l", 5, 6, 1, {});
  Step& found = history.answer(2, StepFunction::kExists, "/l/x-0000000001", 7, 8, 2);
  found.created = found.modified = 2;
  found.version = 0;
  CHECK(has(history.findings(), "took effect after its client had reconnected"));
}

// --- Presence and sessions -----------------------------------------------------------------------

/// Process 0 creates an ephemeral znode at zxid 1, and later gets an answer at zxid 5.
TreeHistory with_ephemeral() {
  TreeHistory history;
  history.connect(0, 7, 0);
  Step& node = history.create(0, "/s/n", 1, 2, 1);
  node.ephemeral = 1;
  node.session = 7;
  history.answer(0, StepFunction::kSync, "/", 10, 11, 5);
  return history;
}

TEST_CASE("the tree checker catches an ephemeral node that is missing during its session") {
  TreeHistory sound = with_ephemeral();
  sound.list(1, "/s", 20, 21, 3, {"n"});
  sound.list(2, "/s", 20, 21, 6, {});  // the znode may be gone by zxid 6
  CHECK(sound.findings().empty());
  TreeHistory listed = with_ephemeral();
  listed.list(1, "/s", 20, 21, 3, {"m"});
  CHECK(listed.findings() == "an existing node is missing; ");
  for (const StepFunction function : {StepFunction::kExists, StepFunction::kChildren}) {
    TreeHistory read = with_ephemeral();
    Step& fail = read.answer(1, function, "/s/n", 20, 21, 4);
    fail.type = EventType::kFail;
    fail.error = kNoNode;
    CHECK(read.findings() == "an existing node is missing; ");
  }
}

TEST_CASE("the tree checker accepts a missing ephemeral node if its owner has sent a delete") {
  TreeHistory history;
  history.connect(0, 7, 0);
  Step& node = history.create(0, "/s/n", 1, 2, 1);
  node.ephemeral = 1;
  node.session = 7;
  history.answer(0, StepFunction::kDelete, "/s/n", 3, 4, 2);
  history.answer(0, StepFunction::kSync, "/", 10, 11, 5);
  history.list(1, "/s", 20, 21, 3, {});
  CHECK(history.findings().empty());
}

TEST_CASE("the tree checker catches a client that reconnects and gets the wrong session") {
  for (const std::int64_t session : {7, 8}) {
    TreeHistory history = with_ephemeral();
    history.connect(0, session, 30);
    CHECK(has(history.findings(), "a different session instead of its own") == (session == 8));
  }
}

TEST_CASE("the tree checker allows a session to expire early only if clocks are wrong") {
  for (const std::int64_t expired_ms : {1000, 4500}) {
    for (const char* const fault : {"kill", "clock-drift"}) {
      TreeHistory history = with_ephemeral();
      history.add(0, StepFunction::kExpired, "", expired_ms, expired_ms).session = 7;
      history.fault(fault, 0, 1);
      const bool wrong = expired_ms == 1000 && std::string(fault) == "kill";
      CHECK(has(history.findings(), "a session expired while its client was active") == wrong);
    }
  }
}

TEST_CASE("the tree checker accepts an expired session if its client has tried to close it") {
  for (const bool comes_back : {false, true}) {
    TreeHistory history = with_ephemeral();
    history.add(0, StepFunction::kClose, "", 900, 950).type = EventType::kInfo;
    if (comes_back) history.connect(0, 7, 960);
    history.add(0, StepFunction::kExpired, "", 1000, 1000).session = 7;
    CHECK(has(history.findings(), "a session expired while its client was active") == comes_back);
  }
}

TEST_CASE("the tree checker catches an ephemeral node that outlives its session") {
  for (const bool faulty : {false, true}) {
    for (const std::int64_t listed_ms : {6000, 6200}) {
      TreeHistory history = with_ephemeral();
      history.add(0, StepFunction::kLeft, "", 100, 100).session = 7;
      if (faulty) history.fault("kill", 3, 4);
      for (std::int64_t ms = 500; ms < 6000; ms += 500) {
        history.answer(3, StepFunction::kSync, "/", ms, ms + 1, 5);
      }
      history.answer(1, StepFunction::kSync, "/", listed_ms, listed_ms + 1, 6);
      history.list(1, "/s", listed_ms + 2, listed_ms + 3, 6, {"n"});
      const bool wrong = !faulty && listed_ms == 6200;
      CHECK(history.findings() == (wrong ? "a node exists although its session is over; " : ""));
    }
  }
  TreeHistory silent = with_ephemeral();  // no request succeeds for 6 s, which counts as a fault
  silent.add(0, StepFunction::kLeft, "", 100, 100).session = 7;
  silent.answer(1, StepFunction::kSync, "/", 6200, 6201, 6);
  silent.list(1, "/s", 6202, 6203, 6, {"n"});
  CHECK(silent.findings().empty());
  TreeHistory closed = with_ephemeral();
  closed.answer(0, StepFunction::kClose, "", 100, 101, 6);
  closed.answer(1, StepFunction::kSync, "/", 102, 103, 6);
  closed.list(1, "/s", 104, 105, 6, {"n"});
  CHECK(has(closed.findings(), "a node exists although its session is over"));
}

TEST_CASE("calm_until() finds the end of the next period without faults") {
  TreeHistory history;
  history.fault("kill", 10, 20);
  history.fault("pause", 22, 23);
  const FaultTimes all(history.history(), FaultTimes::Filter::kAll, kSecond);
  CHECK(all.end_of_fault_free(0, 5 * kSecond) == 5 * kSecond);
  CHECK(all.end_of_fault_free(6 * kSecond, 5 * kSecond) == 29 * kSecond);
  CHECK(all.end_of_fault_free(30 * kSecond, 5 * kSecond) == 35 * kSecond);
  CHECK(all.overlaps(0, 10 * kSecond));
  CHECK_FALSE(all.overlaps(0, 9 * kSecond));
  CHECK_FALSE(FaultTimes(history.history(), FaultTimes::Filter::kTiming, 0).overlaps(0, kNever));
}

// --- Watches -------------------------------------------------------------------------------------

TEST_CASE("the tree checker catches a client that sees a change before its watch reports it") {
  for (const bool told : {false, true}) {
    TreeHistory data;
    data.create(0, "/a", 0, 1, 1);
    data.get(1, 2, 3, 1, 1, 0).watch = 1;
    data.set(0, 4, 5, 2, 1);
    if (told) data.add(1, StepFunction::kDataChanged, "/a", 6, 6);
    data.answer(1, StepFunction::kSync, "/", 7, 8, 2);
    CHECK(has(data.findings(), "before it is notified") != told);

    TreeHistory children;
    children.connect(1, 7, 0);
    children.list(1, "/f", 2, 3, 1, {}).watch = 1;
    children.add(1, StepFunction::kDisconnected, "", 3, 3);  // the client keeps the watch
    children.create(0, "/f/n", 4, 5, 2);
    if (told) children.add(1, StepFunction::kChildrenChanged, "/f", 6, 6);
    children.answer(1, StepFunction::kWatchAgain, "", 7, 8, 2);
    CHECK(has(children.findings(), "before it is notified") != told);
  }
}

TEST_CASE("the tree checker catches a copy that differs from the tree") {
  const auto findings = [](const std::vector<std::pair<std::string, std::int64_t>>& copied) {
    TreeHistory history;
    for (const auto& [path, data] : copied)
      history.add(1, StepFunction::kCopied, path, 1, 1).data = data;
    history.add(2, StepFunction::kFound, "/c", 1, 1).data = 5;
    history.add(2, StepFunction::kFound, "/c/n", 1, 1).data = 6;
    return history.findings();
  };
  CHECK(findings({{"/c", 5}, {"/c/n", 6}}).empty());
  CHECK(findings({{"/c", 5}}) == "a node is missing from the copy of process 1; ");
  CHECK(findings({{"/c", 5}, {"/c/n", 4}}) == "a copy is outdated; ");
  CHECK(findings({{"/c", 5}, {"/c/n", 6}, {"/c/m", 7}}) == "a copy has a deleted node; ");
}

// --- Locks ---------------------------------------------------------------------------------------

TEST_CASE("the tree checker catches two holders of one lock, except under clock or link faults") {
  for (const char* const fault : {"kill", "clock-drift", "lossy-links"}) {
    TreeHistory history;
    history.hold(0, 10, 12, 100, 300);
    history.hold(1, 11, 15, 200, 400);
    history.fault(fault, 0, 1);
    CHECK(history.findings() ==
          (std::string(fault) == "kill" ? "two clients hold a lock at the same time; " : ""));
  }
  TreeHistory sound;
  sound.hold(0, 10, 12, 100, 300);
  sound.hold(1, 11, 15, 300, 400);
  CHECK(sound.findings().empty());
}

TEST_CASE("the tree checker catches decreasing fencing tokens, even if clocks are wrong") {
  TreeHistory history;
  history.hold(0, 11, 12, 100, 200);
  history.hold(1, 10, 15, 300, 400);
  history.fault("clock-drift", 0, 1);
  CHECK(history.findings() == "fencing numbers do not increase; ");
}

TEST_CASE("the tree checker catches a resource that rejects the lock holder's fencing token") {
  TreeHistory history;
  history.hold(0, 11, 12, 100, 200);
  history.add(0, StepFunction::kUses, "/lock", 150, 150).type = EventType::kFail;
  CHECK(has(history.findings(), "its number is too low"));
}

}  // namespace
}  // namespace ticketd::jepsen::tree
