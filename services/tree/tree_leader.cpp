// The leader's part: writes entries for the clients of all members, and expires sessions.
#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>
#include <variant>

#include "base/bytes.h"
#include "services/tree/execution.h"
#include "services/tree/tree.h"

namespace ticketd::tree {

namespace {

constexpr std::size_t kQueueBytesMax = 64 << 20;
/// Maximum size of an entry, unless a single operation is longer.
constexpr std::size_t kEntryBytes = 256 << 10;
/// cache_records() checks at least one in this many entries for uncached records.
constexpr std::uint32_t kCheckIntervalMax = 16;
/// Maximum number of sessions to expire per tick.
constexpr std::size_t kSessionsAtOnce = 1'000;

// The first byte of a member's request to the leader gives its type. Outbox::kCall is another such
// type.
constexpr char kReport = 'l';
constexpr char kSync = 's';
const std::string kYes = "1";

/// Returns true if the write may need more space. Such writes are refused while space is low.
/// Clients can still open a session then, so that they can delete nodes.
bool grows(const Write& write) {
  return std::any_of(write.changes.begin(), write.changes.end(), [](const Change& change) {
    return std::holds_alternative<Create>(change) || std::holds_alternative<SetData>(change) ||
           std::holds_alternative<SetAcl>(change);
  });
}

}  // namespace

// --- From members to the log ---------------------------------------------------------------------

bool Tree::serve(std::string_view request, raft::Micros /*timeout*/,
                 std::function<void(services::LeaderReply)> reply) {
  if (request.empty()) return false;
  const std::string_view rest = request.substr(1);
  switch (request.front()) {
    case Outbox::kCall: {
      note_remote_clients();
      auto operations = unpack(rest);
      reply(operations && take(*std::move(operations), Origin::kMember) ? kYes : std::string());
      return true;
    }
    case kReport:
      if (!rest.empty()) note_remote_clients();
      on_activity_report(rest);
      reply_with_index(std::move(reply));
      return true;
    case kSync:
      reply_with_index(std::move(reply));
      return true;
    default:
      return false;
  }
}

/// A member with clients reports in every tick. Allow for a few reports to be late.
void Tree::note_remote_clients() { remote_clients_until_ = host_->now() + 5 * kTick; }

bool Tree::take(std::vector<std::string> operations, Origin origin) {
  if (!host_->leads() || host_->life() >= services::Life::kStopping) return false;
  if (queued_bytes_ > kQueueBytesMax || !host_->why_closed().empty()) return false;
  const bool is_full = !host_->lack_of_space().empty();
  // Check that the operations can be decoded, because the sender may run a different release, and
  // every member must be able to read the log. Check all of them before queuing any, because the
  // sender repeats the whole batch after a refusal.
  for (std::string& bytes : operations) {
    if (!is_full && origin == Origin::kOwn) break;
    auto operation = decode_operation(bytes);
    if (!operation) return false;
    auto* write = std::get_if<Write>(&*operation);
    if (is_full && write != nullptr && grows(*write)) {
      std::fill(write->changes.begin(), write->changes.end(), Refuse{Code::kSystemError});
      bytes = encode(*operation);
    }
  }
  for (std::string& bytes : operations) {
    queued_bytes_ += bytes.size();
    queue_.push_back(std::move(bytes));
  }
  batch_delay_.arrived(host_->now(), operations.size());
  host_->wake(kMachineNumber);
  return true;
}

void Tree::propose(raft::Time now) {
  if (queue_.empty()) return batch_delay_.stop();
  if (batch_delay_.wait(now)) return;
  if (!has_records_ && !host_->propose(first_entry(host_->time_us(), options_.wall_clock_ms())))
    return;
  batch_delay_.proposed();
  while (!queue_.empty()) {
    std::vector<std::string> operations;
    std::size_t bytes = 0;
    while (!queue_.empty() &&
           (operations.empty() || bytes + queue_.front().size() <= kEntryBytes)) {
      bytes += queue_.front().size();
      operations.push_back(std::move(queue_.front()));
      queue_.pop_front();
    }
    std::string entry = encode_batch(host_->time_us(), options_.wall_clock_ms(), operations,
                                     /*small_steps=*/true);
    const auto place = host_->propose(entry);
    if (!place) {
      // The entry was not written, so put its operations back into the queue.
      queue_.insert(queue_.begin(), std::make_move_iterator(operations.begin()),
                    std::make_move_iterator(operations.end()));
      return;
    }
    // Clients of other members may wait for the commit, or watch the nodes that it changes.
    if (host_->now() < remote_clients_until_) host_->announce(place->index);
    queued_bytes_ -= bytes;
    cache_records(entry);
  }
}

/// Loads the records that an entry needs while the entry is being replicated. The entry can then be
/// applied without waiting for the disk. If nothing needs to be loaded, as when the tree fits into
/// memory, later entries are checked less and less often.
void Tree::cache_records(const std::string& entry) {
  if (caching_ || ++unchecked_turns_ < check_interval_) return;
  unchecked_turns_ = 0;
  std::vector<std::string> keys;
  machine_.decode(entry).value()->missing(state(), keys);
  check_interval_ = keys.empty() ? std::min(2 * check_interval_, kCheckIntervalMax) : 1;
  if (keys.empty()) return;
  caching_ = true;
  host_->cache(std::move(keys), [this] { caching_ = false; });
}

void Tree::reply_with_index(std::function<void(services::LeaderReply)> reply) {
  host_->confirm_read([this, reply = std::move(reply)](bool leads) {
    if (!leads) return reply(services::Refusal{});
    // The other member may not have heard of the fence yet.
    if (!host_->why_closed().empty()) return reply(std::string());
    const raft::Index index = state().position().index;
    host_->announce(index);
    reply(std::to_string(index.value));
  });
}

void Tree::await_index(const services::LeaderReply& reply, std::function<void(bool)> done) {
  std::uint64_t index = 0;
  const auto* text = std::get_if<std::string>(&reply);
  if (text == nullptr || text->empty()) return done(false);
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), index);
  if (error != std::errc()) return done(false);
  syncs_.push_back({raft::Index(index), std::move(done)});
  finish_syncs();
  if (!syncs_.empty()) host_->wake(kMachineNumber);
}

