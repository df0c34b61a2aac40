// The ticket service on one member of the cluster.
//
// A services::Proposer writes changes to the log, after a BatchBuilder has merged them. The class
// Queries answers reads, which need no log entry.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/behind_watch.h"
#include "services/service.h"
#include "services/ticket/batching.h"
#include "services/ticket/command.h"
#include "services/ticket/queries.h"
#include "services/ticket/request.h"
#include "services/ticket/state_machine.h"

namespace ticketd::ticket {

struct IssuerOptions {
  /// Limits for idempotency keys. They apply only while this member is the leader.
  KeyLimits key_limits;
  /// Allows clients to delete sequences.
  bool allow_delete = false;
  /// Returns the number of milliseconds since 1970.
  std::function<std::uint64_t()> wall_clock_ms = [] { return std::uint64_t{0}; };
};

/// The ticket service: issues consecutive numbers from named sequences.
///
/// change() queues a request on the leader. When the next log entry can be written, all queued
/// requests go into it together (group commit), and they are answered when it has been applied. A
/// request whose entry is not confirmed in time is answered with Unknown. Reads go through
/// queries() and write no entry.
///
/// Owned by replica::Services. Front ends use it through ticket::Api, which also finds the
/// leader and forwards requests. Use only on the event loop's thread.
class Issuer final : public Proposer {
 public:
  explicit Issuer(IssuerOptions options) : options_(std::move(options)) {}

  // --- Requests, at the leader -------------------------------------------------------------------
  void change(raft::Time now, Request&& request, raft::Micros timeout, AnswerDone done);
  /// Carries out the requests in order, in one entry, without requests of other clients in between.
  void change(raft::Time now, std::vector<Request>&& requests, raft::Micros timeout,
              GroupDone done);
  /// Returns the object that answers reads. Available on followers as well as on the leader.
  Queries& queries() { return *queries_; }
  /// Changes the limits that this member writes into new entries while it leads.
  void set_key_limits(const KeyLimits& limits) { options_.key_limits = limits; }
  /// Number of tickets in the entries that this member has applied since it started.
  std::uint64_t numbers_applied() const { return numbers_applied_; }
  Counters counters() const { return counters_of(host().state().position()); }

  // --- services::Service -------------------------------------------------------------------------
  const services::StateMachine& machine() const override { return machine_; }
  void start(services::Host& host) override;
  services::Wakeup run(const services::Turn& turn) override;
  void replaced(raft::Index index) override;
  void stop() override { queries_->refuse_awaiting(); }
  void close() override;
  /// Handles only imports (services/ticket/import.h). All other ticket requests have their own
  /// message types.
  bool serve(std::string_view request, raft::Micros timeout,
             std::function<void(services::LeaderReply)> reply) override;
  void write_metrics(metrics::Page& page) const override;
  /// Returns the encoded Troubles.
  std::string status() const override;
  void check_invariants() const override;
  bool holds_nothing() const override {
    return Proposer::holds_nothing() && queries_->holds_nothing();
  }

 private:
  Entry make_entry(Group& group, std::uint64_t time_us) override;
  void on_applied(services::LogPosition place, const services::Command& command) override;
  std::optional<Refusal> refusal_of(std::span<const Request> requests);
  void note_applied(const BatchCommand& batch);
  void watch_refusals(const BatchCommand& applied);
  void watch_keys(const BatchCommand& applied);
  std::uint64_t wall_clock_s() const { return options_.wall_clock_ms() / 1'000; }

  IssuerOptions options_;
  const StateMachine machine_;
  BatchBuilder builder_;
  std::optional<Queries> queries_;
  /// True if a request was queued since the last run(). The cluster was open then and had free
  /// space, so the requests that arrive before the next one skip these two checks.
  bool has_queued_ = false;
  /// Totals of the entries that this member has applied since it started. numbers_issued_ includes
  /// only entries that were applied while this member was the leader.
  std::uint64_t numbers_issued_ = 0;
  std::uint64_t numbers_applied_ = 0;
  services::BehindWatch behind_{"sequence_behind", "sequence"};
  /// Replicated time at which a full table of idempotency keys has room again.
  std::uint64_t keys_full_until_us_ = 0;
};

}  // namespace ticketd::ticket
