// Runs a scenario: a script of commands for a simulated cluster, and the transcript of what the
// nodes did.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "net/wire/call.h"
#include "raft/configuration.h"
#include "raft/role.h"
#include "raft/snapshot.h"
#include "raft/storage.h"
#include "services/ticket/query.h"
#include "services/ticket/request.h"
#include "tests/sim/observer.h"
#include "tests/sim/plan.h"
#include "tests/sim/script/scenario_script.h"
#include "tests/sim/ticket/audit.h"

namespace ticketd::sim {

class Simulation;

/// There are no random faults: only the commands disturb the cluster. The oracle and the audit
/// check a scenario as in any other run.
///
/// The transcript shows roles, votes, truncated entries, snapshots, compactions, configurations,
/// answers to clients, and watched messages. Scenarios use a simulated disk. If a scenario is about
/// a disk bug, its header names the store/ tests that cover the real disk.
class Scenario : public Observer {
 public:
  Scenario();
  ~Scenario() override;

  /// Runs the commands of a block and returns their transcript. Throws a ScriptError if a command
  /// is wrong, and a Violation if a check or an expectation fails.
  std::string run(const Block& block);
  /// Returns the unfinished transcript of a block that failed, and the state of each node.
  std::string describe() const;
  /// Call this after the last block. Runs the checks that need the complete history.
  void finish();

  /// Returns a line for each command: its usage, at least two spaces, and a description.
  static std::string commands();

  // --- Observer ----------------------------------------------------------------------------------
  void on_log(const Process& process, const std::string& line) override;
  void after_event(const Process& process) override;
  void on_down(const Process& process, std::uint32_t life) override;
  void on_save(std::uint32_t process, const raft::Save& save) override;
  void on_install(std::uint32_t process, raft::SnapshotId mark) override;
  bool intercept(std::uint32_t slot, std::uint32_t from, std::uint32_t to, Lane lane,
                 const std::string& frame, bool cut) override;

 private:
  struct Command {
    const char* usage;
    const char* what;
    void (Scenario::*carry_out)(Arguments& arguments);
  };
  static const std::vector<Command>& table();

  /// The state of a process when it was last printed.
  struct ProcessState {
    raft::Role role = raft::Role::kFollower;
    raft::Term term;
    raft::Index compacted;
    raft::Index configuration;
    /// Term of the process's last pre-vote, so that repeated attempts are printed once.
    raft::Term pre_vote_term;
    /// False until the first event after the process starts.
    bool known = false;
  };
  /// A client's request.
  struct PendingRequest {
    std::uint32_t process = 0, life = 0;
    std::variant<SentRequest, SentQuery> asked;
    std::optional<std::string> outcome;
  };
  /// Selects frames by sender, receiver and kind. Empty lists match everything.
  struct Route {
    std::vector<std::uint32_t> from, to;
    std::vector<std::string> kinds;
    bool quiet = false;
    bool operator==(const Route&) const = default;
    bool covers(std::uint32_t sender, std::uint32_t receiver, const std::string& kind) const;
  };
  struct Held {
    std::uint32_t slot = 0, from = 0, to = 0;
    std::string kind, text;
  };
  /// Returns an empty string if the condition holds. Otherwise describes the actual state.
  using Condition = std::function<std::string()>;

  // Defined in scenario.cpp.
  template <class... Parts>
  void print(const Parts&... parts);
  void execute(std::size_t line, const std::string& text);
  Simulation& simulation();
  Process& node(const Arguments& arguments, const std::string& name);
  /// Returns the member's name in the script. For a former member, returns an id such as "3.1".
  std::string name_of(raft::MemberId member) const;
  static std::string name_of(const Process& process);
  void narrate(const Process& process, ProcessState& state);
  std::string text_of_members(const raft::Configuration& configuration) const;

  // Commands for nodes, disks, clocks and operators. Defined in scenario_nodes.cpp.
  void cluster(Arguments& arguments);
  void run_for(Arguments& arguments);
  void elect(Arguments& arguments);
  void campaign(Arguments& arguments);
  void crash(Arguments& arguments);
  void stop(Arguments& arguments);
  void start(Arguments& arguments);
  void wipe(Arguments& arguments);
  void pause(Arguments& arguments);
  void clock(Arguments& arguments);
  void hang(Arguments& arguments);
  void fail_disk(Arguments& arguments);
  void space(Arguments& arguments);
  void keep(Arguments& arguments);
  void join(Arguments& arguments);
  void remove(Arguments& arguments);
  void transfer(Arguments& arguments);
  /// Sends an operator's request and prints the reply.
  void command(Process& asked, const net::Call& call, bool nowait, const std::string& name);
  void make_due(Process& process);
  Process* followed_leader(const Process& process);
  Process& contacted_node(Arguments& arguments);

  // Commands for links and messages. Defined in scenario_messages.cpp.
  void cut(Arguments& arguments);
  void cut_path(std::uint32_t from, std::uint32_t to);
  void heal_path(std::uint32_t from, std::uint32_t to);
  void isolate(Arguments& arguments);
  void heal(Arguments& arguments);
  void watch(Arguments& arguments);
  void hold(Arguments& arguments);
  void let(Arguments& arguments);
  void release(Arguments& arguments);
  void drop(Arguments& arguments);
  void inject(Arguments& arguments);
  void greet(Arguments& arguments);
  void stops(Arguments& arguments);
  std::vector<std::uint32_t> nodes(const Arguments& arguments, const std::string& names);
  Route route(Arguments& arguments);
  std::vector<Held> take_held(Arguments& arguments, const Route& route);
  raft::MemberId member(const Arguments& arguments, const std::string& text);

  // Commands for clients. Defined in scenario_requests.cpp.
  void take(Arguments& arguments);
  void advance(Arguments& arguments);
  void read(Arguments& arguments);
  void begin(Arguments& arguments);
  void ask(Arguments& arguments, const std::string& kind, const std::string& label);
  void send_change(Process& process, const std::string& label, bool direct,
                   ticket::Request request);
  void send_query(Process& process, const std::string& label, bool stale, ticket::Query query);
  void read_other_services(Process& leader, const std::shared_ptr<bool>& is_answered);
  void await_answer(const std::string& label);
  void note(const std::string& label, std::variant<ticket::Answer, ticket::QueryAnswer> answer);
  void check_answers();

  // Defined in scenario_expect.cpp.
  void expect(Arguments& arguments);
  void await(Arguments& arguments);
  void status(Arguments& arguments);
  void log(Arguments& arguments);
  Condition condition(Arguments& arguments);
  Condition node_condition(Arguments& arguments, const std::string& name);
  std::string field(const Process& process, const std::string& name) const;
  std::string describe_lag() const;

  std::string transcript_;
  bool silent_ = false;
  std::vector<ProcessState> states_;  // by process
  raft::Index configuration_;
  std::map<std::string, PendingRequest> requests_;  // by label
  PendingRequest last_;                             // the last request that the script waited for
  std::vector<std::pair<std::string, std::variant<ticket::Answer, ticket::QueryAnswer>>> answers_;
  std::vector<Route> watched_, holds_;
  std::vector<Held> held_;
  /// Declared last and so destroyed first, because the simulation refers to the fields above.
  std::unique_ptr<Simulation> simulation_;
};

}  // namespace ticketd::sim
