#include "net/io/ready_set.h"

#include <doctest/doctest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace ticketd::io {
namespace {

/// Two connected sockets.
struct Pair {
  Pair() { REQUIRE(socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()) == 0); }
  ~Pair() {
    for (const int end : ends) close(end);
  }
  std::array<int, 2> ends{};
};

/// Records all events.
struct Listener final : ReadySet::Member {
  void ready(bool readable, bool writable, bool ended) override {
    events += std::string(readable ? "r" : "") + (writable ? "w" : "") + (ended ? "e" : "") + " ";
    if (then) then();
  }
  std::string events;
  std::function<void()> then;
  ReadySet::Handle handle = 0;
};

struct Set {
  Set() : set(*ReadySet::open(loop)) { set->start(); }
  ~Set() {
    set->stop();
    loop.restart();
    loop.poll();
  }
  /// Runs the loop until there are no more events.
  void run_loop() {
    for (int i = 0; i < 3; ++i) {
      loop.restart();
      loop.poll();
    }
  }
  asio::io_context loop{1};
  std::shared_ptr<ReadySet> set;
};

TEST_CASE("each change in a socket's readiness is reported once") {
  Set set;
  Pair pair;
  Listener member;
  REQUIRE(set.set->add(pair.ends[0], member, member.handle));
  set.run_loop();
  CHECK(member.events == "w ");
  REQUIRE(write(pair.ends[1], "a", 1) == 1);
  set.run_loop();
  CHECK(member.events == "w rw ");
  set.run_loop();
  CHECK(member.events == "w rw ");
  REQUIRE(write(pair.ends[1], "b", 1) == 1);
  set.run_loop();
  CHECK(member.events == "w rw rw ");
  REQUIRE(shutdown(pair.ends[1], SHUT_WR) == 0);
  set.run_loop();
  CHECK(member.events == "w rw rw rwe ");
  set.set->remove(member.handle);
}

TEST_CASE("each batch of events reads the clock again") {
  Set set;
  Pair pair;
  Listener member;
  std::chrono::steady_clock::time_point seen;
  member.then = [&] { seen = set.set->time(); };
  REQUIRE(set.set->add(pair.ends[0], member, member.handle));
  set.run_loop();
  const auto sent = std::chrono::steady_clock::now();
  REQUIRE(write(pair.ends[1], "a", 1) == 1);
  set.run_loop();
  CHECK((seen >= sent));
  set.set->remove(member.handle);
}

TEST_CASE("pending events of a removed socket are dropped, even if its slot is reused") {
  Set set;
  Pair one, two, three;
  Listener first, second, third;
  REQUIRE(set.set->add(one.ends[0], first, first.handle));
  REQUIRE(set.set->add(two.ends[0], second, second.handle));
  // Both sockets are ready. The first callback to run removes the other socket and adds a new one.
  bool replaced = false;
  const auto replace = [&](Listener& other) {
    return [&, removed = &other] {
      if (replaced) return;
      replaced = true;
      set.set->remove(removed->handle);
      REQUIRE(set.set->add(three.ends[0], third, third.handle));
    };
  };
  first.then = replace(second);
  second.then = replace(first);
  set.run_loop();
  CHECK(first.events + second.events == "w ");
  CHECK(third.events == "w ");
}

TEST_CASE("notify_later() calls a member once, unless it was removed meanwhile") {
  Set set;
  Pair one, two;
  Listener kept, removed;
  REQUIRE(set.set->add(one.ends[0], kept, kept.handle));
  REQUIRE(set.set->add(two.ends[0], removed, removed.handle));
  set.run_loop();
  set.set->notify_later(removed.handle);
  set.set->notify_later(kept.handle);
  set.set->notify_later(kept.handle);
  set.set->remove(removed.handle);
  CHECK(kept.events == "w ");
  set.run_loop();
  CHECK(kept.events == "w  ");
  CHECK(removed.events == "w ");
}

TEST_CASE("adding an invalid descriptor fails") {
  Set set;
  Listener member;
  CHECK_FALSE(set.set->add(-1, member, member.handle));
  Pair pair;
  CHECK(set.set->add(pair.ends[0], member, member.handle));
}

TEST_CASE("there are no events after stop()") {
  Set set;
  Pair pair;
  Listener member;
  REQUIRE(set.set->add(pair.ends[0], member, member.handle));
  set.set->stop();
  set.run_loop();
  CHECK(member.events.empty());
}

}  // namespace
}  // namespace ticketd::io
