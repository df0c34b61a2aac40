// Tests the table of locks, and the drafts that read it.
#include "services/lock/table.h"

#include <doctest/doctest.h>

#include "services/lock/draft.h"
#include "tests/services/lock/applied.h"

namespace ticketd::lock {
namespace {

using Names = std::vector<std::string>;

std::string names_in(const Outcome& page) {
  std::string names;
  for (const View& view : page.locks) names += view.name + " ";
  return names + (page.more ? "..." : "");
}

TEST_CASE("list() returns the held locks that match a prefix, one page at a time") {
  Applied locks;
  for (const char* name : {"a", "b", "b1", "b2", "b3", "c"}) locks.apply(Take{name, "ann", 1});
  locks.apply(Release{"b2", "ann", locks.table.view("b2").number});
  CHECK(names_in(locks.table.list({"b", "", 2})) == "b b1 ...");
  CHECK(names_in(locks.table.list({"b", "b", 2})) == "b1 b3 ");
  CHECK(names_in(locks.table.list({"b", "a", 3})) == "b b1 b3 ");
  CHECK(names_in(locks.table.list({"b", "b3", 3})).empty());
}

TEST_CASE("a sweep is due when a lock expires, or when the record of a released lock gets old") {
  Applied locks;
  CHECK_FALSE(locks.table.next_sweep_us(10));
  locks.apply(Commit{{{"forever", 0, 0, Step::Action::kPut, "ann", 0}}});
  const View held = locks.after(Take{"held", "ann", 5});
  locks.apply(Release{"free", "ann", locks.after(Take{"free", "ann", 1}).number});
  const std::uint64_t released_us = locks.now_us;
  CHECK(locks.table.next_sweep_us(10) == held.expires_us);
  CHECK(locks.table.sweep(held.expires_us - 1, 10).names.empty());
  CHECK(locks.table.next_sweep_us(0) == 0);
  CHECK(locks.table.sweep(0, 0).names == Names{"free"});
  for (const char* name : {"held", "free"}) {
    locks.now_us = locks.table.next_sweep_us(10).value();
    const Sweep sweep = locks.table.sweep(locks.now_us, 10);
    CHECK(sweep.names == Names{name});
    locks.apply(sweep);
    CHECK_FALSE(locks.records.find(key_of(name)));
  }
  CHECK(locks.now_us == released_us + Table::kRememberedUs);
  CHECK_FALSE(locks.table.next_sweep_us(10));
}

TEST_CASE("if more locks expire than fit into one request, several sweeps remove them") {
  Applied locks;
  std::vector<Request> takes;
  for (std::size_t i = 0; i <= kPageMax; ++i) takes.emplace_back(Take{std::to_string(i), "ann", 1});
  locks.apply_all(takes);
  // Each lock is swept twice: when it expires, and when its record is deleted.
  for (int sweeps = 0; sweeps < 10; ++sweeps) {
    locks.now_us += Table::kRememberedUs;
    locks.apply(locks.table.sweep(locks.now_us, 10));
  }
  CHECK(locks.state.list({std::string(kLockPrefix), "", 1}).empty());
}

TEST_CASE("a sweep removes an expired waiter even if no Leave request arrives") {
  Applied locks;
  locks.apply_all({Take{"a", "ann", kTtlMsMax}, Take{"a", "bob", 1, 5}});
  CHECK(locks.table.next_sweep_us(10) == locks.now_us + 5'000);
  locks.now_us += 5'000;
  locks.apply(locks.table.sweep(locks.now_us, 10));
  CHECK(locks.table.waiting() == 0);
}

TEST_CASE("reads in a lock transaction show the state that its commit will produce") {
  Applied locks;
  const View held = locks.after(Take{"a", "ann", 5});
  locks.apply(Take{"b", "bob", 5});
  const Outcome none;
  Draft draft(locks.table, none, locks.now_us + 2'000);
  CHECK(draft.remaining_ms("a") == 3);
  CHECK_FALSE(is_change(draft.commit()));
  draft.put("a", "ann", 9);
  draft.remove("b");
  draft.put("c", "cy", 0);
  CHECK(draft.remaining_ms("a") == 9);
  CHECK(draft.number("a") == held.number);
  CHECK(draft.owner("b") == nullptr);
  CHECK(*draft.owner("c") == "cy");
  CHECK_FALSE(draft.remaining_ms("c"));
  CHECK(locks.verdict(draft.commit()) == Verdict::kDone);
  CHECK(names_in(locks.table.list({})) == "a c ");
  CHECK(locks.table.view("a").number == held.number);
  CHECK(locks.table.view("a").expires_us == locks.now_us + 9'000);
}

TEST_CASE("a lock transaction that had to estimate the time is retried with the leader's time") {
  Applied locks;
  locks.apply(Take{"a", "ann", 5});
  const Outcome none;
  Draft first(locks.table, none, std::nullopt);
  first.put("a", "ann", first.remaining_ms("a").value());
  CHECK(first.has_guessed());
  CHECK_FALSE(is_change(first.commit()));
  const Outcome checked{.locks = {locks.table.view("a")}, .time_us = locks.now_us + 2'000};
  Draft second(locks.table, checked, std::nullopt);
  CHECK(second.remaining_ms("a") == 3);
  CHECK_FALSE(second.has_guessed());
}

TEST_CASE("a draft has room for a limited number of locks") {
  const Table table;
  const Outcome none;
  Draft draft(table, none, 0);
  for (std::size_t i = 0; i < kStepsMax; ++i) CHECK(draft.owner(std::to_string(i)) == nullptr);
  CHECK(draft.has_room_for("0"));
  CHECK_FALSE(draft.has_room_for("another"));
}

}  // namespace
}  // namespace ticketd::lock
