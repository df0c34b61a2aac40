// Requests that wait at one member, in random histories. A member may get the state that a request
// waits for from an entry, from a snapshot, from a new leader, or by becoming the leader.
#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "services/lock/encoding.h"
#include "services/ticket/state_machine.h"
#include "tests/replica/cluster.h"
#include "tests/seed.h"

namespace ticketd::replica::testing {
namespace {

constexpr raft::Micros kLookEvery = 10'000;
/// A member may have to load records before it answers, but must not wait for any timer.
constexpr raft::Micros kAnswerWithin = 30'000;

lock::Lock stored_lock(const services::StateStore& state, const std::string& name) {
  const auto record = state.find(lock::key_of(name));
  return record ? lock::decode_lock(*record).value() : lock::Lock{};
}

struct OpenRequest {
  std::string kind;
  std::uint64_t member = 0;
  /// Returns true if the request has no reason to wait in this state.
  std::function<bool(const services::StateStore&)> is_fulfilled{};
  /// Earlier states do not count. Unset until the member has had the leader's first reply.
  std::optional<std::uint64_t> from_index{};
  std::optional<raft::Time> fulfilled_at{};
  bool is_answered = false;
};

class WaitingHistory : Cluster {
 public:
  explicit WaitingHistory(std::uint64_t seed) : random_(seed) {
    locks.records_at_once = random_.between(1, 3);
    allow_delete = true;
    bootstrap(1);
    REQUIRE(join(2));
    REQUIRE(join(3));
    REQUIRE(join(4, false, true));
  }

