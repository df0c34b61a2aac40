#include <doctest/doctest.h>

#include <chrono>

#include "replica/status/entry_latency.h"

namespace ticketd::replica {
namespace {

using namespace std::chrono_literals;

raft::MemberId member(std::uint64_t node) { return {raft::NodeId(node), raft::Incarnation(1)}; }

raft::Envelope append(std::uint64_t last) {
  raft::AppendRequest request;
  raft::Entry entry;
  entry.index = raft::Index(last);
  request.entries.push_back(entry);
  return {member(1), member(2), request};
}

raft::Envelope acknowledgement(std::uint64_t index) {
  raft::AppendResponse response;
  response.success = true;
  response.index = raft::Index(index);
  return {member(2), member(1), response};
}

TEST_CASE("an append is timed until the follower acknowledges its last entry") {
  RoundTrips trips;
  REQUIRE(trips.is_wanted(append(5)));
  trips.sent(append(5), raft::Time(1'000));
  CHECK_FALSE(trips.is_wanted(append(6)));
  trips.heard(acknowledgement(4), raft::Time(1'500));
  CHECK(trips.of(raft::NodeId(2))->count() == 0);
  trips.heard(acknowledgement(5), raft::Time(3'000));
  CHECK(trips.of(raft::NodeId(2))->count() == 1);
  CHECK(trips.of(raft::NodeId(2))->sum() == 2ms);
  CHECK(trips.is_wanted(append(7)));
  CHECK(trips.of(raft::NodeId(3)) == nullptr);
}

TEST_CASE("messages without entries are not timed") {
  CHECK_FALSE(RoundTrips().is_wanted({member(1), member(2), raft::AppendRequest()}));
  CHECK_FALSE(RoundTrips().is_wanted({member(1), member(2), raft::HeartbeatRequest()}));
}

TEST_CASE("appends that were sent before the leader stepped down are not timed") {
  RoundTrips trips;
  trips.sent(append(5), raft::Time(1'000));
  trips.forget_sent();
  trips.heard(acknowledgement(5), raft::Time(9'000'000));
  CHECK(trips.of(raft::NodeId(2))->count() == 0);
  CHECK(trips.is_wanted(append(5)));
}

}  // namespace
}  // namespace ticketd::replica
