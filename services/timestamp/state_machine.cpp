#include "services/timestamp/state_machine.h"

#include <algorithm>

#include "services/fields.h"

namespace ticketd::timestamp {
namespace {

constexpr std::uint8_t kRaiseVersion = 1;

}  // namespace

std::string encode_number(const std::uint64_t& number) {
  ByteWriter out;
  out.varint(number);
  return out.take();
}

std::optional<std::uint64_t> decode_number(std::string_view bytes) {
  services::FieldReader reader{ByteReader(bytes)};
  std::uint64_t number = 0;
  reader.number(number, 1);
  return reader.in.at_end() ? std::optional(number) : std::nullopt;
}

std::uint64_t bound_in(const services::StateStore& state) {
  const std::optional<std::string> stored = state.find(kBoundKey);
  if (!stored) return 0;
  const std::optional<std::uint64_t> bound = decode_number(*stored);
  if (!bound) state.found_damage("the bound of the timestamps is malformed");
  return *bound;
}

std::string Raise::encode() const {
  ByteWriter out;
  out.u8(kServiceNumber);
  out.u8(kRaiseVersion);
  out.u8(is_used_ ? 1 : 0);
  out.varint(bound_);
  return out.take();
}

void Raise::missing(const services::StateStore& state, std::vector<std::string>& keys) const {
  if (!state.is_cached(kBoundKey)) keys.emplace_back(kBoundKey);
}

void Raise::apply(services::StateStore& state) {
  if (bound_ > bound_in(state)) {
    state.change(kBoundKey, state.find(kBoundKey), encode_number(bound_));
  }
}

Result<std::unique_ptr<services::Command>> StateMachine::decode(std::string_view entry) const {
  services::FieldReader reader{ByteReader(entry)};
  bool is_used = false;
  std::uint64_t bound = 0;
  reader.require(reader.in.u8() == kServiceNumber && reader.in.u8() == kRaiseVersion);
  reader.flag(is_used);
  reader.number(bound, 1);
  if (!reader.in.at_end()) return Error{"a bound of the timestamps is malformed, or too new"};
  return std::unique_ptr<services::Command>(std::make_unique<Raise>(bound, is_used));
}

bool StateMachine::accepts(std::string_view key, std::string_view value) const {
  return key == kBoundKey && decode_number(value);
}

/// `records` may have the bounds of several clusters. The clock covers the timestamps of lost data.
std::vector<std::string> StateMachine::recovery(const std::vector<services::Record>& records,
                                                const services::Resumed& at) const {
  std::optional<std::uint64_t> bound;
  for (const services::Record& record : records) {
    if (record.key == kBoundKey) bound = std::max(bound, decode_number(record.value));
  }
  if (!bound || at.log_format < raft::kTimestampsSince) return {};
  return {Raise(*bound, true).encode()};
}

}  // namespace ticketd::timestamp