  /// Lets requests wait at all members, and changes the state while one member is disturbed.
  void round() {
    for (int i = 0; i < 6; ++i) begin_wait(any_member());
    const std::uint64_t victim = any_member();
    if (random_.chance(1, 3)) at(victim).disk->clear_cache();
    if (random_.chance(3, 4)) network.cut(raft::NodeId(victim));
    for (std::uint64_t i = random_.between(1, 6); i > 0; --i) change_state();
    if (random_.chance(1, 2)) compact_logs();
    network.heal();
    if (random_.chance(1, 3)) {
      at(leader()).replica->on_request(net::TransferCall{raft::NodeId(victim)}, [](const auto&) {});
    }
    run_for(random_.below(300'000));
  }

 private:
  using Request = std::shared_ptr<OpenRequest>;

  std::uint64_t any_member() { return random_.between(1, nodes.size()); }
  std::string any_name() { return random_.chance(1, 2) ? "a" : "b"; }
  const services::StateStore& state_of(std::uint64_t id) { return at(id).replica->state(); }
  lock::Take new_take(const std::string& name, std::uint64_t wait_ms) {
    return {name, std::to_string(++owners_), random_.between(50, 2'000), wait_ms};
  }

  // --- The check ---------------------------------------------------------------------------------

  void look() {
    std::erase_if(open_, [](const Request& request) { return request->is_answered; });
    for (const Request& request : open_) {
      const services::StateStore& state = state_of(request->member);
      const bool counts =
          request->from_index && state.position().index.value >= request->from_index;
      if (!counts || !request->is_fulfilled(state)) {
        request->fulfilled_at.reset();
      } else if (!request->fulfilled_at) {
        request->fulfilled_at = world.now();
      } else if (world.now() - *request->fulfilled_at > kAnswerWithin) {
        FAIL(request->kind, " still waits at member ", request->member);
      }
    }
  }
  void run_until(const std::function<bool()>& condition) {
    const raft::Time limit = world.now() + 20 * kSecond;
    for (; !world.run_until(condition, kLookEvery); look()) {
      world.run_for(kLookEvery / 2);
      if (world.now() > limit) FAIL("the cluster makes no progress");
    }
  }
  void run_for(raft::Micros span) {
    for (raft::Micros run = 0; run < span; run += kLookEvery, look()) world.run_for(kLookEvery);
  }
  std::uint64_t leader() {
    run_until([this] {
      return std::ranges::any_of(nodes, [this](const auto& each) {
        const raft::NodeId id(each.first);
        return each.second.replica->node().ready_to_serve() && network.connected(id, id);
      });
    });
    return await_leader();
  }

  // --- The kinds of waiting requests -------------------------------------------------------------

  void begin_wait(std::uint64_t member) {
    const Request request = open_.emplace_back(std::make_shared<OpenRequest>("", member));
    const std::uint64_t kind = random_.below(3);
    if (kind == 0) watch_lock(request, any_name());
    if (kind == 1) wait_for_lock(request, any_name());
    if (kind == 2) wait_for_number(request, any_name());
    // A second change or read takes the same path to the leader, and is answered no sooner.
    const lock::Answer after = kind == 1 ? ask_locks(member, lock::Leave{"other", "nobody"})
                                         : ask_locks(member, lock::Show{"other"});
    if (const auto* outcome = std::get_if<lock::Outcome>(&after)) {
      request->from_index = outcome->index;
    }
  }

  void watch_lock(const Request& request, const std::string& name) {
    const auto number_in = [name](const services::StateStore& state) {
      return lock::view_of(name, stored_lock(state, name)).number;
    };
    const std::uint64_t number = number_in(state_of(request->member));
    request->kind = "a watch of a lock";
    request->is_fulfilled = [=](const auto& state) { return number_in(state) != number; };
    const auto done = [request](const lock::Answer&) { request->is_answered = true; };
    at(request->member).services->locks.watch(name, number, lock::kWaitMsMax, stays, done);
  }

  void wait_for_lock(const Request& request, const std::string& name) {
    const lock::Take take = new_take(name, lock::kWaitMsMax);
    request->kind = "a waiter for a lock";
    request->is_fulfilled = [take](const services::StateStore& state) {
      return std::ranges::count(stored_lock(state, take.name).queue, take.owner,
                                &lock::Waiter::owner) == 0;
    };
    const auto done = [request](const lock::Answer&) { request->is_answered = true; };
    at(request->member).services->locks.take(take, stays, done);
  }

  void wait_for_number(const Request& request, const std::string& name) {
    const std::uint64_t number =
        ticket::last_number(state_of(request->member), name).value_or(0) + random_.below(4);
    request->kind = "a read with at_least";
    request->is_fulfilled = [=](const auto& state) {
      return ticket::last_number(state, name) >= number;
    };
    const ticket::Read read{ticket::Lookup{{name}}, random_.chance(1, 2), number};
    at(request->member)
        .tickets->ask(read, ticket::IfFollower::kForward,
                      [request](const ticket::QueryAnswer&) { request->is_answered = true; });
  }

  static bool stays() { return false; }

  // --- Changes of the state ----------------------------------------------------------------------

  lock::Answer ask_locks(std::uint64_t member, const lock::Request& request) {
    std::optional<lock::Answer> answer;
    at(member).services->locks.ask(request, [&](lock::Answer given) { answer = std::move(given); });
    run_until([&] { return answer.has_value(); });
    return *answer;
  }

  void change_state() {
    const std::uint64_t member = leader();
    const std::string name = any_name();
    const lock::Lock stored = stored_lock(state_of(member), name);
    const lock::View held = lock::view_of(name, stored);
    const auto commit = [&](lock::Step::Action action) {
      const lock::Step step{name, held.number, held.expires_us, action, "script", 500};
      ask_locks(member, lock::Commit{{step}});
    };
    switch (random_.below(8)) {
      case 0:
        return run_for(random_.below(kSecond));  // locks expire
      case 1:
        return void(ask_locks(member, new_take(name, 0)));
      case 2:
        return commit(lock::Step::Action::kPut);
      case 3:
        return commit(lock::Step::Action::kRemove);
      case 4:
      case 5:
        if (held.is_held()) ask_locks(member, lock::Release{name, held.owner, held.number});
        return;
      default:
        return change_sequence(member, name);
    }
  }

  void change_sequence(std::uint64_t member, const std::string& name) {
    using enum ticket::Kind;
    const std::vector kinds{kTake, kAdvance, kIncrement, kExceed, kInitialize, kRemove};
    const ticket::Kind kind = kinds[random_.below(kinds.size())];
    const std::uint64_t last = ticket::last_number(state_of(member), name).value_or(0);
    const std::uint64_t value = random_.between(1, 3) + (takes_numbers(kind) ? 0 : last);
    bool is_answered = false;
    at(member).tickets->ask(ticket::Request{kind, name, kind == kRemove ? 0 : value},
                            ticket::IfFollower::kForward,
                            [&](const ticket::Answer&) { is_answered = true; });
    run_until([&] { return is_answered; });
  }

  void compact_logs() {
    run_for(100'000);
    for (auto& [id, node] : nodes) node.disk->checkpoint(0);
    run_for(kLookEvery);
  }

  Random random_;
  std::vector<Request> open_;
  std::uint64_t owners_ = 0;
};

TEST_CASE("a waiting request is answered as soon as its member's state fulfills it") {
  for (std::uint64_t seed = test_seed(); seed < test_seed() + 20; ++seed) {
    CAPTURE(seed);
    WaitingHistory history(seed);
    for (int round = 0; round < 10; ++round) history.round();
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
