#include "services/ticket/queries.h"

#include <algorithm>

#include "base/check.h"
#include "base/text/format.h"
#include "services/ticket/records.h"
#include "services/ticket/state_machine.h"

namespace ticketd::ticket {

namespace {

/// Maximum number of records that queries load from the disk at a time, so that queries do not
/// delay log entries for long. A lookup also processes at most this many sequences per step.
constexpr std::size_t kCachedAtOnce = 1'024;

std::size_t bytes_of(const Query& query) {
  std::size_t bytes = sizeof query;
  if (const auto* lookup = std::get_if<Lookup>(&query)) {
    for (const std::string& name : lookup->sequences) bytes += sizeof(std::string) + name.size();
  }
  return bytes;
}

Refusal too_many() { return {Reason::kBusy, "too many pending reads; try again"}; }

}  // namespace

void Queries::read(Query query, raft::Micros timeout, QueryDone done) {
  if (host_.life() >= services::Life::kStopping) {
    return done(Refusal{Reason::kNoLeader, "this node is shutting down"});
  }
  if (!host_.leads()) {
    return done(Refusal{Reason::kNoLeader, "this node is not the leader"});
  }
  if (!has_room_for(query)) return done(too_many());
  host_.confirm_read(
      [this, pending = add(std::move(query), timeout, std::move(done))](bool confirmed) {
        if (confirmed) return look_up(pending);
        settle(*pending, Refusal{Reason::kNoLeader, "leadership was lost; try again"});
      });
}

void Queries::read_stale(Query query, QueryDone done) {
  if (host_.life() >= services::Life::kEnded) {
    return done(Refusal{Reason::kNoLeader, "this node is shutting down"});
  }
  if (!has_room_for(query)) return done(too_many());
  look_up(add(std::move(query), host_.timeout(), std::move(done)));
}

void Queries::await(const Read& read, raft::Index not_before, raft::Time deadline, QueryDone done) {
  if (host_.life() >= services::Life::kStopping) {
    return done(Refusal{Reason::kNoLeader, "this node is shutting down; try another one"});
  }
  Query query = read.query;
  if (awaited_ >= kMaxAwaiting || !has_room_for(query)) return done(too_many());
  const raft::Time now = host_.now();
  const Shared pending =
      add(std::move(query), deadline > now ? deadline - now : 0, std::move(done));
  pending->at_least = read.at_least;
  pending->not_before = not_before;
  ++awaited_;
  look_up(pending);
}

// --- The lists of queries ------------------------------------------------------------------------

bool Queries::has_room_for(const Query& query) const {
  return all_.size() < kMaxWaiting && bytes_ + bytes_of(query) <= kMaxBytes;
}

Queries::Shared Queries::add(Query query, raft::Micros timeout, QueryDone done) {
  auto pending = std::make_shared<Pending>();
  pending->query = std::move(query);
  pending->bytes = bytes_of(pending->query);
  bytes_ += pending->bytes;
  pending->done = std::move(done);
  pending->place = all_.emplace(host_.now() + timeout, pending);
  if (pending->place == all_.begin()) host_.wake(kCommandType);  // for the deadline
  return pending;
}

/// Adds the query to `list`. The list needs no size limit of its own, because every query is also
/// in all_, whose size is limited.
void Queries::put_into(List& list, const Shared& pending) {
  ENSURE(pending->list == nullptr && pending->done != nullptr);
  pending->list = &list;
  pending->place_in_list = list.insert(list.end(), pending);
}

/// Removes the query from its list and from awaiting_. The caller must keep the query alive.
void Queries::take_out(Pending& pending) {
  if (List* list = std::exchange(pending.list, nullptr)) list->erase(pending.place_in_list);
  if (const auto place = std::exchange(pending.awaits, std::nullopt)) awaiting_.erase(*place);
}

void Queries::settle(Pending& pending, QueryAnswer answer) {
  if (!pending.done) return;
  // The caller's reference keeps the query alive.
  take_out(pending);
  all_.erase(pending.place);
  bytes_ -= pending.bytes;
  if (pending.at_least) --awaited_;
  pending.query = {};
  std::exchange(pending.done, nullptr)(std::move(answer));
}

// --- Lookups -------------------------------------------------------------------------------------

/// Answers from the current records, if they are cached.
void Queries::look_up(const Shared& pending) {
  if (!pending->done) return;
  if (is_small_and_cached(pending->query)) return answer_from_records(pending);
  put_into(uncached_, pending);
  cache_next();
}

bool Queries::is_small_and_cached(const Query& query) const {
  const auto* lookup = std::get_if<Lookup>(&query);
  if (lookup == nullptr || lookup->sequences.size() > kCachedAtOnce) return false;
  return std::all_of(lookup->sequences.begin(), lookup->sequences.end(),
                     [&](const auto& name) { return host_.state().is_cached(sequence_key(name)); });
}

/// Loads records for the next queries, a limited number at a time.
void Queries::cache_next() {
  std::vector<Shared> ready;
  std::vector<std::string> keys;
  while (!caching_ && !uncached_.empty()) {
    const Shared next = uncached_.front();
    const auto* listing = std::get_if<Listing>(&next->query);
    if (listing != nullptr && !ready.empty()) break;
    if (listing != nullptr) {
      take_out(*next);
      caching_ = true;
      host_.cache(records_of(*listing), answer_when_cached({next}));
      return;
    }
    // Cached keys count toward the limit, because checking the cache also takes time.
    const std::vector<std::string>& sequences = std::get<Lookup>(next->query).sequences;
    while (next->cached < sequences.size() && keys.size() < kCachedAtOnce) {
      keys.push_back(sequence_key(sequences[next->cached++]));
    }
    if (next->cached < sequences.size()) break;
    take_out(*next);
    ready.push_back(next);
  }
  if (ready.empty() && keys.empty()) return;
  caching_ = true;
  host_.cache(std::move(keys), answer_when_cached(std::move(ready)));
}

std::function<void()> Queries::answer_when_cached(std::vector<Shared> queries) {
  return [this, queries = std::move(queries)] {
    caching_ = false;
    for (const Shared& pending : queries) {
      if (pending->done) answer_from_records(pending);
    }
    cache_next();
  };
}

QueryResult Queries::result_of(const Query& query) const {
  const services::StateStore& state = host_.state();
  QueryResult result;
  result.applied_index = state.position().index.value;
  if (const auto* lookup = std::get_if<Lookup>(&query)) {
    for (const std::string& sequence : lookup->sequences) {
      result.found.push_back({sequence, last_number(state, sequence)});
    }
    return result;
  }
  const auto& listing = std::get<Listing>(query);
  for (const services::Record& record : state.list(records_of(listing))) {
    if (result.found.size() == listing.limit) {
      result.more = true;
      break;
    }
    result.found.push_back(
        {std::string(sequence_name(record.key).value()), decode_last(record.value)});
  }
  return result;
}

/// Requires that the records are cached.
void Queries::answer_from_records(const Shared& pending) {
  QueryResult result = result_of(pending->query);
  const bool too_old = host_.state().position().index < pending->not_before;
  if (!pending->at_least || (!too_old && result.found[0].last >= pending->at_least)) {
    return settle(*pending, std::move(result));
  }
  pending->cached = 0;
  pending->awaits = awaiting_.emplace(
      std::pair(std::move(result.found[0].sequence), *pending->at_least), pending);
}

// --- Waiting for a number ------------------------------------------------------------------------

void Queries::note_changes(const Batch& batch) {
  if (awaiting_.empty()) return;
  for (const Operation& operation : batch.operations) {
    const auto first = awaiting_.lower_bound({operation.sequence, 0});
    if (first == awaiting_.end() || first->first.first != operation.sequence) continue;
    if (const auto last = last_number(host_.state(), operation.sequence)) {
      note_changed(first, awaiting_.upper_bound({operation.sequence, *last}));
    }
  }
}

void Queries::note_all_changed() { note_changed(awaiting_.begin(), awaiting_.end()); }

void Queries::note_changed(Awaiting::iterator first, Awaiting::iterator last) {
  while (first != last) {
    const Shared pending = (first++)->second;
    take_out(*pending);
    put_into(changed_, pending);
  }
}

void Queries::answer_changed() {
  while (!changed_.empty()) {
    const Shared pending = changed_.front();
    take_out(*pending);
    look_up(pending);
  }
}

// --- Ending --------------------------------------------------------------------------------------

void Queries::refuse_awaiting() {
  while (!awaiting_.empty()) {
    const Shared pending = awaiting_.begin()->second;
    settle(*pending, Refusal{Reason::kNoLeader, "this node is shutting down; try another one"});
  }
}

std::optional<raft::Time> Queries::next_expiry() const {
  return all_.empty() ? std::nullopt : std::optional(all_.begin()->first);
}

void Queries::expire(raft::Time now) {
  while (!all_.empty() && all_.begin()->first <= now) {
    const Shared pending = all_.begin()->second;
    settle(*pending,
           Refusal{Reason::kBusy, pending->at_least
                                      ? formatted("the sequence has not reached {} yet; try again",
                                                  *pending->at_least)
                                      : "the read was not confirmed in time; try again"});
  }
}

void Queries::close() {
  while (!all_.empty()) {
    const Shared pending = all_.begin()->second;
    settle(*pending, Refusal{Reason::kNoLeader, "this node is shutting down"});
  }
}

void Queries::check_invariants() const {
  ENSURE_LE(all_.size(), kMaxWaiting);
  ENSURE_LE(bytes_, kMaxBytes);
  ENSURE_LE(uncached_.size() + awaiting_.size(), all_.size());
  ENSURE_LE(awaiting_.size(), awaited_);
  ENSURE_LE(awaited_, kMaxAwaiting);
  ENSURE(changed_.empty());
  std::size_t bytes = 0;
  for (const auto& [deadline, pending] : all_) {
    ENSURE(pending->done != nullptr && pending->place->first == deadline);
    bytes += pending->bytes;
  }
  ENSURE_EQ(bytes, bytes_);
  // No query waits for a number that this member has already issued.
  const services::StateStore& state = host_.state();
  for (const auto& [awaited, pending] : awaiting_) {
    const auto& [sequence, number] = awaited;
    if (state.position().index >= pending->not_before && state.is_cached(sequence_key(sequence))) {
      ENSURE(last_number(state, sequence) < number);
    }
  }
}

}  // namespace ticketd::ticket
