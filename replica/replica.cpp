#include "replica/replica.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "replica/decisions.h"

namespace ticketd::replica {

namespace {

/// During shutdown, a leader hands over leadership and then answers other members for this long.
constexpr raft::Micros kAskedAfterwards = 100'000;

/// Logs that a snapshot is being sent. `first` is its first chunk.
void log_sending(raft::MemberId to, const raft::SnapshotChunk& first) {
  const LogEvent event("snapshot_sending", {{"peer", to.node.value},
                                            {"index", first.snapshot_id.index.value},
                                            {"bytes", first.total_bytes}});
  logger::info("member {} is far behind: sending it a snapshot, up to index {}", to.node.value,
               first.snapshot_id.index.value);
}

}  // namespace

Replica::Replica(ReplicaOptions options, Services& services, const store::Opened& opened,
                 Loop& loop, store::Disk& disk, net::Transport& transport,
                 ReplicaCallbacks callbacks)
    : options_(std::move(options)),
      callbacks_(std::move(callbacks)),
      services_(services),
      machines_(services_.machines()),
      node_(options_.raft, opened.restored, loop.now()),
      context_{options_,
               callbacks_,
               *this,
               loop,
               node_,
               disk,
               transport,
               [this](End why, const std::string& message) { end(why, message); },
               [this] { wake_watchers(); },
               node_.leader_heard_at(),
               lifetime_},
      agenda_(services_.all, loop),
      applier_(machines_, disk, loop, opened.applied, options_.applied_bytes_per_turn, *this),
      peers_(context_),
      reads_(node_),
      waits_(context_),
      leader_calls_(context_, peers_,
                    [this](const net::Call& call, net::Responder respond) {
                      serve(call, std::move(respond));
                    }),
      membership_(context_, peers_, leader_calls_, waits_),
      upgrades_(context_, peers_, leader_calls_, waits_),
      verifier_(context_, peers_, applier_, machines_),
      health_(context_, peers_, applier_, [this] { report_.send(); }),
      report_(context_, peers_, leader_calls_, services_, verifier_, health_),
      next_report_(loop.now()) {
  for (services::Service* service : services_.all) service->start(*this);
  peers_.fence().start(opened.restored, machines_);
}

/// Returns a completion callback for the disk, which calls `handle` and then schedules a turn.
template <class Handle>
auto Replica::then_wake(Handle handle) {
  return lifetime_.guard([this, handle](auto&&... result) {
    handle(std::forward<decltype(result)>(result)...);
    schedule_turn();
  });
}

void Replica::start() {
  context_.disk.on_compacted(then_wake([this](raft::Index index) { node_.compacted(index); }));
  context_.disk.on_checkpoint(lifetime_.guard([this] { health_.disk().follow_checkpoints(); }));
  context_.loop.on_alarm(lifetime_.guard([this] { on_alarm(); }));
  context_.loop.on_turn(lifetime_.guard([this] { turn(); }));
  peers_.introduce();
  schedule_turn();
}

// --- One turn ------------------------------------------------------------------------------------

void Replica::schedule_turn() {
  if (lifetime_.has_ended() || std::exchange(is_turn_scheduled_, true)) return;
  context_.loop.defer_turn();
}

void Replica::turn() {
  is_turn_scheduled_ = false;
  // After a pause, sockets come before timers, and the watchers' findings are old.
  if (node_.standing() != standing_ || now() >= watch_at_) is_steady_ = false;
  callbacks_.send_batched();
  for (bool more = true; more && !context_.has_ended();) {
    run_services();
    node_.take_ready(ready_);
    if (ready_.empty()) break;
    more = !ready_.nothing_but_messages();  // sending messages creates no new work for this turn
    carry_out(ready_);
    node_.recycle(ready_);
  }
  if (context_.has_ended()) {
    agenda_.run(/*may_propose=*/false, position().index);  // requests still time out
  } else if (next_save_) {
    begin_save();
  }
  if (!is_steady_) watch();
  context_.loop.set_alarm(std::min({node_.next_deadline(), agenda_.next_deadline(), watch_at_,
                                    reads_.next_deadline().value_or(watch_at_)}));
}

void Replica::run_services() {
  const Allowed allowed = is_steady_ ? allowed_while_steady() : look_for_obstacles();
  // While a save is running, requests queue up, so that the next entry contains all of them.
  const bool may_propose = allowed == Allowed::kEntries && !health_.disk().is_saving();
  is_running_services_ = true;
  agenda_.run(may_propose, position().index);
  is_running_services_ = false;
  if (allowed >= Allowed::kReads && reads_.has_new_callers()) reads_.begin(now());
}

void Replica::on_alarm() {
  const raft::Time now = context_.now();
  if (now >= std::min(watch_at_, node_.next_deadline())) tick(now);
  agenda_.expire(now);
  reads_.expire(now);
  schedule_turn();
}

void Replica::carry_out(raft::Ready& ready) {
  for (const raft::Decision& decision : ready.decisions) LOG_DEBUG("{}", explain(decision));
  // The disk and the peers work in parallel. The node withholds the messages that must wait for the
  // disk.
  if (ready.save) {
    next_save_ = std::move(ready.save);
    begin_save();
  }
  for (const raft::Envelope& envelope : ready.messages) {
    if (round_trips_.is_wanted(envelope)) round_trips_.sent(envelope, now());
    context_.transport.send(envelope);
  }
  if (!ready.committed.empty()) entry_latency_.committed(ready.committed.back().index, now());
  applier_.add(ready.committed);
  reads_.answered(ready.reads);
  reads_.serve(position().index);
  for (const raft::FetchEntries& request : ready.fetch_entries) fetch(request);
  for (const raft::FetchChunk& request : ready.fetch_chunks) fetch(request);
  if (ready.stage) stage(std::move(*ready.stage));
  if (ready.install) install(*ready.install);
}

// --- The disk and the applier --------------------------------------------------------------------

/// A follower that saved faster than it applies would collect the leader's whole log in memory.
void Replica::begin_save() {
  if (next_save_->may_wait && applier_.waiting_bytes() > options_.unapplied_bytes_max) return;
  raft::Save save = *std::exchange(next_save_, std::nullopt);
  health_.disk().begin_save();
  applier_.begin_save(save.entries);
  auto saved = then_wake([this, id = save.id, last = node_.last_index()] { on_saved(id, last); });
  context_.disk.save(std::move(save), std::move(saved));
}

/// `last_index` is the index of the last log entry at the time the save began.
void Replica::on_saved(raft::SaveId id, raft::Index last_index) {
  const raft::Time now = context_.now();
  health_.disk().end_save(now);
  entry_latency_.saved(last_index, now);
  node_.saved(now, id);
  schedule_turn();
  applier_.end_save();
}

void Replica::fetch(const raft::FetchEntries& request) {
  const raft::Time began = health_.disk().begin_read();
  const auto fetched = [this, request, began](raft::Entries entries) {
    health_.disk().end_read(began);
    node_.fetched(now(), request, std::move(entries));
  };
  context_.disk.fetch(request, then_wake(fetched));
}

void Replica::fetch(const raft::FetchChunk& request) {
  // A request without a snapshot id is not timed, because the disk may first have to create a
  // snapshot, which can take long.
  const raft::Time began = request.snapshot_id ? health_.disk().begin_read() : now();
  const auto fetched = [this, request, began](std::optional<raft::SnapshotChunk> chunk) {
    if (request.snapshot_id) {
      health_.disk().end_read(began);
    } else if (chunk) {
      log_sending(request.follower, *chunk);
    }
    node_.fetched(now(), request, std::move(chunk));
  };
  context_.disk.fetch(request, then_wake(fetched));
}

void Replica::stage(raft::SnapshotChunk chunk) {
  const auto staged = [this, id = chunk.snapshot_id,
                       file_id = chunk.file_id](std::uint64_t held_bytes) {
    node_.staged(now(), id, file_id, held_bytes);
  };
  context_.disk.stage(std::move(chunk), then_wake(staged));
}

void Replica::install(raft::SnapshotId id) {
  applier_.begin_install();
  context_.disk.install(id, then_wake(std::bind_front(&Replica::on_installed, this, id)));
}

void Replica::on_installed(raft::SnapshotId snapshot_id, const Result<store::AppliedState>& state) {
  if (!state) {
    logger::warn("cannot install the snapshot at index {}: {}; requesting it again",
                 snapshot_id.index.value, state.error().message);
    node_.install_failed(now(), snapshot_id);
    return applier_.install_failed();
  }
  {
    const LogEvent event("snapshot_installed", {{"index", snapshot_id.index.value}});
    logger::info("installed a snapshot at index {}", snapshot_id.index.value);
  }
  applier_.installed(*state);
  peers_.fence().read_decisions();
  tell_services([&](services::Service& service) { service.replaced(snapshot_id.index); });
  node_.installed(now(), snapshot_id, state->configuration);
  on_settled();
}

void Replica::on_applied(const raft::Entry& entry, const services::Command* command) {
  const services::LogPosition log_position{entry.index, entry.term};
  verifier_.applied(position());
  ++counters_.entries_applied;
  // An entry of an earlier leader may move time_us() forward, and with it the services' deadlines.
  if (entry.term != term() && leads()) agenda_.wake_all();
  if (command == nullptr) return;
  const auto number = static_cast<std::uint8_t>(entry.payload.view().front());
  if (number == fence::kServiceNumber) return peers_.fence().read_decisions();
  answering_ = entry_latency_.applied(log_position, now());
  agenda_.wake(number)->applied(log_position, *command);
  answering_.reset();
}

void Replica::on_settled() {
  reads_.serve(position().index);
  agenda_.run(/*may_propose=*/false, position().index);
}

// --- Ending --------------------------------------------------------------------------------------

void Replica::end(End why, const std::string& message) {
  if (context_.has_ended()) return;
  life_ = services::Life::kEnded;
  applier_.stop();
  if (callbacks_.ended) callbacks_.ended(why, message);
}

void Replica::shut_down(std::function<void()> done) {
  life_ = std::max(life_, services::Life::kStopping);
  tell_services([](services::Service& service) { service.stop(); });
  if (context_.has_ended()) return context_.loop.defer(std::move(done));
  node_.stop_campaigning();
  report_.send();  // the leader may be stopping too, and must choose another successor
  // After a handover, keep answering for a moment, because members that do not know the new leader
  // yet still send their requests here.
  const auto hand_over = [this]() -> std::optional<raft::Time> {
    if (!leads() || !node_.transfer_leadership(now(), std::nullopt)) return std::nullopt;
    logger::info("transferring leadership");
    schedule_turn();
    return now() + kAskedAfterwards;
  };
  raft::Micros farthest = 0;
  for (const auto& member : node_.distances().members) {
    farthest = std::max(farthest, member.round_trip);
  }
  const auto at_rest = [this, done, hand_over, farthest, asked_until = hand_over()]() mutable {
    // A new leader has no successor until a follower has answered it, and a transfer may fail.
    if (!asked_until || node_.ready_to_serve()) asked_until = hand_over();
    // The news needs half a round trip to reach them, and so do their last requests.
    if (asked_until && !peers_.other_leader()) {
      asked_until = std::max(*asked_until, now() + 2 * farthest);
    }
    const bool alone = context_.members().voter_count() == 1;
    const bool idle = !waits_.has_entries() &&
                      std::all_of(services_.all.begin(), services_.all.end(),
                                  [](const services::Service* each) { return each->is_idle(); });
    // The voters of a candidate that vanishes would wait for an election timeout.
    const auto may_vote_for_us = [this](const raft::Member& member) {
      return member.voter && member.id != context_.self() &&
             context_.transport.is_connected(member.id);
    };
    const bool is_needed =
        leads() || (node_.role() == raft::Role::kCandidate &&
                    std::ranges::any_of(context_.members().members(), may_vote_for_us));
    if ((is_needed && !alone) || !idle || now() < asked_until.value_or(now())) return false;
    context_.loop.defer(
        done);  // `done` may close this replica, which must not happen inside a turn
    return true;
  };
  const auto on_timeout = [this, done] { context_.loop.defer(done); };
  waits_.add(at_rest, 2 * options_.raft.election_timeout_max + 8 * farthest, on_timeout);
}

void Replica::close() {
  if (lifetime_.has_ended()) return;
  lifetime_.end();
  life_ = services::Life::kEnded;  // new requests from callbacks are refused
  applier_.stop();
  callbacks_.send_batched();
  for (services::Service* service : services_.all) service->close();
  reads_.close();
  leader_calls_.close();
  waits_.close();
}

void Replica::check_invariants() const {
  node_.check_invariants();
  applier_.check_invariants();
  for (const services::Service* service : services_.all) service->check_invariants();
  waits_.check_invariants();
  leader_calls_.check_invariants();
  reads_.check_invariants();
  health_.check_invariants();
  peers_.fence().check_invariants();
}

bool Replica::holds_nothing() const {
  return std::ranges::all_of(services_.all, &services::Service::holds_nothing) &&
         applier_.holds_nothing() && reads_.holds_nothing() && waits_.holds_nothing() &&
         leader_calls_.holds_nothing() && health_.holds_nothing() && !next_save_;
}

}  // namespace ticketd::replica
