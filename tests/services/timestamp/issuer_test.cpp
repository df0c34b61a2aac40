// The leader's rules. Timestamps and bounds are counted from the clock at the first election.
#include "services/timestamp/issuer.h"

#include <doctest/doctest.h>

#include <string>

#include "tests/services/timestamp/fake_host.h"

namespace ticketd::timestamp {
namespace {

/// Has just won an election.
struct Elected : FakeHost {
  Elected() { turn(); }

  void ask(std::uint64_t count = 1, raft::Micros time_left = kTimeout) {
    const auto note = [this, count](const auto& reply) { answers.add(answer_in(reply, count)); };
    REQUIRE(service.serve(encode_number(count), time_left, note));
  }
  /// Returns the answers after a confirmation and a commit, without any time passing.
  std::string take(std::uint64_t count = 1) {
    ask(count);
    confirm();
    commit();
    return answers.next();
  }
  void elect_again() {
    current_term = current_term + 1;
    is_leader = true;
    turn();
  }
  std::uint64_t relative_bound() const { return bound() - kStartUs; }

  Answers answers{kStartUs};
};

/// Has issued one timestamp, 10 s after its election. The bound is at 12 s.
struct Issuing : Elected {
  Issuing() {
    pass(10 * kSecondUs);
    REQUIRE(take() == "10000000+1");
    REQUIRE(relative_bound() == 12'000'000);
  }
};

TEST_CASE_FIXTURE(Elected, "a term's timestamps begin two seconds ahead, and wait for the pace") {
  CHECK(take(10).empty());
  CHECK(relative_bound() == 2'050'000);
  CHECK(turn().time == steady + 11);
  pass(9);
  CHECK(answers.next().empty());
  pass(1);
  CHECK(answers.next() == "2000001+10");
  CHECK(service.holds_nothing());
  CHECK(turn().time == services::Wakeup().time);
}

TEST_CASE_FIXTURE(Elected, "the first timestamp counts its lead from the election") {
  SUBCASE("soon after it") {
    pass(kSecondUs / 2);
    CHECK(take() == "2000001+1");
  }
  SUBCASE("long after it") {
    pass(3 * kSecondUs);
    CHECK(take() == "3000000+1");
  }
}

TEST_CASE_FIXTURE(Issuing, "timestamps follow each other, but are never before the clock") {
  CHECK(take(5) == "10000001+5");
  pass(3);
  CHECK(take() == "10000006+1");
  pass(100);
  CHECK(take(kCountMax) == "10000103+1000");
  CHECK(service.issued() == 1'007);
}

TEST_CASE_FIXTURE(Issuing, "each take of timestamps waits for its own confirmation") {
  ask();
  pass(50);
  CHECK(answers.next().empty());
  CHECK_FALSE(service.holds_nothing());
  confirm(false);
  CHECK(answers.next() == "no-leader");
  ask();
  confirm();
  CHECK(answers.next() == "10000050+1");
  CHECK(proposed.empty());
}

TEST_CASE_FIXTURE(Issuing, "after a rest, a timestamp waits until its bound is applied") {
  pass(5 * kSecondUs);
  CHECK(proposed.empty());
  ask();
  const unsigned before = wakes;
  confirm();
  CHECK(wakes > before);
  pass(kTimeout - 1);
  CHECK(proposed.size() == 1);
  CHECK(answers.next().empty());
  SUBCASE("in time") {
    commit();
    CHECK(answers.next() == "15000000+1");
  }
  SUBCASE("too late") {
    CHECK(turn().time == steady + 1);
    pass(1);
    CHECK(answers.next() == "busy");
    CHECK(answers.message.contains("disks"));
  }
}

TEST_CASE_FIXTURE(Issuing, "a raise that the log has refused is proposed again") {
  pass(5 * kSecondUs);
  refuses_entries = true;
  CHECK(take().empty());
  refuses_entries = false;
  commit();
  CHECK(answers.next() == "15000000+1");
}

TEST_CASE_FIXTURE(Issuing, "under load the bound is raised once a second, before it is needed") {
  const raft::Index before = store.position().index;
  const unsigned wakes_before = wakes;
  for (int i = 0; i < 1'050; ++i) {
    pass(10'000);
    ask();
    confirm();
    REQUIRE(answers.next() == std::to_string(wall_us - kStartUs) + "+1");
    commit();
  }
  CHECK(store.position().index == before + 10);
  CHECK(wakes == wakes_before + 10);
}

TEST_CASE_FIXTURE(Elected, "at a million timestamps a second, the bound is raised every 25 ms") {
  for (int i = 0; i < 1'000; ++i) {
    REQUIRE(take(kCountMax).empty());
    pass(kCountMax);
    REQUIRE(answers.next() == std::to_string(wall_us - kStartUs + kLeadUs - 999) + "+1000");
  }
  commit();
  CHECK(store.position().index == raft::Index(41));
}

TEST_CASE_FIXTURE(Elected,
                  "a take that would wait too long for the pace is refused, and uses no number") {
  ask(100, 200);
  confirm();
  CHECK(answers.next() == "busy");
  CHECK(answers.message.contains("a million"));
  ask(100, 201);
  confirm();
  commit();
  pass(100);
  CHECK(answers.next() == "2000001+100");
}

TEST_CASE_FIXTURE(Elected, "a take leaves at its alarm, whatever has moved the pace since") {
  CHECK(take(100).empty());
  const raft::Micros wait = turn().time - steady;
  steady = steady + wait;
  wall_us += wait;
  ask(kCountMax, 1);
  confirm();
  CHECK(answers.next() == "busy");
  turn();
  CHECK(answers.next() == "2000001+100");
}

TEST_CASE_FIXTURE(Issuing, "after the clock was set back, timestamps go on at half speed") {
  wall_us -= 3'600 * kSecondUs;
  CHECK(take() == "10000001+1");
  elect_again();
  CHECK(take(100).empty());
  pass(2 * kStepUs + 199);
  commit();
  CHECK(answers.next().empty());
  pass(1);
  CHECK(answers.next() == "12000001+100");
  const Report report = Report::decode(service.status()).value();
  CHECK(report.bound == kStartUs + 12'050'099);
  CHECK(report.ahead_s == 3'599);
}

TEST_CASE_FIXTURE(Elected, "short terms do not drive timestamps further ahead of the clock") {
  for (int term = 0; term < 20; ++term) {
    std::string answer = take();
    for (; answer.empty(); answer = answers.next()) {
      pass(1'000);
      commit();
    }
    REQUIRE(std::stoull(answer) <= wall_us - kStartUs + kLeadUs);
    elect_again();
  }
}

TEST_CASE_FIXTURE(Issuing, "a leader that wins again forgets its next timestamp") {
  SUBCASE("and begins ahead of the clock") {
    pass(100);
    elect_again();
    pass(1);
    CHECK(take() == "12000101+1");
  }
  SUBCASE("and begins above the bound of the leader in between") {
    is_leader = false;
    apply(Raise(kStartUs + 50'000'000, false).encode());
    elect_again();
    CHECK(take().empty());
    pass(2 * kStepUs + 2);
    commit();
    CHECK(answers.next() == "50000001+1");
  }
  SUBCASE("and begins above the bound in a snapshot") {
    records.put(kBoundKey, encode_number(kStartUs + 50'000'000));
    service.replaced(raft::Index(9));
    elect_again();
    CHECK(take().empty());
    pass(2 * kStepUs + 2);
    commit();
    CHECK(answers.next() == "50000001+1");
  }
}

TEST_CASE_FIXTURE(Issuing, "no timestamp leaves after its term, even if a bound covers it") {
  pass(5 * kSecondUs);
  ask();
  confirm();
  ask();
  SUBCASE("at a follower") { is_leader = false; }
  SUBCASE("at the leader of a later term") { current_term = current_term + 2; }
  SUBCASE("at a member that has ended") { stage = services::Life::kEnded; }
  apply(Raise(kStartUs + 20'000'000, false).encode());
  CHECK(answers.next() == "no-leader");
  confirm();
  CHECK(answers.next() == "no-leader");
  CHECK(service.holds_nothing());
}

TEST_CASE_FIXTURE(Issuing, "a fence stops timestamps, and its end is like an election") {
  pass(5 * kSecondUs);
  ask();
  confirm();
  ask();
  why_fenced = "fenced";
  SUBCASE("with a notice") { service.fenced(why_fenced); }
  SUBCASE("before the notice") { apply(Raise(kStartUs + 16'000'000, false).encode()); }
  confirm();
  ask();
  CHECK(answers.next() == "busy busy busy");
  CHECK(answers.message == "fenced");
  pass(5 * kSecondUs);
  CHECK(proposed.empty());
  why_fenced.clear();
  turn();
  pass(1);
  CHECK(take() == "22000001+1");
}

TEST_CASE_FIXTURE(Issuing, "timestamps continue above a bound that another cluster has used") {
  pass(5 * kSecondUs);
  ask();
  confirm();
  apply(Raise(kStartUs + 60'000'000, true).encode());
  CHECK(answers.next() == "no-leader");
  CHECK(take().empty());
  pass(2 * kStepUs + 2);
  commit();
  CHECK(answers.next() == "60000001+1");
}

TEST_CASE_FIXTURE(Elected, "a leader issues no timestamp in an older log format") {
  format = raft::kTimestampsSince - 1;
  CHECK(take() == "busy");
  CHECK(answers.message.contains("ticketd upgrade"));
  CHECK(bound() == 0);
  CHECK(service.status().empty());
}

TEST_CASE_FIXTURE(Elected, "a leader limits the takes of timestamps that wait") {
  for (int i = 0; i < 65'536; ++i) service.serve("\x01", kTimeout, [](const auto&) {});
  CHECK(confirmations.size() == 65'536);
  ask();
  CHECK(answers.next() == "busy");
  service.check_invariants();
}

TEST_CASE_FIXTURE(Elected, "a leader rejects a malformed call for timestamps") {
  for (const std::string& bad :
       {std::string(), encode_number(0), encode_number(kCountMax + 1), encode_number(1) + 'x'}) {
    CHECK_FALSE(service.serve(bad, kTimeout, [](const auto&) { FAIL("it is answered"); }));
  }
}

TEST_CASE_FIXTURE(Elected, "closing refuses the timestamps that wait for the pace") {
  CHECK(take().empty());
  service.close();
  CHECK(answers.next() == "no-leader");
  CHECK(service.holds_nothing());
}

}  // namespace
}  // namespace ticketd::timestamp
