#include "net/io/slots.h"

#include <doctest/doctest.h>

#include <string>

namespace ticketd::io {

namespace {

const asio::ip::address kHere = asio::ip::make_address("10.0.0.1");
const asio::ip::address kThere = asio::ip::make_address("10.0.0.2");

struct Clients {
  ~Clients() { all_leave(); }
  void come(const asio::ip::address& from, char name) {
    slots.take(from, [this, name](std::unique_ptr<Slots::Slot> slot) {
      came += name;
      if (name != 'x') taken.push_back(std::move(slot));  // 'x' gives its slot back immediately
    });
  }

  // Releases the first slot in `taken`. This admits the next waiting client, whose slot is added at
  // the end.
  void first_leaves() {
    const std::unique_ptr<Slots::Slot> slot = std::move(taken.front());
    taken.pop_front();
  }
  void all_leave() {
    while (!taken.empty()) first_leaves();
  }

  Slots slots{4};
  std::string came;
  std::deque<std::unique_ptr<Slots::Slot>> taken;
};

}  // namespace

TEST_CASE_FIXTURE(Clients,
                  "clients from one address get half of the slots, and further ones wait") {
  for (const char name : {'a', 'b', 'c', 'x', 'd', 'e'}) come(kHere, name);
  CHECK(came == "ab");
  CHECK(slots.has_waiters());
  first_leaves();
  CHECK(came == "abc");
  first_leaves();
  CHECK(came == "abcxd");
  first_leaves();
  CHECK(came == "abcxde");
  CHECK_FALSE(slots.has_waiters());
  all_leave();
  CHECK(slots.count() == 4);
}

TEST_CASE_FIXTURE(Clients, "many clients from one address do not block a client from another") {
  for (const char name : {'a', 'b', 'c', 'd'}) come(kHere, name);
  come(kThere, 'T');
  CHECK(came == "abT");
  // One slot is free, but client 'U' must wait, because its address already holds a slot.
  come(kThere, 'U');
  CHECK(came == "abT");
  std::swap(taken.front(), taken.back());
  first_leaves();  // releases the slot of client 'T'
  CHECK(came == "abTU");
}

TEST_CASE_FIXTURE(Clients, "free slots go to the waiting addresses in turn") {
  for (const char name : {'a', 'b', 'c', 'd'}) come(kHere, name);
  for (const char name : {'T', 'U', 'V'}) come(kThere, name);
  REQUIRE(came == "abT");
  all_leave();
  CHECK(came == "abTcUdV");
}

}  // namespace ticketd::io
