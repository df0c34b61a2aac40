// Compares the members of a cluster with its processes.
#include "jepsen/cluster/node_status.h"

#include <doctest/doctest.h>

namespace ticketd::jepsen {
namespace {

using Members = std::vector<MemberStatus>;

const Members kProcesses = {{1, 1, true}, {2, 1, true}, {3, 7, true}};

TEST_CASE("a member list that matches the running processes is accepted") {
  CHECK(difference(kProcesses, kProcesses).empty());
  CHECK(difference({{3, 7, true}, {1, 1, true}, {2, 1, true}}, kProcesses).empty());
}

TEST_CASE("differences between the member list and the running processes are reported") {
  CHECK(difference({{1, 1, true}, {3, 7, true}, {3, 7, true}}, kProcesses) ==
        "node 3 is listed more than once");
  CHECK(difference({{1, 1, true}, {2, 1, true}, {3, 4, true}, {3, 7, true}}, kProcesses) ==
        "node 3 is listed more than once");
  CHECK(difference({{1, 1, true}, {2, 1, true}, {3, 4, true}}, kProcesses) ==
        "node 3 (incarnation 4) is a voter, but is not running");
  CHECK(difference({{1, 1, true}, {2, 1, true}, {3, 7, true}, {4, 1, true}}, kProcesses) ==
        "node 4 (incarnation 1) is a voter, but is not running");
  CHECK(difference({{1, 1, true}, {2, 1, true}, {3, 7, false}}, kProcesses) ==
        "node 3 (incarnation 7) is not a voter");
  CHECK(difference({{1, 1, true}, {2, 1, true}}, kProcesses) ==
        "node 3 (incarnation 7) is running, but is not a member");
  CHECK(difference(kProcesses, {{1, 1, true}, {2, 1, true}, {3, 7, true}, {3, 7, true}}) ==
        "more than one process runs as node 3");
}

}  // namespace
}  // namespace ticketd::jepsen
