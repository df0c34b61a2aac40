// The base class of a service whose clients may ask any member.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/check.h"
#include "base/lifetime.h"
#include "services/bulk_gate.h"
#include "services/call_encoding.h"
#include "services/proposer.h"

namespace ticketd::services {

/// The records to load from the disk before a read is answered.
struct Needs {
  /// Records that are not cached. They may refer to further ones.
  std::vector<std::string> keys{};
  std::optional<Range> range{};
};

/// Carries each request from its client's member to the leader, and the answer back. The leader
/// writes a change into the log (see Proposer), and answers a read once it has confirmed that it
/// still leads. lock::Locks is such a service, and tests/counter is a small example.
///
/// A subclass implements machine(), effect_of(), read(), make_entry() and on_applied().
template <class Request, class Outcome>
class LeaderService : public Proposer<Request, Outcome> {
 public:
  using Answer = services::Answer<Outcome>;
  using Done = std::function<void(Answer)>;
  using Answers = std::vector<Answer>;
  using GroupDone = std::function<void(Answers)>;

  LeaderService(Codec<Request> requests, Codec<Outcome> outcomes)
      : requests_(requests), outcomes_(outcomes) {}

  /// Carries out the request. Works on any member, and reads are linearizable. Calls `done` exactly
  /// once, possibly before it returns. Makes no new attempt after Host::timeout().
  void ask(Request request, Done done) {
    send(std::move(request), host().now() + host().timeout(), std::move(done));
  }

  /// Like ask(), for changes that must take effect in this order. They share a log entry, and are
  /// only repeated together. Requires 1 to kGroupRequestsMax changes that size_in_group() accepts.
  void ask_together(std::vector<Request> changes, GroupDone done) {
    ENSURE(!changes.empty() && changes.size() <= kGroupRequestsMax && size_of_group(changes));
    begin_call(std::move(changes), host().now() + host().timeout(), std::move(done));
  }

  bool serve(std::string_view bytes, raft::Micros timeout,
             std::function<void(LeaderReply)> reply) final {
    std::vector<Request> asked = decode_requests(bytes, requests_);
    if (asked.empty() || (asked.size() > 1 && !size_of_group(asked))) return false;
    GroupDone done = [codec = outcomes_, reply = std::move(reply)](const Answers& answers) {
      reply(encode_answers(answers, codec));
    };
    if (auto refusal = this->closed()) {
      done(Answers(asked.size(), *refusal));
    } else if (is_read(effect_of(asked.front()))) {
      serve_reads(std::move(asked), timeout, std::move(done));
    } else if (bulk_weight(asked.front()) > 0) {
      serve_bulk(std::move(asked), bytes.size(), timeout, std::move(done));
    } else {
      serve_changes(std::move(asked), bytes.size(), timeout, std::move(done));
    }
    return true;
  }
  Wakeup run(const Turn& turn) override {
    while (!loading_.empty() && loading_.begin()->first.deadline <= turn.now) {
      loading_.extract(loading_.begin())
          .mapped()(Refusal{Reason::kBusy, "the disk did not answer in time; try again"});
    }
    if (bulk_.waiting() > 0) admit_bulk(turn);
    Wakeup wakeup = Proposer<Request, Outcome>::run(turn);
    if (!loading_.empty()) wakeup.by(loading_.begin()->first.deadline);
    return wakeup.by(bulk_.next_deadline());
  }
  void applied(LogPosition place, const Command& command) final {
    note_other_entries(place.index - 1);
    last_noted_ = place.index;
    Proposer<Request, Outcome>::applied(place, command);
  }
  void leader_changed(Leadership leadership) override {
    if (leadership != Leadership::kHere) {
      bulk_.refuse_all({Reason::kNoLeader, "leadership was lost; nothing was done"});
    }
    Proposer<Request, Outcome>::leader_changed(leadership);
  }
  void close() override {
    lifetime_.end();
    bulk_.refuse_all({Reason::kNoLeader, "this node is shutting down"});
    for (const auto& [load, waiting] : std::exchange(loading_, {})) {
      waiting(Refusal{Reason::kNoLeader, "this node is shutting down"});
    }
    Proposer<Request, Outcome>::close();
  }
  bool holds_nothing() const override {
    return Proposer<Request, Outcome>::holds_nothing() && pending_bytes_ == 0 &&
           pending_reads_ == 0 && pending_long_reads_ == 0 && loading_.empty() &&
           loading_records_ == 0 && bulk_.holds_nothing();
  }

