#include "server/join/list_entry.h"

#include <algorithm>
#include <thread>
#include <utility>
#include <variant>

#include "base/address.h"
#include "base/log/logger.h"
#include "base/random_id.h"
#include "base/text/format.h"
#include "net/client.h"
#include "net/sockets.h"
#include "replica/members/joining.h"
#include "server/join/advertised.h"
#include "server/join/prober.h"

namespace ticketd::server {

namespace {

using State = net::Probed::State;

constexpr std::chrono::milliseconds kBetweenPolls{300};
constexpr std::chrono::seconds kSayAgain{10};
/// How long an invalid --cluster list is tolerated before the node fails. DNS may be wrong for a
/// while when machines and containers start.
constexpr std::chrono::seconds kWrongAtMost{15};

/// Returns true if this node listens directly on the address `entry`, so that no load balancer can
/// be in between.
bool listens_at(const NodeOptions& options, const std::string& entry) {
  Address address = parse_address(entry).value();
  if (address.host == "localhost") address.host = "127.0.0.1";
  const auto listed = net::literal_endpoint(address);
  const auto own = net::literal_endpoint({options.host, options.raft_port});
  return listed && own && listed->port() == own->port() && net::is_local(listed->address()) &&
         (own->address().is_unspecified() || own->address() == listed->address());
}

}  // namespace

std::optional<std::size_t> own_list_index(const NodeOptions& options) {
  if (!options.advertise_peer && options.advertise.empty()) return std::nullopt;
  const std::string own_address = advertised(options, options.advertise_peer, options.raft_port);
  const auto found = std::find(options.cluster.begin(), options.cluster.end(), own_address);
  if (found == options.cluster.end()) return std::nullopt;
  return static_cast<std::size_t>(found - options.cluster.begin());
}

ListEntry::ListEntry(const NodeOptions& options, const PeerSecurity& security,
                     std::uint64_t process, replica::Callers& callers, RunBlocking run_blocking,
                     std::function<void(const std::string&)> waits,
                     std::function<bool()> take_permission)
    : options_(options),
      security_(security),
      callers_(callers),
      run_blocking_(std::move(run_blocking)),
      waits_(std::move(waits)),
      take_permission_(std::move(take_permission)) {
  node_.self.process = process;
  node_.self.founders = options.cluster;
  node_.place = own_list_index(options);
  node_.may_found = options.found == true;
}

void ListEntry::wait_for(const std::string& reason) {
  const Clock::time_point now = Clock::now();
  if (reason != reason_) waits_(reason);
  // An objection must not wait behind a message that advises `ticketd found`.
  const bool is_urgent = replica::is_objection(reason) && !replica::is_objection(reason_);
  if (!reason.empty() && (reason_.empty() || is_urgent || now >= logged_at_ + kSayAgain)) {
    logger::info("waiting for {}", reason);
    logged_at_ = now;
  }
  reason_ = reason;
}

std::vector<replica::ProbeResult> ListEntry::probe(const std::vector<std::string>& list) {
  std::vector<replica::ProbeResult> results;
  run_blocking_([&] {
    if (std::exchange(has_probed_, true)) std::this_thread::sleep_for(kBetweenPolls);
    results = probe_all(list, security_.now(), node_.self.process);
  });
  return results;
}

bool ListEntry::is_settled(replica::ProbeResult& result) {
  const Clock::time_point now = Clock::now();
  const bool leads_elsewhere = result.answer && result.answer->process != node_.self.process;
  saw_other_node_ = saw_other_node_ || leads_elsewhere;
  if (saw_other_node_ && result.shared.empty())
    result.shared = "a different node answered at this address earlier";
  if (!result.shared.empty()) alone_since_.reset();
  if (result.shared.empty() && !alone_since_) alone_since_ = now;
  // If the probe got no answer, the node cannot reach its own address, so stop probing. The node
  // may still find itself on the list by its advertised address (see own_list_index()).
  return alone_since_ && (!result.answer || now - *alone_since_ >= kWrongAtMost ||
                          listens_at(options_, options_.cluster.front()));
}

Result<replica::Verdict> ListEntry::next_step() {
  while (true) {
    std::vector<replica::ProbeResult> results = probe(options_.cluster);
    const bool settled = results.size() > 1 || is_settled(results.front());
    const bool is_permitted = take_permission_();
    node_.may_found = options_.found == true || is_permitted;
    replica::Verdict verdict =
        callers_.review(replica::decide_by_list(node_, results), node_, results,
                        std::chrono::microseconds(kBetweenPolls).count());
    if (verdict.act != replica::Verdict::Act::kRefuse) wrong_since_.reset();
    if (verdict.act == replica::Verdict::Act::kFound && !settled) {
      wait_for(formatted("{} s, to check whether {} leads to several nodes", kWrongAtMost.count(),
                         options_.cluster.front()));
    } else if (verdict.act == replica::Verdict::Act::kWait) {
      wait_for(verdict.reason);
    } else if (verdict.act == replica::Verdict::Act::kRefuse) {
      const Clock::time_point now = Clock::now();
      if (now - wrong_since_.value_or(now) >= kWrongAtMost) return Error{verdict.reason};
      if (!wrong_since_) wrong_since_ = now;
      wait_for("a list of distinct nodes: " + verdict.reason);
    } else {
      return verdict;
    }
  }
}

Result<ListEntry::Entered> ListEntry::enter(store::LmdbDisk& disk,
                                            const raft::Addresses& listening) {
  while (true) {
    const Result<replica::Verdict> verdict = next_step();
    if (!verdict) return verdict.error();
    const raft::Addresses addresses =
        addresses_for_entry(options_, listening, options_.cluster[verdict->place]);
    if (verdict->act == replica::Verdict::Act::kFound) {
      logger::info("all nodes on the list are running and empty: starting a new cluster");
      const Status founded = found_cluster(disk, raft::NodeId(verdict->place + 1), addresses,
                                           options_, options_.cluster);
      if (!founded) return founded.error();
      wait_for("");
      return Entered{addresses};
    }
    const std::optional<net::JoinReply> joined = ask(*verdict, addresses);
    if (!joined) continue;
    const raft::Configuration& configuration = joined->configuration.configuration;
    store::Identity identity = replica::admitted_as({}, *joined);
    // A founder stores no join token. If it restarts, its standing leads it to the list again.
    const State state = replica::state_of(configuration, joined->self, true);
    if (state != State::kClosed) {
      identity.join_token = configuration.find(joined->self)->join_token;
    }
    identity.learner = configuration.find(joined->self)->stays_learner();
    if (Status stored = disk.set_identity(identity); !stored) return stored.error();
    wait_for("");
    return Entered{addresses, others_in(*joined)};
  }
}

std::optional<net::JoinReply> ListEntry::ask(const replica::Verdict& verdict,
                                             const raft::Addresses& addresses) {
  const std::string admission =
      formatted("the cluster at {} to admit this node", verdict.contacts.front());
  if (!reason_.starts_with(admission)) wait_for(admission);
  Result<net::Reply> reply = Error{""};
  run_blocking_([&] {
    net::Client client{time_to_join(options_), security_.now()};
    client.do_not_wait_for_a_leader();
    reply = client.call_leader(verdict.contacts, net::MembersCall{});
    const auto* members = reply ? std::get_if<net::MembersReply>(&*reply) : nullptr;
    if (members == nullptr) return;
    const auto self =
        replica::applicant(members->configuration.configuration, addresses.peer, verdict);
    if (!self) {
      reply =
          Error{formatted("the member at {} answers at another address, or two members that do not "
                          "answer have the same one (see `ticketd status`)",
                          addresses.peer)};
      return;
    }
    store::Identity asking;
    asking.node = self->node;
    asking.join_token = random_id();
    asking.replace = self->replace;
    asking.learner = self->learner;
    reply = client.call_leader(verdict.contacts, replica::join_call(asking, addresses));
  });
  const auto* joined = reply ? std::get_if<net::JoinReply>(&*reply) : nullptr;
  if (joined != nullptr && joined->configuration.configuration.find(joined->self) != nullptr) {
    return *joined;
  }
  const auto* error = reply ? std::get_if<net::ErrorReply>(&*reply) : nullptr;
  wait_for(admission + " (" +
           (error != nullptr ? error->message
            : reply          ? "unexpected reply"
                             : reply.error().message) +
           ")");
  return std::nullopt;
}

std::string ListEntry::find_again(const store::Opened& opened,
                                  const std::function<void()>& must_wait) {
  std::string before = replica::stored_member(opened).value_or(raft::Member{}).addresses.peer;
  const std::vector<std::string>& list = options_.cluster;
  if (!node_.place && std::ranges::contains(list, before)) {
    // Try this node's previous address first. It is usually still right, which saves waiting for
    // unresponsive nodes on the list.
    const std::optional<net::Probed> there = probe({before}).front().answer;
    if (there && there->process == node_.self.process) return before;
  }
  while (true) {
    const std::vector<replica::ProbeResult> results = probe(list);
    if (const auto place = replica::place_on_list(node_, results)) {
      wait_for("");
      return list[*place];
    }
    if (!before.empty() && !is_wildcard(before)) return before;
    wait_for(replica::decide_by_list(node_, results).reason);
    must_wait();
  }
}

}  // namespace ticketd::server
