#include "services/tree/tree.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/bytes.h"
#include "base/check.h"
#include "base/metrics/page.h"
#include "services/tree/path.h"

namespace ticketd::tree {

namespace {

std::string random_bytes(const std::function<std::uint64_t()>& random) {
  ByteWriter out;
  out.u64(random());
  out.u64(random());
  return out.take();
}

/// Returns the token that identifies a pending Attach. (A pending Open is identified by its
/// password instead.)
std::string token_of(std::uint64_t nonce) { return std::to_string(nonce); }

}  // namespace

Tree::Tree(Options options) : options_(std::move(options)) {}

void Tree::start(services::Host& host) {
  host_ = &host;
  listings_.emplace(host, options_.records_at_once);
  outbox_.emplace(host, machine_, [this](std::vector<std::string> operations) {
    return take(std::move(operations), Origin::kOwn);
  });
  read_totals();
}

void Tree::read_totals() {
  const Totals stored = totals();
  zxid_ = stored.zxid;
  has_records_ = stored.nodes > 0;
}

Totals Tree::totals() const {
  const auto stored = state().find(kTotalsKey);
  return stored ? decode_totals(*stored).value() : Totals();
}

void Tree::write_metrics(metrics::Page& page) const {
  using metrics::Kind;
  const Totals now = totals();
  page.only("ticketd_tree_nodes", Kind::kGauge, "Nodes in the ZooKeeper tree.", now.nodes);
  page.only("ticketd_tree_data_bytes", Kind::kGauge, "Size of the data in all tree nodes.",
            now.data_bytes);
  page.only("ticketd_tree_sessions", Kind::kGauge, "ZooKeeper sessions in the whole cluster.",
            now.sessions);
  page.only("ticketd_tree_watches", Kind::kGauge,
            "Watches of the ZooKeeper clients connected to this node.", watches_.size());
}

void Tree::check_invariants() const {
  std::size_t bytes = 0;
  for (const std::string& operation : queue_) bytes += operation.size();
  ENSURE_EQ(queued_bytes_, bytes);
  listings_->check_invariants();
  watches_.check_invariants();
}

bool Tree::holds_nothing() const {
  return Service::holds_nothing() && sessions_.empty() && session_by_client_.empty() &&
         openings_.empty() && token_by_client_.empty() && unclaimed_.empty() && held_.empty() &&
         watches_.holds_nothing() && queue_.empty() && queued_bytes_ == 0 && ending_.empty() &&
         answered_.empty() && syncs_.empty();
}

// --- Starting and resuming sessions --------------------------------------------------------------

void Tree::open(Client& client, std::uint32_t timeout_ms) {
  const Open operation{random_bytes(options_.random), bounded(timeout_ms)};
  enter(operation.password, operation, client, {0, operation.password, operation.timeout_ms});
}

void Tree::attach(Client& client, std::uint64_t session, std::string password,
                  std::uint32_t timeout_ms) {
  const Attach operation{session, std::move(password), options_.random(), bounded(timeout_ms)};
  enter(token_of(operation.nonce), operation, client,
        {session, operation.password, operation.timeout_ms});
}

std::uint32_t Tree::bounded(std::uint32_t timeout_ms) const {
  return std::clamp(timeout_ms, options_.timeout_min_ms, options_.timeout_max_ms);
}

void Tree::enter(std::string token, const Operation& operation, Client& client, Attached asked) {
  if (stopping_) return client.on_lost("this node is shutting down");
  if (const std::string closed = host_->why_closed(); !closed.empty()) {
    return client.on_lost(closed);
  }
  token_by_client_[client.number()] = token;
  Opening& opening = openings_[std::move(token)];
  opening.client = &client;
  opening.asked = std::move(asked);
  opening.since = host_->now();
  opening.number = outbox_->add(encode(operation));
}

void Tree::answer_entered(const std::string& token, const Outcome& outcome) {
  const auto found = openings_.extract(token);
  if (found.empty()) return end_unclaimed(token, outcome);
  const Opening& opening = found.mapped();
  outbox_->drop(opening.number);
  Client& client = *opening.client;
  token_by_client_.erase(client.number());
  if (outcome.fate == Outcome::Fate::kFull) return client.on_lost("too many sessions");
  if (outcome.fate != Outcome::Fate::kDone) return client.on_attached(std::nullopt);
  Attached attached = opening.asked;
  attached.session = outcome.session;
  sessions_[attached.session] = {&client, outcome.epoch, attached.timeout_ms, 0,
                                 {},      host_->now(),  outcome.epoch};
  session_by_client_[client.number()] = attached.session;
  answered_.emplace(client.number(), &client);
  client.on_attached(attached);
}

void Tree::end_unclaimed(const std::string& token, const Outcome& outcome) {
  const auto found = unclaimed_.extract(token);
  if (found.empty()) return;
  outbox_->drop(found.mapped());
  if (outcome.fate != Outcome::Fate::kDone) return;
  end_session({outcome.session, outcome.epoch, 0});
}

// --- Writes --------------------------------------------------------------------------------------

Tree::Session* Tree::session_of(const Client& client) {
  const auto id = session_by_client_.find(client.number());
  return id == session_by_client_.end() ? nullptr : &sessions_.at(id->second);
}

bool Tree::write(Client& client, std::vector<Change> changes) {
  Session* session = session_of(client);
  ENSURE(session != nullptr);
  std::string operation =
      encode(Write{session_by_client_.at(client.number()), session->epoch, session->ordinal + 1,
                   client.identities(), std::move(changes)});
  if (operation.size() > Outbox::kOperationBytesMax) return false;
  ++session->ordinal;
  session->writes.push_back(outbox_->add(std::move(operation)));
  return true;
}

void Tree::close_session(Client& client) {
  Session* session = session_of(client);
  ENSURE(session != nullptr);
  const std::uint64_t id = session_by_client_.at(client.number());
  // If a newer connection has attached to the session, this client is still allowed to close it.
  const bool is_shared = session->newest > session->epoch;
  const std::uint64_t ordinal = ++session->ordinal;
  const Close close =
      is_shared ? Close{id, session->newest, 0} : Close{id, session->epoch, ordinal};
  session->writes.push_back(outbox_->add(encode(close)));
}

void Tree::answer_written(std::uint64_t ordinal, const Outcome& outcome) {
  const auto found = sessions_.find(outcome.session);
  if (found == sessions_.end() || found->second.epoch != outcome.epoch) return;
  Session& session = found->second;
  // True if this is the client's oldest unanswered write.
  const bool is_first = ordinal + session.writes.size() == session.ordinal + 1;
  switch (outcome.fate) {
    case Outcome::Fate::kDone:
      break;
    case Outcome::Fate::kAhead:
      has_missing_write_ = true;
      return;
    case Outcome::Fate::kNoSession:
      return disconnect(*session.client, "its session has expired");
    case Outcome::Fate::kFenced:
      // The write was rejected because the session has moved. It may be a duplicate of a write that
      // was already answered, so disconnect the client only if it is still waiting for the answer.
      if (is_first) disconnect(*session.client, "its session moved to another connection");
      return;
    case Outcome::Fate::kRepeated:
    case Outcome::Fate::kFull:
      return;
  }
  ENSURE(is_first);
  outbox_->drop(session.writes.front());
  session.writes.pop_front();
  answered_.emplace(session.client->number(), session.client);
  session.client->on_written(outcome);
}

// --- Closing a connection ------------------------------------------------------------------------

void Tree::heard(Client& client) {
  if (Session* session = session_of(client)) session->heard_at = host_->now();
}

void Tree::leave(Client& client, bool ends_soon) {
  watches_.forget(client);
  if (watches_.needs_sweep()) host_->wake(kMachineNumber);
  answered_.erase(client.number());
  held_.erase(client.number());
  if (const auto token = token_by_client_.extract(client.number())) {
    const Opening opening = openings_.extract(token.mapped()).mapped();
    const bool opens = opening.asked.session == 0;
    if (opens && !outbox_->remove_if_unsent(opening.number)) {
      unclaimed_.emplace(token.mapped(), opening.number);
    } else {
      outbox_->drop(opening.number);
    }
  }
  const auto id = session_by_client_.extract(client.number());
  if (id.empty()) return;
  const auto session = sessions_.extract(id.mapped());
  raft::Time& heard_at = heard_before_leaving_[id.mapped()];
  heard_at = std::max(heard_at, session.mapped().heard_at);
  for (const std::uint64_t number : session.mapped().writes) outbox_->abandon(number);
  if (!ends_soon) return;
  const raft::Time end = host_->now() + raft::Micros{options_.timeout_min_ms} * 1'000;
  ending_.emplace_back(end, Close{id.mapped(), session.mapped().epoch, 0});
}

void Tree::disconnect(Client& client, std::string_view why) {
  leave(client);
  client.on_lost(why);
}

void Tree::disconnect_all(std::string_view why) {
  std::vector<Client*> clients;
  clients.reserve(sessions_.size() + openings_.size());
  for (const auto& [id, session] : sessions_) clients.push_back(session.client);
  for (const auto& [token, opening] : openings_) clients.push_back(opening.client);
  for (Client* client : clients) disconnect(*client, why);
  for (const auto& [token, number] : std::exchange(unclaimed_, {})) outbox_->drop(number);
  ending_.clear();
  for (const Sync& sync : std::exchange(syncs_, {})) sync.done(false);
}

void Tree::stop() {
  stopping_ = true;
  disconnect_idle();
}

/// Disconnects the clients that have no pending writes, so that they move to another member. A
/// client with pending writes stays connected until they are answered. Otherwise it would have to
/// retry them, and a retry could fail or be applied twice.
void Tree::disconnect_idle() {
  std::vector<Client*> clients;
  for (const auto& [id, session] : sessions_) {
    if (session.writes.empty()) clients.push_back(session.client);
  }
  for (const auto& [token, opening] : openings_) clients.push_back(opening.client);
  for (Client* client : clients) disconnect(*client, "this node is shutting down");
}

// --- The log -------------------------------------------------------------------------------------

void Tree::applied(services::LogPosition /*place*/, const services::Command& command) {
  // The command has this type because machine() created it.
  const auto& entry = static_cast<const BatchCommand&>(command);
  has_records_ = true;
  operations_applied_ += entry.outcomes().size();
  if (leads_) batch_delay_.answered(entry.outcomes().size());
  for (std::size_t i = 0; i < entry.outcomes().size(); ++i) {
    const Outcome& outcome = entry.outcomes()[i];
    zxid_ = outcome.zxid;
    for (const Event& event : outcome.events) {
      listings_->note(event);
      for (Client* client : watches_.fire(event)) client->on_event(event, zxid_);
    }
    const Operation& operation = entry.batch().operations[i];
    if (leads_) watch_sessions(operation, outcome);
    answer(operation, outcome);
    if (const auto found = sessions_.find(outcome.session); found != sessions_.end()) {
      found->second.client->on_operation(
          [&entry, i](std::string_view path) { return entry.node_after(i + 1, path); });
    }
  }
}

void Tree::answer(const Operation& operation, const Outcome& outcome) {
  if (const auto* open = std::get_if<Open>(&operation)) {
    answer_entered(open->password, outcome);
  } else if (const auto* attach = std::get_if<Attach>(&operation)) {
    const std::string token = token_of(attach->nonce);
    const auto carried = sessions_.find(outcome.session);
    if (carried != sessions_.end() && outcome.fate == Outcome::Fate::kDone &&
        carried->second.epoch < outcome.epoch) {
      // If the session has moved to another member, keep the old connection open for reads, as
      // ZooKeeper does. Two clients may be sharing the session. If we closed the connection, they
      // would keep reconnecting and taking the session from each other.
      carried->second.newest = outcome.epoch;
      if (openings_.contains(token)) {
        disconnect(*carried->second.client, "its session moved to another connection");
      }
    }
    answer_entered(token, outcome);
  } else if (const auto* write = std::get_if<Write>(&operation)) {
    answer_written(write->ordinal, outcome);
  } else if (const auto* close = std::get_if<Close>(&operation)) {
    const auto ended = sessions_.find(outcome.session);
    if (ended == sessions_.end()) return;
    const bool is_asked_here = close->ordinal > 0 && ended->second.epoch == outcome.epoch;
    if (is_asked_here) return answer_written(close->ordinal, outcome);
    // True if the Close was rejected because a newer connection had already attached to the
    // session.
    const bool is_late =
        outcome.fate == Outcome::Fate::kFenced && outcome.epoch > ended->second.epoch;
    if (outcome.fate == Outcome::Fate::kDone || is_late) {
      disconnect(*ended->second.client, "its session has expired");
    }
  }
}

/// Disconnects all clients, because the events and outcomes of the skipped entries are unknown.
void Tree::replaced(raft::Index /*index*/) {
  disconnect_all("this node was far behind and installed a snapshot");
  listings_->clear();
  read_totals();
}

void Tree::settle() {
  for (const auto& [number, client] : std::exchange(answered_, {})) client->on_settled();
  if (stopping_) disconnect_idle();
  finish_syncs();
  listings_->settle();
  if (std::exchange(has_missing_write_, false)) outbox_->send_again();
}

void Tree::finish_syncs() {
  const raft::Index index = state().position().index;
  while (!syncs_.empty() && syncs_.front().index <= index) {
    const Sync sync = std::move(syncs_.front());
    syncs_.pop_front();
    sync.done(true);
  }
}

void Tree::leader_changed(services::Leadership leadership) {
  leads_ = false;
  if (leadership != services::Leadership::kHere) {
    queue_.clear();
    queued_bytes_ = 0;
  }
  if (leadership == services::Leadership::kNowhere) return;
  // Send a report to the new leader immediately, because this member accepts no clients until then.
  next_tick_ = host_->now();
  outbox_->send_again();
}

void Tree::fenced(const std::string& why) {
  contact_at_.reset();
  disconnect_all(why);
}

// --- Time ----------------------------------------------------------------------------------------

services::Wakeup Tree::run(const services::Turn& turn) {
  settle();
  watches_.sweep(options_.records_at_once);
  if (turn.may_propose && !leads_) begin_to_lead();
  const bool ticks = options_.serves || (leads_ && has_records_);
  if (ticks && next_tick_ <= turn.now) tick(turn.now);
  turn.may_propose ? propose(turn.now) : batch_delay_.stop();
  services::Wakeup wakeup;
  if (!syncs_.empty()) wakeup.index = syncs_.front().index;
  if (ticks) wakeup.by(next_tick_);
  if (watches_.needs_sweep()) wakeup.by(turn.now);
  return wakeup.by(batch_delay_.until());
}

void Tree::tick(raft::Time now) {
  next_tick_ = now + kTick;
  outbox_->send();
  for (; !ending_.empty() && ending_.front().first <= now; ending_.pop_front()) {
    end_session(ending_.front().second);
  }
  if (options_.serves) {
    report(now);
    disconnect_out_of_contact(now);
  }
  if (leads_) {
    end_silent_sessions(now);
    if (next_sweep_ <= now) {
      next_sweep_ = now + kSweepEvery;
      sweep({});
    }
  }
}

}  // namespace ticketd::tree
