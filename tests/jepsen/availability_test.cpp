#include "jepsen/availability.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

namespace ticketd::jepsen {
namespace {

using namespace std::chrono_literals;

/// Node 1 serves all the time, and node 3 never.
ServiceHistory while_node_3_hangs(const std::vector<ServiceHistory::Time>& served_by_node_2) {
  return {{{"hung-disk of node 3", 100ms, 400ms, {1, 2}}}, {{200ms, 300ms}, served_by_node_2, {}}};
}

TEST_CASE("a faulty node need not serve, and a well one may be silent up to the limit") {
  CHECK(find_outages(while_node_3_hangs({0ms, 200ms, 300ms, 900ms}), 100ms).empty());
}

TEST_CASE("a well node that serves only before and after a fault is an outage") {
  CHECK(find_outages(while_node_3_hangs({99ms, 401ms}), 100ms) ==
        std::vector<std::string>{"node 2 served nothing for 300 ms, although it and a majority "
                                 "were well: hung-disk of node 3, from 100 ms"});
}

TEST_CASE("an outage is found at the beginning, in the middle and at the end of a fault") {
  CHECK(find_outages(while_node_3_hangs({201ms, 300ms}), 100ms).size() == 1);
  CHECK(find_outages(while_node_3_hangs({200ms, 301ms}), 100ms).size() == 1);
  CHECK(find_outages(while_node_3_hangs({200ms, 299ms}), 100ms).size() == 1);
}

TEST_CASE("no node has to serve while only half of the nodes are well") {
  ServiceHistory history = while_node_3_hangs({});
  history.served.emplace_back();
  CHECK(find_outages(history, 100ms).empty());
}

}  // namespace
}  // namespace ticketd::jepsen
