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
/// If a service's deadline is still in the past after tick(), its next tick comes after this delay.
constexpr raft::Micros kTickAgain = 1'000;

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
               node_.leader_heard_at(),
               lifetime_},
      applier_(machines_, disk, loop, opened.applied, options_.applied_bytes_per_turn, *this),
      peers_(context_),
      reads_(node_),
      waits_(*this),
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
    wake();
  });
}

void Replica::start() {
  context_.disk.on_compacted(then_wake([this](raft::Index index) { node_.compacted(index); }));
  context_.loop.on_alarm(lifetime_.guard([this] { on_alarm(); }));
  context_.loop.on_turn(lifetime_.guard([this] { turn(); }));
  peers_.introduce();
  wake();
}

// --- One turn ------------------------------------------------------------------------------------

void Replica::wake() {
  if (!lifetime_.has_ended() && !std::exchange(turn_scheduled_, true)) context_.loop.defer_turn();
}

void Replica::turn() {
  turn_scheduled_ = false;
  node_.record_decisions(logger::is_debugging());
  callbacks_.send_batched();
  for (bool more = true; more && !context_.has_ended();) {
    lead();
    node_.take_ready(ready_);
    if (ready_.empty()) break;
    more = !ready_.nothing_but_messages();  // sending messages creates no new work for this turn
    carry_out(ready_);
    node_.recycle(ready_);
  }
  if (!context_.has_ended() && next_save_) begin_save();
  if (!context_.has_ended()) follow_changes();
  if (!context_.has_ended()) waits_.attempt_all();
  if (!context_.has_ended()) membership_.follow();
  arm();
}

/// Lets the services propose entries, and begins reads, if raft::Node is ready for them.
void Replica::lead() {
  if (peers_.fence().advance()) {
    peers_.introduce();
    report_.send();
  }
  const bool ready =
      node_.ready_to_serve() && !upgrades_.leave_unwritten_format() && clocks().is_settled();
  const bool waits = health_.disk().is_saving() || peers_.fence().delays_requests();
  for (services::Service* service : services_.all) {
    // While a save is running, queue the requests, so that the next entry contains all of them.
    ready && !waits ? service->propose() : service->hold_back();
  }
  if (ready && reads_.has_new_callers()) reads_.begin(now());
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
  wake();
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
  for (services::Service* service : services_.all) service->replaced(snapshot_id.index);
  node_.installed(now(), snapshot_id, state->configuration);
  on_settled();
}

void Replica::on_applied(const raft::Entry& entry, const services::Command* command) {
  const services::LogPosition log_position{entry.index, entry.term};
  verifier_.applied(position());
  if (command != nullptr && entry.payload.view().front() == fence::kServiceNumber) {
    peers_.fence().read_decisions();
  }
  ++counters_.entries_applied;
  answering_ = entry_latency_.applied(log_position, now());
  for (services::Service* service : services_.all) {
    const bool own = command != nullptr &&
                     services::StateMachines::owns(service->machine(), entry.payload.view());
    service->applied(log_position, own ? command : nullptr);
  }
  answering_.reset();
}

void Replica::on_settled() {
  reads_.serve(position().index);
  for (services::Service* service : services_.all) service->settled();
}

// --- Reactions to what a turn has changed --------------------------------------------------------

void Replica::follow_changes() {
  health_.disk().follow_checkpoints();
  if (peers_.fence().stop() != stop_) follow_fence();
  const std::pair configurations(node_.configuration().index,
                                 node_.committed_configuration().index);
  if (std::exchange(configurations_, configurations) != configurations) {
    peers_.configured();
    callbacks_.configured();
    report_.send();  // a new member needs our clock
  }
  if (node_.role() != role_ || node_.current_term() != role_term_ || node_.leader() != leader_) {
    count_term();
    role_ = node_.role();
    role_term_ = node_.current_term();
    leader_ = node_.leader();
    if (leads()) time_us();  // start the clock now, because the first command may come much later
    if (leader_) {
      for (services::Service* service : services_.all) service->leader_changed();
    }
    health_.leader_changed();
    leader_calls_.leader_changed();
    log_role();
    if (role_ != raft::Role::kLeader) {
      for (services::Service* service : services_.all) service->not_leading();
    }
  }
  if (role_ != raft::Role::kLeader) reads_.not_leading();
  leader_calls_.answer_searches();
}

