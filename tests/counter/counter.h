// An example of a complete service: a counter that shares the log with tickets. Copy it to start a
// new service (CONTRIBUTING.md, "A service").
//
//   this file and counter.cpp   the commands, the state machine, and the service on one member
//   routes.cpp                  HTTP, with permissions and request metrics
//   status_part.cpp             its part of the status and of the status page
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/leader_service.h"

namespace ticketd::counter {

/// The first byte of the service's log entries.
inline constexpr std::uint8_t kServiceNumber = 200;

/// Adds `amount` to the counter. An amount of 0 only reads it. The outcome is the resulting count.
struct Request {
  std::uint64_t amount = 0;
};

std::string encode_number(const std::uint64_t& number);
std::optional<std::uint64_t> decode_number(std::string_view bytes);

/// Adds the amounts of all requests that share a log entry.
class Add final : public services::Command {
 public:
  Add(std::uint64_t time_us, std::vector<std::uint64_t> amounts)
      : time_us_(time_us), amounts_(std::move(amounts)) {}
  std::string encode() const;

  std::uint64_t time_us() const override { return time_us_; }
  void missing(const services::StateStore& state, std::vector<std::string>& keys) const override;
  void apply(services::StateStore& state) override;
  const std::vector<std::uint64_t>& amounts() const { return amounts_; }
  /// The count after each amount was added. Empty until the command is applied.
  const std::vector<std::uint64_t>& counts() const { return counts_; }

 private:
  const std::uint64_t time_us_;
  const std::vector<std::uint64_t> amounts_;
  std::vector<std::uint64_t> counts_;
};

class StateMachine final : public services::StateMachine {
 public:
  std::uint8_t number() const override { return kServiceNumber; }
  Result<std::unique_ptr<services::Command>> decode(std::string_view entry) const override;
  bool accepts(std::string_view key, std::string_view value) const override;
};

/// The service on one member. Clients call ask() at any member.
class Counter : public services::LeaderService<Request, std::uint64_t> {
 public:
  Counter();
  /// Returns the count on this member, which may lag behind the leader's.
  std::uint64_t value() const;

  const services::StateMachine& machine() const override { return machine_; }
  void write_metrics(metrics::Page& page) const override;
  std::string status() const override { return encode_number(value()); }

 private:
  services::Effect effect_of(const Request& request) const override;
  services::Needs needs_of(const Request& read) const override;
  Answer read(const Request& /*request*/) override { return value(); }
  Entry make_entry(Group& group, std::uint64_t time_us) override;
  void on_applied(services::LogPosition place, const services::Command& command) override;

  const StateMachine machine_{};
};

}  // namespace ticketd::counter
