// Bootstrapping a cluster: it opens for requests once all initial members (founders) have joined.
#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

const std::vector<std::string> kFounders{"a:1", "b:1", "c:1"};

Configuration closed(std::initializer_list<std::uint64_t> nodes) {
  return voters(nodes).in_format(kNewestLogFormat).closed_for(kFounders);
}

Start with_log_of(const Configuration& configuration) {
  Start start;
  start.configuration = Configuration();
  start.log = {configuration_entry(1, 1, configuration)};
  return at_term(1, std::move(start));
}

bool is_open(Stage& stage) { return stage.node().configuration().configuration.is_open(); }

TEST_CASE("a new cluster accepts requests once all initial members have stored the member list") {
  Stage stage(with_log_of(closed({1, 2, 3})));
  stage.elect({2, 3});
  stage.acknowledge({2});
  // The configuration is committed, but the cluster accepts no requests until node 3 has stored it
  // too. Until then, node 3 could belong to another cluster.
  REQUIRE(stage.node().commit_index() == stage.node().last_index());
  CHECK_FALSE(is_open(stage));
  stage.acknowledge({3});
  CHECK(is_open(stage));
  CHECK(stage.node().configuration().configuration.members() == closed({1, 2, 3}).members());
}

TEST_CASE("a new cluster accepts no requests until all initial members have joined") {
  Stage stage(with_log_of(closed({1, 2})));
  stage.lead({2});
  stage.pass_heard_by(5'000'000, {2});
  CHECK_FALSE(is_open(stage));
}

TEST_CASE("if a live initial member has a silent replacement, the replacement is removed") {
  Member replacement;
  replacement.id = {NodeId(2), Incarnation(2)};
  replacement.promote = true;
  replacement.replaces = member(2);
  replacement.addresses.peer = "b:1";
  Stage stage(with_log_of(closed({1, 2, 3}).with(replacement)));
  stage.lead({2, 3});
  CHECK_FALSE(stage.node().configuration().configuration.find(replacement.id));
  stage.acknowledge({2, 3});
  CHECK(is_open(stage));
}

TEST_CASE("the configuration lists the initial members until the cluster opens for requests") {
  const Configuration configuration = closed({1, 2});
  CHECK(configuration.founders() == kFounders);
  CHECK_FALSE(configuration.is_full());
  CHECK(closed({1, 2, 3}).is_full());
  const Configuration changed = with_learner(configuration, 3).without(member(2));
  CHECK(changed.founders() == kFounders);
  CHECK(Configuration::decode(changed.encode()).value() == changed);
  CHECK(changed.opened().is_open());
  CHECK(changed.opened() != changed);
  CHECK_FALSE(changed.opened().is_full());
}

}  // namespace
}  // namespace ticketd::raft::testing
