#include "services/timestamp/timestamps.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/metrics/page.h"
#include "base/text/format.h"
#include "services/call_encoding.h"
#include "services/fields.h"

namespace ticketd::timestamp {

void fields(auto& io, services::Is<Report> auto& report) {
  io.number(report.bound);
  io.number(report.ahead_s);
}

namespace {

using services::Reason;
using services::Refusal;

constexpr services::Codec<std::uint64_t> kNumberCodec{encode_number, decode_number};

Refusal behind(std::uint64_t first) {
  return {Reason::kSequenceBehind,
          formatted("the timestamps are behind your application: the next one, {}, is not above "
                    "your highest. Check that this is the right cluster, and that the clocks of "
                    "its nodes are right. If they are, your highest is from the future: wait until "
                    "then, because timestamps cannot be moved",
                    first)};
}

}  // namespace

Answer answer_in(const services::LeaderReply& reply, std::uint64_t count) {
  const auto answer = services::decode_answer(reply, kNumberCodec);
  if (const auto* first = std::get_if<std::uint64_t>(&answer)) return Taken{*first, count};
  if (const auto* refusal = std::get_if<Refusal>(&answer)) return *refusal;
  return Refusal{Reason::kNoLeader, std::get<services::Unknown>(answer).message};
}

// --- At any member -------------------------------------------------------------------------------

void Timestamps::take(const Request& request, Done done) {
  ENSURE(request.count >= 1 && request.count <= kCountMax);
  if (host_->life() == services::Life::kEnded) {
    return done(Refusal{Reason::kNoLeader, "this node is shutting down"});
  }
  if (waiting_ >= kWaitingMax) {
    return done(Refusal{Reason::kBusy, "too many pending requests; try again"});
  }
  if (batches_.size() == sent_ || batches_.back().count + request.count > kCountMax) {
    batches_.push_back({.callers = {}, .deadline = host_->now() + host_->timeout()});
    host_->wake(kServiceNumber);
  }
  batches_.back().callers.push_back({request, std::move(done)});
  batches_.back().count += request.count;
  ++waiting_;
}

void Timestamps::send_batches() {
  while (sent_ < batches_.size()) {
    const Batch& batch = batches_[sent_];
    const auto replied = [this, call = first_call_ + sent_++](const services::LeaderReply& reply) {
      if (call < first_call_) return;
      Batch& asked = batches_[call - first_call_];
      asked.answer = answer_in(reply, asked.count);
      answer_batches();
    };
    const raft::Micros left = batch.deadline - std::min(batch.deadline, host_->now());
    host_->ask_leader(machine_, encode_number(batch.count), left, true, lifetime_.guard(replied));
  }
}

void Timestamps::answer_batches() {
  while (!batches_.empty() && batches_.front().answer) {
    const auto* taken = std::get_if<Taken>(&*batches_.front().answer);
    if (taken != nullptr && taken->first <= last_given_) {
      // This call has overtaken an earlier one that was repeated. A pipeline needs them in order.
      first_call_ += std::exchange(sent_, 0);
      for (Batch& batch : batches_) batch.answer.reset();
      return host_->wake(kServiceNumber);
    }
    if (taken != nullptr) last_given_ = taken->last();
    const Batch batch = std::move(batches_.front());
    batches_.pop_front();
    --sent_;
    ++first_call_;
    divide(batch, *batch.answer);
  }
}

void Timestamps::divide(const Batch& batch, const Answer& answer) {
  waiting_ -= batch.callers.size();
  const auto* taken = std::get_if<Taken>(&answer);
  std::uint64_t next = taken != nullptr ? taken->first : 0;
  for (const auto& [request, done] : batch.callers) {
    if (taken == nullptr) {
      done(answer);
    } else if (next <= request.highest) {
      done(behind(next));
    } else {
      done(Taken{next, request.count});
    }
    next += request.count;
  }
}

// --- At the leader -------------------------------------------------------------------------------

bool Timestamps::serve(std::string_view request, raft::Micros timeout,
                       std::function<void(services::LeaderReply)> reply) {
  const std::optional<std::uint64_t> count = decode_number(request);
  if (!count || *count > kCountMax) return false;
  issuer_->take(*count, timeout, [reply = std::move(reply)](const auto& answer) {
    reply(services::encode_answer(answer, kNumberCodec));
  });
  return true;
}

// --- Events --------------------------------------------------------------------------------------

void Timestamps::start(services::Host& host) {
  host_ = &host;
  issuer_.emplace(host);
}

/// Only the bound needs an entry, so requests go on while the disk is busy.
services::Wakeup Timestamps::run(const services::Turn& turn) {
  send_batches();
  issuer_->answer_due();
  if (turn.may_propose) issuer_->lead();
  return services::Wakeup().by(issuer_->next_deadline());
}

void Timestamps::applied(services::LogPosition /*place*/, const services::Command& command) {
  issuer_->applied(static_cast<const Raise&>(command));
}

void Timestamps::close() {
  lifetime_.end();
  const Refusal refusal{Reason::kNoLeader, "this node is shutting down"};
  issuer_->forget(refusal);
  sent_ = 0;
  for (const Batch& batch : std::exchange(batches_, {})) divide(batch, refusal);
}

// --- Views ---------------------------------------------------------------------------------------

Report Timestamps::report() const {
  const std::uint64_t bound = issuer_->bound();
  return {bound, (bound - std::min(bound, host_->clock_us() + kLeadUs)) / 1'000'000};
}

std::optional<Report> Report::decode(std::string_view bytes) {
  return services::decoded<Report>(bytes);
}

std::string Timestamps::status() const {
  return issuer_->bound() == 0 ? "" : services::encoded(report());
}

void Timestamps::write_metrics(metrics::Page& page) const {
  page.only("ticketd_timestamps_issued_total", metrics::Kind::kCounter,
            "Timestamps that this node has issued as the leader.", issuer_->issued());
  page.only("ticketd_timestamps_ahead_seconds", metrics::Kind::kGauge,
            "How far timestamps are ahead of the cluster's clock, beyond the usual 2 seconds.",
            report().ahead_s);
}

void Timestamps::check_invariants() const {
  issuer_->check_invariants();
  ENSURE_LE(sent_, batches_.size());
  ENSURE_LE(waiting_, kWaitingMax);
}

}  // namespace ticketd::timestamp