 protected:
  // --- For a subclass to implement. A Refusal must be kNoLeader, kBusy or kNoSpace ---------------
  virtual Effect effect_of(const Request& request) const = 0;
  /// Answers a read from the leader's state, which has every change that was acknowledged before.
  /// Should use only records that are cached, or that needs_of() names.
  virtual Answer read(const Request& request) = 0;
  /// Called before read(), and again after the keys have been loaded.
  virtual Needs needs_of(const Request& /*read*/) const { return {}; }
  /// Returns the reason if the leader must not queue this change. An override must end with full().
  virtual std::optional<Refusal> refuse(const Request& /*change*/) const { return this->full(1); }
  /// Returns true if the change may be a repetition that read() can answer. If there is no space
  /// for the change, read() gets it then.
  virtual bool may_be_repetition(const Request& /*change*/) const { return false; }
  /// Returns an upper bound for the encoded size, if the request is an idempotent change that may
  /// be part of a group. refuse() and may_be_repetition() see only a group's first change. The
  /// leader does not decode such changes of its own clients, so callers must have validated them.
  virtual std::optional<std::size_t> size_in_group(const Request& /*request*/) const {
    return std::nullopt;
  }
  /// Returns the weight of a large change for the BulkGate, or 0. Such a change is in no group, and
  /// read() must answer its repetition.
  virtual std::size_t bulk_weight(const Request& /*change*/) const { return 0; }
  /// Returns false if the leader's outcome lacks something that the request's callers rely on.
  virtual bool is_complete(const Request& /*request*/, const Outcome& /*outcome*/) const {
    return true;
  }
  /// Returns true if a repeated change can have this outcome although its first attempt succeeded.
  virtual bool hides_first_attempt(const Request& /*change*/, const Outcome& /*outcome*/) const {
    return false;
  }

  // --- For a subclass to call --------------------------------------------------------------------
  /// A read that never leaves this member. Its functions take the place of needs_of() and read().
  struct LocalRead {
    std::function<Needs()> needs;
    std::function<Answer()> answer;
  };
  /// Answers from this member's state, which may be old. Needs no leader.
  void read_here(LocalRead read, Done done) {
    load_and_read(std::move(read), host().now() + host().timeout(), std::move(done));
  }
  using Proposer<Request, Outcome>::host;
  using Proposer<Request, Outcome>::wake;
  /// Ends with close(). The leader's replies may arrive later.
  const Lifetime& lifetime() const { return lifetime_; }
  /// Like ask(), with a deadline.
  void send(Request request, raft::Time deadline, Done done) {
    std::vector<Request> one;
    one.push_back(std::move(request));
    begin_call(std::move(one), deadline,
               [done = std::move(done)](Answers answers) { done(std::move(answers.front())); });
  }

 private:
  /// A request or a group on the client's member, until it is answered.
  struct Call {
    std::vector<Request> requests;
    Effect effect = Effect::kRead;
    raft::Time deadline;
    GroupDone done;
    /// True if an earlier attempt may have taken effect.
    bool may_be_done = false;
  };
  /// The answers that the leader has collected for a call.
  struct Collected {
    Answers answers;
    std::size_t missing = 0;
    GroupDone done;
  };
  struct Load {
    raft::Time deadline;
    std::uint64_t number = 0;
    auto operator<=>(const Load&) const = default;
  };

  /// Maximum size of all unanswered changes, and therefore of a log entry.
  static constexpr std::size_t kPendingBytesMax = 4 << 20;
  /// Maximum number of reads that wait for a confirmation.
  static constexpr std::size_t kPendingReadsMax = 16'384;
  /// Kept low, because all of them are answered in the same turn of the event loop.
  static constexpr std::size_t kPendingLongReadsMax = 256;
  /// Maximum number of records that all reads wait for. Those reads may end in the same turn too.
  static constexpr std::size_t kLoadingRecordsMax = 65'536;
  /// After this many rounds of loading, a read waits for the disk. The cache is too small for it.
  static constexpr int kLoadingRoundsMax = 6;

  // --- On the client's member --------------------------------------------------------------------
  std::optional<std::size_t> size_of_group(const std::vector<Request>& requests) const {
    std::size_t sum = 0;
    for (const Request& request : requests) {
      const std::optional<std::size_t> size = size_in_group(request);
      if (!size) return std::nullopt;
      sum += *size;
    }
    return sum;
  }
  raft::Micros time_left(const Call& call) const {
    const raft::Time now = host().now();
    return call.deadline > now ? call.deadline - now : 0;
  }
  static bool lacks_leader(const Answer& answer) {
    const auto* refusal = std::get_if<Refusal>(&answer);
    return refusal != nullptr && refusal->why == Reason::kNoLeader;
  }
  static bool is_unknown(const Answer& answer) { return std::holds_alternative<Unknown>(answer); }

