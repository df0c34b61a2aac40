#include "tests/sim/tree/tree_drills.h"

#include <limits>
#include <memory>
#include <optional>
#include <string>

#include "replica/replica.h"
#include "services/tree/tree.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"
#include "tests/sim/tree/tree_clients.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

constexpr Micros kSessionTimeout = 4'000'000;

/// A client that opens a session with kSessionTimeout, and then does nothing.
class IdleClient final : public tree::Client {
 public:
  explicit IdleClient(Process& member) : tree::Client(std::numeric_limits<std::uint64_t>::max()) {
    member.on_loop(
        [this, &member] { member.service<tree::Tree>().open(*this, kSessionTimeout / 1'000); });
  }

  void on_attached(const std::optional<tree::Attached>& attached) override {
    is_attached = attached.has_value();
  }
  void on_written(const tree::Outcome& /*outcome*/) override {}
  void on_event(const tree::Event& /*event*/, tree::Zxid /*zxid*/) override {}
  void on_settled() override {}
  void on_contact() override {}
  void on_lost(std::string_view /*why*/) override { is_lost = true; }
  const tree::Identities& identities() const override { return identities_; }

  bool is_attached = false;
  /// True once the member has closed the connection, and no longer refers to this object.
  bool is_lost = false;

 private:
  const tree::Identities identities_;
};

}  // namespace

void check_session_timing(Simulation& simulation, Drills& drills) {
  Process& member = drills.random_process();
  IdleClient client(member);
  drills.await("a session is opened", {0, Drills::kAtOnce},
               [&client] { return client.is_attached; });
  const auto ping_after = [&](Micros span) {
    simulation.run_for(span);
    require(!client.is_lost, "drill: a client that pings in time loses its session");
    member.on_loop([&] { member.service<tree::Tree>().heard(client); });
  };
  drills.while_slow([&] {
    constexpr int kPings = 15;
    for (int i = 0; i < kPings; ++i) {
      ping_after(drills.random().between(kSessionTimeout / 3, kSessionTimeout * 2 / 3));
    }
  });
  ping_after(drills.random().between(kSessionTimeout / 4, kSessionTimeout / 2));
  drills.await("a silent session expires",
               {Drills::shortest(kSessionTimeout * 5 / 4), kSessionTimeout * 3 / 2},
               [&client] { return client.is_lost; });
}

void await_sweep(Simulation& simulation, Drills& drills) {
  constexpr Micros kSweepInterval = 60'000'000;
  constexpr Micros kTicks = 1'000'000;
  const Process& member = drills.random_process();
  const auto are_deleted = [&member] {
    return member.replica().state().list({std::string(tree::kUnusedPrefix), "", 1}).empty();
  };
  const Micros latest = Drills::longest(TreeClients::kMaxTtlMs * 1'000 + kSweepInterval + kTicks);
  require(simulation.run_until(are_deleted, latest),
          "drill: a znode outlives its time to live by more than a minute");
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
