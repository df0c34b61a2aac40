#include "services/tree/outbox.h"

#include <iterator>
#include <utility>
#include <variant>

#include "base/bytes.h"
#include "services/limits.h"

namespace ticketd::tree {

namespace {

/// Maximum size of a call to the leader, unless a single operation is longer.
constexpr std::size_t kCallBytes = 256 << 10;

}  // namespace

std::uint64_t Outbox::add(std::string operation) {
  waiting_.emplace_hint(waiting_.end(), ++last_, Waiting{std::move(operation), false});
  send();
  return last_;
}

void Outbox::abandon(std::uint64_t number) {
  const auto found = waiting_.find(number);
  if (found == waiting_.end()) return;
  if (number <= taken_) {
    waiting_.erase(found);
  } else {
    found->second.abandoned = true;
  }
}

void Outbox::send_again() {
  ++call_;
  sending_ = false;
  sent_ = taken_ = 0;
  send();
}

void Outbox::send() {
  if (sending_ || waiting_.upper_bound(sent_) == waiting_.end()) return;
  sending_ = true;
  host_.find_leader(lifetime_.guard([this, call = ++call_](const services::Leader& leader) {
    if (call != call_) return;
    sending_ = false;
    if (!std::holds_alternative<services::NoLeader>(leader)) send_to(leader);
  }));
}

void Outbox::send_to(const services::Leader& leader) {
  const std::uint64_t before = sent_;
  std::vector<std::string> operations = next();
  if (operations.empty()) return;
  if (std::holds_alternative<services::LeaderHere>(leader)) {
    if (take_(std::move(operations))) {
      taken();
      return send();
    }
    sent_ = before;
    return;
  }
  sending_ = true;
  auto answered =
      lifetime_.guard([this, call = ++call_, before](const services::LeaderReply& reply) {
        if (call != call_) return;
        sending_ = false;
        const auto* answer = std::get_if<std::string>(&reply);
        if (answer == nullptr || answer->empty()) {
          sent_ = before;
          return;
        }
        taken();
        send();
      });
  host_.ask_leader(machine_, kCall + pack(operations), host_.timeout(), true, std::move(answered));
}

std::vector<std::string> Outbox::next() {
  std::vector<std::string> operations;
  std::size_t bytes = 0;
  for (auto each = waiting_.upper_bound(sent_); each != waiting_.end(); ++each) {
    bytes += each->second.operation.size() + kVarintBytesMax;
    if (!operations.empty() && bytes > kCallBytes) break;
    operations.push_back(each->second.operation);
    sent_ = each->first;
  }
  return operations;
}

void Outbox::taken() {
  for (auto each = waiting_.upper_bound(taken_); each != waiting_.end() && each->first <= sent_;) {
    each = each->second.abandoned ? waiting_.erase(each) : std::next(each);
  }
  taken_ = sent_;
}

std::string pack(const std::vector<std::string>& operations) {
  ByteWriter out;
  for (const std::string& operation : operations) out.string(operation);
  return out.take();
}

std::optional<std::vector<std::string>> unpack(std::string_view packed) {
  ByteReader in(packed);
  std::vector<std::string> operations;
  while (in.ok() && in.remaining() > 0) operations.emplace_back(in.string(services::kMaxCallBytes));
  if (!in.ok()) return std::nullopt;
  return operations;
}

}  // namespace ticketd::tree
