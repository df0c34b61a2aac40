#include "tests/sim/script/scenario.h"

#include <algorithm>
#include <sstream>

#include "base/text/format.h"
#include "replica/replica.h"
#include "tests/sim/script/scenario_print.h"
#include "tests/sim/script/scenario_text.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

Scenario::Scenario() = default;
Scenario::~Scenario() = default;

const std::vector<Scenario::Command>& Scenario::table() {
  static const std::vector<Command> kTable = {
      {"cluster voters=N ...",
       "creates the cluster; options: `keep=` `chunk=` `append-bytes=` `inflight=` `patience=` "
       "`ids=extreme` `clocks=near-wrap`",
       &Scenario::cluster},
      {"run SPAN", "lets time pass, such as `100us`, `500ms` or `2s`", &Scenario::run_for},
      {"elect N [unready]",
       "makes N the leader, and waits until it can serve requests; `unready` waits only for the "
       "election",
       &Scenario::elect},
      {"campaign N [every=SPAN for=SPAN]", "lets N's election timeout expire, once or repeatedly",
       &Scenario::campaign},
      {"crash N [keep-write|lose-write|tear-write]",
       "cuts N's power; a write in progress is kept, lost (default), or torn before its last "
       "sector",
       &Scenario::crash},
      {"stop N", "shuts N down cleanly", &Scenario::stop},
      {"start N", "starts N from its disk", &Scenario::start},
      {"wipe N", "kills N and gives it an empty disk", &Scenario::wipe},
      {"pause N SPAN", "suspends N; its disk keeps working", &Scenario::pause},
      {"clock N SPAN", "moves N's clock ahead", &Scenario::clock},
      {"hang N SPAN", "makes N's disk hang for this long", &Scenario::hang},
      {"fail-disk N [write|flush]",
       "makes N's next disk operation fail; for the journal, choose whether the write or the "
       "flush (default) fails",
       &Scenario::fail_disk},
      {"space N low|full|enough", "sets how much space N's disk has", &Scenario::space},
      {"keep ENTRIES", "sets how many log entries a checkpoint keeps", &Scenario::keep},
      {"join N [replace] [learner] [at=M]",
       "asks M or the leader to admit N, then starts N with its empty disk", &Scenario::join},
      {"remove N [nowait] [at=M]", "asks M or the leader to remove N", &Scenario::remove},
      {"transfer [to=N] [nowait] [at=M]", "asks M or the leader to transfer leadership",
       &Scenario::transfer},
      {"cut A B / cut A->B",
       "drops messages between A and B, or from A to B; both can be lists, or `*`", &Scenario::cut},
      {"isolate N", "drops all messages from and to N", &Scenario::isolate},
      {"heal [A B / A->B]", "restores the given links (default: all)", &Scenario::heal},
      {"watch KIND,... / watch nothing", "prints messages of these kinds when they are sent",
       &Scenario::watch},
      {"hold A->B [KIND,...] [quiet]", "holds back these messages when they are sent",
       &Scenario::hold},
      {"let A->B [KIND,...] [quiet]", "stops holding these messages, and sends those held so far",
       &Scenario::let},
      {"release A->B [KIND,...] [first=N] [last=N] [copy] [reversed] [quiet]",
       "sends held messages, or copies of them; later messages are still held", &Scenario::release},
      {"drop A->B [KIND,...] [first=N] [last=N]", "discards messages that are held back",
       &Scenario::drop},
      {"inject A->B KIND FIELD=... [as=ID] [for=ID]", "delivers a forged message to B",
       &Scenario::inject},
      {"greet N from=ID [to=ID] [cluster=other]", "prints how N answers a Hello from member ID",
       &Scenario::greet},
      {"stops N COMMAND ...",
       "runs the command in a copy of the cluster, and checks that N exits as a result",
       &Scenario::stops},
      {"take [NAME] [count=C] [key=K] [times=T] [direct] at=N",
       "takes numbers at N, and waits for the answer", &Scenario::take},
      {"advance [NAME] value=V [key=K] at=N", "moves a sequence forward", &Scenario::advance},
      {"read [NAME] [stale] at=N", "reads the last number", &Scenario::read},
      {"begin LABEL take|advance|read ...", "sends a request without waiting for the answer",
       &Scenario::begin},
      {"expect CONDITION",
       "fails unless this is true now: `leader=N|any|none`, `N role=R term=T last=L commit=C ...`, "
       "`answer LABEL TEXT`, `equal`",
       &Scenario::expect},
      {"await CONDITION [within=SPAN]", "waits until the condition is true", &Scenario::await},
      {"status", "prints a line for each node", &Scenario::status},
      {"log N", "prints the entries on N's disk", &Scenario::log},
  };
  return kTable;
}

std::string Scenario::commands() {
  std::string text;
  for (const Command& command : table()) {
    text += std::string(command.usage) + "  " + command.what + '\n';
  }
  return text;
}

// --- Running -------------------------------------------------------------------------------------

std::string Scenario::run(const Block& block) {
  transcript_.clear();
  for (std::size_t i = 0; i < block.lines.size(); ++i) {
    if (!block.lines[i].starts_with('#')) execute(block.line + i, block.lines[i]);
  }
  return std::exchange(transcript_, {});
}

void Scenario::execute(std::size_t line, const std::string& text) {
  Arguments arguments(line, text);
  for (const Command& command : table()) {
    if (split(command.usage, ' ').front() != arguments.command()) continue;
    (this->*command.carry_out)(arguments);
    arguments.finish();
    return;
  }
  throw ScriptError(line, formatted("unknown command \"{}\"", arguments.command()));
}

