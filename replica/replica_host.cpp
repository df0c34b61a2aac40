// The functions of Replica that its services, front ends and other members call.

#include <algorithm>
#include <type_traits>
#include <utility>

#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/format.h"
#include "net/wire/retry_rules.h"
#include "replica/forwarding/reply_conversion.h"
#include "replica/health/space.h"
#include "replica/members/founding.h"
#include "replica/replica.h"
#include "services/limits.h"
#include "services/series/encoding.h"
#include "services/verdict.h"

namespace ticketd::replica {

using services::Reason;

namespace {

/// Returns an error message if this node lacks entries that it has acknowledged to the leader. That
/// happens if the node runs on an old copy of its data, or if a second instance of it is running.
/// The cluster may depend on the missing entries, so the caller must not pass the leader's message
/// to raft::Node.
std::string stale_data(const raft::Node& node, const raft::Envelope& envelope) {
  const auto* heartbeat = std::get_if<raft::HeartbeatRequest>(&envelope.message);
  if (heartbeat == nullptr || envelope.to != node.self() || envelope.from == node.self() ||
      heartbeat->term < node.current_term() || heartbeat->commit_index <= node.last_index()) {
    return {};
  }
  return formatted(
      "this node has acknowledged the log up to index {}, but its data directory ends at index {}: "
      "the directory is an old copy, another process is running on a copy of it, or the disk lost "
      "data that was flushed",
      heartbeat->commit_index.value, node.last_index().value);
}

/// Returns true if the leader's message shows that it lacks entries that this node has committed.
/// Raft rules that out, unless a majority of the disks has gone back in time.
bool leader_lost_entries(const raft::Node& node, const raft::Envelope& envelope) {
  if (envelope.to != node.self() || term_of(envelope.message) < node.current_term()) return false;
  if (const auto* snapshot = std::get_if<raft::SnapshotRequest>(&envelope.message)) {
    const raft::SnapshotId id = snapshot->chunk.snapshot_id;
    return !node.fits_committed(id.index, id.term);
  }
  const auto* append = std::get_if<raft::AppendRequest>(&envelope.message);
  if (append == nullptr) return false;
  // No log has such an entry, so the message says nothing about the leader's.
  if ((append->prev_log_index.value == 0) != (append->prev_log_term.value == 0)) return false;
  return !node.fits_committed(append->prev_log_index, append->prev_log_term) ||
         std::ranges::any_of(append->entries, [&node](const raft::Entry& entry) {
           return entry.index <= node.commit_index() &&
                  !node.fits_committed(entry.index, entry.term);
         });
}

/// Wraps `done` so that `watch` times the disk read until it has completed. This lets a leader
/// notice a hung disk even if its clients only read. A sole voter skips this, because no other node
/// could take over.
std::function<void()> timed(const Context& context, DiskWatch& watch, std::function<void()> done) {
  if (context.members().voter_count() == 1) return done;
  return [&watch, began = watch.begin_read(), done = std::move(done)] {
    watch.end_read(began);
    done();
  };
}

}  // namespace

// --- The log -------------------------------------------------------------------------------------

std::uint64_t Replica::time_us() {
  if (!leads()) return position().time_us;  // only a leader advances the time
  const raft::Time now = context_.now();
  // The first call in a term may come before the entries of earlier leaders are applied. Those
  // entries may have later timestamps, so restart the clock if it is behind the applied state.
  if (lead_term_ != node_.current_term() ||
      lead_time_us_ + (now - lead_began_) < position().time_us) {
    lead_term_ = node_.current_term();
    lead_began_ = now;
    lead_time_us_ = position().time_us;
  }
  return lead_time_us_ + (now - lead_began_);
}

/// The entry that founds a cluster is never replaced, so its format holds before it is committed.
raft::LogFormat Replica::log_format() const {
  const bool is_founding_entry = node_.configuration().index == raft::Index(1);
  return (is_founding_entry ? context_.members() : context_.committed_members()).log_format();
}

/// Uses the newest configuration even if it is uncommitted, because this node may not know a
/// committed one yet. That is safe: a command cannot be committed before the configuration entry
/// that opens the cluster for requests.
std::string Replica::why_closed() const {
  if (peers_.fence().stop() == fence::Stop::kEverything) return peers_.fence().why_fenced();
  return ticketd::replica::why_closed(
      context_.members(), [this](raft::MemberId member) { return peers_.is_present(member); });
}

std::string Replica::why_closed_for(std::uint8_t service) const {
  const bool is_stopped =
      service == series::kServiceNumber && peers_.fence().stop() == fence::Stop::kSeries;
  return is_stopped ? peers_.fence().why_fenced() : why_closed();
}

void Replica::wake(std::uint8_t service) {
  ENSURE(agenda_.wake(service) != nullptr);
  schedule_turn();
}

Result<services::LogPosition> Replica::propose(std::string command) {
  const auto service = static_cast<std::uint8_t>(command.front());
  const auto refused = [this, service](std::string why) {
    agenda_.hold_back(service);
    return Error{std::move(why)};
  };
  if (std::string closed = why_closed_for(service); !closed.empty()) return refused(closed);
  if (std::string old = upgrades_.why_unwritable(); !old.empty()) return refused(old);
  const raft::Time now = context_.now();
  const auto proposed = node_.propose(now, std::move(command));
  if (!proposed) return refused(to_string(proposed.error()));
  const services::LogPosition log_position{proposed->index, proposed->term};
  entry_latency_.proposed(log_position, now);
  return log_position;
}

void Replica::announce(raft::Index index) {
  node_.announce(index);
  schedule_turn();
}

void Replica::confirm_read(std::function<void(bool confirmed)> done) {
  if (!leads() || context_.has_ended()) return done(false);
  reads_.add(context_.now() + timeout(), std::move(done));
  if (!is_running_services_) schedule_turn();  // otherwise the read begins in this turn
}

void Replica::cache(std::vector<std::string> keys, std::function<void()> done) {
  context_.disk.prefetch(std::move(keys),
                         lifetime_.guard(timed(context_, health_.disk(), std::move(done))));
}

void Replica::cache(services::Range range, std::function<void()> done) {
  context_.disk.prefetch(std::move(range),
                         lifetime_.guard(timed(context_, health_.disk(), std::move(done))));
}

/// A voter that is low on space counts as dead: the cluster stops only if it needs that voter.
std::string Replica::lack_of_space() {
  std::string lack = any_lack_of_space(context_, peers_);
  if (!lack.empty() && majority_has_space(context_, peers_)) lack.clear();
  return lack;
}

// --- Requests to the leader ----------------------------------------------------------------------

void Replica::ask_leader(net::Call call, raft::Micros timeout, net::Responder done) {
  const bool idempotent = net::is_idempotent(call);
  leader_calls_.ask(std::move(call), timeout, idempotent, std::move(done));
}

/// The leader answers a read of sequences with its applied index.
void Replica::catch_up(raft::Micros timeout, std::function<void(bool is_current)> done) {
  const auto answered = [this, exists = lifetime_.token(), deadline = now() + timeout,
                         done = std::move(done)](const net::Reply& reply) {
    const ticket::QueryAnswer answer = to_query_answer(reply);
    const auto* result = std::get_if<ticket::QueryResult>(&answer);
    if (!exists || result == nullptr) return done(false);
    const auto attempt = [this, done, index = raft::Index(result->applied_index)] {
      if (position().index < index) return false;
      done(true);
      return true;
    };
    if (attempt() || waits_.refuse([&done](const net::Reply& /*busy*/) { done(false); })) return;
    waits_.add(attempt, deadline - std::min(deadline, now()), [done] { done(false); });
  };
  ask_leader(net::QueryCall{ticket::Lookup{{""}}, false, 0}, timeout, answered);
}

void Replica::ask_leader(const services::StateMachine& machine, std::string request,
                         raft::Micros timeout, bool idempotent,
                         std::function<void(services::LeaderReply)> done) {
  const auto answered = [done = std::move(done)](const net::Reply& reply) {
    if (const auto* answer = std::get_if<net::ServiceReply>(&reply)) return done(answer->reply);
    const auto* error = std::get_if<net::ErrorReply>(&reply);
    if (error == nullptr || error->code == Reason::kUnknown) {
      return done(services::Unknown{"the leader did not answer in time"});
    }
    if (error->code == Reason::kBusy) return done(services::Refusal{Reason::kBusy, error->message});
    if (error->code == Reason::kRefused) {  // the leader's release does not know this request
      return done(services::Refusal{Reason::kBusy, std::string(services::kNeedsNewerFormat)});
    }
    done(services::Refusal{Reason::kNoLeader, "no leader accepted the request in time"});
  };
  leader_calls_.ask(net::ServiceCall{machine.number(), std::move(request)}, timeout, idempotent,
                    answered);
}

// --- Events from the transport -------------------------------------------------------------------

void Replica::on_message(raft::Envelope envelope) {
  if (context_.has_ended() || ignores(envelope.from)) return;
  if (std::holds_alternative<raft::VoteRequest>(envelope.message) &&
      !peers_.fence().may_vote_for(envelope.from)) {
    return;
  }
  if (applier_.stage() != Applier::Stage::kInstalling) {
    const std::string fault = stale_data(node_, envelope);
    if (!fault.empty()) return end(End::kOldCopy, fault);
    if (leader_lost_entries(node_, envelope)) {
      return end(
          End::kLeaderLostEntries,
          formatted(
              "the leader, node {}, lacks entries that this node has committed (up to index {})",
              envelope.from.node.value, node_.commit_index().value));
    }
  }
  const raft::Time now = context_.now();
  round_trips_.heard(envelope, now);
  node_.step(now, envelope);
  schedule_turn();
}

void Replica::on_status(raft::MemberId from, const net::MemberStatus& status) {
  if (context_.has_ended()) return;
  upgrades_.warn_of_old_program(from, status);
  peers_.reported(from, status);
  health_.reported(from, status);
  leader_calls_.watch_majority();
  verifier_.compare_digests();
  wake_watchers();
}

void Replica::on_receiving(raft::MemberId peer, std::size_t bytes) {
  if (context_.has_ended() || ignores(peer)) return;
  peers_.receiving(peer);
  health_.links().receiving(peer, bytes);
  node_.receiving(now(), peer);
  schedule_turn();
}

void Replica::on_refused(raft::MemberId peer, const net::Refused& refused) {
  if (context_.has_ended()) return;
  peers_.refused(peer, refused);
  wake_watchers();
}

void Replica::on_unreachable(raft::MemberId peer) {
  if (context_.has_ended()) return;
  peers_.unreachable(peer);
  node_.unreachable(now(), peer);
  wake_watchers();
}

void Replica::on_answers_lost(raft::MemberId peer) {
  if (context_.has_ended()) return;
  node_.unreachable(now(), peer);
  wake_watchers();
}

void Replica::on_suspected(raft::MemberId peer) {
  if (context_.has_ended()) return;
  node_.suspect(now(), peer);
  wake_watchers();
}

void Replica::on_disconnected(raft::MemberId peer) {
  if (context_.has_ended()) return;
  const LogEvent event("member_lost", {{"peer", peer.node.value}});
  logger::info("lost all connections to member {}", peer.node.value);
  node_.disconnected(now(), peer);
  wake_watchers();
}

// --- Requests ------------------------------------------------------------------------------------

void Replica::on_request(net::Call call, net::Responder respond) {
  if (context_.has_ended()) return respond(error(Reason::kNoLeader, "this node is shutting down"));
  serve(call, std::move(respond));
  schedule_turn();
}

void Replica::serve(const net::Call& call, net::Responder respond) {
  std::visit(
      [&](const auto& typed) {
        using Typed = std::decay_t<decltype(typed)>;
        constexpr bool kIsOther =
            std::is_same_v<Typed, net::ChangeCall> || std::is_same_v<Typed, net::ForwardCall> ||
            std::is_same_v<Typed, net::QueryCall> || std::is_same_v<Typed, net::BackupCall>;
        if constexpr (kIsOther) {
          callbacks_.other_call(call, std::move(respond));
        } else if constexpr (std::is_same_v<Typed, net::UpgradeCall>) {
          upgrades_.answer(typed, respond);
        } else if constexpr (requires { membership_.answer(typed, respond); }) {
          membership_.answer(typed, std::move(respond));
        } else {
          answer(typed, std::move(respond));
        }
      },
      call);
}

void Replica::answer(const net::ServiceCall& call, const net::Responder& respond) {
  if (call.service == LinkTrial::kService) health_.trial().join();
  if (auto refusal = not_leading()) return respond(*refusal);
  if (call.service == fence::kServiceNumber) return commit_for_keep(call.request, respond);
  const auto reply = [respond](services::LeaderReply answer) {
    if (std::holds_alternative<services::Refusal>(answer)) {
      return respond(error(Reason::kNoLeader, "leadership was lost; nothing was done"));
    }
    if (std::holds_alternative<services::Unknown>(answer)) {
      return respond(error(Reason::kUnknown, "leadership was lost before the call completed"));
    }
    auto& bytes = std::get<std::string>(answer);
    ENSURE_LE(bytes.size(), services::kMaxCallBytes);
    respond(net::ServiceReply{std::move(bytes)});
  };
  const raft::Micros timeout = std::min<raft::Micros>(call.timeout_us, this->timeout());
  for (services::Service* service : services_.all) {
    if (service->machine().number() != call.service) continue;
    if (service->serve(call.request, timeout, reply)) return;
  }
  respond(error(Reason::kRefused,
                formatted("this ticketd has no service {} that accepts calls", call.service)));
}

/// The only way into the log of a fenced cluster. The caller is replica::Keep, or a member that
/// shares its old addresses. Those change no number, so they need no fence.
void Replica::commit_for_keep(const std::string& command, const net::Responder& respond) {
  const fence::Decisions decisions = fence::decode_command(command).value_or(fence::Decisions{});
  const bool has_addresses = !decisions.old_addresses.all.empty();
  if (has_addresses && log_format() < raft::kOldAddressesSince) {
    return respond(error(Reason::kRefused, std::string(services::kNeedsNewerFormat)));
  }
  if (!decisions.has_only_addresses() && peers_.fence().stop() == fence::Stop::kNothing) {
    return respond(error(Reason::kRefused, "this cluster is not fenced"));
  }
  if (const auto decoded = machines_.decode(command); !decoded) {
    return respond(error(Reason::kRefused, decoded.error().message));
  }
  if (std::string old = upgrades_.why_unwritable(); !old.empty()) {
    return respond(error(Reason::kBusy, std::move(old)));
  }
  if (waits_.refuse(respond)) return;
  const auto proposed = node_.propose(now(), command);
  if (!proposed) return respond(leader_calls_.refusal(proposed.error(), context_.self().node));
  const auto is_own_entry = [this, term = proposed->term] { return node_.current_term() == term; };
  waits_.confirm(proposed->index, is_own_entry, "", "the entry", request_timeout(), respond);
}

void Replica::answer(const net::StatusCall&, const net::Responder& respond) {
  respond(report_.status());
}

void Replica::answer(const net::OverviewCall&, const net::Responder& respond) {
  if (auto refusal = not_leading()) return respond(*refusal);
  respond(net::OverviewReply{report_.status(), report_.traffic().steps()});
}

void Replica::make_snapshot(net::Responder respond) {
  if (context_.has_ended()) return respond(error(Reason::kNoLeader, "this node is shutting down"));
  if (waits_.refuse(respond)) return;
  const auto done = waits_.answer_in_time(std::move(respond), options_.request_timeout,
                                          "the snapshot is not finished yet");
  context_.disk.make_snapshot(lifetime_.guard([done](const Result<bool>& made) {
    if (!made) {
      done(error(Reason::kRefused, "cannot make a snapshot: " + made.error().message));
    } else if (!*made) {
      done(error(Reason::kRefused, "nothing new to snapshot"));
    } else {
      done(net::DoneReply{"a snapshot was made"});
    }
  }));
}

}  // namespace ticketd::replica
