#include "services/ticket/state_machine.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::ticket {

namespace {

constexpr std::uint64_t kLastNumber = std::numeric_limits<std::uint64_t>::max();
/// Maximum number of expired keys to drop for each new key. This bounds the work per entry, and
/// still removes keys faster than they are added.
constexpr std::uint64_t kForgottenForEach = 2;
/// Number of further expired keys to load along with a needed one. Otherwise every entry would wait
/// for the disk's thread.
constexpr std::uint64_t kKeysReadAhead = 1'024;

std::uint64_t saturating_sum(std::uint64_t a, std::uint64_t b) {
  return a > kLastNumber - b ? kLastNumber : a + b;
}

std::array<std::uint64_t, 4> to_array(const Counters& counters) {
  return {counters.sequences, counters.oldest_key, counters.next_key, counters.beginning};
}

KeyRecord key_record(const std::optional<std::string>& stored) {
  ENSURE(stored);
  std::optional<KeyRecord> record = decode_key_record(*stored);
  ENSURE(record);
  return *std::move(record);
}

/// Applies the operations of one batch. Each request with a key is an operation of its own, so a
/// sequence is read and written once for all consecutive operations on it.
class Execution {
 public:
  explicit Execution(services::StateStore& state)
      : state_(state), counters_(counters_of(state.position())) {}

  std::vector<Outcome> run(const Batch& batch);

 private:
  struct OpenSequence {
    /// Points into the batch.
    std::string_view name;
    /// The last number in the record, and the current one. Unset if the sequence does not exist.
    std::optional<std::uint64_t> stored;
    std::optional<std::uint64_t> last;
  };

  void apply(const Operation& operation, std::vector<Outcome>& outcomes);
  void apply_once(const Operation& operation, const Batch& batch, std::vector<Outcome>& outcomes);
  std::optional<KeyRecord> remembered_without_user(const Operation& operation) const;
  std::optional<KeyRecord> remembered(std::string_view record_key) const;
  void forget_old_keys();
  void remember(std::string_view record_key, const Operation& operation, const Batch& batch,
                const Outcome& outcome);
  void take(const Operation& operation, std::vector<Outcome>& outcomes);
  Outcome advance(const Operation& operation);
  Outcome exceed(const Operation& operation);
  Outcome initialize(const Operation& operation);
  Outcome read(const Operation& operation);
  Outcome remove(const Operation& operation);
  Outcome raise_beginning(std::uint64_t to);
  std::optional<std::uint64_t> next_number(const Operation& operation,
                                           std::optional<std::uint64_t> last) const;
  std::optional<std::uint64_t> highest_possible(std::string_view sequence);
  std::optional<std::uint64_t>& last_of(std::string_view sequence);
  void set_last(const Operation& operation, std::uint64_t last);
  void write_sequence();