void Scenario::finish() {
  if (!simulation_) return;
  // Requests that are still pending have an unknown outcome.
  for (const auto& [label, pending] : requests_) {
    const auto* asked = std::get_if<SentRequest>(&pending.asked);
    if (pending.outcome || asked == nullptr) continue;
    simulation_->oracle.audit.answered(*asked, ticket::Answer(services::Unknown{"the end"}));
  }
  simulation_->oracle.scan();
  simulation_->oracle.audit.finish();
}

std::string Scenario::describe() const {
  return transcript_ + (simulation_ ? simulation_->describe() : "");
}

Simulation& Scenario::simulation() {
  require(simulation_ != nullptr, "create a cluster first");
  return *simulation_;
}

Process& Scenario::node(const Arguments& arguments, const std::string& name) {
  const std::uint64_t number = arguments.as_number(name);
  if (number == 0 || number > simulation().processes().size()) {
    arguments.fail("there is no node " + name);
  }
  return simulation_->process(static_cast<std::uint32_t>(number - 1));
}

std::string Scenario::name_of(const Process& process) {
  return std::to_string(process.index() + 1);
}

std::string Scenario::name_of(raft::MemberId member) const {
  for (const auto& process : simulation_->processes()) {
    if (process->durable().member() == member) return name_of(*process);
  }
  return (std::ostringstream() << member).str();
}

std::string Scenario::text_of_members(const raft::Configuration& configuration) const {
  return text_of(configuration, [this](raft::MemberId member) { return name_of(member); });
}

// --- Transcript ----------------------------------------------------------------------------------

void Scenario::on_log(const Process& process, const std::string& line) {
  if (simulation_ != nullptr) print(name_of(process), ' ', line);
}

void Scenario::after_event(const Process& process) {
  if (simulation_ == nullptr) return;
  check_answers();
  states_.resize(std::max<std::size_t>(states_.size(), process.index() + 1));
  narrate(process, states_[process.index()]);
  const ReferenceLog& reference = simulation_->oracle.reference;
  const raft::ConfigurationAt& committed = reference.configuration(reference.last());
  if (std::exchange(configuration_, committed.index) != committed.index) {
    print("committed at ", committed.index, ": members ", text_of_members(committed.configuration));
  }
}

void Scenario::narrate(const Process& process, ProcessState& state) {
  const raft::Node& node = process.replica().node();
  const ProcessState before =
      std::exchange(state, {node.role(), node.current_term(), node.compacted_snapshot().index,
                            node.configuration().index, state.pre_vote_term, true});
  if (before.role != state.role ||
      (before.term != state.term && state.role != raft::Role::kFollower)) {
    if (before.role == raft::Role::kLeader) print(name_of(process), " no longer leads");
    if (state.role == raft::Role::kPreCandidate) {
      const raft::Term next = state.term + 1;
      if (std::exchange(state.pre_vote_term, next) != next) {
        print(name_of(process), " starts a pre-vote for term ", next);
      }
    } else if (state.role == raft::Role::kCandidate) {
      print(name_of(process), " campaigns in term ", state.term);
    } else if (state.role == raft::Role::kLeader) {
      print(name_of(process), " leads in term ", state.term);
    }
  }
  if (before.configuration != state.configuration && state.role == raft::Role::kLeader) {
    print(name_of(process), " proposes members ",
          text_of_members(node.configuration().configuration));
  }
  // Do not report a log that was already compacted when the process started.
  if (before.known && before.compacted < state.compacted) {
    print(name_of(process), " has compacted its log up to ", state.compacted);
  }
}

void Scenario::on_down(const Process& process, std::uint32_t life) {
  if (simulation_ == nullptr) return;
  if (process.index() < states_.size()) states_[process.index()] = {};
  check_answers();
  for (auto& [label, pending] : requests_) {
    if (pending.outcome || pending.process != process.index() || pending.life != life) continue;
    if (std::holds_alternative<SentRequest>(pending.asked)) {
      note(label, ticket::Answer(services::Unknown{"the node died"}));
    } else {
      note(label, ticket::QueryAnswer(services::Refusal{services::Reason::kNoLeader, "died"}));
    }
  }
  check_answers();
}

void Scenario::on_save(std::uint32_t index, const raft::Save& save) {
  if (simulation_ == nullptr) return;
  const Process& process = simulation_->process(index);
  const DurableState& durable = process.durable();
  const raft::HardState& before = durable.hard_state;
  if (const auto& hard = save.hard_state; hard && hard->has_voted) {
    const bool news = !before.has_voted || before.current_term != hard->current_term;
    if (news && hard->voted_for != durable.member()) {
      print(name_of(process), " votes for ", name_of(hard->voted_for), " in term ",
            hard->current_term);
    }
  }
  if (!save.entries.empty() && save.entries.front().index <= durable.last_index()) {
    print(name_of(process), " truncates entries ", save.entries.front().index, "..",
          durable.last_index(), " of its log");
  }
}

void Scenario::on_install(std::uint32_t index, raft::SnapshotId mark) {
  if (simulation_ == nullptr) return;
  print(name_of(simulation_->process(index)), " installs the snapshot of ", mark.index, '/',
        mark.term);
  if (index < states_.size()) states_[index].compacted = mark.index;
}

}  // namespace ticketd::sim
