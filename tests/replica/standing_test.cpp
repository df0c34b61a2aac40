#include "replica/members/standing.h"

#include <doctest/doctest.h>

#include "replica/members/joining.h"
#include "store/disk.h"

namespace ticketd::replica {
namespace {

TEST_CASE("the standing of a node follows from its directory") {
  using enum Standing;
  struct Directory {
    Standing expected;
    std::uint64_t incarnation = 7, join_token = 99, last_index = 20;
    bool must_rejoin = false;
    std::string doubt{}, exclusion{};
  };
  const std::vector<Directory> directories = {
      {.expected = kApplying, .incarnation = 0, .last_index = 0},
      {.expected = kFounding, .join_token = 0, .last_index = 0},
      {.expected = kFounding, .join_token = 0, .last_index = 0, .must_rejoin = true},
      {.expected = kAdmitted, .last_index = 0},
      {.expected = kMember},
      {.expected = kMember, .join_token = 0},
      {.expected = kInDoubt, .must_rejoin = true},
      {.expected = kInDoubt, .join_token = 0, .must_rejoin = true},
      {.expected = kInDoubt, .last_index = 0, .must_rejoin = true},
      {.expected = kInDoubt, .join_token = 0, .last_index = 0, .must_rejoin = true, .doubt = "rot"},
      {.expected = kExcluded, .exclusion = "outvoted"},
      {.expected = kExcluded, .must_rejoin = true, .doubt = "old", .exclusion = "outvoted"},
  };
  CHECK(standing_of({}) == kEmpty);
  for (const Directory& directory : directories) {
    CAPTURE(&directory - directories.data());
    store::Opened opened;
    opened.identity.emplace().incarnation = raft::Incarnation(directory.incarnation);
    opened.identity->join_token = directory.join_token;
    opened.restored.last_index = raft::Index(directory.last_index);
    opened.must_rejoin = directory.must_rejoin;
    opened.doubt = directory.doubt;
    opened.exclusion = directory.exclusion;
    CHECK(standing_of(opened) == directory.expected);
  }
}

TEST_CASE("a node finds itself in the newest configuration that has its own incarnation") {
  const auto listing = [](std::uint64_t incarnation, const char* address) {
    raft::Member member;
    member.id = {raft::NodeId(1), raft::Incarnation(incarnation)};
    member.addresses.peer = address;
    return raft::ConfigurationAt{{}, raft::Configuration({member})};
  };
  store::Opened opened;
  opened.identity.emplace().node = raft::NodeId(1);
  opened.identity->incarnation = raft::Incarnation(7);
  opened.restored.configurations = {listing(6, "predecessor")};
  CHECK_FALSE(stored_member(opened));
  opened.applied.configuration = listing(7, "applied");
  CHECK(stored_member(opened).value().addresses.peer == "applied");
  opened.restored.configurations = {listing(7, "old"), listing(7, "new"), listing(8, "successor")};
  CHECK(stored_member(opened).value().addresses.peer == "new");
}

TEST_CASE("a starting node acts on its standing and its command") {
  using enum Standing;
  using enum StartStep;
  struct Steps {
    Standing standing;
    StartStep without_command, with_start, with_join, with_list;
  };
  const std::vector<Steps> table = {
      {kEmpty, kRefuse, kFound, kApply, kFollowList},
      {kApplying, kAskForAdmission, kAskForAdmission, kAskForAdmission, kFollowList},
      {kFounding, kAskForAdmission, kAskForAdmission, kAskForAdmission, kFollowList},
      {kAdmitted, kAskForAdmission, kAskForAdmission, kAskForAdmission, kAskForAdmission},
      {kMember, kServe, kServe, kServe, kServe},
      {kInDoubt, kAskForReadmission, kAskForReadmission, kAskForReadmission, kAskForReadmission},
      {kDamaged, kRepair, kRepair, kRepair, kRepair},
      {kExcluded, kRefuse, kRefuse, kRefuse, kRefuse},
  };
  for (const Steps& row : table) {
    CAPTURE(row.standing);
    CHECK(decide_start(row.standing, StartMode::kRejoin) == row.without_command);
    CHECK(decide_start(row.standing, StartMode::kStart) == row.with_start);
    CHECK(decide_start(row.standing, StartMode::kJoin) == row.with_join);
    CHECK(decide_start(row.standing, StartMode::kByList) == row.with_list);
  }
}

}  // namespace
}  // namespace ticketd::replica