void Tree::sync(std::function<void(bool)> done) {
  host_->ask_leader(
      machine_, std::string(1, kSync), host_->timeout(), true,
      lifetime_.guard([this, done = std::move(done)](const services::LeaderReply& reply) {
        await_index(reply, done);
      }));
}

// --- Keeping sessions alive ----------------------------------------------------------------------

/// Tells the leader when this member's clients were last heard from. If a report is lost, the next
/// one repeats it.
void Tree::report(raft::Time now) {
  const raft::Micros longest = raft::Micros{options_.timeout_max_ms} * 1'000;
  std::erase_if(heard_before_leaving_,
                [&](const auto& each) { return now - each.second > longest; });
  ByteWriter signs;
  const auto add = [&](std::uint64_t session, raft::Time heard_at) {
    // Name at least one session, so that the leader knows that this member has clients.
    if (contact_at_ && heard_at < *contact_at_ && signs.size() > 0) return;
    signs.u64(session);
    signs.varint(now - heard_at);
  };
  for (const auto& [id, heard_at] : heard_before_leaving_) add(id, heard_at);
  for (const auto& [id, session] : sessions_) add(id, session.heard_at);
  const auto answered = lifetime_.guard([this, now](bool confirmed) {
    if (confirmed) note_contact(now);
  });
  if (host_->leads()) {
    on_activity_report(signs.view());
    return host_->confirm_read(answered);
  }
  host_->ask_leader(machine_, kReport + signs.take(), host_->timeout(), true,
                    lifetime_.guard([this, answered](const services::LeaderReply& reply) {
                      await_index(reply, answered);
                    }));
}

