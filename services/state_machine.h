// The deterministic part of a service: the same log entries produce the same records on every
// member.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "raft/log_format.h"
#include "services/position.h"
#include "services/state_store.h"

namespace ticketd::services {

/// The content of a service's log entry.
class Command {
 public:
  virtual ~Command() = default;
  /// Replicated time that the leader wrote into the entry.
  virtual std::uint64_t time_us() const = 0;
  /// Returns true if the entry only removes what has expired, without any client's request. Such an
  /// entry does not move Position::mark().
  virtual bool is_housekeeping() const { return false; }
  /// Appends to `keys` the uncached records that apply() needs. Call this again after loading them,
  /// because they may refer to further records.
  virtual void missing(const StateStore& state, std::vector<std::string>& keys) const = 0;
  /// Returns the records that apply() will list. Requires that missing() has just found none.
  virtual std::vector<Range> ranges() const { return {}; }
  /// Applies the command. Called only once. Subclasses keep the outcome, so that the service can
  /// read it afterward.
  virtual void apply(StateStore& state) = 0;
};

/// Summary of a set of records: the number of records of each kind, and the sum of their hashes.
class Census {
 public:
  /// Two values of one total: the stored value, and the result of recounting the records.
  struct Sum {
    std::uint64_t kept = 0;
    std::uint64_t counted = 0;
  };
  static constexpr std::size_t kSums = 10;
  using Sums = std::array<Sum, kSums>;

  void add(std::string_view key, std::string_view value);
  std::uint64_t records() const { return records_; }
  std::uint64_t digest() const { return digest_; }
  /// Number of records whose keys start with the byte `first`.
  std::uint64_t of_kind(char first) const { return kinds_[static_cast<unsigned char>(first)]; }

  /// Filled by StateMachine::count(). No two services may use the same element.
  Sums sums{};

 private:
  std::array<std::uint64_t, 256> kinds_{};
  std::uint64_t records_ = 0;
  std::uint64_t digest_ = 0;
};

/// The circumstances in which a recovered or restored cluster resumes work.
struct Resumed {
  /// Cluster time in microseconds, replicated through the log.
  std::uint64_t time_us = 0;
  /// Milliseconds since 1970.
  std::uint64_t wall_clock_ms = 0;
  /// The log format of the data. The commands are always written in the newest one.
  raft::LogFormat log_format = raft::kNewestLogFormat;
};

/// Applies the log entries of one service. Has no state, so it is thread-safe.
class StateMachine {
 public:
  virtual ~StateMachine() = default;
  /// The first byte of this service's log entries. Must never change.
  virtual std::uint8_t number() const = 0;
  /// Decodes an entry written by this release or an earlier one. On failure, the error message
  /// tells the user what to do.
  virtual Result<std::unique_ptr<Command>> decode(std::string_view entry) const = 0;

  // --- For records of a snapshot or a database that may be damaged -------------------------------
  /// Returns true if this service may have written the record.
  virtual bool accepts(std::string_view key, std::string_view value) const = 0;
  /// Adds a record to the sums that matches() needs. Requires a record that some service accepts.
  /// Called once for each record, in any order.
  virtual void count(std::string_view key, std::string_view value, Census::Sums& sums) const;
  /// Fails if `census` does not match `position`. The error message refers to the state as "it".
  virtual Status matches(const Census& census, const Position& position) const;
  /// Returns the part of the digest that comes from Position::counters.
  virtual std::uint64_t counters_hash(const Position& position) const;
  /// Describes the state for users, such as "4 sequences, 2 idempotency keys". May be empty.
  virtual std::string summary(const Position& position) const;

  // --- Recovered and restored clusters -----------------------------------------------------------
  /// All records that recovery() needs have keys with this prefix. Empty if it needs no records.
  virtual std::string_view recovery_prefix() const { return {}; }
  /// Returns the first commands of a recovered cluster. They ensure that the service never reissues
  /// a number that a lost member may have issued. `records` may contain records of other services.
  virtual std::vector<std::string> recovery(const std::vector<Record>& records,
                                            const Resumed& at) const;
};

/// The state machines of all services that share a log.
class StateMachines {
 public:
  explicit StateMachines(std::vector<const StateMachine*> all) : all_(std::move(all)) {}
  const std::vector<const StateMachine*>& all() const { return all_; }

  Result<std::unique_ptr<Command>> decode(std::string_view entry) const;
  bool accept(std::string_view key, std::string_view value) const;
  /// Adds an accepted record to the census for match().
  void count(std::string_view key, std::string_view value, Census& census) const;
  /// Checks that the records in `census` have the digest in `position`. Also runs
  /// StateMachine::matches() for each service.
  Status match(const Census& census, const Position& position) const;
  std::uint64_t counters_hash(const Position& position) const;
  std::string summary(const Position& position) const;

 private:
  /// Returns null if the entry belongs to no service.
  const StateMachine* owner_of(std::string_view entry) const;

  const std::vector<const StateMachine*> all_;
};

}  // namespace ticketd::services
