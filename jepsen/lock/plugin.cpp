#include "jepsen/lock/plugin.h"

#include "base/text/format.h"
#include "jepsen/lock/check.h"
#include "jepsen/lock/workload.h"

namespace ticketd::jepsen::lock {

namespace {

constexpr Subject kSubject = {"locks",
                              "A lock has one holder at a time, and its fencing numbers grow."};

class LockPlugin : public Plugin {
 public:
  LockPlugin() : Plugin(kSubject, kFormat, {"locks"}) {}

  void configure(const RunOptions& /*run*/, ClusterOptions& cluster) const override {
    // Versions of ticketd that predate locks reject an access file with this permission.
    if (is_chosen()) cluster.permissions.emplace_back("lock");
  }

  std::unique_ptr<Clients> make_clients(const ClientSetup& setup) override {
    return is_chosen() ? std::make_unique<Workload>(*this, setup) : nullptr;
  }

  Status check_file(const std::filesystem::path& file, RunResult& result) const override {
    const auto history = read_step_history(file, kFormat);
    if (!history.ok()) return history.error();
    const Verdict verdict = check(*history);
    result.summary += describe(*history, verdict);
    result.rate(kSubject, *history, verdict.findings,
                formatted("{}, {} of holder", quantity(verdict.requests, "request"),
                          quantity(verdict.handovers, "change")));
    return {};
  }
};

}  // namespace

std::unique_ptr<Plugin> make_plugin() { return std::make_unique<LockPlugin>(); }

}  // namespace ticketd::jepsen::lock
