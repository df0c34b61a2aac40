// The commands for links, for frames that are held back, and for forged messages.
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <functional>

#include "base/text/format.h"
#include "tests/sim/node/transport.h"
#include "tests/sim/script/scenario_print.h"
#include "tests/sim/script/scenario_text.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

namespace {

template <class T>
bool matches(const std::vector<T>& all, const T& one) {
  return all.empty() || std::find(all.begin(), all.end(), one) != all.end();
}

/// Splits "A->B".
std::optional<std::pair<std::string, std::string>> sides_of(const std::string& text) {
  const std::size_t arrow = text.find("->");
  if (arrow == std::string::npos) return std::nullopt;
  return std::pair(text.substr(0, arrow), text.substr(arrow + 2));
}

constexpr const char* kKinds[] = {"VoteRequest",     "VoteResponse",     "AppendRequest",
                                  "AppendResponse",  "HeartbeatRequest", "HeartbeatResponse",
                                  "SnapshotRequest", "SnapshotResponse", "TimeoutNowRequest",
                                  "MemberStatus",    "Request",          "Response",
                                  "Hello",           "Welcome",          "Refused"};

std::vector<std::string> kinds_of(const Arguments& arguments, const std::string& text) {
  std::vector<std::string> kinds = split(text, ',');
  for (const std::string& kind : kinds) {
    if (std::find(std::begin(kKinds), std::end(kKinds), kind) == std::end(kKinds)) {
      arguments.fail(formatted("unknown message \"{}\"", kind));
    }
  }
  return kinds;
}

}  // namespace

bool Scenario::Route::covers(std::uint32_t sender, std::uint32_t receiver,
                             const std::string& kind) const {
  return matches(from, sender) && matches(to, receiver) && matches(kinds, kind);
}

/// Parses "1,3" or "*" into process indexes. The processes need not exist yet.
std::vector<std::uint32_t> Scenario::nodes(const Arguments& arguments, const std::string& names) {
  std::vector<std::uint32_t> indexes;
  if (names == "*") {
    for (const auto& process : simulation().processes()) indexes.push_back(process->index());
  } else {
    for (const std::string& name : split(names, ',')) {
      const std::uint64_t number = arguments.as_number(name);
      if (number == 0 || number > kMaxProcesses) arguments.fail("there is no node " + name);
      indexes.push_back(static_cast<std::uint32_t>(number - 1));
    }
  }
  return indexes;
}

// --- Links ---------------------------------------------------------------------------------------

/// In a scenario, cutting a link twice has no further effect.
void Scenario::cut_path(std::uint32_t from, std::uint32_t to) {
  if (!simulation().network.is_cut(from, to)) simulation().network.cut(from, to);
}

void Scenario::heal_path(std::uint32_t from, std::uint32_t to) {
  if (simulation().network.is_cut(from, to)) simulation().network.heal(from, to);
}

void Scenario::cut(Arguments& arguments) {
  const std::string first = arguments.word("a node");
  const auto sides = sides_of(first);
  const auto from = nodes(arguments, sides ? sides->first : first);
  const auto to = nodes(arguments, sides ? sides->second : arguments.word("the other side"));
  for (const std::uint32_t a : from) {
    for (const std::uint32_t b : to) {
      if (a == b) continue;
      cut_path(a, b);
      if (!sides) cut_path(b, a);
    }
  }
}

void Scenario::isolate(Arguments& arguments) {
  const std::uint32_t one = node(arguments, arguments.word("a node")).index();
  for (const auto& other : simulation().processes()) {
    if (other->index() == one) continue;
    cut_path(one, other->index());
    cut_path(other->index(), one);
  }
}

void Scenario::heal(Arguments& arguments) {
  if (!arguments.has_word()) return simulation().network.heal_all();
  const std::string first = arguments.word("a node");
  const auto sides = sides_of(first);
  const auto from = nodes(arguments, sides ? sides->first : first);
  const auto to = nodes(arguments, sides ? sides->second : arguments.word("the other side"));
  for (const std::uint32_t a : from) {
    for (const std::uint32_t b : to) {
      heal_path(a, b);
      if (!sides) heal_path(b, a);
    }
  }
}

// --- Holding back messages -----------------------------------------------------------------------