  services::StateStore& state_;
  Counters counters_;
  std::optional<OpenSequence> open_;
  /// False once the oldest key was found to be too young. Time stands still during a batch.
  bool may_forget_ = true;
};

std::vector<Outcome> Execution::run(const Batch& batch) {
  const std::uint64_t beginning = counters_.beginning;
  std::vector<Outcome> outcomes;
  outcomes.reserve(batch.requests());
  for (const Operation& operation : batch.operations) {
    if (operation.key.empty()) {
      apply(operation, outcomes);
    } else {
      apply_once(operation, batch, outcomes);
    }
  }
  write_sequence();
  ENSURE_GE(counters_.beginning, beginning);
  ENSURE_LE(counters_.oldest_key, counters_.next_key);
  state_.set_counters(to_array(counters_),
                      beginning_hash(counters_.beginning) - beginning_hash(beginning));
  return outcomes;
}

void Execution::apply(const Operation& operation, std::vector<Outcome>& outcomes) {
  switch (operation.kind) {
    case Kind::kTake:
    case Kind::kIncrement:
      return take(operation, outcomes);
    case Kind::kAdvance:
    case Kind::kCreate:
      return outcomes.push_back(advance(operation));
    case Kind::kExceed:
      return outcomes.push_back(exceed(operation));
    case Kind::kInitialize:
      return outcomes.push_back(initialize(operation));
    case Kind::kRead:
      return outcomes.push_back(read(operation));
    case Kind::kRemove:
      return outcomes.push_back(remove(operation));
    case Kind::kRaiseBeginning:
      return outcomes.push_back(raise_beginning(operation.values.front()));
  }
  UNREACHABLE("unknown kind of operation");
}

// --- Idempotency keys ----------------------------------------------------------------------------

void Execution::apply_once(const Operation& operation, const Batch& batch,
                           std::vector<Outcome>& outcomes) {
  const std::string record_key = idempotency_key(operation.key, operation.user);
  std::optional<KeyRecord> before = remembered(record_key);
  if (!before && operation.user != 0) before = remembered_without_user(operation);
  if (before) {
    if (before->kind != operation.kind || before->sequence != operation.sequence ||
        before->value != operation.values.front()) {
      return outcomes.push_back({.result = Outcome::Result::kKeyReused});
    }
    outcomes.emplace_back(before->outcome).replayed = true;
    return;
  }
  forget_old_keys();
  if (counters_.keys() >= batch.limits.keys) {
    return outcomes.push_back({.result = Outcome::Result::kKeysFull});
  }
  apply(operation, outcomes);
  // A retry with this key must succeed after an operator has moved the sequence.
  if (outcomes.back().result == Outcome::Result::kSequenceBehind) return;
  remember(record_key, operation, batch, outcomes.back());
}

std::optional<KeyRecord> Execution::remembered(std::string_view record_key) const {
  const std::optional<std::string> stored = state_.find(record_key);
  if (!stored) return std::nullopt;
  const std::optional<std::uint64_t> ordinal = decode_ordinal(*stored);
  ENSURE(ordinal);
  return key_record(state_.find(ordinal_key(*ordinal)));
}

/// A key from before log format 11 may be this user's, so it counts until it expires.
std::optional<KeyRecord> Execution::remembered_without_user(const Operation& operation) const {
  std::optional<KeyRecord> record = remembered(idempotency_key(operation.key));
  if (record && (record->user || record->expires_us <= state_.position().time_us)) record.reset();
  return record;
}

void Execution::forget_old_keys() {
  for (std::uint64_t i = 0; may_forget_ && i < kForgottenForEach && counters_.keys() > 0; ++i) {
    const std::string oldest = ordinal_key(counters_.oldest_key);
    const std::optional<std::string> stored = state_.find(oldest);
    const KeyRecord record = key_record(stored);
    if (record.expires_us > state_.position().time_us) {
      may_forget_ = false;
      return;
    }
    state_.change(oldest, stored, std::nullopt);
    state_.change(idempotency_key(record.key, record.user.value_or(0)),
                  encode_ordinal(counters_.oldest_key), std::nullopt);
    ++counters_.oldest_key;
  }
}

void Execution::remember(std::string_view record_key, const Operation& operation,
                         const Batch& batch, const Outcome& outcome) {
  const std::uint64_t ordinal = counters_.next_key++;
  state_.change(record_key, std::nullopt, encode_ordinal(ordinal));
  const KeyRecord record{
      .expires_us = saturating_sum(state_.position().time_us, batch.limits.age_us),
      .kind = operation.kind,
      .sequence = operation.sequence,
      .value = operation.values.front(),
      .key = operation.key,
      .outcome = outcome,
      .user = batch.keys_have_users ? std::optional(operation.user) : std::nullopt};
  state_.change(ordinal_key(ordinal), std::nullopt, encode_key_record(record));
}

// --- Sequences -----------------------------------------------------------------------------------

/// Returns the next number, or nullopt if the sequence is exhausted.
std::optional<std::uint64_t> Execution::next_number(const Operation& operation,
                                                    std::optional<std::uint64_t> last) const {
  if (!last) {
    const std::uint64_t least = operation.kind == Kind::kIncrement ? 1 : 0;
    return operation.sequence.empty() ? 1 : std::max(counters_.beginning, least);
  }
  return *last == kLastNumber ? std::nullopt : std::optional(*last + 1);
}

[[gnu::flatten]] void Execution::take(const Operation& operation, std::vector<Outcome>& outcomes) {
  const std::optional<std::uint64_t> before = last_of(operation.sequence);
  std::optional<std::uint64_t> reached = before;
  auto highest = operation.highest.begin();
  for (const std::uint64_t count : operation.values) {
    const std::optional<std::uint64_t> first = next_number(operation, reached);
    if (highest != operation.highest.end()) {
      if (const std::uint64_t held = *highest++; first && *first <= held) {
        outcomes.push_back({.result = Outcome::Result::kSequenceBehind, .first = *first});
        continue;
      }
    }
    if (!first || count - 1 > kLastNumber - *first) {
      // Refuse only this request. A later one that asks for fewer numbers may still fit.
      outcomes.push_back({.result = Outcome::Result::kOverflow});
      continue;
    }
    if (reached) {
      ENSURE_GT(*first, *reached);
    } else if (!operation.sequence.empty()) {
      ENSURE_GE(*first, counters_.beginning);
    }
    reached = *first + (count - 1);
    ENSURE_GE(*reached, *first);
    outcomes.push_back({.first = *first, .count = count});
  }
  if (reached != before) set_last(operation, *reached);
}

Outcome Execution::advance(const Operation& operation) {
  const std::optional<std::uint64_t> before = last_of(operation.sequence);
  const std::uint64_t target = operation.values.front();
  if (before && *before > target) {
    return {.result = Outcome::Result::kBehind, .first = *before};
  }
  // If a named sequence has no record, the record may have been lost in a recovery. The sequence
  // may then have issued any number below `beginning`.
  const bool may_be_lost = !operation.sequence.empty() && operation.kind != Kind::kCreate;
  const std::uint64_t beginning = may_be_lost ? counters_.beginning : 0;
  if (!before && beginning > 0 && target < beginning - 1) {
    return {.result = Outcome::Result::kBehind, .first = beginning - 1};
  }
  // The unnamed sequence starts at 1, so advancing it to 0 does not need to create a record.
  const bool is_there = before == target || (!before && operation.sequence.empty() && target == 0);
  if (!is_there) {
    set_last(operation, target);
  }
  return {.first = target};
}

/// Returns the highest number that a named sequence may have issued, or nullopt if it has issued
/// none. After a recovery, a sequence without a record may be a lost one.
std::optional<std::uint64_t> Execution::highest_possible(std::string_view sequence) {
  const std::optional<std::uint64_t> last = last_of(sequence);
  return last || counters_.beginning == 0 ? last : counters_.beginning - 1;
}

Outcome Execution::exceed(const Operation& operation) {
  const std::uint64_t target = operation.values.front();
  if (const auto highest = highest_possible(operation.sequence); highest >= target) {
    return {.result = Outcome::Result::kBehind, .first = *highest};
  }
  set_last(operation, target);
  return {.first = target};
}

Outcome Execution::initialize(const Operation& operation) {
  if (const std::optional<std::uint64_t> last = last_of(operation.sequence)) {
    return {.first = *last};
  }
  const std::uint64_t target = operation.values.front();
  const std::uint64_t last = std::max(target, highest_possible(operation.sequence).value_or(0));
  set_last(operation, last);
  return {.first = last, .count = last == target ? 1U : 0U};
}

Outcome Execution::read(const Operation& operation) {
  const std::optional<std::uint64_t> last = last_of(operation.sequence);
  return {.first = last.value_or(0), .count = last ? 1U : 0U};
}

Outcome Execution::remove(const Operation& operation) {
  const std::optional<std::uint64_t> before = std::exchange(last_of(operation.sequence), {});
  if (!before) return {};
  --counters_.sequences;
  return {.first = *before, .count = 1};
}

Outcome Execution::raise_beginning(std::uint64_t to) {
  counters_.beginning = std::max(counters_.beginning, to);
  return {.first = counters_.beginning};
}

[[gnu::noinline]] std::optional<std::uint64_t>& Execution::last_of(std::string_view sequence) {
  if (!open_ || open_->name != sequence) {
    write_sequence();
    const std::optional<std::uint64_t> stored = last_number(state_, sequence);
    open_ = OpenSequence{sequence, stored, stored};
  }
  return open_->last;
}

void Execution::set_last(const Operation& operation, std::uint64_t last) {
  if (const auto before = std::exchange(last_of(operation.sequence), last)) {
    ENSURE_GT(last, *before);
  } else {
    if (!operation.sequence.empty() && operation.kind != Kind::kCreate) {
      ENSURE_GE(saturating_sum(last, 1), counters_.beginning);
    }
    ++counters_.sequences;
  }
}

void Execution::write_sequence() {
  if (!open_ || open_->last == open_->stored) {
    return;
  }
  const auto value = [](std::optional<std::uint64_t> last) {
    return last ? std::optional(encode_last(*last)) : std::nullopt;
  };
  state_.change(sequence_key(open_->name), value(open_->stored), value(open_->last));
}

}  // namespace

