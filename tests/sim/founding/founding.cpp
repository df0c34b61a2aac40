#include "tests/sim/founding/founding.h"

#include <algorithm>
#include <utility>

#include "replica/members/member_book.h"
#include "tests/sim/plan.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Members abandon a cluster that is not yet open to clients if it has no leader for this long.
constexpr Micros kLeaderlessTimeout = 5 * kSecond;
constexpr Micros kJoinInterval = 2 * kSecond;
constexpr unsigned kMaxHops = 3;
constexpr unsigned kMaxTries = 100;

}  // namespace

// --- Process -------------------------------------------------------------------------------------

void Founding::start(Host& host) {
  if (host.up) return;
  host.up = true;
  ++host.life;
  host.process = random_.next();
  host.list = healed_ || random_.chance(7, 8) ? list_ : shuffled_list();
  host.leader_seen_at = events_.now();
  log(host, "starts");
  const bool is_member =
      host.disk.cluster != 0 && (!host.disk.log.empty() || !host.disk.joined_early);
  if (is_member) run_member(host);
  probe_list(host);
}

void Founding::stop(Host& host) {
  host.up = false;
  ++host.life;
  host.node.reset();
  host.alarm_at.reset();
}

void Founding::run_member(Host& host) {
  raft::Options options;
  options.self = host.disk.member;
  options.seed = random_.next();
  raft::Restored restored;
  restored.hard_state = host.disk.hard_state;
  restored.last_index = raft::Index(host.disk.log.size());
  restored.entries = host.disk.log;
  raft::Term term;
  for (const raft::Entry& entry : host.disk.log) {
    if (entry.term != term) restored.term_starts.push_back({entry.index, entry.term});
    term = entry.term;
    if (entry.type != raft::EntryType::kConfiguration) continue;
    restored.configurations.push_back(
        {entry.index, raft::Configuration::decode(entry.payload.view()).value()});
  }
  host.numbers_issued = 0;
  host.node = std::make_unique<raft::Node>(options, std::move(restored), now());
  log(host, "runs as ", host.disk.member, " of cluster ", host.disk.cluster);
  process_ready(host);
  take_number(host);
}

void Founding::process_ready(Host& host) {
  while (true) {
    raft::Ready ready = host.node->take_ready();
    if (ready.empty()) break;
    require(ready.fetch_chunks.empty() && !ready.install, "a node requested a snapshot");
    if (ready.save) save(host, *std::move(ready.save));
    for (const raft::Envelope& envelope : ready.messages) send(host, envelope);
    apply(host, ready.committed);
    for (const raft::FetchEntries& request : ready.fetch_entries) {
      const auto first =
          host.disk.log.begin() + static_cast<std::ptrdiff_t>(request.from.value - 1);
      host.node->fetched(now(), request, raft::Entries(first, first + 1));
    }
  }
  if (host.node->committed_configuration().configuration.is_open() &&
      !host.node->committed_configuration().configuration.empty()) {
    opened(host);
  }
  const std::uint64_t due = host.node->next_deadline().value - now().value;
  const Micros at = events_.now() + (host.node->next_deadline() > now() ? due : 0);
  if (host.alarm_at && *host.alarm_at <= at) return;
  host.alarm_at = at;
  schedule(host, at - events_.now(), [this, &host, at] {
    if (!host.node || host.alarm_at != at) return;
    host.alarm_at.reset();
    host.node->tick(now());
    process_ready(host);
  });
}

