#include "services/tree/watches.h"

#include <doctest/doctest.h>

namespace ticketd::tree {
namespace {

struct Listener final : Client {
  using Client::Client;
  void on_attached(const std::optional<Attached>&) override {}
  void on_written(const Outcome&) override {}
  void on_event(const Event&, Zxid) override {}
  void on_settled() override {}
  void on_contact() override {}
  void on_lost(std::string_view) override {}
  const Identities& identities() const override { return own; }
  Identities own;
};

using Kind = Event::Kind;
using Clients = std::vector<Client*>;

struct WatchFixture {
  Clients fire(Kind kind, const std::string& path, const Acl& acl = {}) {
    return watches.fire({kind, path, acl});
  }
  Watches watches;
  Listener a{1};
  Listener b{2};
};

TEST_CASE_FIXTURE(WatchFixture, "a watch fires once, and only for its kind of event") {
  REQUIRE(watches.add(a, "/n", kDataWatch));
  REQUIRE(watches.add(a, "/n", kDataWatch | kChildWatch));
  CHECK(watches.size() == 2);
  CHECK(fire(Kind::kDataChanged, "/m").empty());
  CHECK(fire(Kind::kDataChanged, "/n") == Clients{&a});
  CHECK(fire(Kind::kDataChanged, "/n").empty());
  CHECK(fire(Kind::kChildrenChanged, "/n") == Clients{&a});
  CHECK(watches.size() == 0);
  CHECK(watches.paths() == 0);
}

TEST_CASE_FIXTURE(
    WatchFixture,
    "a client with both a data watch and a child watch is notified once when the node is deleted") {
  REQUIRE(watches.add(a, "/n", kDataWatch | kChildWatch));
  REQUIRE(watches.add(b, "/n", kChildWatch));
  CHECK(fire(Kind::kDeleted, "/n") == Clients{&a, &b});
  CHECK(watches.size() == 0);
}

TEST_CASE_FIXTURE(
    WatchFixture,
    "persistent watches remain after they fire, and recursive ones include descendants") {
  REQUIRE(watches.add(a, "/n", kPersistentWatch));
  REQUIRE(watches.add(b, "/n", kRecursiveWatch));
  REQUIRE(watches.add(b, "/", kRecursiveWatch));
  for (int time = 0; time < 2; ++time) {
    CHECK(fire(Kind::kCreated, "/n/x/y") == Clients{&b});
    CHECK(fire(Kind::kChildrenChanged, "/n") == Clients{&a});
    CHECK(fire(Kind::kDataChanged, "/n") == Clients{&a, &b});
  }
  CHECK(fire(Kind::kCreated, "/nn") == Clients{&b});
  watches.remove(b, "/", kRecursiveWatch);
  CHECK(fire(Kind::kCreated, "/nn").empty());
}

TEST_CASE_FIXTURE(WatchFixture, "watches fire only for clients that may read the node") {
  REQUIRE(watches.add(a, "/n", kDataWatch));
  REQUIRE(watches.add(b, "/n", kDataWatch));
  b.own = {{"digest", "ann:x"}};
  CHECK(fire(Kind::kDataChanged, "/n", {{kRead, b.own.front()}}) == Clients{&b});
}

TEST_CASE_FIXTURE(WatchFixture,
                  "a client that reaches the memory limit for watches keeps its existing watches") {
  const auto path = [](std::size_t number) {
    std::string made = "/" + std::to_string(number);
    made.resize(32'000, 'x');
    return made;
  };
  std::size_t added = 0;
  while (watches.add(a, path(added), kDataWatch)) ++added;
  CHECK(added == Watches::kBytesOfClient / (Watches::kWatchBytes + 32'000));
  CHECK_FALSE(watches.has(a, path(added), kDataWatch));
  CHECK(watches.add(a, path(0), kChildWatch));
  CHECK(watches.add(b, path(added), kDataWatch));
  CHECK(fire(Kind::kDataChanged, path(0)) == Clients{&a});
  watches.remove(a, path(0), kAnyWatch);
  CHECK(watches.add(a, path(added), kDataWatch));
  CHECK(watches.size() == added + 1);
}

TEST_CASE_FIXTURE(WatchFixture, "forget() removes all watches of a client") {
  REQUIRE(watches.add(a, "/n", kAnyWatch));
  REQUIRE(watches.add(a, "/m", kRecursiveWatch));
  REQUIRE(watches.add(b, "/n", kDataWatch));
  watches.forget(a);
  CHECK_FALSE(watches.has(a, "/n", kAnyWatch));
  CHECK(watches.size() == 1);
  CHECK(watches.clients() == 1);
  CHECK(fire(Kind::kCreated, "/m/x").empty());
  CHECK(fire(Kind::kCreated, "/n") == Clients{&b});
}

}  // namespace
}  // namespace ticketd::tree
