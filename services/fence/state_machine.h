// Replicates the operators' decisions about other clusters. They are part of the state, so they
// take effect together with the entries that move the numbers, and a backup contains them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/marks.h"
#include "services/state_machine.h"

namespace ticketd::fence {

inline constexpr std::uint8_t kServiceNumber = 'f';
inline constexpr std::string_view kDecisionsKey = "f";

inline constexpr std::size_t kOldAddressesMax = 64;

/// Peer addresses of the clusters from which this one was recovered or restored.
struct OldAddresses {
  /// At most kOldAddressesMax. The newest is last.
  std::vector<std::string> all{};

  bool operator==(const OldAddresses&) const = default;
};

/// Both the only record, and the only command. The command is added to the record.
struct Decisions {
  /// The number of times that `ticketd keep` has begun or ended.
  std::uint64_t keeps = 0;
  /// At most one for each cluster, and at most kOthersMax. The newest is last.
  std::vector<Acceptance> accepted{};
  /// Needs raft::kOldAddressesSince.
  OldAddresses old_addresses{};

  void add(const Decisions& more);
  /// Returns true for a command that decides nothing, and so does not move the mark.
  bool has_only_addresses() const {
    return keeps == 0 && accepted.empty() && !old_addresses.all.empty();
  }
  bool operator==(const Decisions&) const = default;
};

std::string encode_command(const Decisions& decisions);
/// Returns nullopt if the entry belongs to another service, or is malformed.
std::optional<Decisions> decode_command(std::string_view entry);
std::optional<Decisions> decode_record(std::string_view value);
/// Blocks on the disk unless the record is cached.
Decisions decisions_in(const services::StateStore& state);

class StateMachine final : public services::StateMachine {
 public:
  std::uint8_t number() const override { return kServiceNumber; }
  Result<std::unique_ptr<services::Command>> decode(std::string_view entry) const override;
  bool accepts(std::string_view key, std::string_view value) const override;
};

}  // namespace ticketd::fence