void Founding::save(Host& host, raft::Save save) {
  const Micros flush = random_.between(100, random_.chance(1, 20) ? 200 * kMillisecond : 5'000);
  schedule(host, flush, [this, &host, save = std::move(save)] {
    if (save.hard_state) host.disk.hard_state = *save.hard_state;
    if (!save.entries.empty()) {
      host.disk.log.resize(save.entries.front().index.value - 1);
      host.disk.log.insert(host.disk.log.end(), save.entries.begin(), save.entries.end());
    }
    host.node->saved(now(), save.id);
    process_ready(host);
  });
}

void Founding::apply(Host& host, const raft::Entries& entries) {
  for (const raft::Entry& entry : entries) {
    if (entry.type != raft::EntryType::kCommand) continue;
    ++host.numbers_issued;
    issued(host, entry.index);
  }
}

/// Periodically proposes a log entry that issues a number, like Replica::propose().
void Founding::take_number(Host& host) {
  schedule(host, random_.between(50, 500) * kMillisecond, [this, &host] {
    if (!host.node) return;
    const raft::Configuration& newest = host.node->configuration().configuration;
    if (newest.is_open() && host.node->propose(now(), "take")) process_ready(host);
    take_number(host);
  });
}

// --- Messages ------------------------------------------------------------------------------------

void Founding::send(Host& from, const raft::Envelope& envelope) {
  const raft::Member* member = from.node->configuration().configuration.find(envelope.to);
  if (member == nullptr) {
    member = from.node->committed_configuration().configuration.find(envelope.to);
  }
  // A node that has just joined has no configuration, and so knows no addresses. It replies on the
  // incoming connection instead.
  Host* to = member != nullptr ? reach(from, member->addresses.peer) : nullptr;
  if (member == nullptr) {
    for (const auto& other : hosts_) {
      const bool asked = other->disk.cluster == from.disk.cluster &&
                         other->disk.member == envelope.to && reach(from, list_[other->index]);
      if (asked) to = other.get();
    }
  }
  if (to == nullptr || to == &from || (!healed_ && random_.chance(1, 50))) return;
  const Micros delay = random_.between(50, random_.chance(1, 50) ? 300 * kMillisecond : 2'000);
  events_.after(delay, [this, &from, to, cluster = from.disk.cluster, life = from.life, envelope] {
    if (from.life == life && to->up && to->node) arrive(from, *to, cluster, envelope);
  });
}

void Founding::arrive(Host& from, Host& to, std::uint64_t cluster, const raft::Envelope& envelope) {
  net::Hello hello;
  hello.cluster_id = cluster;
  hello.from = envelope.from;
  hello.to = envelope.to;
  hello.addresses.peer = list_[from.index];
  const auto refused =
      replica::refuse_hello(hello, to.disk.cluster, to.disk.member, to.node->configuration(),
                            to.node->committed_configuration());
  if (!refused) {
    to.node->step(now(), envelope);
    return process_ready(to);
  }
  const bool removed = refused->reason == net::Refused::Reason::kRemoved &&
                       refused->configuration_index.value > envelope.from.incarnation.value;
  if (!removed || !from.node || from.disk.member != envelope.from) return;
  // This node was replaced by a newer member, so discard its data. A real node discards the data
  // itself. If its cluster may already serve clients, an operator must run `ticketd drop` instead.
  log(from, "was removed");
  discard_data(from);
}

// --- Founding ------------------------------------------------------------------------------------

net::Probed Founding::probed(const Host& host) const {
  net::Probed self;
  self.process = host.process;
  self.founders = host.list;
  if (!host.node) return self;
  const raft::Configuration& newest = host.node->configuration().configuration;
  self.cluster_id = host.disk.cluster;
  self.member = host.disk.member;
  self.state = replica::state_of(newest, host.disk.member, host.disk.joined_early);
  if (!newest.empty()) self.founders = newest.founders();
  return self;
}

void Founding::probe_list(Host& host) {
  const net::Probed self = probed(host);
  const auto results = std::make_shared<std::vector<replica::ProbeResult>>(self.founders.size());
  const Micros timeout = 400 * kMillisecond;
  for (std::size_t i = 0; i < results->size(); ++i) {
    schedule(host, random_.below(timeout), [this, &host, results, i, address = self.founders[i]] {
      const Host* other = reach(host, address);
      (*results)[i] = other != nullptr && other->up
                          ? replica::ProbeResult{probed(*other)}
                          : replica::ProbeResult{std::nullopt, "no answer"};
    });
  }
  schedule(host, timeout, [this, &host, results] {
    act(host, *results);
    if (host.up) probe_list(host);
  });
}

void Founding::act(Host& host, const std::vector<replica::ProbeResult>& results) {
  replica::ListedNode node{probed(host)};
  if (node.self.state == State::kFull || node.self.state == State::kOpen) return;
  if (results.size() != node.self.founders.size()) return;
  if (host.node) {
    const bool led = host.node->role() == raft::Role::kLeader ||
                     (host.node->leader() && now() < host.node->leader_heard_at() + kSecond);
    if (led) host.leader_seen_at = events_.now();
    node.has_new_list = node.self.founders != host.list;
    node.has_leader_contact = events_.now() < host.leader_seen_at + kLeaderlessTimeout;
  }
  const replica::Verdict verdict = replica::decide_by_list(node, results);
  switch (verdict.act) {
    case replica::Verdict::Act::kWait:
    case replica::Verdict::Act::kRefuse:
      return;
    case replica::Verdict::Act::kFound:
      return bootstrap(host, verdict.place);
    case replica::Verdict::Act::kJoin:
      if (events_.now() < host.next_join_at) return;
      host.next_join_at = events_.now() + kJoinInterval;
      return join(host, verdict, verdict.contacts[random_.below(verdict.contacts.size())], 0);
    case replica::Verdict::Act::kForget:
      return discard_data(host);
  }
}

void Founding::bootstrap(Host& host, std::size_t entry) {
  check_nothing_was_open();  // must run before this host's disk is erased
  host.disk = {};
  host.disk.cluster = 1 + random_.below(1'000'000'000);
  host.disk.member = {raft::NodeId(entry + 1), raft::Incarnation(1)};
  host.disk.joined_early = true;
  host.disk.hard_state.current_term = raft::Term(1);
  raft::Member self;
  self.id = host.disk.member;
  self.voter = true;
  self.addresses.peer = host.list[entry];
  const raft::Configuration first =
      raft::Configuration({self}, raft::kNewestLogFormat).closed_for(host.list);
  host.disk.log = {{raft::Index(1), raft::Term(1), raft::EntryType::kConfiguration,
                    raft::Payload(first.encode())}};
  log(host, "founds cluster ", host.disk.cluster);
  lists_[host.disk.cluster] = host.list;
  run_member(host);
}

/// Asks a member to admit this node, like net::Client::call_leader() and Replica::answer(JoinCall).
void Founding::join(Host& host, const replica::Verdict& verdict, const std::string& contact,
                    unsigned hops) {
  Host* asked = reach(host, contact);
  if (asked == nullptr || !asked->node || hops > kMaxHops) return;
  raft::Node& node = *asked->node;
  if (node.role() != raft::Role::kLeader) {
    const raft::Member* leader =
        node.leader() ? node.configuration().configuration.find(*node.leader()) : nullptr;
    if (leader != nullptr) join(host, verdict, leader->addresses.peer, hops + 1);
    return;
  }
  const std::string& address = host.list[verdict.place];
  const auto applicant =
      replica::applicant(node.committed_configuration().configuration, address, verdict);
  if (!applicant) return;
  net::JoinCall call;
  call.node = applicant->node;
  call.join_token = random_.next();
  call.replace = applicant->replace;
  call.addresses.peer = address;
  call.spare_living = true;
  if (!replica::obstacle_to_joining(node, now(), call).empty()) return;
  raft::Member joiner;
  joiner.id.node = call.node;
  joiner.promote = true;
  joiner.join_token = call.join_token;
  joiner.addresses = call.addresses;
  const auto admitted = node.add_learner(now(), joiner, call.replace);
  if (!admitted) return;
  process_ready(*asked);
  await_admission(host, *asked, admitted->id, 0);
}

void Founding::await_admission(Host& host, Host& leader, raft::MemberId joiner, unsigned tries) {
  schedule(host, 20 * kMillisecond, [this, &host, &leader, joiner, tries, life = leader.life] {
    if (host.node || leader.life != life || !leader.node || tries > kMaxTries) return;
    const raft::Configuration& committed = leader.node->committed_configuration().configuration;
    if (committed.find(joiner) == nullptr) {
      return await_admission(host, leader, joiner, tries + 1);
    }
    if (random_.chance(1, 10)) return;  // the answer is lost
    host.disk = {};
    host.disk.cluster = leader.disk.cluster;
    host.disk.member = joiner;
    host.disk.joined_early = replica::state_of(committed, joiner, true) == State::kClosed;
    run_member(host);
  });
}

void Founding::discard_data(Host& host) {
  log(host, "forgets cluster ", host.disk.cluster);
  stop(host);
  host.disk = {};
  events_.after(random_.below(kSecond), [this, &host] { start(host); });
}

}  // namespace ticketd::sim