void Tree::note_contact(raft::Time at) {
  if (!host_->why_closed().empty()) return;
  contact_at_ = std::max(at, contact_at_.value_or(at));
  std::erase_if(heard_before_leaving_,
                [this](const auto& each) { return each.second < *contact_at_; });
  for (const auto& [number, client] : std::exchange(held_, {})) client->on_contact();
}

void Tree::on_activity_report(std::string_view signs) {
  const raft::Time now = host_->now();
  ByteReader in(signs);
  while (in.ok() && in.remaining() > 0) {
    const std::uint64_t session = in.u64();
    const raft::Micros ago = in.varint();
    if (in.ok()) expiry_.heard(now, session, ago);
  }
}

bool Tree::is_in_contact(std::uint32_t timeout_ms) const {
  constexpr std::uint32_t kPart = 4;
  return contact_at_ && host_->now() - *contact_at_ < raft::Micros{timeout_ms} * 1'000 / kPart;
}

bool Tree::may_send_to(Client& client) {
  // Fast path: if this member is serving, its last contact with the leader is recent enough for
  // even the shortest session timeout.
  if (is_serving()) return true;
  const Session* session = session_of(client);
  if (session == nullptr || is_in_contact(session->timeout_ms)) return true;
  held_.emplace(client.number(), &client);
  return false;
}

/// Disconnects a client if this member has had no contact with the leader for half the client's
/// session timeout. That leaves the client time to find another member.
///
/// Call this right after report(), before the leader's reply can restore contact. Otherwise delayed
/// answers might be sent to a client whose session has expired.
void Tree::disconnect_out_of_contact(raft::Time now) {
  std::vector<Client*> silenced;
  for (const auto& [token, opening] : openings_) {
    if (now - opening.since > kOpeningTimeout) silenced.push_back(opening.client);
  }
  if (!is_serving()) {
    for (const auto& [id, session] : sessions_) {
      if (!is_in_contact(2 * session.timeout_ms)) silenced.push_back(session.client);
    }
  }
  for (Client* client : silenced)
    disconnect(*client, "this node has had no contact with the leader for too long");
}

// --- Ending sessions and deleting unused nodes ---------------------------------------------------

void Tree::begin_to_lead() {
  leads_ = true;
  const raft::Time now = host_->now();
  next_tick_ = now;
  next_sweep_ = now + kSweepEvery;
  // Restart the timeout of each session, because this leader does not know when the clients were
  // last heard from.
  expiry_.begin(now);
  if (has_records_) load_sessions({});
}

void Tree::load_sessions(std::string after) {
  const services::Range range{std::string(kSessionsPrefix), std::move(after),
                              options_.records_at_once};
  host_->cache(range, [this, range] {
    if (!leads_) return;
    const std::vector<services::Record> records = state().list(range);
    std::vector<Close> candidates;
    std::vector<std::string> passes;
    for (const services::Record& record : records) {
      const std::uint64_t id = session_in(record.key);
      const tree::Session session = decode_session(record.value).value();
      if (!expiry_.knows(id)) expiry_.keep(host_->now(), id, session.epoch, session.timeout_ms);
      if (session.ephemerals == 0) continue;
      candidates.push_back({id, session.epoch, 0});
      passes.push_back(pass_key(id));
    }
    if (!passes.empty()) {
      host_->cache(std::move(passes),
                   [this, candidates = std::move(candidates)] { continue_closing(candidates); });
    }
    if (records.size() == range.limit) load_sessions(records.back().key);
  });
}

/// Goes on with the sessions that an earlier leader has begun to close, and which have no pass.
void Tree::continue_closing(const std::vector<Close>& candidates) {
  std::vector<std::string> ends;
  for (const Close& each : candidates) {
    if (!state().find(pass_key(each.session))) ends.push_back(encode(each));
  }
  if (leads_ && !ends.empty()) take(std::move(ends), Origin::kOwn);
}

