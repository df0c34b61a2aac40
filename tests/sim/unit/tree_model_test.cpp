// Tests that the models of znodes and watches accept a correct history, and reject wrong ones.
#include "tests/sim/tree/tree_model.h"

#include <doctest/doctest.h>

#include "services/tree/watches.h"
#include "tests/sim/tree/watch_model.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {
namespace {

/// A session is open at zxid 10. `outcome` is what creating /a must give next.
struct NewTree {
  NewTree() {
    model.begin_entry(0, 5);
    model.apply(tree::Open{}, {.zxid = 10});
  }

  TreeModel model;
  const tree::Write write{.session = 1, .client = {}, .changes = {tree::Create{"/a", "", {}}}};
  const tree::Event created{tree::Event::Kind::kCreated, "/a", {}};
  tree::Outcome outcome{.zxid = 11,
                        .results = {{.path = "/a", .stat = tree::Stat{11, 11, 11, 5, 5}}},
                        .events = {created, {tree::Event::Kind::kChildrenChanged, "/", {}}}};
};

TEST_CASE_FIXTURE(NewTree, "a write must have the outcome that the tree's model predicts") {
  CHECK_NOTHROW(TreeModel(model).apply(write, outcome));
  SUBCASE("a wrong stat is a violation") { ++outcome.results[0].stat->version; }
  SUBCASE("a missing event is a violation") { outcome.events.pop_back(); }
  SUBCASE("a skipped zxid is a violation") { ++outcome.zxid; }
  CHECK_THROWS_AS(model.apply(write, outcome), Violation);
}

TEST_CASE_FIXTURE(NewTree, "a read must show a znode as it was at the member's zxid") {
  model.apply(write, outcome);
  CHECK_NOTHROW(model.compare("/a", 10, std::nullopt));
  CHECK_THROWS_AS(model.compare("/a", 11, std::nullopt), Violation);
}

TEST_CASE_FIXTURE(NewTree, "a connection must receive exactly the events that it watches") {
  model.apply(write, outcome);
  WatchModel watches(model, {});
  SUBCASE("a recursive watch fires for a descendant") {
    watches.add("/", tree::kRecursiveWatch);
    watches.received(11, created);
    CHECK_NOTHROW(watches.check_until(11));
  }
  SUBCASE("a missing event is a violation") {
    watches.add("/a", tree::kDataWatch);
    CHECK_THROWS_AS(watches.check_until(11), Violation);
  }
  SUBCASE("an event for another kind of watch is a violation") {
    watches.add("/a", tree::kChildWatch);
    watches.received(11, created);
    CHECK_THROWS_AS(watches.check_until(11), Violation);
  }
}

}  // namespace
}  // namespace ticketd::sim