  void begin_call(std::vector<Request> requests, raft::Time deadline, GroupDone done) {
    const Effect effect = effect_of(requests.front());
    const auto call =
        std::make_shared<Call>(Call{std::move(requests), effect, deadline, std::move(done)});
    const std::optional<std::size_t> bytes = size_of_group(call->requests);
    if (!bytes || !host().leads() || lifetime_.has_ended() || this->closed()) return attempt(call);
    // This member leads, so nothing needs to be encoded. The call keeps its requests for a retry.
    serve_changes(call->requests, *bytes, time_left(*call), [this, call](Answers answers) {
      if (std::ranges::any_of(answers, lacks_leader) && may_repeat(*call)) return attempt(call);
      attempted(this, call, std::move(answers));
    });
  }
  void attempt(const std::shared_ptr<Call>& call) {
    auto answered = [this, exists = existence_.token(), codec = outcomes_,
                     call](const LeaderReply& reply) {
      Answers answers = decode_answers(reply, call->requests.size(), codec);
      for (std::size_t i = 0; i < answers.size(); ++i) {
        const auto* outcome = std::get_if<Outcome>(&answers[i]);
        if (outcome != nullptr && (!exists || !is_complete(call->requests[i], *outcome))) {
          answers[i] = Unknown{exists ? kUndecodableReply : "this node shut down"};
        }
      }
      attempted(exists ? this : nullptr, call, std::move(answers));
    };
    // The host must not repeat the request itself, because it cannot judge the outcome.
    host().ask_leader(this->machine(), encode_requests(call->requests, requests_), time_left(*call),
                      false, std::move(answered));
  }
  bool may_repeat(const Call& call) const {
    return call.effect != Effect::kNotIdempotent && !lifetime_.has_ended() && time_left(call) > 0;
  }
  /// Repeats the call, or ends it. `service` is null if it no longer exists.
  static void attempted(LeaderService* service, const std::shared_ptr<Call>& call,
                        Answers answers) {
    if (std::ranges::any_of(answers, is_unknown) && service && service->may_repeat(*call)) {
      call->may_be_done = !is_read(call->effect);
      return service->attempt(call);
    }
    for (std::size_t i = 0; i < answers.size(); ++i) {
      const auto* outcome = std::get_if<Outcome>(&answers[i]);
      if (const auto* unknown = std::get_if<Unknown>(&answers[i])) {
        if (is_read(call->effect)) answers[i] = Refusal{Reason::kNoLeader, unknown->message};
      } else if (call->may_be_done && (outcome == nullptr || service == nullptr ||
                                       service->hides_first_attempt(call->requests[i], *outcome))) {
        answers[i] = Unknown{"the leader did not answer the first attempt"};
      }
    }
    call->done(std::move(answers));
  }

