#include "services/tree/execution.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "services/tree/path.h"

namespace ticketd::tree {

namespace {

/// As in ZooKeeper, versions wrap around to negative numbers. They skip kAnyVersion (-1).
std::int32_t next_version(std::int32_t version) {
  const auto next = static_cast<std::int32_t>(static_cast<std::uint32_t>(version) + 1);
  return next == kAnyVersion ? 0 : next;
}

/// The first zxid and the first session id are the Unix time, shifted left by these numbers of
/// bits.
constexpr int kZxidsOfTime = 20, kSessionsOfTime = 14;

bool differs(std::int32_t asked, std::int32_t version) {
  return asked != kAnyVersion && asked != version;
}

}  // namespace

std::uint32_t ephemerals_to_end(const Batch& batch, std::uint32_t ephemerals, bool is_ending) {
  if (!batch.large_sessions) return ephemerals;
  const bool is_step = batch.small_steps && (is_ending || ephemerals > kEphemeralsPerEntry);
  return std::min(ephemerals, is_step ? kEphemeralsPerStep : kEphemeralsPerEntry);
}

Stat stat_of(const Node& node) {
  const auto low = [](std::uint64_t number) {
    return static_cast<std::int32_t>(static_cast<std::uint32_t>(number));
  };
  Stat stat;
  stat.created = node.created;
  stat.modified = node.modified;
  stat.children_changed = node.children_changed;
  stat.created_ms = node.created_ms;
  stat.modified_ms = node.modified_ms;
  stat.version = node.version;
  // children_version is the number of child creations plus the number of child deletions. There
  // have been `creations - children` deletions.
  stat.children_version = low(2 * node.creations - node.children);
  stat.acl_version = node.acl_version;
  stat.owner = node.kind == Node::Kind::kEphemeral ? node.owner : 0;
  stat.data_bytes = low(node.data_bytes());
  stat.children = low(node.children);
  return stat;
}

Execution::Execution(services::StateStore& state, const Batch& batch)
    : state_(state),
      batch_(batch),
      nodes_(state, batch.operations.size() + 1),
      sessions_(state, batch.operations.size()),
      draft_(state, 1) {}

void Execution::read_totals() {
  const std::optional<std::string>& stored = draft_.find(std::string(kTotalsKey));
  totals_ = stored ? decode_totals(*stored).value() : Totals();
  if (!stored) found(batch_.time_ms);
  // Never let the time go backward, even if a new leader's clock is behind.
  totals_.time_ms = std::max(totals_.time_ms, batch_.time_ms);
}

/// Creates the nodes that every tree has, and derives the first zxid and session id from `time`.
/// `time` is normally in seconds (see first_entry()). Releases before 1.0 used milliseconds, so a
/// recovery of data from before raft::kZxidsFromClockSince passes those too.
void Execution::found(std::uint64_t time) {
  // This cluster may replace an earlier one whose clients are still running, so the new numbers
  // must be higher than the earlier cluster's.
  totals_.zxid = time << kZxidsOfTime;
  totals_.next_session = 1 + (time << kSessionsOfTime);
  const auto add = [this](const char* path, std::uint64_t children, const Acl& acl = {}) {
    Node node;
    node.children = children;
    node.acl = acl;
    node.data = "";
    nodes_.add(node_key(path), std::move(node));
    ++totals_.nodes;
  };
  add("/", 1);
  add("/zookeeper", 2);
  add("/zookeeper/quota", 0);
  add("/zookeeper/config", 0, {{kRead, {"world", "anyone"}}});
}

std::vector<Outcome> Execution::run() {
  std::vector<Outcome> outcomes;
  outcomes.reserve(batch_.operations.size());
  read_totals();
  while (applied_ < batch_.operations.size()) outcomes.push_back(apply_next());
  draft_.put(std::string(kTotalsKey), encode(totals_));
  nodes_.finish();
  sessions_.finish();
  draft_.finish();
  return outcomes;
}

Outcome Execution::apply_next() {
  const Operation& operation = batch_.operations.at(applied_++);
  Outcome outcome = std::visit([this](const auto& each) { return apply(each); }, operation);
  outcome.zxid = totals_.zxid;
  return outcome;
}

std::optional<Node> Execution::node_after(std::size_t operations, std::string_view path) {
  if (!std::exchange(is_rewound_, true)) {
    nodes_.rewind();
    sessions_.rewind();
    draft_.rewind();
    read_totals();
    applied_ = 0;
  }
  ENSURE_LE(applied_, operations);
  while (applied_ < operations) apply_next();
  std::optional<Node> found = node(path);
  if (found && found->external_data_bytes > 0) {
    found->data = draft_.find(data_key(path));
    found->external_data_bytes = 0;
  }
  return found;
}

// --- Sessions ------------------------------------------------------------------------------------

Outcome Execution::apply(const Open& operation) {
  if (totals_.sessions >= kMaxSessions) return {.fate = Outcome::Fate::kFull};
  const std::uint64_t id = totals_.next_session++;
  ++totals_.sessions;
  Session opened;
  opened.timeout_ms = operation.timeout_ms;
  opened.epoch = 1;
  sessions_.add(session_key(id), opened);
  draft_.add(pass_key(id), encode(Pass{operation.password, 0}));
  return {.session = id, .epoch = opened.epoch};
}

Outcome Execution::apply(const Attach& operation) {
  const std::optional<Pass> shown = pass(operation.session);
  if (!shown || shown->password != operation.password) {
    return {.fate = Outcome::Fate::kNoSession, .session = operation.session};
  }
  Session found = session(operation.session).value();
  if (shown->nonce != operation.nonce) {
    draft_.put(pass_key(operation.session), encode(Pass{operation.password, operation.nonce}));
    found.timeout_ms = operation.timeout_ms;
    ++found.epoch;
    found.ordinal = 0;
    put_session(operation.session, found);
  }
  return {.session = operation.session, .epoch = found.epoch};
}

std::optional<Outcome::Fate> Execution::refuse(std::uint64_t id, std::uint64_t epoch,
                                               std::uint64_t ordinal) {
  std::optional<Session> found = session(id);
  if (!found) return Outcome::Fate::kNoSession;
  if (found->epoch != epoch) return Outcome::Fate::kFenced;
  if (ordinal <= found->ordinal) return Outcome::Fate::kRepeated;
  if (ordinal > found->ordinal + 1) return Outcome::Fate::kAhead;
  found->ordinal = ordinal;
  put_session(id, *found);
  return std::nullopt;
}

Outcome Execution::apply(const Close& operation) {
  Outcome outcome{.session = operation.session, .epoch = operation.epoch};
  if (operation.ordinal > 0) {
    if (const auto fate = refuse(operation.session, operation.epoch, operation.ordinal)) {
      outcome.fate = *fate;
      return outcome;
    }
  }
  const std::optional<Session> found = session(operation.session);
  if (!found || found->epoch != operation.epoch) {
    outcome.fate = found ? Outcome::Fate::kFenced : Outcome::Fate::kNoSession;
    return outcome;
  }
  if (found->ephemerals > 0) ++totals_.zxid;
  const std::uint32_t left =
      found->ephemerals - ephemerals_to_end(batch_, found->ephemerals, !pass(operation.session));
  for (std::uint32_t slot = found->ephemerals; slot-- > left;) {
    const std::string path = draft_.find(ephemeral_key(operation.session, slot)).value();
    remove_node(path, node(path).value(), outcome);
  }
  draft_.put(pass_key(operation.session), std::nullopt);
  if (left > 0) {
    // The session has too many ephemeral nodes to delete in one entry. Keep its record, but lock
    // out its clients. The leader will write another Close to delete the remaining nodes.
    Session rest = session(operation.session).value();
    ++rest.epoch;
    put_session(operation.session, rest);
    return outcome;
  }
  sessions_.put(session_key(operation.session), std::nullopt);
  --totals_.sessions;
  return outcome;
}

// --- Writes --------------------------------------------------------------------------------------

Outcome Execution::apply(const Write& operation) {
  Outcome outcome{.session = operation.session, .epoch = operation.epoch};
  if (const auto fate = refuse(operation.session, operation.epoch, operation.ordinal)) {
    outcome.fate = *fate;
    return outcome;
  }
  const Totals before = totals_;
  nodes_.begin();
  sessions_.begin();
  draft_.begin();
  ++totals_.zxid;
  outcome.results.reserve(operation.changes.size());
  outcome.events.reserve(2 * operation.changes.size());
  for (const Change& change : operation.changes) {
    outcome.results.push_back(
        std::visit([&](const auto& each) { return carry_out(each, operation, outcome); }, change));
    if (outcome.results.back().code == Code::kOk) continue;
    // Roll back the whole write. The changes before the failed change still report success. The
    // changes after it report kNotTried.
    nodes_.roll_back();
    sessions_.roll_back();
    draft_.roll_back();
    totals_ = before;
    outcome.events.clear();
    const std::size_t failed = outcome.results.size() - 1;
    const Code code = outcome.results.back().code;
    outcome.results.assign(operation.changes.size(), Verdict{.code = Code::kNotTried});
    std::fill_n(outcome.results.begin(), failed, Verdict{});
    outcome.results[failed].code = code;
    break;
  }
  return outcome;
}

Verdict Execution::carry_out(const Create& change, const Write& write, Outcome& outcome) {
  if (change.path == "/" && !change.sequential) return {.code = Code::kNodeExists};
  std::optional<Node> parent = node(parent_of(change));
  if (!parent) return {.code = Code::kNoNode};
  if (!permits(parent->acl, kCreate, write.client)) return {.code = Code::kNoAuth};
  std::string path = change.sequential ? numbered(change.path, parent->creations) : change.path;
  const bool is_free = change.sequential && !may_be_taken(*parent);
  if (!is_free && node(path)) return {.code = Code::kNodeExists};
  if (parent->kind == Node::Kind::kEphemeral) return {.code = Code::kNoChildrenForEphemerals};
  Node created;
  created.kind = change.kind;
  created.acl = change.acl;
  if (change.kind == Node::Kind::kTtl) created.owner = change.ttl_ms;
  if (change.kind == Node::Kind::kEphemeral) {
    created.owner = write.session;
    const Session owner = session(write.session).value();
    const SessionLimits& most = batch_.large_sessions ? kLargeSession : kSmallSession;
    if (owner.ephemerals >= most.ephemerals ||
        owner.ephemeral_bytes + path.size() > most.ephemeral_bytes) {
      return {.code = Code::kSystemError};
    }
    add_ephemeral(path, created);
  }
  if (!change.sequential) parent->free_from = std::max(parent->free_from, number_after(path));
  const Stat stat = add_node(path, std::move(created), *parent, change.data, outcome);
  return {.path = std::move(path), .stat = stat};
}

Verdict Execution::carry_out(const Delete& change, const Write& write, Outcome& outcome) {
  const std::optional<Node> parent = node(parent_path(change.path));
  if (!parent) return {.code = Code::kNoNode};
  if (!permits(parent->acl, kDelete, write.client)) return {.code = Code::kNoAuth};
  const std::optional<Node> found = node(change.path);
  if (!found) return {.code = Code::kNoNode};
  if (differs(change.version, found->version)) return {.code = Code::kBadVersion};
  if (found->children > 0) return {.code = Code::kNotEmpty};
  remove_node(change.path, *found, outcome);
  return {};
}

Verdict Execution::carry_out(const SetData& change, const Write& write, Outcome& outcome) {
  std::optional<Node> found = node(change.path);
  if (!found) return {.code = Code::kNoNode};
  if (!permits(found->acl, kWrite, write.client)) return {.code = Code::kNoAuth};
  if (differs(change.version, found->version)) return {.code = Code::kBadVersion};
  keep_data(change.path, *found, change.data);
  found->version = next_version(found->version);
  found->modified = totals_.zxid;
  found->modified_ms = totals_.time_ms;
  if (found->kind == Node::Kind::kTtl) found->used_us = state_.position().time_us;
  put_node(change.path, *found);
  outcome.events.push_back({Event::Kind::kDataChanged, change.path, readers_of(found->acl)});
  return {.stat = stat_of(*found)};
}

Verdict Execution::carry_out(const SetAcl& change, const Write& write, Outcome& /*outcome*/) {
  std::optional<Node> found = node(change.path);
  if (!found) return {.code = Code::kNoNode};
  if (!permits(found->acl, kAdmin, write.client)) return {.code = Code::kNoAuth};
  if (differs(change.version, found->acl_version)) return {.code = Code::kBadVersion};
  found->acl = change.acl;
  found->acl_version = next_version(found->acl_version);
  put_node(change.path, *found);
  return {.stat = stat_of(*found)};
}

Verdict Execution::carry_out(const Check& change, const Write& write, Outcome& /*outcome*/) {
  const std::optional<Node> found = node(change.path);
  if (!found) return {.code = Code::kNoNode};
  if (!permits(found->acl, kRead, write.client)) return {.code = Code::kNoAuth};
  if (differs(change.version, found->version)) return {.code = Code::kBadVersion};
  return {};
}

Verdict Execution::carry_out(const Refuse& change, const Write& /*write*/, Outcome& /*outcome*/) {
  return {.code = change.code};
}

/// An Advance requires the permission to create children, because creating a child advances the
/// same counter.
Verdict Execution::carry_out(const Advance& change, const Write& write, Outcome& /*outcome*/) {
  std::optional<Node> found = node(change.path);
  if (!found) return {.code = Code::kNoNode};
  if (!permits(found->acl, kCreate, write.client)) return {.code = Code::kNoAuth};
  // Do not advance the counter of a container that has never had a child. A nonzero counter means
  // that children existed, so the empty container would be deleted as unused.
  const bool waits = found->kind == Node::Kind::kContainer && found->creations == 0;
  if (change.number <= found->creations || waits) return {};
  found->creations = change.number;
  put_node(change.path, *found);
  return {};
}

Outcome Execution::apply(const Sweep& operation) {
  Outcome outcome;
  const std::optional<Node> found = node(operation.path);
  const bool same = found && found->created == operation.created;
  if (!same || !is_unused(*found, state_.position().time_us)) return outcome;
  ++totals_.zxid;
  remove_node(operation.path, *found, outcome);
  return outcome;
}

Outcome Execution::apply(const Skip& operation) {
  // Assume that a recovery loses fewer than 2^kLostBits changes, because a cluster never makes that
  // many between two snapshots.
  constexpr int kLostBits = 32;
  // The entry names the values to start from, so that its repetition changes nothing.
  const std::uint64_t zxid = operation.to_clock ? operation.zxid : totals_.zxid;
  const std::uint64_t session = operation.to_clock ? operation.next_session : totals_.next_session;
  // Use the unit of time with which the tree was founded. Only milliseconds give such high zxids.
  const std::uint64_t unit_ms = std::max(totals_.zxid, zxid) >> 53 == 0 ? 1'000 : 1;
  const auto skipped = [&](std::uint64_t from, int bits, std::uint64_t by_distance) {
    const std::uint64_t clock = (batch_.time_ms << bits) / unit_ms;
    // A clock that is behind the value may be wrong.
    return operation.to_clock && clock + 1 >= from ? clock + 1 : by_distance;
  };
  totals_.zxid =
      std::max(totals_.zxid, skipped(zxid, kZxidsOfTime, ((zxid >> kLostBits) + 2) << kLostBits));
  totals_.next_session =
      std::max(totals_.next_session,
               skipped(session, kSessionsOfTime, session + (std::uint64_t{1} << kLostBits)));
  return {};
}

// --- Nodes ---------------------------------------------------------------------------------------

Stat Execution::add_node(const std::string& path, Node&& node, Node& parent,
                         std::optional<std::string> data, Outcome& outcome) {
  node.created = node.modified = node.children_changed = totals_.zxid;
  node.created_ms = node.modified_ms = totals_.time_ms;
  if (node.kind == Node::Kind::kTtl) node.used_us = state_.position().time_us;
  node.long_name = hashed_name(path);
  keep_data(path, node, std::move(data));
  if (node.kind == Node::Kind::kContainer || node.kind == Node::Kind::kTtl) {
    draft_.add(unused_key(path), path);
  }
  ++totals_.nodes;
  ++parent.creations;
  ++parent.children;
  parent.children_changed = totals_.zxid;
  std::string above(parent_path(path));
  put_node(above, parent);
  outcome.events.push_back({Event::Kind::kCreated, path, readers_of(node.acl)});
  outcome.events.push_back(
      {Event::Kind::kChildrenChanged, std::move(above), readers_of(parent.acl)});
  const Stat stat = stat_of(node);
  nodes_.add(node_key(path), std::move(node));
  return stat;
}

void Execution::remove_node(const std::string& path, const Node& removed, Outcome& outcome) {
  if (removed.kind == Node::Kind::kEphemeral) remove_ephemeral(path, removed);
  if (removed.kind == Node::Kind::kContainer || removed.kind == Node::Kind::kTtl) {
    draft_.put(unused_key(path), std::nullopt);
  }
  if (removed.external_data_bytes > 0) draft_.put(data_key(path), std::nullopt);
  nodes_.put(node_key(path), std::nullopt);
  --totals_.nodes;
  totals_.data_bytes -= removed.data_bytes();
  std::string above(parent_path(path));
  Node parent = node(above).value();
  --parent.children;
  parent.children_changed = totals_.zxid;
  put_node(above, parent);
  outcome.events.push_back({Event::Kind::kDeleted, path, readers_of(removed.acl)});
  outcome.events.push_back(
      {Event::Kind::kChildrenChanged, std::move(above), readers_of(parent.acl)});
}

void Execution::keep_data(const std::string& path, Node& node, std::optional<std::string> data) {
  totals_.data_bytes -= node.data_bytes();
  if (node.external_data_bytes > 0) draft_.put(data_key(path), std::nullopt);
  const bool apart = data && data->size() > kInlineDataMax;
  node.external_data_bytes = apart ? static_cast<std::uint32_t>(data->size()) : 0;
  if (apart) draft_.add(data_key(path), *std::exchange(data, std::nullopt));
  node.data = std::move(data);
  totals_.data_bytes += node.data_bytes();
}

void Execution::add_ephemeral(const std::string& path, Node& node) {
  Session owner = session(node.owner).value();
  node.slot = owner.ephemerals++;
  owner.ephemeral_bytes += path.size();
  put_session(node.owner, owner);
  draft_.add(ephemeral_key(node.owner, node.slot), path);
  ++totals_.ephemerals;
}

/// Moves the session's last ephemeral node into the freed slot, to keep the slots contiguous.
void Execution::remove_ephemeral(std::string_view removed_path, const Node& removed) {
  Session owner = session(removed.owner).value();
  const std::uint32_t last = --owner.ephemerals;
  owner.ephemeral_bytes -= removed_path.size();
  put_session(removed.owner, owner);
  const std::string last_key = ephemeral_key(removed.owner, last);
  if (removed.slot != last) {
    const std::string path = draft_.find(last_key).value();
    Node moved = node(path).value();
    moved.slot = removed.slot;
    put_node(path, moved);
    draft_.put(ephemeral_key(removed.owner, removed.slot), path);
  }
  draft_.put(last_key, std::nullopt);
  --totals_.ephemerals;
}

// --- Records -------------------------------------------------------------------------------------

std::optional<Node> Execution::node(std::string_view path) {
  if (path.empty()) return std::nullopt;
  return nodes_.find(node_key(path));
}

void Execution::put_node(std::string_view path, const Node& node) {
  nodes_.put(node_key(path), node);
}

std::optional<Session> Execution::session(std::uint64_t id) {
  return sessions_.find(session_key(id));
}

void Execution::put_session(std::uint64_t id, const Session& session) {
  sessions_.put(session_key(id), session);
}

std::optional<Pass> Execution::pass(std::uint64_t session) {
  const std::optional<std::string>& stored = draft_.find(pass_key(session));
  if (!stored) return std::nullopt;
  std::optional<Pass> found = decode_pass(*stored);
  ENSURE(found);
  return found;
}

}  // namespace ticketd::tree
