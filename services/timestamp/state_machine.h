// The replicated state of timestamps is one number, the *bound*. No timestamp above it was issued.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/state_machine.h"

namespace ticketd::timestamp {

inline constexpr std::uint8_t kServiceNumber = 'u';
inline constexpr std::string_view kBoundKey = "u";

/// Encodes the record, and also a member's call to the leader: a count, and the first timestamp.
std::string encode_number(const std::uint64_t& number);
std::optional<std::uint64_t> decode_number(std::string_view bytes);

/// Returns 0 if no timestamp was issued. Blocks on the disk unless the record is cached.
std::uint64_t bound_in(const services::StateStore& state);

/// The only command. It never lowers the bound.
class Raise final : public services::Command {
 public:
  Raise(std::uint64_t bound, bool is_used) : bound_(bound), is_used_(is_used) {}
  std::string encode() const;
  std::uint64_t bound() const { return bound_; }
  /// True if another cluster may have issued the timestamps up to the bound.
  bool is_used() const { return is_used_; }

  std::uint64_t time_us() const override { return 0; }
  void missing(const services::StateStore& state, std::vector<std::string>& keys) const override;
  void apply(services::StateStore& state) override;

 private:
  const std::uint64_t bound_;
  const bool is_used_;
};

class StateMachine final : public services::StateMachine {
 public:
  std::uint8_t number() const override { return kServiceNumber; }
  Result<std::unique_ptr<services::Command>> decode(std::string_view entry) const override;
  bool accepts(std::string_view key, std::string_view value) const override;
  std::vector<std::string> recovery(const std::vector<services::Record>& records,
                                    const services::Resumed& at) const override;
};

}  // namespace ticketd::timestamp