  // --- At the leader -----------------------------------------------------------------------------
  static std::shared_ptr<Collected> collect(std::size_t count, GroupDone done) {
    return std::make_shared<Collected>(Collected{Answers(count), count, std::move(done)});
  }
  static Done part_of(const std::shared_ptr<Collected>& all, std::size_t index) {
    return [all, index](Answer&& answer) {
      all->answers[index] = std::move(answer);
      if (--all->missing == 0) all->done(std::move(all->answers));
    };
  }
  void serve_reads(std::vector<Request> reads, raft::Micros timeout, GroupDone done) {
    const auto all = collect(reads.size(), std::move(done));
    for (std::size_t i = 0; i < reads.size(); ++i) {
      serve_read(std::move(reads[i]), host().now() + timeout, part_of(all, i));
    }
  }
  void serve_read(Request request, raft::Time deadline, Done done) {
    const std::size_t is_long = effect_of(request) == Effect::kLongRead ? 1 : 0;
    if (pending_reads_ >= kPendingReadsMax ||
        pending_long_reads_ + is_long > kPendingLongReadsMax) {
      return done(Refusal{Reason::kBusy, "too many pending reads; try again"});
    }
    ++pending_reads_;
    pending_long_reads_ += is_long;
    host().confirm_read([this, is_long, deadline, asked = std::move(request),
                         done = std::move(done)](bool confirmed) mutable {
      --pending_reads_;
      pending_long_reads_ -= is_long;
      if (confirmed) return load_and_read(std::move(asked), deadline, std::move(done));
      done(Refusal{Reason::kNoLeader, "leadership was lost; try again"});
    });
  }
  Needs needs_of(const LocalRead& local) const { return local.needs(); }
  Answer read(const LocalRead& local) { return local.answer(); }
  /// A confirmed read stays linearizable while it waits, because the state only gets newer.
  template <class Read>
  void load_and_read(Read request, raft::Time deadline, Done done, int rounds = 0) {
    Needs needs = rounds < kLoadingRoundsMax ? needs_of(request) : Needs{};
    const bool has_keys = !needs.keys.empty();
    if (!has_keys && !needs.range) return done(read(request));
    const std::size_t records = has_keys ? needs.keys.size() : needs.range->limit;
    if (lifetime_.has_ended() || loading_records_ + records > kLoadingRecordsMax) {
      return done(Refusal{Reason::kBusy, "too many pending reads; try again"});
    }
    loading_records_ += records;
    const Load load{deadline, ++last_load_};
    loading_.emplace(load, std::move(done));
    wake();
    // The range comes last, because it may depend on the other records.
    auto loaded = [this, load, records, asked = std::move(request),
                   next = has_keys ? rounds + 1 : kLoadingRoundsMax]() mutable {
      loading_records_ -= records;
      if (auto waiting = loading_.extract(load)) {
        load_and_read(std::move(asked), load.deadline, std::move(waiting.mapped()), next);
      }
    };
    if (has_keys) return host().cache(std::move(needs.keys), std::move(loaded));
    host().cache(*std::move(needs.range), std::move(loaded));
  }
  void serve_bulk(std::vector<Request> one, std::size_t bytes, raft::Micros timeout,
                  GroupDone done) {
    const std::size_t weight = bulk_weight(one.front());
    const raft::Time deadline = host().now() + timeout;
    // If it entered the log just before its deadline, its outcome would be unknown.
    const raft::Time admit_by = host().now() + timeout / 2;
    auto turn = [=, this, one = std::move(one),
                 done = std::move(done)](const std::optional<Refusal>& refusal) mutable {
      if (refusal) return done({*refusal});
      GroupDone finished = [this, weight, done = std::move(done)](Answers answers) {
        bulk_.finished(weight, host().now());
        if (is_unknown(answers.front())) bulk_.note_timeout(host().now());
        wake();
        done(std::move(answers));
      };
      const auto write = [=, this](std::vector<Request> changes) {
        if (auto closed = this->closed()) return finished({*closed});
        serve_changes(std::move(changes), bytes, deadline - std::min(deadline, host().now()),
                      finished);
      };
      if (!bulk_.expects_repetitions(host().now()) || this->closed()) return write(std::move(one));
      // On a thin link, each copy in the log would time out too, and delay the next one further.
      serve_read(one.front(), deadline, [=, this](Answer known) {
        if (std::holds_alternative<Outcome>(known)) return finished({std::move(known)});
        host().now() < admit_by ? write(one) : finished({too_many_batches()});
      });
    };
    bulk_.add(weight, admit_by, std::move(turn));
    wake();
  }
  void admit_bulk(const Turn& turn) {
    bulk_.expire(turn.now);
    if (!turn.may_propose || bulk_.is_postponed()) return;
    if (host().is_disk_busy()) return bulk_.postpone(turn.now);
    note_other_entries(host().state().position().index);
    bulk_.admit(turn.now, host().has_disk_backlog());
  }
  /// Entries of other services count as small requests.
  void note_other_entries(raft::Index up_to) {
    if (std::exchange(last_noted_, up_to) != up_to) bulk_.note_small_request();
  }
  void serve_changes(std::vector<Request> changes, std::size_t bytes, raft::Micros timeout,
                     GroupDone done) {
    const std::size_t count = changes.size();
    std::optional<Refusal> refusal =
        pending_bytes_ + bytes > kPendingBytesMax
            ? Refusal{Reason::kBusy, "too many pending requests; try again"}
            : refuse(changes.front());
    if (!refusal) refusal = this->full(count, false);
    if (refusal) {
      const bool reads = refusal->why == Reason::kNoSpace && may_be_repetition(changes.front());
      return reads ? serve_reads(std::move(changes), timeout, std::move(done))
                   : done(Answers(count, *refusal));
    }
    if (bulk_weight(changes.front()) == 0) bulk_.note_small_request();
    pending_bytes_ += bytes;
    const auto all = collect(count, [this, bytes, done = std::move(done)](Answers answers) {
      pending_bytes_ -= bytes;
      done(std::move(answers));
    });
    const raft::Time deadline = host().now() + timeout;
    std::vector<Waiter<Answer>> waiters;
    waiters.reserve(count);
    for (std::size_t i = 0; i < count; ++i) waiters.push_back({part_of(all, i), deadline});
    this->enqueue_together(std::move(changes), std::move(waiters));
  }

  const Codec<Request> requests_;
  const Codec<Outcome> outcomes_;
  BulkGate bulk_;
  /// The entries up to this index belong to this service, or bulk_ has been told of them.
  raft::Index last_noted_;
  std::size_t pending_bytes_ = 0;
  std::size_t pending_reads_ = 0;
  std::size_t pending_long_reads_ = 0;
  /// The reads that wait for the disk.
  std::map<Load, Done> loading_;
  std::uint64_t last_load_ = 0;
  /// Includes the records of reads that have timed out, because the disk still has to load them.
  std::size_t loading_records_ = 0;
  Lifetime lifetime_;
  /// Unlike lifetime_, lasts beyond close(), so that a late outcome still reaches its client.
  Lifetime existence_;
};

}  // namespace ticketd::services
