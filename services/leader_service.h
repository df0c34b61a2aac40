// The base class of a service whose clients may ask any member.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/lifetime.h"
#include "services/call_encoding.h"
#include "services/proposer.h"

namespace ticketd::services {

/// Decides whether a request needs a log entry, and whether it is repeated if its reply is lost.
enum class Effect {
  /// No entry. Repeated.
  kRead,
  /// Like kRead, but it takes long to answer, so fewer may be pending.
  kLongRead,
  /// A change that does no harm if it is carried out twice. Repeated.
  kIdempotent,
  /// Any other change. Not repeated: its client gets Unknown.
  kNotIdempotent,
};

constexpr bool is_read(Effect effect) { return effect <= Effect::kLongRead; }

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

  LeaderService(Codec<Request> requests, Codec<Outcome> outcomes)
      : requests_(requests), outcomes_(outcomes) {}

  /// Carries out the request. Works on any member, and reads are linearizable. Calls `done` exactly
  /// once, possibly before it returns. Makes no new attempt after Host::timeout().
  void ask(Request request, Done done) {
    send(std::move(request), host().now() + host().timeout(), std::move(done));
  }

  /// Answers a read from this member's state, which may be old. Needs no leader.
  void read_here(Request request, Done done) { load_and_read(std::move(request), std::move(done)); }