void Replica::follow_fence() {
  stop_ = peers_.fence().stop();
  for (services::Service* service : services_.all) {
    const std::string why = why_closed_for(service->machine().number());
    if (!why.empty()) service->fenced(why);
  }
}

void Replica::log_role() const {
  std::vector<LogEvent::Field> fields{{"term", role_term_.value}};
  if (leader_) fields.push_back({"leader", leader_->node.value});
  const std::string_view name = leads()   ? "election_won"
                                : leader_ ? "leader_elected"
                                          : "leader_missing";
  const LogEvent event(name, std::move(fields));
  logger::info("{} in term {}, leader {}", to_string(role_), role_term_.value,
               leader_ ? std::to_string(leader_->node.value) : "unknown");
}

/// Call this before role_term_ is updated.
void Replica::count_term() {
  const raft::Role role = node_.role();
  const raft::Term term = node_.current_term();
  const bool stood = role == raft::Role::kCandidate || role == raft::Role::kLeader;
  if (stood && term != role_term_) ++counters_.candidacies;
  if (node_.leader() && term != led_term_) {
    led_term_ = term;
    ++counters_.leaders;
  }
  if (role != raft::Role::kLeader) round_trips_.forget_sent();
}

// --- Time ----------------------------------------------------------------------------------------

void Replica::on_alarm() {
  const raft::Time now = context_.now();
  health_.expire(now);  // first, so that a node with a hung disk does not campaign
  // A save that may never end must not keep a committed entry from being applied.
  if (health_.disk().hangs() || context_.disk.space().low) applier_.end_save();
  const bool led = leads();
  if (node_.next_deadline() <= now) node_.tick(now);
  if (led && !leads() && node_.left_for_disk() && !health_.disk().hangs()) {
    const LogEvent event("disk_silent");
    logger::warn(
        "a disk write has taken longer than --election-timeout, alone or with the slow ones before "
        "it, and another voter is much faster; giving up leadership");
  }
  ticked_at_ = now;
  for (services::Service* service : services_.all) service->tick(now);
  reads_.expire(now);
  leader_calls_.expire(now);
  waits_.expire(now);
  if (next_report_ <= now) report_to_members();
  report_.expire(now);
  verifier_.expire(now);
  wake();
}

void Replica::report_to_members() {
  health_.measure(next_report_);
  // Keep the beat. A timer that is set after each pause would miss pauses with the same period.
  const raft::Micros interval = peers_.report_interval();
  next_report_ = next_report_ + ((now() - next_report_) / interval + 1) * interval;
  peers_.fence().tick();
  peers_.introduce();
  report_.send();
  verifier_.compare_digests();
  leader_calls_.watch_majority();
  upgrades_.follow();
  peers_.probe_all();
}

void Replica::arm() {
  if (lifetime_.has_ended()) return;
  raft::Time when = std::min({node_.next_deadline(), next_report_, report_.next_deadline()});
  for (const services::Service* service : services_.all) {
    const auto deadline = service->next_deadline();
    if (!deadline) continue;
    when = std::min(when, *deadline > ticked_at_ ? *deadline : ticked_at_ + kTickAgain);
  }
  when = std::min(when, health_.next_deadline().value_or(when));
  when = std::min(when, leader_calls_.next_deadline().value_or(when));
  when = std::min(when, reads_.next_deadline().value_or(when));
  when = std::min(when, waits_.next_deadline().value_or(when));
  when = std::min(when, verifier_.next_deadline().value_or(when));
  context_.loop.set_alarm(when);
}

// --- Ending --------------------------------------------------------------------------------------

void Replica::end(End why, const std::string& message) {
  if (context_.has_ended()) return;
  life_ = services::Life::kEnded;
  applier_.stop();
  for (services::Service* service : services_.all) service->hold_back();
  if (callbacks_.ended) callbacks_.ended(why, message);
}

void Replica::shut_down(std::function<void()> done) {
  life_ = std::max(life_, services::Life::kStopping);
  for (services::Service* service : services_.all) service->stop();
  if (context_.has_ended()) return context_.loop.defer(std::move(done));
  node_.stop_campaigning();
  report_.send();  // the leader may be stopping too, and must choose another successor
  // After a handover, keep answering for a moment, because members that do not know the new leader
  // yet still send their requests here.
  const auto hand_over = [this]() -> std::optional<raft::Time> {
    if (!leads() || !node_.transfer_leadership(now(), std::nullopt)) return std::nullopt;
    logger::info("transferring leadership");
    wake();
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