void Tree::watch_sessions(const Operation& operation, const Outcome& outcome) {
  if (outcome.fate != Outcome::Fate::kDone) return;
  if (const auto* open = std::get_if<Open>(&operation)) {
    expiry_.keep(host_->now(), outcome.session, outcome.epoch, open->timeout_ms);
  } else if (const auto* attach = std::get_if<Attach>(&operation)) {
    expiry_.keep(host_->now(), outcome.session, outcome.epoch, attach->timeout_ms);
  } else if (std::holds_alternative<Close>(operation)) {
    const auto rest = state().find(session_key(outcome.session));
    if (!rest) return expiry_.drop(outcome.session);
    // The session still has ephemeral nodes, so queue another Close to delete the rest.
    const tree::Session session = decode_session(*rest).value();
    expiry_.keep(host_->now(), outcome.session, session.epoch, session.timeout_ms);
    take({encode(Close{outcome.session, session.epoch, 0})}, Origin::kOwn);
  }
}

void Tree::end_silent_sessions(raft::Time now) {
  std::vector<Expiry::Silent> silent = expiry_.advance(now);
  if (silent.empty()) return;
  silent.resize(std::min(silent.size(), kSessionsAtOnce));
  std::vector<std::string> keys;
  keys.reserve(silent.size());
  for (const Expiry::Silent& each : silent) keys.push_back(session_key(each.session));
  host_->cache(std::move(keys), [this, silent = std::move(silent)] { end_sessions(silent); });
}

/// Closes expired sessions. Deleting ephemeral nodes blocks every member, so one batch deletes at
/// most kEphemeralsPerEntry nodes. The remaining sessions are closed later, when Expiry reports
/// them again.
void Tree::end_sessions(const std::vector<Expiry::Silent>& silent) {
  std::vector<std::string> ends;
  std::uint32_t nodes = 0;
  for (const Expiry::Silent& each : silent) {
    const auto stored = state().find(session_key(each.session));
    if (!stored) continue;
    nodes += std::min(decode_session(*stored).value().ephemerals, kEphemeralsPerEntry);
    if (nodes > kEphemeralsPerEntry && !ends.empty()) break;
    ends.push_back(encode(Close{each.session, each.epoch, 0}));
  }
  if (leads_ && !ends.empty()) take(std::move(ends), Origin::kOwn);
}

void Tree::sweep(std::string after) {
  const services::Range range{std::string(kUnusedPrefix), std::move(after),
                              options_.records_at_once};
  host_->cache(range, [this, range] {
    if (!leads_) return;
    const std::vector<services::Record> records = state().list(range);
    std::vector<std::string> keys;
    std::vector<std::string> paths;
    for (const services::Record& record : records) {
      keys.push_back(node_key(record.value));
      paths.push_back(record.value);
    }
    if (paths.empty()) return;
    host_->cache(std::move(keys), [this, paths = std::move(paths)] { sweep_nodes(paths); });
    if (records.size() == range.limit) sweep(records.back().key);
  });
}

void Tree::sweep_nodes(const std::vector<std::string>& paths) {
  std::vector<std::string> unused;
  if (!leads_ || !host_->leads()) return;
  const std::uint64_t now_us = host_->time_us();
  // A new leader continues from the time of the last entry. To keep that time recent in an idle
  // cluster, also sweep one node whose time to live is still running. That changes nothing else.
  const bool is_quiet = now_us - state().position().time_us >= kSweepEvery / 2;
  for (const std::string& path : paths) {
    const auto stored = state().find(node_key(path));
    if (!stored) continue;
    const Node node = decode_node(*stored).value();
    const bool is_aging = node.kind == Node::Kind::kTtl && node.children == 0;
    if (is_unused(node, now_us) || (is_quiet && is_aging && unused.empty())) {
      unused.push_back(encode(Sweep{path, node.created}));
    }
  }
  if (leads_ && !unused.empty()) take(std::move(unused), Origin::kOwn);
}

}  // namespace ticketd::tree
