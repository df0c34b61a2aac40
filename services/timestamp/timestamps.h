// The timestamp service on one member.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/lifetime.h"
#include "services/service.h"
#include "services/timestamp/issuer.h"
#include "services/timestamp/request.h"
#include "services/timestamp/state_machine.h"

namespace ticketd::timestamp {

/// A member's part of the status. Absent until its cluster has issued a timestamp.
struct Report {
  std::uint64_t bound = 0;
  /// How far the next timestamp may be ahead of the clock, beyond the usual kLeadUs.
  std::uint64_t ahead_s = 0;

  /// Accepts untrusted bytes. Returns nullopt if they are empty or malformed.
  static std::optional<Report> decode(std::string_view bytes);
};

/// Decodes the leader's reply to a call for `count` timestamps, which is encode_number(count).
Answer answer_in(const services::LeaderReply& reply, std::uint64_t count);

/// Merges the requests that arrive in one turn of the event loop, asks the leader's Issuer for one
/// range, and divides that among them. The leader's own clients take the same path. Use only on the
/// event loop's thread.
class Timestamps final : public services::Service, public Api {
 public:
  void take(const Request& request, Done done) override;
  /// Counts the timestamps that this member has issued as the leader.
  std::uint64_t issued() const { return issuer_->issued(); }

  const services::StateMachine& machine() const override { return machine_; }
  void start(services::Host& host) override;
  bool serve(std::string_view request, raft::Micros timeout,
             std::function<void(services::LeaderReply)> reply) override;
  services::Wakeup run(const services::Turn& turn) override;
  void applied(services::LogPosition place, const services::Command& command) override;
  void replaced(raft::Index /*index*/) override { issuer_->replaced(); }
  void fenced(const std::string& why) override { issuer_->forget({services::Reason::kBusy, why}); }
  bool is_idle() const override { return batches_.empty() && issuer_->holds_nothing(); }
  void close() override;

  services::RequestCounts request_counts() const override { return {0, waiting_}; }
  void write_metrics(metrics::Page& page) const override;
  std::string status() const override;
  void check_invariants() const override;
  bool holds_nothing() const override {
    return batches_.empty() && sent_ == 0 && waiting_ == 0 && issuer_->holds_nothing();
  }

 private:
  static constexpr std::size_t kWaitingMax = 65'536;

  struct Caller {
    Request request;
    Done done;
  };
  /// The callers that share a call to the leader.
  struct Batch {
    std::vector<Caller> callers;
    /// At most kCountMax.
    std::uint64_t count = 0;
    raft::Time deadline;
    std::optional<Answer> answer{};
  };

  void send_batches();
  void answer_batches();
  void divide(const Batch& batch, const Answer& answer);
  Report report() const;

  const StateMachine machine_{};
  services::Host* host_ = nullptr;
  std::optional<Issuer> issuer_;
  /// In order of arrival. The first `sent_` of them have been sent.
  std::deque<Batch> batches_;
  std::size_t sent_ = 0;
  /// The number of the call for the first batch. The others follow, and earlier calls are void.
  std::uint64_t first_call_ = 0;
  /// The last timestamp that a caller at this member has received.
  std::uint64_t last_given_ = 0;
  std::size_t waiting_ = 0;
  Lifetime lifetime_;
};

}  // namespace ticketd::timestamp
