#include "tests/sim/tree/tree_drills.h"

#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "replica/replica.h"
#include "services/tree/tree.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"
#include "tests/sim/tree/tree_clients.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

constexpr Micros kSessionTimeout = 4'000'000;

/// A client that opens a session or attaches to one, and then does nothing.
class IdleClient final : public tree::Client {
 public:
  /// Opens a session with kSessionTimeout.
  explicit IdleClient(Process& member,
                      std::uint64_t number = std::numeric_limits<std::uint64_t>::max())
      : tree::Client(number) {
    member.on_loop(
        [this, &member] { member.service<tree::Tree>().open(*this, kSessionTimeout / 1'000); });
  }
  /// Continues the session of `previous`, with a new timeout.
  IdleClient(Process& member, const IdleClient& previous, std::uint32_t timeout_ms)
      : tree::Client(previous.number() - 1) {
    member.on_loop([this, &member, timeout_ms, old = previous.session] {
      member.service<tree::Tree>().attach(*this, old.session, old.password, timeout_ms);
    });
  }

  void on_attached(const std::optional<tree::Attached>& attached) override {
    is_attached = attached.has_value();
    if (attached) session = *attached;
  }
  void on_written(const tree::Outcome& /*outcome*/) override {}
  void on_event(const tree::Event& /*event*/, tree::Zxid /*zxid*/) override {}
  void on_settled() override {}
  void on_contact() override {}
  void on_lost(std::string_view /*why*/) override { is_lost = true; }
  const tree::Identities& identities() const override { return identities_; }

  bool is_attached = false;
  tree::Attached session;
  /// True once the member has closed the connection, and no longer refers to this object.
  bool is_lost = false;

 private:
  const tree::Identities identities_;
};

/// Returns when the cluster must act on a deadline that lies `span` ahead. It rounds the deadline
/// up to 100 ms, and checks it every 200 ms.
Drills::Window window_of_session(const Simulation& simulation, Micros span) {
  const Micros now = simulation.events.now();
  return {now + Drills::shortest(span),
          now + Drills::longest(span + 300 * kMillisecond) + Drills::kAtOnce};
}

}  // namespace

void check_session_timing(Simulation& simulation, Drills& drills) {
  Process& member = drills.random_process();
  // A member reports one of its sessions in any case, so it takes two to notice a lost ping.
  IdleClient one(member);
  IdleClient other(member, one.number() - 1);
  drills.await("a session is opened", {0, Drills::kAtOnce},
               [&] { return one.is_attached && other.is_attached; });
  const auto is_any_lost = [&] { return one.is_lost || other.is_lost; };
  const auto ping_after = [&](Micros span) {
    simulation.run_for(span);
    require(!is_any_lost(), "drill: a client that pings in time loses its session");
    member.on_loop([&] {
      member.service<tree::Tree>().heard(one);
      member.service<tree::Tree>().heard(other);
    });
  };
  drills.while_slow([&] {
    constexpr int kPings = 15;
    for (int i = 0; i < kPings; ++i) {
      ping_after(drills.random().between(kSessionTimeout / 3, kSessionTimeout * 2 / 3));
    }
  });
  ping_after(drills.random().between(kSessionTimeout / 4, kSessionTimeout / 2));
  const Drills::Window expiry{Drills::shortest(kSessionTimeout * 5 / 4), kSessionTimeout * 3 / 2};
  const Micros deadline = simulation.events.now() + expiry.latest;
  drills.await("a silent session expires", expiry, is_any_lost);
  drills.await("the other silent session expires", {0, deadline - simulation.events.now()},
               [&] { return one.is_lost && other.is_lost; });
}

void check_session_endings(Simulation& simulation, Drills& drills, const TreeAudit& audit) {
  Random& random = drills.random();
  const auto pause = [&] { simulation.run_for(random.below(kSessionTimeout * 3 / 4)); };
  Process& member = drills.random_process();
  IdleClient client(member);
  drills.await("a session is opened", {0, Drills::kAtOnce}, [&] { return client.is_attached; });
  pause();

  const bool leaves = random.chance(2, 3);
  bool ends_soon = leaves && random.chance(1, 2);
  member.on_loop([&] {
    member.service<tree::Tree>().heard(client);
    if (leaves) member.service<tree::Tree>().leave(client, ends_soon);
  });
  Micros lifetime = ends_soon ? kSessionTimeout : kSessionTimeout * 5 / 4;
  Drills::Window end = window_of_session(simulation, lifetime);

  std::optional<IdleClient> successor;
  if (random.chance(1, 2)) {
    pause();
    const auto timeout_ms = static_cast<std::uint32_t>(random.between(4'000, 6'000));
    successor.emplace(drills.random_process(), client, timeout_ms);
    drills.await("a session is continued", {0, Drills::kAtOnce},
                 [&] { return successor->is_attached; });
    ends_soon = false;
    lifetime = timeout_ms * kMillisecond * 5 / 4;
    end = window_of_session(simulation, lifetime);
  }
  if (random.chance(1, 2)) {
    pause();
    if (drills.move_leadership() && !ends_soon) end = window_of_session(simulation, lifetime);
  }

  const Micros now = simulation.events.now();
  drills.await("a session without a living client ends", {end.earliest - now, end.latest - now},
               [&] { return !audit.has_session(client.session.session); });
  drills.await("the connections of an ended session are closed", {0, Drills::kAtOnce},
               [&] { return (leaves || client.is_lost) && (!successor || successor->is_lost); });
}

void await_sweep(Simulation& simulation, Drills& drills, const TreeModel& model) {
  constexpr Micros kSweepInterval = 60'000'000;
  constexpr Micros kTicks = 1'000'000;
  constexpr std::uint64_t kFarFuture = std::numeric_limits<std::uint64_t>::max();
  const Process& member = drills.random_process();
  std::vector<std::string> doomed = model.subtree("/", model.zxid());
  std::erase_if(doomed, [&model](const std::string& path) {
    const TreeModel::Znode& znode = *model.find(path, model.zxid());
    return znode.stat.children > 0 || !znode.is_spent(kFarFuture);
  });
  const auto are_deleted = [&] {
    while (!doomed.empty() && !member.replica().state().find(tree::node_key(doomed.back())))
      doomed.pop_back();
    return doomed.empty();
  };
  const Micros latest = Drills::longest(TreeClients::kMaxTtlMs * 1'000 + kSweepInterval + kTicks);
  require(simulation.run_until(are_deleted, latest),
          "drill: an empty container, or a znode whose time to live is over, lasts for a minute");
}

std::function<void()> prepare_isolated_session(Drills& drills) {
  const auto client = std::make_shared<IdleClient>(drills.random_process());
  drills.await("a session is opened", {0, Drills::kAtOnce},
               [&client] { return client->is_attached; });
  return [&drills, client] {
    // Allow a margin on both sides: the member's last contact with the leader may be 200 ms before
    // the cut, and the member checks its clients only every 200 ms.
    drills.await("an isolated member disconnects its client",
                 {kSessionTimeout * 3 / 8, kSessionTimeout * 5 / 8},
                 [&client] { return client->is_lost; });
  };
}

}  // namespace ticketd::sim
