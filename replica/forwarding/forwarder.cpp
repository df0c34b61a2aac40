#include "replica/forwarding/forwarder.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "base/check.h"
#include "replica/forwarding/reply_conversion.h"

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

/// A leader that forbids removals refuses the whole call, so a removal needs a call of its own.
bool is_removal(const ticket::Request& request) { return request.kind == ticket::Kind::kRemove; }
bool has_key(const ticket::Request& request) { return !request.key.empty(); }

}  // namespace

// --- Gathering -----------------------------------------------------------------------------------

void Forwarder::add(ticket::Request request, raft::Micros timeout, ticket::AnswerDone done) {
  const bool goes_alone = is_removal(request);
  const std::uint32_t times = request.times;
  make_room(goes_alone ? ticket::kMaxGroup : times, {timeout, has_key(request)});
  append(std::move(request), {std::move(done), batch_.deadline, times});
  if (goes_alone || replica_.life() == services::Life::kEnded) send();
}

void Forwarder::add(std::vector<ticket::Request> requests, raft::Micros timeout,
                    ticket::GroupDone done) {
  const bool goes_alone = std::ranges::any_of(requests, is_removal);
  make_room(goes_alone ? ticket::kMaxGroup : ticket::count(requests),
            {timeout, std::ranges::all_of(requests, has_key)});
  ticket::Waiters waiters = ticket::wait_for_group(requests, batch_.deadline, std::move(done));
  for (std::size_t i = 0; i < requests.size(); ++i) {
    append(std::move(requests[i]), std::move(waiters[i]));
  }
  if (goes_alone || replica_.life() == services::Life::kEnded) send();
}

/// Sends the current batch if the new requests do not fit into it, or have different terms.
/// This is a loop because send() may run callbacks immediately, and they may add more requests.
void Forwarder::make_room(std::size_t size, Terms terms) {
  while (batch_.size != 0 && (batch_.size + size > ticket::kMaxGroup || batch_.terms != terms)) {
    send();
  }
  if (batch_.size != 0) return;
  batch_.terms = terms;
  batch_.deadline = replica_.now() + terms.timeout;
  replica_.schedule_turn();
}

void Forwarder::append(ticket::Request request, ticket::Waiter waiter) {
  std::vector<ticket::Request>& requests = batch_.requests;
  ENSURE_GT(request.times, 0);
  batch_.size += request.times;
  std::uint32_t offset = 0;
  if (!requests.empty() && continues_run(requests.back(), request)) {
    offset = std::exchange(requests.back().times, requests.back().times + request.times);
  } else {
    requests.push_back(std::move(request));
  }
  batch_.callers.push_back(
      {std::move(waiter), static_cast<std::uint32_t>(requests.size() - 1), offset});
}

void Forwarder::send() {
  if (batch_.size == 0) return;
  check_invariants();
  const auto batch = std::make_shared<const Batch>(std::exchange(batch_, {}));
  const raft::Time now = std::min(replica_.now(), batch->deadline);
  replica_.ask_leader(net::ForwardCall{batch->requests}, batch->deadline - now,
                      [batch](const net::Reply& reply) { answer(*batch, reply); });
}

/// Two callers with overlapping shares would get the same number, so every batch is checked before
/// it is sent.
void Forwarder::check_invariants() const {
  ENSURE_LE(batch_.size, ticket::kMaxGroup);
  auto caller = batch_.callers.begin();
  std::size_t size = 0;
  for (std::size_t i = 0; i < batch_.requests.size(); ++i) {
    const ticket::Request& run = batch_.requests[i];
    ENSURE_LE(run.times, ticket::kMaxTimes);
    ENSURE(has_key(run) || !batch_.terms.has_keys);
    std::uint32_t shared_out = 0;
    for (; caller != batch_.callers.end() && caller->request == i; ++caller) {
      ENSURE_EQ(caller->offset, shared_out);
      shared_out += caller->waiter.times;
    }
    ENSURE_EQ(shared_out, run.times);
    size += run.times;
  }
  ENSURE(caller == batch_.callers.end());
  ENSURE_EQ(size, batch_.size);
}

// --- Answering -----------------------------------------------------------------------------------

void Forwarder::answer(const Batch& batch, const net::Reply& reply) {
  const std::vector<ticket::Answer> answers = to_answers(reply, batch.requests.size());
  ENSURE_EQ(answers.size(), batch.requests.size());
  for (const Caller& caller : batch.callers) {
    caller.waiter.done(part_of(answers[caller.request], caller.offset, caller.waiter.times));
  }
}

}  // namespace ticketd::replica
