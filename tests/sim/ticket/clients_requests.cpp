// The requests that simulated clients send.
#include <limits>

#include "base/text/format.h"
#include "tests/sim/simulation.h"
#include "tests/sim/ticket/clients.h"

namespace ticketd::sim {

using ticket::Kind;

namespace {

/// Some requests ask for a batch size that no other request uses, so that the audit can tell their
/// answers apart. These batch sizes start at this value.
constexpr std::uint64_t kFirstDistinct = 1'000;
/// Maximum number of equal requests in a pipeline.
constexpr std::uint64_t kMaxRepeats = 9;
constexpr const char* kDoomed = "doomed";
constexpr const char* kEdge = "edge";

/// Turns some requests into requests for a Redis counter. `turn` selects which ones.
void use_as_counter(ticket::Request& request, std::uint64_t turn) {
  if (request.sequence.empty() || !request.key.empty() || turn % 2 == 0) return;
  if (request.kind == Kind::kAdvance) {
    request.kind = Kind::kExceed;
  } else if (request.times > 1 || turn % 16 > 3) {
    request.kind = Kind::kIncrement;
  } else if (turn % 16 == 1) {
    request.kind = Kind::kInitialize;
  } else {
    request = {Kind::kRead, request.sequence, 0};
  }
}

/// Gives some takes a highest near the sequence's last number. `turn` selects which ones.
void add_highest(ticket::Request& request, const TicketModel& model, std::uint64_t turn) {
  if (request.kind != Kind::kTake || turn % 3 != 0) return;
  request.highest = model.value(request.sequence).value_or(0) + turn % 5 / 3;
}

}  // namespace

std::string Clients::sequence_name(std::uint64_t number) const {
  if (number == 0) return {};
  if (number == 6) return std::string(ticket::kMaxNameBytes, 'n');
  return "s" + std::to_string(number);
}

ticket::Request Clients::draw_plain_request() {
  ticket::Request request;
  request.sequence = sequence_name(random_.below(simulation_.plan.sequences));
  request.value = 1 + random_.below(simulation_.knobs.count_max);
  if (simulation_.plan.calm) return request;
  if (random_.chance(simulation_.knobs.distinct_permille, 1'000)) {
    request.value = kFirstDistinct + distinct_++ % (ticket::kMaxCount - kFirstDistinct);
  }
  const std::uint64_t kind = random_.below(100);
  if (kind < 8) {
    request.kind = Kind::kAdvance;
    const auto last = simulation_.oracle.reference.model().value(request.sequence);
    request.value = last.value_or(0) + random_.below(20);
    if (request.value > 3) request.value -= random_.below(3);
  } else if (kind < 11) {
    request.sequence = kEdge;
    if (random_.chance(1, 4)) {
      request.kind = Kind::kAdvance;
      request.value = std::numeric_limits<std::uint64_t>::max() - random_.below(200);
    } else {
      request.value = 1 + random_.below(ticket::kMaxCount);
    }
  } else if (kind < 13) {
    request.sequence = kDoomed;
    // Send deletions even if --allow-delete is off, to check that they are refused.
    const bool allowed = simulation_.knobs.allow_delete;
    if (random_.chance(1, allowed ? 3 : 8)) request = {Kind::kRemove, kDoomed, 0, {}};
  }
  if (request.kind == Kind::kTake && random_.chance(1, 8)) {
    request.times += static_cast<std::uint32_t>(random_.below(kMaxRepeats));
  }
  return request;
}

/// Returns a request that reuses the idempotency key of a pending or completed request. Usually the
/// other parameters are the same too.
ticket::Request Clients::draw_known_key() {
  const std::optional<ticket::Request>& asked = clients_[random_.below(clients_.size())].keyed;
  ticket::Request request =
      asked && random_.chance(1, 4) ? *asked : used_keys_[random_.below(used_keys_.size())];
  switch (random_.below(8)) {
    case 0:
      request.value += request.value < ticket::kMaxCount ? 1 : 0;
      break;
    case 1:
      request.sequence = sequence_name(random_.below(simulation_.plan.sequences));
      break;
    case 2:
      request.kind = request.kind == Kind::kTake ? Kind::kAdvance : request.kind;
      request.highest.reset();
      break;
    default:
      break;
  }
  return request;
}

ticket::Request Clients::draw_request(std::uint32_t number) {
  Client& client = clients_[number];
  const Knobs& knobs = simulation_.knobs;
  if (!used_keys_.empty() && random_.chance(knobs.key_reuse_permille, 1'000)) {
    ++simulation_.statistics.keys_again;
    client.keyed = draw_known_key();
    return *client.keyed;
  }
  ticket::Request request = draw_plain_request();
  if (simulation_.plan.calm || request.kind == Kind::kRemove) return request;
  if (random_.chance(knobs.keyed_permille, 1'000)) {
    request.times = 1;
    request.key = formatted("c{}-{}", number, ++client.keys);
    request.user = number % 3;
  }
  use_as_counter(request, ++turn_);
  add_highest(request, simulation_.oracle.reference.model(), turn_);
  if (!request.key.empty()) client.keyed = request;
  return request;
}

std::vector<ticket::Request> Clients::draw_group() {
  std::vector<ticket::Request> requests;
  for (const std::uint64_t size = random_.between(1, 5); requests.size() < size;) {
    ticket::Request request = draw_plain_request();
    if (request.kind == Kind::kRemove) continue;
    const std::uint64_t turn = random_.next();
    use_as_counter(request, turn);
    add_highest(request, simulation_.oracle.reference.model(), turn);
    requests.push_back(std::move(request));
  }
  return requests;
}

ticket::Query Clients::draw_query() {
  if (random_.chance(1, 8)) {
    ticket::Listing listing;
    listing.prefix = random_.chance(1, 2) ? "s" : "";
    if (random_.chance(1, 3)) listing.after = sequence_name(1 + random_.below(4));
    listing.limit = 1 + random_.below(6);
    return listing;
  }
  ticket::Lookup lookup;
  const std::uint64_t count = 1 + random_.below(2);
  for (std::uint64_t i = 0; i < count; ++i) {
    // Prefer sequences that change often, because only they reveal stale reads.
    const std::string usual = sequence_name(random_.below(simulation_.plan.sequences));
    const std::uint64_t drawn = random_.below(16);
    lookup.sequences.push_back(drawn == 0 ? kEdge : drawn == 1 ? kDoomed : usual);
  }
  return lookup;
}

}  // namespace ticketd::sim
