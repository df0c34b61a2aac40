#include "net/client.h"

#include <algorithm>
#include <optional>
#include <thread>
#include <utility>

#include "base/text/format.h"
#include "net/clock.h"
#include "net/exchange.h"
#include "net/wire/retry_rules.h"

namespace ticketd::net {

namespace {

/// Pause before asking all members again while there is no leader.
constexpr std::chrono::milliseconds kPause{50};
/// Each member gets 1/kHandshakePart of the timeout to answer each step of the handshake.
constexpr int kHandshakePart = 4;
/// An idempotent call waits only 1/kAnswerPart of the remaining time for a reply. This leaves time
/// to try other members if the first one is cut off from the cluster.
constexpr int kAnswerPart = 2;

bool certainly_not_done_yet(const ErrorReply& error) {
  return error.code == services::Reason::kNotLeader || error.code == services::Reason::kNoLeader ||
         error.code == services::Reason::kBusy;
}

/// Chooses the next member to ask, and collects the results so far.
class Search {
 public:
  Search(const std::vector<std::string>& addresses, std::optional<std::uint64_t> cluster_id,
         bool waits_for_leader, std::chrono::milliseconds timeout, const Security& security)
      : addresses_(addresses),
        cluster_id_(cluster_id),
        waits_for_leader_(waits_for_leader),
        timeout_(timeout),
        security_(security),
        deadline_(Clock::now() + timeout) {}

  Result<Reply> run(const Call& call, Conversation& conversation) {
    if (!cluster_id_) cluster_id_ = conversation.cluster_id;
    if (conversation.connection.is_open_to(conversation.leader)) {
      if (auto answer = attempt(conversation.leader, call, conversation)) return *std::move(answer);
    }
    while (Clock::now() < deadline_ && !gives_up_) {
      const std::string address = hint_.value_or(addresses_[next_]);
      const bool hinted = hint_.has_value();
      hint_.reset();
      if (auto answer = attempt(address, call, conversation)) return *std::move(answer);
      if (!hint_ || hinted) {
        advance(hinted);
      }
    }
    const std::string time = gives_up_ ? "" : formatted(" within {} ms", timeout_.count());
    const std::string message =
        formatted("no leader answered{}{}", time, last_.empty() ? "" : "; last: " + last_);
    if (may_be_done_ && std::holds_alternative<ChangeCall>(call)) {
      return unknown_outcome(message);
    }
    return Error{message};
  }

  bool barred() const { return barred_; }

 private:
  /// Asks one member, and returns final_answer().
  std::optional<Result<Reply>> attempt(const std::string& address, const Call& call,
                                       Conversation& conversation) {
    const Clock::time_point now = Clock::now();
    const Clock::time_point handshake_by = std::min(now + timeout_ / kHandshakePart, deadline_);
    const Clock::time_point answer_by =
        is_idempotent(call) ? std::max(now + (deadline_ - now) / kAnswerPart, handshake_by)
                            : deadline_;
    Outcome outcome = conversation.connection.ask(address, call, cluster_id_, handshake_by,
                                                  answer_by, security_, deadline_);
    if (!cluster_id_) cluster_id_ = outcome.cluster_id;
    std::optional<Result<Reply>> answer = final_answer(call, std::move(outcome));
    if (answer) {
      conversation.cluster_id = cluster_id_;
      conversation.leader = address;
    }
    return answer;
  }

  /// Returns nullopt if the search must continue with the next member.
  std::optional<Result<Reply>> final_answer(const Call& call, Outcome outcome) {
    may_be_done_ = may_be_done_ || outcome.may_be_done;
    barring_ += outcome.barred ? 1U : 0U;
    barred_ = barred_ || outcome.barred;
    if (!outcome.reply) {
      if (outcome.may_be_done && !is_idempotent(call)) {
        return std::holds_alternative<ChangeCall>(call) || std::holds_alternative<ServiceCall>(call)
                   ? unknown_outcome(outcome.reply.error().message)
                   : outcome.reply;
      }
      // A refusal of the credentials says more than the silence of another attempt.
      if (!barred_ || outcome.barred || outcome.may_be_done) last_ = outcome.reply.error().message;
      return std::nullopt;
    }
    const auto* error = std::get_if<ErrorReply>(&*outcome.reply);
    const bool unknown = error != nullptr && error->code == services::Reason::kUnknown;
    const bool again =
        error != nullptr && (certainly_not_done_yet(*error) || (unknown && is_idempotent(call)));
    may_be_done_ = may_be_done_ || unknown;
    if (!again) {
      return may_be_done_ ? in_view_of_earlier(call, std::move(*outcome.reply)) : outcome.reply;
    }
    last_ = error->message;
    (error->leaderless ? leaderless_ : hopeful_) = true;
    if (error->code == services::Reason::kNotLeader && !error->leader_peer_address.empty()) {
      hint_ = error->leader_peer_address;
    }
    return std::nullopt;
  }

