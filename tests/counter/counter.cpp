#include "tests/counter/counter.h"

#include "base/bytes.h"
#include "base/metrics/page.h"

namespace ticketd::counter {

namespace {

constexpr std::string_view kKey = "count";
constexpr std::uint8_t kVersion = 1;

std::string encode_request(const Request& request) { return encode_number(request.amount); }

std::optional<Request> decode_request(std::string_view bytes) {
  const auto amount = decode_number(bytes);
  return amount ? std::optional(Request{*amount}) : std::nullopt;
}

}  // namespace

std::string encode_number(const std::uint64_t& number) {
  ByteWriter out;
  out.varint(number);
  return out.take();
}

std::optional<std::uint64_t> decode_number(std::string_view bytes) {
  ByteReader in(bytes);
  const std::uint64_t number = in.varint();
  return in.at_end() ? std::optional(number) : std::nullopt;
}

// --- The state machine ---------------------------------------------------------------------------

std::string Add::encode() const {
  ByteWriter out;
  out.u8(kServiceNumber);
  out.u8(kVersion);
  out.varint(time_us_);
  for (const std::uint64_t amount : amounts_) out.varint(amount);
  return out.take();
}

void Add::missing(const services::StateStore& state, std::vector<std::string>& keys) const {
  if (!state.is_cached(kKey)) keys.emplace_back(kKey);
}

void Add::apply(services::StateStore& state) {
  const std::optional<std::string> before = state.find(kKey);
  std::uint64_t count = before ? decode_number(*before).value() : 0;
  for (const std::uint64_t amount : amounts_) counts_.push_back(count += amount);
  state.change(kKey, before, encode_number(count));
}

Result<std::unique_ptr<services::Command>> StateMachine::decode(std::string_view entry) const {
  ByteReader in(entry);
  in.u8();
  const std::uint8_t version = in.u8();
  const std::uint64_t time_us = in.varint();
  std::vector<std::uint64_t> amounts;
  while (in.ok() && in.remaining() > 0) amounts.push_back(in.varint());
  if (!in.ok() || version != kVersion) return Error{"a malformed count"};
  return std::unique_ptr<services::Command>(std::make_unique<Add>(time_us, std::move(amounts)));
}

bool StateMachine::accepts(std::string_view key, std::string_view value) const {
  return key == kKey && decode_number(value).has_value();
}

// --- The service ---------------------------------------------------------------------------------

Counter::Counter()
    : LeaderService({encode_request, decode_request}, {encode_number, decode_number}) {}

services::Needs Counter::needs_of(const Request& /*read*/) const {
  if (host().state().is_cached(kKey)) return {};
  return {.keys = {std::string(kKey)}};
}

/// The status and the metrics may use a single record, which is nearly always cached.
std::uint64_t Counter::value() const {
  const std::optional<std::string> stored = host().state().find(kKey);
  return stored ? decode_number(*stored).value() : 0;
}

services::Effect Counter::effect_of(const Request& request) const {
  return request.amount == 0 ? services::Effect::kRead : services::Effect::kNotIdempotent;
}

Counter::Entry Counter::make_entry(Group& group, std::uint64_t time_us) {
  std::vector<std::uint64_t> amounts;
  amounts.reserve(group.requests.size());
  for (const Request& request : group.requests) amounts.push_back(request.amount);
  auto command = std::make_unique<const Add>(time_us, std::move(amounts));
  return {command->encode(), std::move(command)};
}

void Counter::on_applied(services::LogPosition place, const services::Command& command) {
  answer_entry(place, static_cast<const Add&>(command).counts());
}

void Counter::write_metrics(metrics::Page& page) const {
  page.only("ticketd_count", metrics::Kind::kGauge, "The value of the counter.", value());
}

}  // namespace ticketd::counter
