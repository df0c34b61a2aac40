#include "jepsen/tree/plugin.h"

#include <string>

#include "base/text/format.h"
#include "jepsen/history/tally.h"
#include "jepsen/tree/check.h"
#include "jepsen/tree/workload.h"

namespace ticketd::jepsen::tree {

namespace {

constexpr Subject kSubject = {
    "tree", "ZooKeeper clients see changes in order, and lose no write or watch."};

class TreePlugin : public Plugin {
 public:
  // The names are in the order of Kind.
  TreePlugin()
      : Plugin(kSubject, kFormat, {"tree-order", "tree-locks", "tree-watches", "tree-sessions"}) {}

  void configure(const RunOptions& /*run*/, ClusterOptions& cluster) const override {
    if (is_chosen()) cluster.zookeeper = true;
    cluster.permissions.emplace_back("tree");
  }

  std::unique_ptr<Clients> make_clients(const ClientSetup& setup) override {
    return is_chosen() ? std::make_unique<Workload>(*this, setup, chosen<Kind>()) : nullptr;
  }

  Status check_file(const std::filesystem::path& file, RunResult& result) const override {
    const auto history = read_step_history(file, kFormat);
    if (!history.ok()) return history.error();
    Verdict verdict = check(*history);
    if (verdict.requests == verdict.failed + verdict.unknown) {
      verdict.findings.push_back(proves_nothing("no request succeeded"));
    }
    result.summary +=
        formatted("{} tree requests in {} sessions: {}\n{}", verdict.requests, verdict.sessions,
                  describe_outcomes(verdict.requests, verdict.failed, verdict.unknown),
                  describe(*history, verdict));
    result.rate(kSubject, *history, verdict.findings,
                formatted("{} in {}", quantity(verdict.requests, "request"),
                          quantity(verdict.sessions, "session")));
    return {};
  }
};

}  // namespace

std::unique_ptr<Plugin> make_plugin() { return std::make_unique<TreePlugin>(); }

}  // namespace ticketd::jepsen::tree
