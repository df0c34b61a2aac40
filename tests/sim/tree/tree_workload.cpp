#include "tests/sim/tree/tree_workload.h"

#include <optional>

#include "base/text/format.h"
#include "replica/services.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"
#include "tests/sim/tree/tree_audit.h"
#include "tests/sim/tree/tree_clients.h"
#include "tests/sim/tree/tree_drills.h"
#include "tests/sim/tree/tree_request_kinds.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Unlike ReferenceLog::recount(), skips the records of other services, and so is fast enough for
/// each entry.
void check_tree_totals(const ReferenceLog& reference) {
  const tree::StateMachine machine;
  services::Census census;
  for (const auto& [key, value] : reference.records()) machine.count(key, value, census.sums);
  const Status matches = machine.matches(census, {});
  if (matches) return;
  fail("the tree after entry ", reference.last(), " is wrong: ", matches.error().message);
}

class TreeWorkload final : public Workload {
 public:
  TreeWorkload(Simulation& simulation, unsigned clients)
      : simulation_(simulation),
        has_clients_(clients > 0),
        clients_(simulation, clients, audit_),
        request_kinds_(simulation) {
    Random random = stream(simulation.plan.seed, "pages of the tree");
    if (!simulation.plan.calm && random.chance(1, 3)) records_at_once_ = random.between(1, 3);
  }

  void begin() override { clients_.begin(); }
  void committed(const services::Command& command) override {
    const auto* batch = dynamic_cast<const tree::BatchCommand*>(&command);
    if (batch == nullptr) return;
    check_tree_totals(simulation_.oracle.reference);
    const ReferenceLog& reference = simulation_.oracle.reference;
    audit_.committed(*batch, reference.position().time_us);
    const TreeModel& model = audit_.model();
    for (const std::string& path : model.touched()) {
      const auto stored = reference.records().find(tree::node_key(path));
      const bool exists = stored != reference.records().end();
      model.compare(path, model.zxid(), exists ? tree::decode_node(stored->second) : std::nullopt);
    }
  }
  void stop() override { clients_.stop(); }
  WorkloadCounts counts() const override { return {clients_.writes, clients_.expired_sessions}; }

  void configure(const Process& process, std::uint64_t seed,
                 replica::ServiceOptions& options) const override {
    options.tree.serves = has_clients_;
    options.tree.random = [random = stream(seed, "tree")]() mutable { return random.next(); };
    options.tree.wall_clock_ms = [&process] { return process.wall_clock_ms(); };
    if (records_at_once_) options.tree.records_at_once = *records_at_once_;
  }
  void after_event() override {
    if (has_clients_) clients_.check_answers();
  }
  void process_ended(const Process& process) override { clients_.process_ended(process); }
  void add_totals(const MemberReport& report, Totals& totals) const override {
    const TreeModel& model = audit_.model();
    const std::vector<std::string> paths = model.subtree("/", model.zxid());
    std::uint64_t bytes = 0;
    for (const std::string& path : paths)
      bytes += model.find(path, model.zxid())->data.value_or("").size();
    totals.push_back(report.metric("ticketd_tree_nodes", paths.size()));
    totals.push_back(report.metric("ticketd_tree_data_bytes", bytes));
    totals.push_back(report.metric("ticketd_tree_sessions", audit_.sessions()));
    // Gauges are compared once the clients have stopped.
    totals.push_back(report.metric("ticketd_tree_watches", 0));
    totals.push_back({"znodes in the status", report.status.tree_nodes, paths.size()});
    totals.push_back({"the tree's bytes in the status", report.status.tree_data_bytes, bytes});
    totals.push_back({"sessions in the status", report.status.tree_sessions, audit_.sessions()});
  }
  RequestKinds request_kinds() override { return request_kinds_.all(); }

  std::string leftovers() const override {
    if (audit_.sessions() == 0) return {};
    return formatted("{} sessions of silent clients did not expire", audit_.sessions());
  }
  void run_drills(Drills& drills) override {
    drills.drill(has_clients_ && records_at_once_,
                 [&] { await_sweep(simulation_, drills, audit_.model()); });
    drills.drill(has_clients_ && drills.has_room(),
                 [&] { check_session_timing(simulation_, drills); });
    drills.drill(has_clients_ && drills.has_room(),
                 [&] { check_session_endings(simulation_, drills, audit_); });
  }
  std::function<void()> prepare_isolation(Drills& drills) override {
    // Without room, the leader might refuse the member's requests, and the member would then
    // disconnect the client too early.
    if (!has_clients_ || !drills.has_room()) return nullptr;
    return prepare_isolated_session(drills);
  }

 private:
  Simulation& simulation_;
  const bool has_clients_;
  /// Overrides tree::Options::records_at_once. The default is so large that all records of a run
  /// fit into one read.
  std::optional<std::size_t> records_at_once_;
  TreeAudit audit_;
  TreeClients clients_;
  TreeRequestKinds request_kinds_;
};

unsigned draw_tree_clients(std::uint64_t seed) {
  Random random = stream(seed, "tree");
  return static_cast<unsigned>(random.chance(1, 2) ? random.between(1, 6) : 0);
}

}  // namespace

WorkloadType tree_workload() {
  return {.name = "tree",
          .make = make_workload<TreeWorkload>,
          .timeout = [](const Knobs& /*knobs*/) { return TreeClients::longest_session(); },
          .report = "tree: {} writes, {} expired sessions",
          .draw_clients = draw_tree_clients};
}

}  // namespace ticketd::sim
