#include "services/lock/encoding.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/text/format.h"
#include "base/utf8.h"
#include "services/fields.h"
#include "services/request_queue.h"

namespace ticketd::lock {

using services::decoded;
using services::encoded;
using services::Is;

namespace {

/// The format version, which is stored in the second byte of a log entry.
constexpr std::uint8_t kOldestVersion = 1, kVersion = 2;
/// Upper bound for fencing numbers and times.
constexpr std::uint64_t kNumberMax = services::kFieldNumberMax;
static_assert(kTextBytesMax == services::kFieldBytesMax);

}  // namespace

void fields(auto& io, Is<Take> auto& take) {
  io.name(take.name);
  io.bytes(take.owner);
  io.number(take.ttl_ms, 1, kTtlMsMax);
  io.number(take.wait_ms, 0, kWaitMsMax);
  io.text(take.text);
  io.added(take.is_ttl_exact, take.poll);
}

void fields(auto& io, Is<Renew> auto& renew) {
  io.name(renew.name);
  io.bytes(renew.owner);
  io.number(renew.number);
  io.number(renew.ttl_ms, 1, kTtlMsMax);
  io.added(renew.is_ttl_exact);
}

void fields(auto& io, Is<Release> auto& release) {
  io.name(release.name);
  io.bytes(release.owner);
  io.number(release.number);
}

template <class T>
requires Is<T, Leave> || Is<T, Abandon>
void fields(auto& io, T& request) {
  io.name(request.name);
  io.bytes(request.owner);
  io.number(request.take_index);
}

void fields(auto& io, Is<Step> auto& step) {
  io.name(step.name);
  io.number(step.number);
  io.number(step.expires_us);
  io.choice(step.action, Step::Action::kRemove);
  if (step.action != Step::Action::kPut) return;
  io.bytes(step.owner);
  io.number(step.ttl_ms, 0, kTtlMsMax);
}

void fields(auto& io, Is<Commit> auto& commit) { io.list(commit.steps, kStepsMax); }
void fields(auto& io, Is<Show> auto& show) { io.name(show.name); }

void fields(auto& io, Is<List> auto& list) {
  io.text(list.prefix);
  io.text(list.after);
  io.number(list.limit, 1, kPageMax);
}

void fields(auto& io, Is<Sweep> auto& sweep) {
  io.list(sweep.names, kPageMax);
  io.number(sweep.released_us);
}

void fields(auto& /*io*/, Is<Resume> auto& /*resume*/) {}
void fields(auto& /*io*/, Is<Raise> auto& /*raise*/) {}
void fields(auto& io, Is<Revoke> auto& revoke) { io.list(revoke.names, kPageMax); }

void fields(auto& io, Is<Batch> auto& batch) {
  io.number(batch.time_us);
  io.number(batch.wall_clock_ms, 0, kNumberMax / 1'000);
  io.list(batch.requests, services::RequestQueue<Request, Answer>::kMaxGroup);
}

void fields(auto& io, Is<View> auto& view) {
  io.name(view.name);
  io.number(view.number);
  if (!view.is_held()) return;
  io.bytes(view.owner);
  io.text(view.text);
  io.number(view.since_ms);
  io.number(view.expires_us);
  io.number(view.waiting);
}

void fields(auto& io, Is<Outcome> auto& outcome) {
  io.choice(outcome.verdict, Verdict::kQueueFull);
  io.list(outcome.locks, kPageMax);
  io.flag(outcome.more);
  io.number(outcome.index);
  io.number(outcome.time_us);
}

void fields(auto& io, Is<Holder> auto& holder) {
  io.bytes(holder.owner);
  io.text(holder.text);
  io.number(holder.number, 1);
  io.number(holder.since_ms);
  io.number(holder.expires_us);
  io.number(holder.only_take);
  io.flag(holder.is_revoked);
  io.added(holder.ttl_ms);
}

void fields(auto& io, Is<Waiter> auto& waiter) {
  io.bytes(waiter.owner);
  io.text(waiter.text);
  io.number(waiter.ttl_ms, 1, kTtlMsMax);
  io.number(waiter.until_us);
  io.number(waiter.take_index);
  io.flag(waiter.has_repeated);
  io.added(waiter.poll);
}

void fields(auto& io, Is<Released> auto& released) {
  io.number(released.number);
  io.hash(released.owner_hash);
}

void fields(auto& io, Is<Lock> auto& lock) {
  if (io.present(lock.holder)) {
    fields(io, *lock.holder);
    io.list(lock.queue, kQueueMax);
  }
  io.list(lock.releases, kReleasesKept);
  io.number(lock.released_us);
}

Status check_name(std::string_view name) {
  if (name.empty() || name.size() > kTextBytesMax) {
    return Error{formatted("the name of a lock must be 1 to {} bytes long, not {}", kTextBytesMax,
                           name.size())};
  }
  if (!is_utf8(name)) return Error{"the name of a lock must be UTF-8"};
  return {};
}

std::string encode(const Batch& batch) {
  return services::encoded_entry(kServiceNumber, kVersion, batch);
}

std::string encode(const Request& request) { return encoded(request); }
std::string encode(const Outcome& outcome) { return encoded(outcome); }
std::string encode(const Lock& lock) { return encoded(lock); }

std::string encode_number(std::uint64_t number) {
  ByteWriter out;
  out.varint(number);
  return out.take();
}

Result<Batch> decode_batch(std::string_view entry) {
  if (entry.size() > 1 && static_cast<std::uint8_t>(entry[1]) > kVersion) {
    return Error{"a lock command that a newer ticketd has written: upgrade this node"};
  }
  auto batch = entry.size() > 1 && entry[1] >= kOldestVersion ? decoded<Batch>(entry.substr(2))
                                                              : std::nullopt;
  if (!batch || !std::ranges::all_of(batch->requests, is_change)) {
    return Error{"a malformed lock command"};
  }
  batch->stores_ttl = entry[1] == kVersion;
  return *std::move(batch);
}

std::optional<Request> decode_request(std::string_view bytes) { return decoded<Request>(bytes); }
std::optional<Outcome> decode_outcome(std::string_view bytes) { return decoded<Outcome>(bytes); }

std::optional<Lock> decode_lock(std::string_view bytes) {
  auto lock = decoded<Lock>(bytes);
  if (lock && lock->holder && lock->holder->ttl_ms > kTtlMsMax) return std::nullopt;
  return lock && (lock->holder || !lock->releases.empty()) ? std::move(lock) : std::nullopt;
}

std::optional<std::uint64_t> decode_number(std::string_view bytes) {
  ByteReader in(bytes);
  const std::uint64_t number = in.varint();
  return in.at_end() && number <= kNumberMax ? std::optional(number) : std::nullopt;
}

}  // namespace ticketd::lock
