#include "replica/tickets/forwarder.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "net/wire/retry_rules.h"
#include "replica/tickets/reply_conversion.h"

namespace ticketd::replica {

using services::Reason;

namespace {

/// `run` is the combined answer to several identical requests. Returns one caller's share of it:
/// the answer to the requests [offset, offset + times).
ticket::Answer part_of(const ticket::Answer& run, std::uint32_t offset, std::uint32_t times) {
  const auto* done = std::get_if<ticket::Done>(&run);
  if (done == nullptr) return run;
  if (offset >= done->times) {
    return services::Refusal{Reason::kOverflow, std::string(ticket::kUsedUp)};
  }
  return ticket::Done{done->first + offset * done->count, done->count, done->replayed,
                      std::min(times, done->times - offset)};
}

/// Sends one change as a ChangeCall, which every release understands. `earlier` is the reply to the
/// previous attempt.
void send_alone(Replica& replica, const ticket::Request& request, raft::Micros timeout,
                const net::ErrorReply& earlier, ticket::AnswerDone done) {
  const bool may_be_done = earlier.code == Reason::kUnknown;
  replica.ask_leader(net::ChangeCall{request.kind, request.sequence, request.value, request.key, 0,
                                     request.highest},
                     timeout, [may_be_done, done = std::move(done)](const net::Reply& reply) {
                       if (!may_be_done || net::is_verdict(reply)) {
                         return done(part_of(to_answer(reply), 0, 1));
                       }
                       done(services::Unknown{std::get<net::ErrorReply>(reply).message});
                     });
}

}  // namespace

// --- Gathering -----------------------------------------------------------------------------------

/// Such a request needs a call of its own, because the leader refuses a call as a whole.
bool Forwarder::may_be_unsupported(const ticket::Request& request) const {
  return request.kind == ticket::Kind::kRemove ||
         replica_.log_format() < first_log_format(request.kind);
}

void Forwarder::add(ticket::Request request, raft::Micros timeout, ticket::AnswerDone done) {
  const bool goes_alone = may_be_unsupported(request);
  const std::uint32_t times = request.times;
  make_room(goes_alone ? ticket::kMaxGroup : times, timeout);
  append(std::move(request), {std::move(done), batch_.deadline, times}, times == 1);
  if (goes_alone || replica_.life() == services::Life::kEnded) send();
}

void Forwarder::add(std::vector<ticket::Request> requests, raft::Micros timeout,
                    ticket::GroupDone done) {
  const bool goes_alone = std::ranges::any_of(
      requests, [this](const ticket::Request& request) { return may_be_unsupported(request); });
  make_room(goes_alone ? ticket::kMaxGroup : ticket::count(requests), timeout);
  ticket::Waiters waiters = ticket::wait_for_group(requests, batch_.deadline, std::move(done));
  for (std::size_t i = 0; i < requests.size(); ++i) {
    append(std::move(requests[i]), std::move(waiters[i]), false);
  }
  if (goes_alone || replica_.life() == services::Life::kEnded) send();
}

/// Sends the current batch if the new requests do not fit into it, or have a different timeout.
/// This is a loop because send() may run callbacks immediately, and they may add more requests.
void Forwarder::make_room(std::size_t size, raft::Micros timeout) {
  while (batch_.size != 0 &&
         (batch_.size + size > ticket::kMaxGroup || batch_.timeout != timeout)) {
    send();
  }
  if (batch_.size != 0) return;
  batch_.timeout = timeout;
  batch_.deadline = replica_.now() + timeout;
  replica_.wake();
}

void Forwarder::append(ticket::Request request, ticket::Waiter waiter, bool is_single) {
  std::vector<ticket::Request>& requests = batch_.requests;
  batch_.size += request.times;
  std::uint32_t offset = 0;
  if (!requests.empty() && continues_run(requests.back(), request)) {
    offset = std::exchange(requests.back().times, requests.back().times + request.times);
  } else {
    requests.push_back(std::move(request));
  }
  batch_.callers.push_back(
      {std::move(waiter), static_cast<std::uint32_t>(requests.size() - 1), offset, is_single});
}

void Forwarder::send() {
  if (batch_.size == 0) return;
  const auto batch = std::make_shared<const Batch>(std::exchange(batch_, {}));
  const raft::Time now = std::min(replica_.now(), batch->deadline);
  replica_.ask_leader(net::ForwardCall{batch->requests}, batch->deadline - now,
                      [this, alive = lifetime_.token(), batch](const net::Reply& reply) {
                        answer(alive ? &replica_ : nullptr, *batch, reply);
                      });
}

// --- Answering -----------------------------------------------------------------------------------

void Forwarder::answer(Replica* replica, const Batch& batch, const net::Reply& reply) {
  if (const auto* error = std::get_if<net::ErrorReply>(&reply)) {
    for (const Caller& caller : batch.callers) {
      on_error(replica, batch.requests[caller.request], caller, *error);
    }
    return;
  }
  const std::vector<ticket::Answer> answers = to_answers(reply, batch.requests.size());
  for (const Caller& caller : batch.callers) {
    caller.waiter.done(part_of(answers[caller.request], caller.offset, caller.waiter.times));
  }
}

/// Handles a failed ForwardCall. Resends the request on its own in two cases: the leader is too old
/// to support ForwardCall, or the request has an idempotency key, which makes a retry safe.
void Forwarder::on_error(Replica* replica, const ticket::Request& request, const Caller& caller,
                         const net::ErrorReply& error) {
  const bool repeats =
      error.code == Reason::kRefused || (error.code == Reason::kUnknown && !request.key.empty());
  const raft::Time deadline = caller.waiter.deadline;
  const raft::Time now = repeats && caller.is_single && replica ? replica->now() : deadline;
  if (now >= deadline) return caller.waiter.done(to_answer(error));
  send_alone(*replica, request, deadline - now, error, caller.waiter.done);
}

}  // namespace ticketd::replica
