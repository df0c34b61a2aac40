#include "cli/lock/lock_client.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/times.h"
#include "cli/rpc/attempts.h"
#include "replica/members/lineage.h"
#include "services/lock/encoding.h"

namespace ticketd::cli {
namespace {

/// Pause after each round of failed attempts at all members.
constexpr std::chrono::milliseconds kBetweenRounds{50};

lock::Answer lock_answer(const net::Outcome& called) {
  if (called.may_be_done) return services::Unknown{called.reply.error().message};
  lock::Answer answer = services::decode_answer(service_answer(called.reply), lock::kOutcomeCodec);
  const auto* outcome = std::get_if<lock::Outcome>(&answer);
  if (outcome == nullptr || outcome->locks.size() == 1) return answer;
  return services::Unknown{"unexpected reply from the leader; check that it runs the same version"};
}

}  // namespace

LockClient::LockClient(std::vector<std::string> members, net::Security security,
                       BootClock::duration patience)
    : members_(std::move(members)),
      security_(std::move(security)),
      patience_min_(patience),
      patience_(patience),
      // A token may lack the permission to list the members, and the server counts each such
      // attempt as a denied request. So with a token, ask only if we know just one member.
      learns_members_(security_.token.empty() || members_.size() == 1) {}

Result<LockClient::Answer> LockClient::ask(const lock::Request& request,
                                           BootClock::time_point deadline, const Pause& pause,
                                           std::optional<services::Effect> effect) {
  const BootClock::duration patience_max = std::max(patience_min_, deadline - BootClock::now());
  const auto wait_longer = [&] { patience_ = std::min(2 * patience_, patience_max); };
  BootClock::time_point sent;
  Result<net::Reply> reply = Error{};
  bool was_stale = false;
  const auto attempt = [&]() -> lock::Answer {
    const bool is_kept = connection_.is_open_to(members_[current_]);
    sent = BootClock::now();
    const auto timeout_us = static_cast<std::uint64_t>(patience_ / std::chrono::microseconds(1));
    const net::Outcome called =
        call(net::ServiceCall{lock::kServiceNumber, lock::encode(request), timeout_us}, deadline);
    const BootClock::duration taken = BootClock::now() - sent;
    reply = called.reply;
    was_stale = is_kept && !reply && taken < patience_ / 2;
    if (std::max(barred_calls_, foreign_calls_) >= members_.size()) {
      return services::Refusal{services::Reason::kRefused, reply.error().message};
    }
    lock::Answer answer = lock_answer(called);
    if (std::holds_alternative<lock::Outcome>(answer))
      patience_ = std::max(patience_min_, 2 * taken);
    if (std::holds_alternative<services::Unknown>(answer) && taken >= patience_ / 2) wait_longer();
    return answer;
  };
  // The error to report. A member's refusal is preferred to a connection error, because it is more
  // informative.
  std::string reason;
  bool is_from_member = false;
  std::size_t failures = 0;
  const auto turn_to_next_member = [&](const Error& last) {
    const auto* error = reply ? std::get_if<net::ErrorReply>(&*reply) : nullptr;
    const bool is_redirect = error != nullptr && !error->leader_peer_address.empty();
    const bool is_cut_short = !reason.empty() && BootClock::now() >= deadline;
    const bool is_refusal = (reply && !is_redirect) || barred_calls_ + foreign_calls_ > 0;
    if (!is_cut_short && (is_refusal || !is_from_member)) {
      reason = error != nullptr ? error_text(*error) : last.message;
      is_from_member = is_refusal;
    }
    // A kept connection that broke costs no attempt. After a signal, a release has only one.
    if (was_stale) return BootClock::now() < deadline;
    current_ =
        is_redirect ? position_of(error->leader_peer_address) : (current_ + 1) % members_.size();
    const bool ends_round = ++failures % members_.size() == 0;
    return pause(kBetweenRounds * (ends_round ? 1 : 0)) && BootClock::now() < deadline;
  };

  auto [outcome, was_unanswered, is_final] =
      repeat<lock::Outcome>(effect.value_or(effect_of(request)), attempt, turn_to_next_member);
  was_unanswered_ = was_unanswered;
  is_rejected_ = is_final;
  may_have_acted_ = may_have_acted_ || outcome || was_unanswered;
  if (outcome) return Answer{outcome->verdict, std::move(outcome->locks.front()), sent};
  if (is_final) return outcome.error();
  wait_longer();
  return Error{"no leader accepted the request in time; last: " + reason};
}

void LockClient::learn_members() {
  if (!learns_members_ || learned_from_ == current_) return;
  const Result<net::Reply> reply = call(net::StatusCall{}, BootClock::now() + patience_ / 2).reply;
  learns_members_ = !is_forbidden(reply);
  const auto* status = reply ? std::get_if<net::StatusReply>(&*reply) : nullptr;
  if (status == nullptr) return;
  learned_from_ = current_;
  for (const net::MemberView& view : status->members) position_of(view.member.addresses.peer);
}

net::Outcome LockClient::call(const net::Call& call, BootClock::time_point deadline) {
  const BootClock::duration left = deadline - BootClock::now();
  const net::Clock::time_point now = net::Clock::now();
  // Give each step of the handshake only half of the timeout. It needs no disk access, so a slow
  // handshake probably means a hung node.
  net::Outcome outcome =
      connection_.ask(members_[current_], call, cluster_id_, now + std::min(left, patience_ / 2),
                      now + std::min(left, patience_), security_, now + left);
  if (!cluster_id_) cluster_id_ = outcome.cluster_id;
  const bool is_foreign = outcome.cluster_id && outcome.cluster_id != cluster_id_;
  if (is_foreign && replica::have_same_origin(*outcome.cluster_id, *cluster_id_)) {
    // A holder cannot be misled, because a recovered cluster never renews an older number.
    cluster_id_ = outcome.cluster_id;
    learned_from_.reset();
    return this->call(call, deadline);
  }
  foreign_calls_ = is_foreign ? foreign_calls_ + 1 : 0;
  barred_calls_ = outcome.barred ? barred_calls_ + 1 : 0;
  was_barred_ = was_barred_ || outcome.barred;
  return outcome;
}

std::size_t LockClient::position_of(const std::string& address) {
  const auto at = static_cast<std::size_t>(std::ranges::find(members_, address) - members_.begin());
  if (at == members_.size()) members_.push_back(address);
  return at;
}

std::string holder_text(const lock::View& view) {
  if (!view.is_held()) return escaped(view.name) + " is free now";
  return formatted("{} is held by {} since {}{}", escaped(view.name), escaped(view.owner),
                   utc(view.since_ms / 1'000), view.text.empty() ? "" : ": " + escaped(view.text));
}

}  // namespace ticketd::cli
