#include "services/fence/state_machine.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "raft/configuration.h"

namespace ticketd::fence {

/// An address may be longer than the names that list() takes.
void fields(auto& io, services::Is<OldAddresses> auto& addresses) {
  std::uint64_t count = addresses.all.size();
  io.number(count, 1, kOldAddressesMax);
  if constexpr (!std::is_const_v<std::remove_reference_t<decltype(addresses)>>) {
    addresses.all.resize(std::min<std::uint64_t>(count, kOldAddressesMax));
  }
  for (auto& address : addresses.all) io.string(address, raft::Addresses::kMaxAddressBytes);
}

void fields(auto& io, services::Is<Decisions> auto& decisions) {
  io.number(decisions.keeps);
  io.list(decisions.accepted, kOthersMax);
  io.added(decisions.old_addresses);
}

namespace {

constexpr std::uint8_t kDecisionsVersion = 1;

class DecisionCommand final : public services::Command {
 public:
  explicit DecisionCommand(Decisions decisions) : decisions_(std::move(decisions)) {}

  std::uint64_t time_us() const override { return 0; }
  bool is_housekeeping() const override { return decisions_.has_only_addresses(); }
  void missing(const services::StateStore& state, std::vector<std::string>& keys) const override {
    if (!state.is_cached(kDecisionsKey)) keys.emplace_back(kDecisionsKey);
  }
  void apply(services::StateStore& state) override {
    Decisions all = decisions_in(state);
    all.add(decisions_);
    state.change(kDecisionsKey, state.find(kDecisionsKey), services::encoded(all));
  }

 private:
  const Decisions decisions_;
};

}  // namespace

/// Forgetting the oldest acceptance is safe: at worst, that cluster fences this one again.
void Decisions::add(const Decisions& more) {
  keeps = std::min(keeps + more.keeps, services::kFieldNumberMax);
  for (Acceptance acceptance : more.accepted) {
    const auto before = std::ranges::find(accepted, acceptance.cluster_id, &Acceptance::cluster_id);
    if (before != accepted.end()) {
      acceptance = latest(*before, acceptance);
      accepted.erase(before);
    }
    if (accepted.size() == kOthersMax) accepted.erase(accepted.begin());
    accepted.push_back(acceptance);
  }
  std::vector<std::string>& addresses = old_addresses.all;
  for (const std::string& address : more.old_addresses.all) {
    std::erase(addresses, address);
    if (addresses.size() == kOldAddressesMax) addresses.erase(addresses.begin());
    addresses.push_back(address);
  }
}

std::string encode_command(const Decisions& decisions) {
  return services::encoded_entry(kServiceNumber, kDecisionsVersion, decisions);
}

std::optional<Decisions> decode_command(std::string_view entry) {
  ByteReader in(entry);
  if (in.u8() != kServiceNumber || in.u8() != kDecisionsVersion) return std::nullopt;
  return decode_record(in.bytes(in.remaining()));
}

std::optional<Decisions> decode_record(std::string_view value) {
  return services::decoded<Decisions>(value);
}

Decisions decisions_in(const services::StateStore& state) {
  const std::optional<std::string> stored = state.find(kDecisionsKey);
  if (!stored) return {};
  std::optional<Decisions> decisions = decode_record(*stored);
  if (!decisions) state.found_damage("the record of other clusters is malformed");
  return *std::move(decisions);
}

Result<std::unique_ptr<services::Command>> StateMachine::decode(std::string_view entry) const {
  std::optional<Decisions> decisions = decode_command(entry);
  if (!decisions) return Error{"a decision about other clusters is malformed, or too new"};
  return std::unique_ptr<services::Command>(
      std::make_unique<DecisionCommand>(*std::move(decisions)));
}

bool StateMachine::accepts(std::string_view key, std::string_view value) const {
  return key == kDecisionsKey && decode_record(value);
}

}  // namespace ticketd::fence
