#include "tests/sim/ticket/audit.h"

#include <algorithm>
#include <optional>

#include "base/text/format.h"
#include "tests/sim/difference.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

using services::Reason;
using services::Refusal;
using ticket::Outcome;

namespace {

/// Returns the outcome that the log must contain for this answer, or nullopt if the request was
/// refused before it was applied.
std::optional<Outcome> applied_outcome(const ticket::Answer& answer) {
  if (const auto* done = std::get_if<ticket::Done>(&answer)) {
    return Outcome{Outcome::Result::kDone, done->first, done->count, done->replayed};
  }
  const auto* refused = std::get_if<Refusal>(&answer);
  if (refused == nullptr) return std::nullopt;
  switch (refused->why) {
    case Reason::kOverflow:
      return Outcome{Outcome::Result::kOverflow, 0, 0, refused->replayed};
    case Reason::kBehind:
      return Outcome{Outcome::Result::kBehind, 0, 0, refused->replayed};
    case Reason::kKeyReused:
      return Outcome{Outcome::Result::kKeyReused, 0, 0, refused->replayed};
    case Reason::kKeysFull:
      return Outcome{Outcome::Result::kKeysFull, 0, 0, refused->replayed};
    case Reason::kSequenceBehind:
      return Outcome{Outcome::Result::kSequenceBehind, 0, 0, refused->replayed};
    default:
      return std::nullopt;
  }
}

/// Returns true if the outcomes match. The issued numbers are compared only if the request
/// succeeded, because a client does not receive them otherwise.
bool same(const Outcome& received, const Outcome& applied) {
  if (received.result != applied.result || received.replayed != applied.replayed) return false;
  return received.result != Outcome::Result::kDone ||
         (received.first == applied.first && received.count == applied.count);
}

std::string request_text(const ticket::Request& request) {
  return formatted(R"(kind {}, value {}, sequence "{}", key "{}")", static_cast<int>(request.kind),
                   request.value, request.sequence, request.key);
}

/// The model judges only the `highest` in the log. This checks that it was the client's own.
void check_highest(const SentRequest& asked, const ticket::Answer& answer) {
  const std::optional<std::uint64_t>& highest = asked.request.highest;
  if (const auto* refused = std::get_if<Refusal>(&answer)) {
    require(highest || refused->why != Reason::kSequenceBehind,
            "a take without a highest was refused as behind");
    return;
  }
  const auto& done = std::get<ticket::Done>(answer);
  require(!highest || done.replayed || done.first > *highest, "a take with the highest ",
          highest.value_or(0), " got the number ", done.first);
}

}  // namespace

void Audit::committed(const std::vector<ExecutedRequest>& executed) {
  for (const ExecutedRequest& each : executed) {
    unmatched_[{each.kind, std::string(each.sequence), each.value, std::string(each.key)}]
        .push_back({each.index, each.outcome});
  }
}

void Audit::answered(const SentRequest& asked, const ticket::Answer& answer) {
  const bool is_unknown = std::holds_alternative<services::Unknown>(answer);
  if (asked.forwarded && !asked.request.key.empty() && (is_unknown || applied_outcome(answer))) {
    allow_copies(asked);
  }
  if (is_unknown) {
    unknown_[fields_of(asked.request)].push_back(asked.committed);
    return;
  }
  check_highest(asked, answer);
  // A request that was refused before it was applied must have no entry in the log. finish() checks
  // that.
  if (const std::optional<Outcome> outcome = applied_outcome(answer)) match(asked, *outcome);
}

void Audit::allow_copies(const SentRequest& asked) {
  raft::Index& since =
      repeated_.try_emplace(fields_of(asked.request), asked.committed).first->second;
  since = std::min(since, asked.committed);
}

void Audit::match(const SentRequest& asked, const Outcome& outcome) {
  const ticket::Request& request = asked.request;
  const auto found = unmatched_.find(fields_of(request));
  if (found != unmatched_.end()) {
    std::vector<Effect>& effects = found->second;
    const auto effect = std::find_if(effects.begin(), effects.end(), [&](const Effect& each) {
      return each.index > asked.committed && same(outcome, each.outcome);
    });
    if (effect != effects.end()) {
      effects.erase(effect);
      if (effects.empty()) unmatched_.erase(found);
      return;
    }
  }
  fail("a client received ", text_of(outcome),
       ", but no log entry with that outcome is left to match it (request: ", request_text(request),
       "; sent at commit index ", asked.committed, "; log ends at ", reference_.last(), ")");
}

void Audit::answered(const SentQuery& asked, const ticket::QueryAnswer& answer) const {
  const auto* result = std::get_if<ticket::QueryResult>(&answer);
  if (result == nullptr) return;
  const raft::Index index(result->applied_index);
  require(index <= reference_.last(), "a read returned the state at index ", index,
          ", which is not committed");
  require(asked.stale || index >= asked.committed, "a read returned the state at index ", index,
          ", but index ", asked.committed, " was committed before the read was sent");
  if (const auto* lookup = std::get_if<ticket::Lookup>(&asked.query)) {
    check_lookup(*lookup, *result);
  } else {
    check_listing(std::get<ticket::Listing>(asked.query), *result);
  }
}

void Audit::check_lookup(const ticket::Lookup& lookup, const ticket::QueryResult& result) const {
  require(result.found.size() == lookup.sequences.size(), "a lookup of ", lookup.sequences.size(),
          " sequences returned ", result.found.size());
  for (std::size_t i = 0; i < result.found.size(); ++i) {
    const ticket::Found& found = result.found[i];
    const auto reference =
        reference_.model().value(lookup.sequences[i], raft::Index(result.applied_index));
    require(found.sequence == lookup.sequences[i] && found.last == reference, "a lookup at index ",
            result.applied_index, " returned ", found.sequence, " = ",
            found.last ? std::to_string(*found.last) : "nothing", " instead of ",
            reference ? std::to_string(*reference) : "nothing");
  }
}

void Audit::check_listing(const ticket::Listing& listing, const ticket::QueryResult& result) const {
  std::vector<ticket::Found> expected;
  for (const std::string_view name : reference_.model().sequences()) {
    const auto last = reference_.model().value(name, raft::Index(result.applied_index));
    if (name.empty() || !last || !name.starts_with(listing.prefix) || name <= listing.after) {
      continue;
    }
    expected.push_back({std::string(name), last});
  }
  const bool more = expected.size() > listing.limit;
  if (more) expected.resize(listing.limit);
  if (result.found == expected && result.more == more) return;
  fail("a listing at index ", result.applied_index,
       " does not match the log: ", difference(result, {expected, more}));
}

// An effect in the log that no client received must come from an earlier request whose outcome is
// unknown. Identical requests are interchangeable, so pair them with their effects in order.
void Audit::finish() const {
  for (const auto& [fields, effects] : unmatched_) {
    const auto repeated = repeated_.find(fields);
    std::vector<raft::Index> asked;
    if (const auto found = unknown_.find(fields); found != unknown_.end()) asked = found->second;
    std::sort(asked.begin(), asked.end());
    for (std::size_t k = 0; k < effects.size(); ++k) {
      if (repeated != repeated_.end() && repeated->second < effects[k].index) break;
      const auto& [kind, sequence, value, key] = fields;
      require(k < asked.size() && asked[k] < effects[k].index, "entry ", effects[k].index,
              " matches no client request (outcome: ", text_of(effects[k].outcome),
              "; request: ", request_text({kind, sequence, value, key}),
              "; identical requests whose outcome is unknown: ", asked.size(),
              "; unmatched entries: ", effects.size(), ")");
    }
  }
}

}  // namespace ticketd::sim