Counters counters_of(const services::Position& position) {
  const auto& [sequences, oldest_key, next_key, beginning] = position.counters;
  return {sequences, oldest_key, next_key, beginning};
}

std::optional<std::uint64_t> last_number(const services::StateStore& state,
                                         std::string_view sequence) {
  const std::optional<std::string> stored = state.find(sequence_key(sequence));
  if (!stored) return std::nullopt;
  const std::optional<std::uint64_t> number = decode_last(*stored);
  ENSURE(number);
  return number;
}

services::Range records_of(const Listing& listing) {
  // The key of the unnamed sequence is the prefix itself, so it sorts before all named ones.
  return {.prefix = sequence_key(listing.prefix),
          .after = sequence_key(listing.after),
          .limit = listing.limit + 1};
}

// --- A command -----------------------------------------------------------------------------------

void BatchCommand::apply(services::StateStore& state) { outcomes_ = Execution(state).run(batch_); }

void BatchCommand::missing(const services::StateStore& state,
                           std::vector<std::string>& keys) const {
  const auto add_if_missing = [&](std::string key) {
    if (!state.is_cached(key)) {
      keys.push_back(std::move(key));
    }
  };
  std::vector<std::string> record_keys;  // of the operations that have an idempotency key
  std::uint64_t old_keys = 0;
  for (const Operation& operation : batch_.operations) {
    if (operation.key.empty()) continue;
    old_keys += kForgottenForEach;
    record_keys.push_back(idempotency_key(operation.key));
    if (operation.user != 0) record_keys.push_back(idempotency_key(operation.key, operation.user));
  }
  const std::string* previous = nullptr;
  for (const Operation& operation : batch_.operations) {
    if (operation.kind == Kind::kRaiseBeginning) {
      continue;
    }
    if (previous == nullptr || *previous != operation.sequence) {
      add_if_missing(sequence_key(operation.sequence));
    }
    previous = &operation.sequence;
  }
  for (std::string& key : record_keys) {
    if (!state.is_cached(key)) {
      keys.push_back(std::move(key));
    } else if (const auto stored = state.find(key)) {
      add_if_missing(ordinal_key(decode_ordinal(*stored).value()));
    }
  }
  const Counters counters = counters_of(state.position());
  const std::uint64_t end = std::min(counters.next_key, counters.oldest_key + old_keys);
  if (end == counters.oldest_key) {
    return;
  }
  // Keys are forgotten in order. So while the oldest is too young, no other one is read.
  const std::string oldest = ordinal_key(counters.oldest_key);
  const std::uint64_t now_us = std::max(state.position().time_us, time_us());
  if (state.is_cached(oldest) && key_record(state.find(oldest)).expires_us > now_us) {
    return;
  }
  std::uint64_t ordinal = counters.oldest_key;
  while (ordinal < end && state.is_cached(ordinal_key(ordinal))) {
    ++ordinal;
  }
  if (ordinal == end) {
    return;
  }
  for (; ordinal < std::min(counters.next_key, end + kKeysReadAhead); ++ordinal) {
    add_if_missing(ordinal_key(ordinal));
  }
}