bool Scenario::intercept(std::uint32_t slot, std::uint32_t from, std::uint32_t to, Lane lane,
                         const std::string& bytes, bool cut) {
  if (watched_.empty() && holds_.empty()) return false;
  const auto frame = frame_of(bytes, lane);
  require(frame.has_value(), "a frame cannot be decoded");
  const std::string kind = sim::name_of(*frame);
  const std::string text = formatted("{}->{} {}", from + 1, to + 1, text_of(*frame));
  for (const Route& hold : holds_) {
    if (cut || !hold.covers(from, to, kind)) continue;
    const bool repeated = std::any_of(held_.begin(), held_.end(),
                                      [&](const Held& held) { return held.text == text; });
    if (!hold.quiet && !repeated) print("held: ", text);
    held_.push_back({slot, from, to, kind, text});
    return true;
  }
  const bool watched = std::any_of(watched_.begin(), watched_.end(), [&](const Route& route) {
    return route.covers(from, to, kind);
  });
  if (watched) print(text, cut ? " (cut off)" : "");
  return false;
}

Scenario::Route Scenario::route(Arguments& arguments) {
  const auto sides = sides_of(arguments.word("A->B"));
  if (!sides) arguments.fail("write the sender and the receiver as A->B");
  // "*" also includes nodes that join later.
  Route route;
  if (sides->first != "*") route.from = nodes(arguments, sides->first);
  if (sides->second != "*") route.to = nodes(arguments, sides->second);
  route.quiet = arguments.takes("quiet");
  static const std::vector<std::string> kFlags = {"copy", "reversed"};
  if (!route.quiet && arguments.has_word() && !arguments.next_is_one_of(kFlags)) {
    route.kinds = kinds_of(arguments, arguments.word("kinds"));
  }
  return route;
}

/// Removes the held frames that match, and returns them. The options first= and last= limit their
/// number.
std::vector<Scenario::Held> Scenario::take_held(Arguments& arguments, const Route& route) {
  const auto covers = [&](const Held& held) { return route.covers(held.from, held.to, held.kind); };
  const auto all = static_cast<std::uint64_t>(std::count_if(held_.begin(), held_.end(), covers));
  const std::uint64_t last = arguments.number("last", all);
  const std::uint64_t begin = all - std::min(all, last);
  const std::uint64_t end = begin + arguments.number("first", all);
  std::vector<Held> taken;
  std::uint64_t number = 0;
  std::erase_if(held_, [&](const Held& held) {
    if (!covers(held)) return false;
    const bool chosen = number >= begin && number < end;
    ++number;
    if (chosen) taken.push_back(held);
    return chosen;
  });
  return taken;
}

void Scenario::watch(Arguments& arguments) {
  if (arguments.takes("nothing")) return watched_.clear();
  watched_.push_back({{}, {}, kinds_of(arguments, arguments.word("kinds")), false});
}

void Scenario::hold(Arguments& arguments) {
  Route hold = route(arguments);
  hold.quiet |= arguments.takes("quiet");
  holds_.push_back(std::move(hold));
}

void Scenario::let(Arguments& arguments) {
  const Route ended = route(arguments);
  const bool quiet = arguments.takes("quiet") || ended.quiet;
  const std::size_t count = std::erase_if(holds_, [&](const Route& hold) {
    return hold.from == ended.from && hold.to == ended.to && hold.kinds == ended.kinds;
  });
  if (count == 0) arguments.fail("no such hold");
  for (const Held& held : take_held(arguments, ended)) {
    if (!quiet) print("sent: ", held.text);
    simulation().network.release(held.slot);
  }
}

void Scenario::release(Arguments& arguments) {
  const Route which = route(arguments);
  const bool copy = arguments.takes("copy");
  const bool reversed = arguments.takes("reversed");
  const bool quiet = arguments.takes("quiet") || which.quiet;
  std::vector<Held> taken = take_held(arguments, which);
  if (taken.empty()) arguments.fail("no such message is held back");
  if (copy) held_.insert(held_.end(), taken.begin(), taken.end());
  if (reversed) std::reverse(taken.begin(), taken.end());
  for (const Held& held : taken) {
    if (!quiet) print("sent: ", held.text);
    Network& network = simulation().network;
    network.release(copy ? network.copy(held.slot) : held.slot);
  }
}

void Scenario::drop(Arguments& arguments) {
  const std::vector<Held> taken = take_held(arguments, route(arguments));
  if (taken.empty()) arguments.fail("no such message is held back");
  for (const Held& held : taken) simulation().network.drop(held.slot);
}

// --- Forged messages -----------------------------------------------------------------------------

/// Parses a node's name, or a member id like "3.1".
raft::MemberId Scenario::member(const Arguments& arguments, const std::string& text) {
  const std::vector<std::string> parts = split(text, '.');
  if (parts.size() == 1) return node(arguments, text).durable().member();
  return {raft::NodeId(arguments.as_number(parts[0])),
          raft::Incarnation(arguments.as_number(parts[1]))};
}

