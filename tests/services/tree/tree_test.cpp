// The tree service on the leader.
#include "services/tree/tree.h"

#include <doctest/doctest.h>

#include "services/tree/execution.h"
#include "tests/services/tree/leader.h"

namespace ticketd::tree {
namespace {

std::string open() { return encode(Open{std::string(kPasswordBytes, 'p'), 10'000}); }

TEST_CASE("the zxids of a new tree are integers that JavaScript represents exactly") {
  constexpr Zxid kExact = Zxid{1} << 53;
  Leader leader;
  REQUIRE(leader.takes({open()}));
  leader.host.turn(leader.tree);
  CHECK(leader.tree.totals().sessions == 1);
  CHECK(leader.tree.zxid() > kExact / 16);
  CHECK(leader.tree.zxid() < kExact / 4);
  CHECK(leader.tree.totals().time_ms == kNowMs);
}

TEST_CASE(
    "a tree that is created one second later starts at a zxid that is over a million higher") {
  const auto zxid_founded_at = [](std::uint64_t time) {
    Alone host;
    Tree tree({.random = [] { return 7; }, .wall_clock_ms = [time] { return time; }});
    tree.start(host);
    REQUIRE(tree.serve(Outbox::kCall + pack({open()}), 0, [](const services::LeaderReply&) {}));
    host.turn(tree);
    return tree.zxid();
  };
  CHECK(zxid_founded_at(kNowMs + 1'000) > zxid_founded_at(kNowMs) + 1'000'000);
}

TEST_CASE("the leader refuses all operations in a member's call if one of them is invalid") {
  Leader leader;
  CHECK_FALSE(leader.takes({open(), "of an unknown kind"}));
  leader.host.turn(leader.tree);
  CHECK(leader.tree.totals().sessions == 0);
  CHECK(leader.takes({open(), open()}));
  leader.host.turn(leader.tree);
  CHECK(leader.tree.totals().sessions == 2);
}

TEST_CASE("an idle leader writes the time into its log only while a node has a time to live") {
  Used used;
  const std::uint64_t session = used.open();
  used.write(session, Create{"/a", "", {}, Node::Kind::kTtl, false, 150'000});
  REQUIRE(used.takes({encode(Close{session, 1, 0})}));
  used.host.turn(used.tree);
  const std::uint64_t nodes = used.tree.totals().nodes;
  const auto logged_s_at = [&](std::uint64_t now_s) {
    used.host.clock = raft::Time(now_s * 1'000'000);
    used.host.turn(used.tree);
    return used.host.state().position().time_us / 1'000'000;
  };
  CHECK(logged_s_at(60) == 60);
  CHECK(logged_s_at(120) == 120);
  CHECK(used.tree.totals().nodes == nodes);
  CHECK(logged_s_at(180) == 180);
  CHECK(used.tree.totals().nodes == nodes - 1);
  CHECK(logged_s_at(240) == 180);
}

TEST_CASE("the leader closes a session at once, or step by step if it has many ephemeral nodes") {
  struct Case {
    std::uint32_t nodes;
    std::uint32_t step;
  };
  for (const auto& [nodes, step] : {Case{kEphemeralsPerEntry, kEphemeralsPerEntry},
                                    Case{2 * kEphemeralsPerEntry, kEphemeralsPerStep}}) {
    Used used;
    const std::uint64_t session = used.open();
    const Change lock = Create{"/lock-", "", {}, Node::Kind::kEphemeral, true, 0};
    const std::vector<Change> locks(kEphemeralsPerEntry, lock);
    while (used.tree.totals().ephemerals < nodes) {
      REQUIRE(used.takes({encode(Write{session, 1, ++used.ordinals[session], {}, locks})}));
      used.host.turn(used.tree);
    }
    REQUIRE(used.takes({encode(Close{session, 1, 0})}));
    for (std::uint32_t left = nodes; left > 0; left -= step) {
      used.host.turn(used.tree);
      REQUIRE(used.tree.totals().ephemerals == left - step);
      // The next leader must go on at once.
      if (left == nodes) used.tree.leader_changed(services::Leadership::kNowhere);
    }
    CHECK(used.tree.totals().sessions == 0);
  }
}

TEST_CASE("a sync ends with the entry that it waits for, even if that is another service's") {
  struct Behind : Alone {
    void ask_leader(const services::StateMachine&, std::string, raft::Micros, bool,
                    std::function<void(services::LeaderReply)> done) override {
      done(std::string("1"));
    }
  } host;
  Tree tree({.random = [] { return 7; }, .wall_clock_ms = [] { return kNowMs; }});
  tree.start(host);
  bool is_synced = false;
  tree.sync([&](bool is_done) { is_synced = is_done; });
  REQUIRE(tree.run({host.now()}).index == raft::Index(1));
  CHECK_FALSE(is_synced);
  host.writable_state().apply(raft::Index(1), raft::Term(1), nullptr);
  tree.run({host.now()});
  CHECK(is_synced);
}

TEST_CASE("commits are announced only while another member has clients") {
  for (const bool has_clients : {false, true}) {
    Used used;
    used.open();
    CHECK(used.host.announced == used.host.state().position().index);
    const std::string report = "l" + std::string(has_clients ? 9 : 0, '\0');
    // The leader itself writes the entry that ends the session.
    while (used.tree.totals().sessions > 0) {
      REQUIRE(used.host.clock < raft::Time() + 20'000'000);
      used.host.clock = used.host.clock + 200'000;
      REQUIRE(used.tree.serve(report, 0, [](const services::LeaderReply& /*reply*/) {}));
      used.host.turn(used.tree);
    }
    CHECK((used.host.announced == used.host.state().position().index) == has_clients);
  }
}

TEST_CASE("if many sessions expire together, each entry deletes a limited number of nodes") {
  Used used;
  const Change lock = Create{"/lock-", "", {}, Node::Kind::kEphemeral, true, 0};
  constexpr std::uint32_t kHalf = kEphemeralsPerEntry / 2;
  for (const std::uint32_t count : {kHalf, kHalf + 1, kEphemeralsPerEntry + 1, 1U}) {
    REQUIRE(used.takes({encode(Write{used.open(), 1, 1, {}, std::vector<Change>(count, lock)})}));
    used.host.turn(used.tree);
  }
  for (int i = 0; i < 2'500; ++i) used.open();  // more than expire in one tick
  REQUIRE(used.tree.totals().ephemerals > kEphemeralsPerEntry);
  while (used.tree.totals().sessions > 0) {
    REQUIRE(used.host.clock < raft::Time() + 20'000'000);
    const std::uint64_t before = used.tree.totals().ephemerals;
    used.host.clock = used.host.clock + 200'000;
    used.host.turn(used.tree);
    CHECK(before - used.tree.totals().ephemerals <= kEphemeralsPerEntry);
  }
  CHECK(used.tree.totals().ephemerals == 0);
}

TEST_CASE("reading a quota returns the current number of nodes and bytes") {
  Used used;
  const std::uint64_t session = used.open();
  const std::string top = "/zookeeper/quota/app";
  used.create(session, "/app", "abc");
  used.create(session, "/app/long", std::string(5'000, 'x'));
  used.create(session, "/app/long/below", "12");
  used.create(session, "/apple", "of another tree");
  used.create(session, top, "");
  for (const char* name : {"/zookeeper_stats", "/zookeeper_limits"}) {
    used.create(session, top + name, "count=0,bytes=0");
  }
  const auto data_of = [&](const std::string& path) {
    Found found;
    used.reader.node(path, [&](const Found& told) { found = told; });
    REQUIRE(found.node);
    CHECK(found.node->data_bytes() == found.data->size());
    return *found.data;
  };
  CHECK(data_of(top + "/zookeeper_stats") == "count=3,bytes=5005");
  CHECK(data_of(top + "/zookeeper_limits") == "count=0,bytes=0");
  CHECK(data_of(top) == "");
}

TEST_CASE("ephemeral nodes are listed by session") {
  Used used;
  const std::uint64_t one = used.open(), other = used.open();
  used.open();
  used.create(one, "/a", "", Node::Kind::kEphemeral);
  used.create(other, "/b", "", Node::Kind::kEphemeral);
  used.create(one, "/c", "", Node::Kind::kEphemeral);
  used.create(one, "/stays", "");
  Reader::Ephemerals found;
  used.reader.all_ephemerals([&](const Reader::Ephemerals& told) { found = told; });
  CHECK(found == Reader::Ephemerals{{one, {"/a", "/c"}}, {other, {"/b"}}});
}

TEST_CASE("the list of all ephemeral nodes ends with the step that exceeds its bytes") {
  Used used;
  const std::size_t step = used.tree.listings().records_at_once();
  const std::string path(Reader::kEphemeralBytesMax / step / 2 + 1, 'p');
  for (std::uint32_t slot = 0; slot <= 2 * step; ++slot) {
    used.host.writable_state().insert(ephemeral_key(1, slot), path);
  }
  std::size_t listed = 0;
  used.reader.all_ephemerals([&](const Reader::Ephemerals& told) { listed = told.at(1).size(); });
  CHECK(listed == 2 * step);
}

/// A client that records its notifications.
struct Recorder final : Client {
  using Client::Client;
  void on_attached(const std::optional<Attached>&) override { log += "attached "; }
  void on_written(const Outcome&) override { log += "written "; }
  void on_event(const Event&, Zxid) override {}
  void on_settled() override { log += "settled "; }
  void on_contact() override {}
  void on_lost(std::string_view) override { log += "lost"; }
  const Identities& identities() const override { return nobody; }

  std::string log;
  const Identities nobody{};
};

TEST_CASE("each report of a follower shows whether it has clients, even if they are idle") {
  struct Reporting final : Alone {
    bool leads() const override { return is_leading; }
    void ask_leader(const services::StateMachine& /*machine*/, std::string request,
                    raft::Micros /*timeout*/, bool /*repeats*/,
                    std::function<void(services::LeaderReply)> done) override {
      report = std::move(request);
      done(std::string("0"));
    }
    bool is_leading = true;
    std::string report;
  } host;
  Tree tree({.serves = true, .random = [] { return 7; }, .wall_clock_ms = [] { return kNowMs; }});
  tree.start(host);
  Recorder client(1);
  tree.open(client, 10'000);
  host.turn(tree);
  host.is_leading = false;
  tree.leader_changed(services::Leadership::kNowhere);
  const auto reports_a_session = [&] {
    host.clock = host.clock + 200'000;
    tree.run({host.clock, false});
    return host.report.size() > 1;
  };
  for (int i = 0; i < 3; ++i) CHECK(reports_a_session());
  tree.leave(client);
  reports_a_session();  // may name the client that has left
  CHECK_FALSE(reports_a_session());
}

TEST_CASE("a member answers pending writes before it closes its connections at shutdown") {
  Leader leader;
  Recorder idle(1), busy(2);
  for (Recorder* client : {&idle, &busy}) {
    leader.tree.open(*client, 10'000);
    leader.host.turn(leader.tree);
  }
  REQUIRE(leader.tree.write(busy, {Create{"/a", "", {}, Node::Kind::kPersistent, false, 0}}));
  leader.tree.stop();
  CHECK(idle.log == "attached settled lost");
  CHECK(busy.log == "attached settled ");
  CHECK_FALSE(leader.tree.is_idle());
  leader.host.turn(leader.tree);
  CHECK(busy.log == "attached settled written settled lost");
  CHECK(leader.tree.is_idle());
}

TEST_CASE("while space is low, a write is refused exactly if one of its changes needs space") {
  const auto changes_of = [](const std::string& path) {
    return std::vector<Change>{Create{path + "/new", "", {}},
                               SetData{path, ""},
                               SetAcl{path, {}},
                               Delete{path},
                               Check{path},
                               Advance{path, 5}};
  };
  for (std::size_t first = 0; first < 6; ++first) {
    for (std::size_t second = 0; second < 6; ++second) {
      Used used;
      const std::uint64_t session = used.open();
      for (const char* path : {"/a", "/b"}) used.create(session, path, "");
      used.host.why_full = "the disk is full";
      const Zxid before = used.tree.zxid();
      const std::vector<Change> changes{changes_of("/a")[first], changes_of("/b")[second]};
      REQUIRE(used.takes({open(), encode(Write{session, 1, 3, {}, changes}), open()}));
      used.host.turn(used.tree);
      CHECK((used.tree.zxid() > before) == (first >= 3 && second >= 3));
      CHECK(used.tree.totals().sessions == 3);
    }
  }
}

}  // namespace
}  // namespace ticketd::tree