  bool serve(std::string_view bytes, raft::Micros timeout,
             std::function<void(LeaderReply)> reply) final {
    std::optional<Request> request = requests_.decode(bytes);
    if (!request) return false;
    Done done = [codec = outcomes_, reply = std::move(reply)](const Answer& answer) {
      reply(encode_answer(answer, codec));
    };
    if (auto refusal = this->closed()) {
      done(*std::move(refusal));
    } else if (is_read(effect_of(*request))) {
      serve_read(*std::move(request), std::move(done));
    } else {
      serve_change(*std::move(request), bytes.size(), timeout, std::move(done));
    }
    return true;
  }
  void close() override {
    lifetime_.end();
    for (const auto& [id, waiting] : std::exchange(loading_, {})) {
      waiting(Refusal{Reason::kNoLeader, "this node is shutting down"});
    }
    Proposer<Request, Outcome>::close();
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
  /// Returns false if the leader's outcome lacks something that the request's callers rely on.
  virtual bool is_complete(const Request& /*request*/, const Outcome& /*outcome*/) const {
    return true;
  }
  /// Returns true if a repeated change can have this outcome although its first attempt succeeded.
  virtual bool hides_first_attempt(const Request& /*change*/, const Outcome& /*outcome*/) const {
    return false;
  }

  // --- For a subclass to call --------------------------------------------------------------------
  using Proposer<Request, Outcome>::host;
  /// Ends with close(). The leader's replies may arrive later.
  const Lifetime& lifetime() const { return lifetime_; }
  /// Like ask(), with a deadline. `may_be_done` is set if an earlier attempt may have taken effect.
  void send(Request request, raft::Time deadline, Done done, bool may_be_done = false) {
    // Until it has applied an entry, a member does not know the log format. In that case, only the
    // leader checks that the format allows the service. The same holds for a retry: a member that
    // is catching up may see an old format by then, and its refusal would deny the first attempt.
    if (!may_be_done && host().state().position().index != raft::Index(0)) {
      std::string old = this->machine().obstacle(host().log_format());
      if (!old.empty()) return done(Refusal{Reason::kBusy, std::move(old)});
    }
    std::string bytes = requests_.encode(request);
    const Effect effect = effect_of(request);
    auto answered = [this, exists = existence_.token(), codec = outcomes_, effect, deadline,
                     may_be_done, request = std::move(request),
                     done = std::move(done)](const LeaderReply& reply) {
      Answer answer = decode_answer(reply, codec);
      const auto* outcome = std::get_if<Outcome>(&answer);
      if (outcome != nullptr && (!exists || !is_complete(request, *outcome))) {
        answer = Unknown{exists ? kUndecodableReply : "this node shut down"};
      }
      const auto* unknown = std::get_if<Unknown>(&answer);
      if (unknown == nullptr) {
        if (may_be_done && (outcome == nullptr || hides_first_attempt(request, *outcome))) {
          return done(Unknown{"the leader did not answer the first attempt"});
        }
        return done(std::move(answer));
      }
      const bool is_open = exists && !lifetime_.has_ended();
      if (effect != Effect::kNotIdempotent && is_open && host().now() < deadline) {
        return send(request, deadline, done, !is_read(effect));
      }
      done(is_read(effect) ? Refusal{Reason::kNoLeader, unknown->message} : answer);
    };
    const raft::Time now = host().now();
    // The host must not repeat the request itself, because it cannot judge the outcome.
    host().ask_leader(this->machine(), std::move(bytes), deadline > now ? deadline - now : 0, false,
                      std::move(answered));
  }

 private:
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

  void serve_read(Request request, Done done) {
    const std::size_t is_long = effect_of(request) == Effect::kLongRead ? 1 : 0;
    if (pending_reads_ >= kPendingReadsMax ||
        pending_long_reads_ + is_long > kPendingLongReadsMax) {
      return done(Refusal{Reason::kBusy, "too many pending reads; try again"});
    }
    ++pending_reads_;
    pending_long_reads_ += is_long;
    host().confirm_read([this, is_long, asked = std::move(request),
                         done = std::move(done)](bool confirmed) mutable {
      --pending_reads_;
      pending_long_reads_ -= is_long;
      if (confirmed) return load_and_read(std::move(asked), std::move(done));
      done(Refusal{Reason::kNoLeader, "leadership was lost; try again"});
    });
  }
  /// A confirmed read stays linearizable while it waits, because the state only gets newer.
  void load_and_read(Request request, Done done, int rounds = 0) {
    Needs needs = rounds < kLoadingRoundsMax ? needs_of(request) : Needs{};
    const bool has_keys = !needs.keys.empty();
    if (!has_keys && !needs.range) return done(read(request));
    const std::size_t records = has_keys ? needs.keys.size() : needs.range->limit;
    if (lifetime_.has_ended() || loading_records_ + records > kLoadingRecordsMax) {
      return done(Refusal{Reason::kBusy, "too many pending reads; try again"});
    }
    loading_records_ += records;
    loading_.emplace(++last_load_, std::move(done));
    // The range comes last, because it may depend on the other records.
    auto loaded = [this, id = last_load_, records, asked = std::move(request),
                   next = has_keys ? rounds + 1 : kLoadingRoundsMax]() mutable {
      loading_records_ -= records;
      load_and_read(std::move(asked), std::move(loading_.extract(id).mapped()), next);
    };
    if (has_keys) return host().cache(std::move(needs.keys), std::move(loaded));
    host().cache(*std::move(needs.range), std::move(loaded));
  }
  void serve_change(Request request, std::size_t bytes, raft::Micros timeout, Done done) {
    if (pending_bytes_ + bytes > kPendingBytesMax) {
      return done(Refusal{Reason::kBusy, "too many pending requests; try again"});
    }
    if (auto refusal = refuse(request)) {
      const bool reads = refusal->why == Reason::kNoSpace && may_be_repetition(request);
      return reads ? serve_read(std::move(request), std::move(done)) : done(*std::move(refusal));
    }
    pending_bytes_ += bytes;
    auto answered = [this, bytes, done = std::move(done)](Answer answer) {
      pending_bytes_ -= bytes;
      done(std::move(answer));
    };
    const raft::Time now = host().now();
    this->enqueue(now, std::move(request), {std::move(answered), now + timeout});
  }

  const Codec<Request> requests_;
  const Codec<Outcome> outcomes_;
  std::size_t pending_bytes_ = 0;
  std::size_t pending_reads_ = 0;
  std::size_t pending_long_reads_ = 0;
  /// The reads that wait for the disk, by the number of their load.
  std::map<std::uint64_t, Done> loading_;
  std::uint64_t last_load_ = 0;
  std::size_t loading_records_ = 0;
  Lifetime lifetime_;
  /// Unlike lifetime_, lasts beyond close(), so that a late outcome still reaches its client.
  Lifetime existence_;
};

}  // namespace ticketd::services
