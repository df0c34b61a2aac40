// Requests that check whether the cluster is serving.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "services/ticket/query.h"
#include "services/ticket/request.h"
#include "tests/sim/plan.h"
#include "tests/sim/ticket/audit.h"

namespace ticketd::sim {

class Process;
class Simulation;

/// Sends one request of each kind to every healthy member, and retries those that are refused
/// temporarily.
class Probes {
 public:
  explicit Probes(Simulation& simulation);
  /// Sends only a change and a read, and only to this process. Destroy the probes before the
  /// process ends. Adds changes that make a message and an entry of about `large_bytes`.
  Probes(Simulation& simulation, Process& process, std::size_t large_bytes = 0);
  enum class Kinds { kAll, kOnlyReads };
  /// Sends requests only to these members.
  Probes(Simulation& simulation, const std::vector<Process*>& members, Kinds kinds);

  /// Runs the simulation until all requests have succeeded. Throws a Violation if that takes too
  /// long.
  void run();
  /// Retries refused requests when their next attempt is due. Returns true once all requests have
  /// succeeded.
  bool all_done();
  /// Stops waiting for the pending requests.
  void give_up();
  /// Lists the requests that have not succeeded, each with its last refusal.
  std::string refusals() const;

 private:
  using Answer = std::variant<ticket::Answer, ticket::QueryAnswer>;
  struct Probe {
    Process* process = nullptr;
    std::string what;
    std::variant<SentRequest, SentQuery> asked;
    /// Answer to the current attempt. Null if none is pending.
    std::shared_ptr<std::optional<Answer>> answer;
    Micros again_at = 0;
    std::string refusal;
    bool done = false;
  };

  void add(Process& process, Kinds kinds);
  void add(Process& process, std::string what, ticket::Request request);
  void add(Process& process, std::string what, ticket::Query query, bool stale);
  void go_on(Probe& probe);
  void ask(Probe& probe);
  void heard(Probe& probe, const Answer& answer);

  Simulation& simulation_;
  std::vector<Probe> probes_;
  /// If set, this process gets all requests in one turn, so that they travel together.
  Process* together_at_ = nullptr;
};

}  // namespace ticketd::sim