  static Reply unknown_outcome(const std::string& message) {
    return ErrorReply{services::Reason::kUnknown, message, "", false};
  }

  /// Turns an inconclusive error (see is_verdict()) for a ChangeCall into "outcome unknown".
  /// Returns other replies unchanged. Call this if an earlier attempt may have succeeded.
  static Reply in_view_of_earlier(const Call& call, Reply reply) {
    if (!std::holds_alternative<ChangeCall>(call) || is_verdict(reply)) {
      return reply;
    }
    return unknown_outcome(std::get<ErrorReply>(reply).message);
  }

  /// Moves on to the next member, and pauses once all members have been tried. Also pauses if the
  /// failed attempt followed a redirect (`hinted`), because an election may be under way.
  void advance(bool hinted) {
    next_ = (next_ + 1) % addresses_.size();
    if (next_ == 0) {
      const bool all_bar = barring_ >= addresses_.size();
      gives_up_ = !waits_for_leader_ && (leaderless_ || all_bar) && !hopeful_;
      leaderless_ = hopeful_ = false;
      barring_ = 0;
    }
    if (gives_up_) {
      return;
    }
    if (next_ == 0 || hinted) {
      // An attempt just before the deadline would only turn a refusal into an unknown outcome.
      const Clock::time_point next = Clock::now() + kPause;
      std::this_thread::sleep_until(next + kPause < deadline_ ? next : deadline_);
    }
  }

  const std::vector<std::string>& addresses_;
  /// Cluster id of the first node that answered. Nodes of other clusters are refused, because an
  /// address may have been reassigned.
  std::optional<std::uint64_t> cluster_id_;
  const bool waits_for_leader_;
  const std::chrono::milliseconds timeout_;
  const Security& security_;
  const Clock::time_point deadline_;
  std::size_t next_ = 0;
  std::optional<std::string> hint_;
  std::string last_;
  /// Both flags describe the current pass over the members. leaderless_ is true if a member
  /// reported that the cluster has had no leader for longer than an election takes. hopeful_ is
  /// true if a member returned any other retryable error.
  bool leaderless_ = false, hopeful_ = false;
  bool gives_up_ = false;
  /// Number of members in this pass whose cluster key differs from the client's.
  std::size_t barring_ = 0;
  /// True once any member was found to use a different cluster key.
  bool barred_ = false;
  /// True if an earlier attempt may have carried out the call.
  bool may_be_done_ = false;
};

}  // namespace

Client::Client(std::chrono::milliseconds timeout, Security security)
    : timeout_(timeout), security_(std::move(security)) {}

Result<Reply> Client::call(const std::string& address, const Call& call, std::size_t parts,
                           Conversation* conversation) {
  if (Status status = check(call); !status) {
    return status.error();
  }
  const Clock::time_point now = Clock::now();
  const Clock::time_point by = now + Clock::duration(timeout_) / static_cast<Clock::rep>(parts);
  KeptConnection only_this_call;
  KeptConnection& connection = conversation != nullptr ? conversation->connection : only_this_call;
  Outcome outcome = connection.ask(address, call, cluster_id_, by, by, security_, now + timeout_);
  barred_ = outcome.barred;
  return std::move(outcome.reply);
}

Result<Reply> Client::call_leader(const std::vector<std::string>& addresses, const Call& call,
                                  Conversation* conversation) {
  if (Status status = check(call); !status) {
    return status.error();
  }
  if (addresses.empty()) {
    return Error{"no address of a member was given"};
  }
  Search search(addresses, cluster_id_, waits_for_leader_, timeout_, security_);
  Conversation only_this_call;
  Result<Reply> reply = search.run(call, conversation != nullptr ? *conversation : only_this_call);
  barred_ = search.barred();
  return reply;
}

}  // namespace ticketd::net
