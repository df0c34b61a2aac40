// Tests that the checks of timestamps accept correct histories, and reject similar wrong ones.
#include "tests/sim/timestamp/timestamp_audit.h"

#include <doctest/doctest.h>

#include <string>

#include "services/fence/state_machine.h"
#include "services/timestamp/state_machine.h"
#include "tests/sim/checks/reference_log.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {
namespace {

/// Term 1 began at 1 s, and has raised the bound to 20 s. It is now 10 s.
struct RaisedBound {
  explicit RaisedBound(bool has_good_clocks = true) : audit(has_good_clocks) {
    elect(1, 1'000'000, 20'000'000);
  }
  void elect(std::uint64_t term, std::uint64_t at_us, std::uint64_t bound) {
    audit.leads(raft::Term(term), at_us, at_us);
    audit.committed(raft::Index(10 * term), raft::Term(term), bound);
  }
  TimestampAudit::Sent send(std::uint32_t process, const timestamp::Request& request = {}) {
    return audit.send(request, process, now_us);
  }
  void serve(const TimestampAudit::Sent& sent, std::uint64_t first) {
    audit.answered(sent, timestamp::Taken{first, sent.request.count}, now_us);
  }
  /// Returns the audit's complaint, or an empty string.
  std::string verdict(const TimestampAudit::Sent& sent, std::uint64_t first) const {
    try {
      RaisedBound(*this).serve(sent, first);
    } catch (const Violation& violation) {
      return violation.what();
    }
    return {};
  }

  TimestampAudit audit;
  std::uint64_t now_us = 10'000'000;
};

TEST_CASE_FIXTURE(RaisedBound, "concurrent timestamps may have any order, but must not overlap") {
  const auto one = send(0, {5}), other = send(1, {5});
  serve(one, 10'000'010);
  CHECK(verdict(other, 10'000'005).empty());
  CHECK(verdict(other, 10'000'006).contains("twice"));
  CHECK(verdict(other, 10'000'014).contains("twice"));
  CHECK(verdict(other, 10'000'015).empty());
}

TEST_CASE_FIXTURE(RaisedBound, "a timestamp must be above all that were received before") {
  serve(send(0), 10'000'010);
  CHECK(verdict(send(1), 10'000'009).contains("after a client had"));
  CHECK(verdict(send(1), 10'000'011).empty());
}

TEST_CASE_FIXTURE(RaisedBound, "a member must give timestamps in the order of its requests") {
  const auto first = send(0), second = send(0), third = send(0);
  serve(second, 10'000'010);
  CHECK(verdict(first, 10'000'011).contains("after request"));
  CHECK(verdict(third, 10'000'009).contains("after request"));
  CHECK(verdict(third, 10'000'011).empty());
}

TEST_CASE_FIXTURE(RaisedBound, "timestamps must match their request's count and highest") {
  CHECK_THROWS_AS(audit.answered(send(0, {2}), timestamp::Taken{now_us, 1}, now_us), Violation);
  CHECK(verdict(send(0, {1, 10'000'010}), 10'000'010).contains("highest"));
  serve(send(0, {1, 10'000'010}), 10'000'011);
  const services::Refusal behind{services::Reason::kSequenceBehind, ""};
  CHECK_THROWS_AS(audit.answered(send(0), behind, now_us), Violation);
  CHECK_THROWS_AS(audit.answered(send(0, {1, 10'000'011}), behind, now_us), Violation);
  CHECK_NOTHROW(audit.answered(send(0, {1, 10'000'012}), behind, now_us));
}

TEST_CASE("with wrong clocks, a timestamp may be anything up to the committed bound") {
  RaisedBound wrong(false);
  CHECK(wrong.verdict(wrong.send(0), 1).empty());
  CHECK(wrong.verdict(wrong.send(0, {2}), 19'999'999).empty());
  CHECK(wrong.verdict(wrong.send(0, {2}), 20'000'000).contains("committed bound"));
  CHECK(wrong.audit.bound_at(raft::Index(9)) == 0);
  CHECK(wrong.audit.bound_at(raft::Index(10)) == 20'000'000);
}

TEST_CASE_FIXTURE(RaisedBound, "with good clocks, a timestamp must be close to the time") {
  CHECK(verdict(send(0), 9'999'999).contains("before its request"));
  CHECK(verdict(send(0), 10'000'000).empty());
  CHECK(verdict(send(0), 12'000'000).empty());
  CHECK(verdict(send(0), 12'000'001).contains("ahead"));
  audit.leads(raft::Term(1), 4'000'000, now_us);
  CHECK(verdict(send(0), 9'999'999).empty());
}

TEST_CASE_FIXTURE(RaisedBound, "each term's timestamps must begin two seconds after its election") {
  now_us = 30'000'000;
  elect(2, now_us, 40'000'000);
  CHECK(verdict(send(0), 32'000'000).contains("must begin"));
  CHECK(verdict(send(0), 32'000'001).contains("ahead"));
  ++now_us;
  CHECK(verdict(send(0), 32'000'001).empty());
}

/// Commits the command in a new cluster with this log format.
void commit_in_format(raft::LogFormat format, const std::string& command) {
  raft::Member member;
  member.id = {raft::NodeId(1), raft::Incarnation(1)};
  member.voter = true;
  member.addresses.peer = "node:1";
  const raft::Term term(1);
  const raft::Payload members(raft::Configuration({member}, format).encode());
  ReferenceLog log;
  log.append({raft::Index(1), term, raft::EntryType::kConfiguration, members}, 1, term);
  log.append({raft::Index(2), term, raft::EntryType::kCommand, raft::Payload(command)}, 2, term);
}

TEST_CASE("a command is a violation before its log format is active") {
  const std::string raise = timestamp::Raise(7, false).encode();
  CHECK_NOTHROW(commit_in_format(raft::kTimestampsSince, raise));
  CHECK_THROWS_AS(commit_in_format(raft::kTimestampsSince - 1, raise), Violation);
  const std::string addresses = fence::encode_command({.old_addresses = {{"old:1"}}});
  CHECK_NOTHROW(commit_in_format(raft::kOldAddressesSince, addresses));
  CHECK_THROWS_AS(commit_in_format(raft::kOldAddressesSince - 1, addresses), Violation);
  CHECK_NOTHROW(commit_in_format(raft::kOldAddressesSince - 1, fence::encode_command({1})));
}

}  // namespace
}  // namespace ticketd::sim
