#include "services/tree/watches.h"

#include <doctest/doctest.h>

#include <array>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "base/random.h"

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

TEST_CASE_FIXTURE(WatchFixture, "forgotten watches are freed in steps, and by new watches") {
  for (int path = 0; path < 10; ++path) REQUIRE(watches.add(a, std::to_string(path), kDataWatch));
  watches.forget(a);
  CHECK(watches.paths() == 10);
  watches.sweep(3);
  CHECK(watches.paths() == 7);
  REQUIRE(watches.add(b, "/n", kDataWatch));
  CHECK(watches.paths() == 6);
  watches.sweep(100);
  CHECK(watches.paths() == 1);
  CHECK_FALSE(watches.needs_sweep());
}

/// Returns true if the event fires a watch of this kind on `path`.
bool fires(const Event& event, const std::string& path, std::uint8_t kind) {
  const bool is_of_children = event.kind == Kind::kChildrenChanged;
  if (kind == kRecursiveWatch) {
    return !is_of_children && (path == "/" || (event.path + "/").starts_with(path + "/"));
  }
  if (path != event.path) return false;
  if (kind == kPersistentWatch || event.kind == Kind::kDeleted) return true;
  return is_of_children == (kind == kChildWatch);
}

TEST_CASE_FIXTURE(WatchFixture, "random watches and events notify the same clients as a list") {
  Random random(1);
  b.own = {{"digest", "ann:x"}};
  std::set<std::tuple<Client*, std::string, std::uint8_t>> all;
  for (int step = 0; step < 20'000; ++step) {
    Client* client = random.chance(1, 2) ? &a : &b;
    const std::string path = std::array{"/", "/n", "/n/x", "/nn"}[random.below(4)];
    const auto kind = static_cast<std::uint8_t>(1 << random.below(4));
    REQUIRE(watches.has(*client, path, kind) == all.contains({client, path, kind}));
    const std::uint64_t choice = random.below(12);
    if (choice == 0) {
      watches.forget(*client);
      std::erase_if(all, [&](const auto& each) { return std::get<0>(each) == client; });
    } else if (choice < 4) {
      watches.remove(*client, path, kind);
      all.erase({client, path, kind});
    } else if (choice < 8) {
      REQUIRE(watches.add(*client, path, kind));
      all.emplace(client, path, kind);
    } else {
      Event event{Kind(random.between(1, 4)), path, {}};
      if (random.chance(1, 4)) event.acl = {{kRead, b.own.front()}};
      std::set<Client*> told;
      std::erase_if(all, [&](const auto& each) {
        const auto& [watcher, watched, how] = each;
        if (!fires(event, watched, how)) return false;
        if (event.acl.empty() || watcher == &b) told.insert(watcher);
        return how == kDataWatch || how == kChildWatch;
      });
      REQUIRE(watches.fire(event) == Clients(told.begin(), told.end()));
    }
    REQUIRE(watches.size() == all.size());
    if (random.chance(1, 8)) watches.sweep(1);
    std::set<std::pair<const Client*, std::string>> expected, seen;
    for (const auto& [watcher, watched, how] : all) expected.emplace(watcher, watched);
    for (std::optional<std::string> from = ""; from;) {
      from = watches.visit(*from, 1, [&](const std::string& watched, const Client& watcher) {
        REQUIRE(seen.emplace(&watcher, watched).second);
      });
    }
    REQUIRE(seen == expected);
    watches.check_invariants();
  }
}

}  // namespace
}  // namespace ticketd::tree
