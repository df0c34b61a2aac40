#include "jepsen/tree/plugin.h"

#include <string>

#include "jepsen/history/tally.h"
#include "jepsen/tree/check.h"
#include "jepsen/tree/workload.h"

namespace ticketd::jepsen::tree {

namespace {

class TreePlugin : public Plugin {
 public:
  // The names are in the order of Kind.
  TreePlugin() : Plugin(kFormat, {"tree-order", "tree-locks", "tree-watches", "tree-sessions"}) {}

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
    const Verdict verdict = check(*history);
    result.summary +=
        std::to_string(verdict.requests) + " tree requests in " + std::to_string(verdict.sessions) +
        " sessions: " + describe_outcomes(verdict.requests, verdict.failed, verdict.unknown) +
        "\n" + describe(*history, verdict);
    result.add_findings("the tree", verdict.findings);
    return {};
  }
};

}  // namespace

std::unique_ptr<Plugin> make_plugin() { return std::make_unique<TreePlugin>(); }

}  // namespace ticketd::jepsen::tree