// --- The state machine ---------------------------------------------------------------------------

std::uint8_t StateMachine::number() const { return kCommandType; }

Result<std::unique_ptr<services::Command>> StateMachine::decode(std::string_view entry) const {
  Result<Batch> batch = decode_batch(entry);
  if (!batch) {
    return batch.error();
  }
  return std::unique_ptr<services::Command>(std::make_unique<BatchCommand>(*std::move(batch)));
}

bool StateMachine::accepts(std::string_view key, std::string_view value) const {
  return is_record(key, value);
}

Status StateMachine::matches(const services::Census& census,
                             const services::Position& position) const {
  const Counters counters = counters_of(position);
  const auto wrong = [](std::uint64_t held, std::uint64_t expected, const std::string& what) {
    return Error{formatted("it holds {} {} instead of {}", held, what, expected)};
  };
  if (census.of_kind(kSequence) != counters.sequences) {
    return wrong(census.of_kind(kSequence), counters.sequences, "sequences");
  }
  if (counters.oldest_key > counters.next_key) {
    return Error{"its counters of idempotency keys are inconsistent"};
  }
  for (const char kind : {kIdempotencyKey, kOrdinal}) {
    if (census.of_kind(kind) != counters.keys()) {
      return wrong(census.of_kind(kind), counters.keys(), "idempotency keys");
    }
  }
  return {};
}

std::uint64_t StateMachine::counters_hash(const services::Position& position) const {
  return beginning_hash(counters_of(position).beginning);
}

std::string StateMachine::summary(const services::Position& position) const {
  const auto counted = [](std::uint64_t count, const std::string& what) {
    return formatted("{} {}{}", count, what, count == 1 ? "" : "s");
  };
  const Counters counters = counters_of(position);
  return counted(counters.sequences, "sequence") + ", " +
         counted(counters.keys(), "idempotency key");
}

}  // namespace ticketd::ticket