void Scenario::inject(Arguments& arguments) {
  const auto sides = sides_of(arguments.word("A->B"));
  if (!sides) arguments.fail("write the sender and the receiver as A->B");
  Process& receiver = node(arguments, sides->second);
  if (!receiver.up()) arguments.fail(formatted("node {} is down", sides->second));
  const raft::MemberId from = arguments.has("as")
                                  ? member(arguments, arguments.option("as"))
                                  : node(arguments, sides->first).durable().member();
  const raft::MemberId to = arguments.has("for") ? member(arguments, arguments.option("for"))
                                                 : receiver.durable().member();
  raft::Envelope envelope{from, to, message_of(arguments)};
  receiver.on_loop([&receiver, envelope = std::move(envelope)]() mutable {
    receiver.transport().received(std::move(envelope));
  });
}

void Scenario::greet(Arguments& arguments) {
  Process& listener = node(arguments, arguments.word("a node"));
  if (!listener.up()) arguments.fail("the node is down");
  net::Hello hello;
  hello.cluster_id = simulation().cluster_id;
  if (const std::string cluster = arguments.option("cluster", "this"); cluster == "other") {
    ++hello.cluster_id;
  } else if (cluster != "this") {
    arguments.fail("cluster= must be \"this\" or \"other\"");
  }
  hello.from = member(arguments, arguments.option("from"));
  hello.to =
      arguments.has("to") ? member(arguments, arguments.option("to")) : listener.durable().member();
  hello.addresses = {"10.9.9.9:9000", {}};
  hello.newest_format = raft::kNewestLogFormat;
  if (listener.paused()) arguments.fail("the node is paused");
  listener.on_loop([&] {
    const auto refused = listener.transport().events().check_hello(hello);
    print("greet ", name_of(listener), ": ", refused ? "refused: " + refused->message : "welcome");
  });
}

// --- Commands that terminate a node --------------------------------------------------------------

namespace {

/// Parses "file:line: ENSURE failed: expression (detail)". Returns the detail, or the expression if
/// there is no detail.
std::string reason_in(const std::string& words) {
  const std::string line = words.substr(0, words.find('\n'));
  const std::size_t open = line.rfind(" (");
  if (open != std::string::npos && line.ends_with(')')) {
    return line.substr(open + 2, line.size() - open - 3);
  }
  const std::size_t colon = line.rfind(": ");
  return colon == std::string::npos ? line : line.substr(colon + 2);
}

constexpr Micros kExitTime = 100'000;

struct End {
  bool aborted = false;
  /// Output on standard error.
  std::string words;
};

/// Runs the action in a child process. Captures its standard error and any exception message.
End run_in_child(const std::function<void()>& action) {
  int ends[2];
  require(pipe(ends) == 0, "pipe() failed");
  const pid_t child = fork();
  require(child >= 0, "fork() failed");
  if (child == 0) {
    dup2(ends[1], STDERR_FILENO);
    const rlimit no_core{0, 0};
    setrlimit(RLIMIT_CORE, &no_core);
    std::signal(SIGABRT, SIG_DFL);
    try {
      action();
    } catch (const std::exception& error) {
      (void)!write(STDERR_FILENO, error.what(), std::strlen(error.what()));
    }
    _exit(0);
  }
  close(ends[1]);
  End end;
  char buffer[512];
  for (ssize_t size; (size = ::read(ends[0], buffer, sizeof buffer)) > 0;) {
    end.words.append(buffer, static_cast<std::size_t>(size));
  }
  close(ends[0]);
  int status = 0;
  waitpid(child, &status, 0);
  end.aborted = WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT;
  return end;
}

}  // namespace

/// Runs the command, and checks that it terminates the node. The command runs in a child process,
/// because the node may end with a failed assertion, which would abort the simulator. In the parent
/// process, the node's exit would also count as a violation.
void Scenario::stops(Arguments& arguments) {
  const std::string name = arguments.word("a node");
  node(arguments, name);
  std::string command;
  for (const std::string& word : arguments.rest()) command += word + ' ';
  for (const auto& [option, value] : arguments.all_options()) command += option + '=' + value + ' ';
  if (command.empty()) arguments.fail("a command is missing");
  const End end = run_in_child([&] {
    execute(arguments.line(), command);
    simulation().run_for(kExitTime);
  });
  const std::string ends = " exits: ";
  const std::size_t at = end.words.find(ends);
  require(end.aborted || at != std::string::npos, "node ", name,
          " keeps running, but should terminate; ", end.words);
  print(name, " stops: ", end.aborted ? reason_in(end.words) : end.words.substr(at + ends.size()));
}

}  // namespace ticketd::sim
