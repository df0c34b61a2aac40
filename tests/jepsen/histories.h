// Builds histories for tests.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "jepsen/history/history.h"
#include "jepsen/ticket/check.h"

namespace ticketd::jepsen {

/// Each call adds an operation to the sequence "s", which starts at 0, or to the one chosen with
/// on(). Times are nanoseconds. operator[] returns the n-th operation, so that tests can change it.
class Histories {
 public:
  Histories& on(std::string_view sequence) {
    sequence_ = history_.sequences.intern(sequence);
    return *this;
  }

  Histories& took(std::int64_t invoked, std::int64_t returned, std::uint64_t first,
                  std::uint64_t last, std::string_view key = "") {
    Operation& operation = add(invoked, key, static_cast<std::uint32_t>(last - first + 1));
    operation.returned_ns = returned;
    operation.outcome = Outcome::kOk;
    operation.begin = first;
    operation.end = last + 1;
    return *this;
  }

  Histories& took(std::int64_t invoked, std::int64_t returned, std::uint64_t number) {
    return took(invoked, returned, number, number);
  }

  /// `last` is -1 if no number was issued.
  Histories& read(std::int64_t invoked, std::int64_t returned, std::int64_t last) {
    Operation& operation = add(invoked, "", 1);
    operation.function = Function::kRead;
    operation.returned_ns = returned;
    operation.outcome = Outcome::kOk;
    operation.end = static_cast<std::uint64_t>(last + 1);
    return *this;
  }

  Histories& unknown(std::int64_t invoked, std::uint32_t count = 1, std::string_view key = "") {
    add(invoked, key, count);
    return *this;
  }

  Histories& failed(std::int64_t invoked, std::int64_t returned, std::uint32_t count = 1,
                    std::string_view key = "") {
    Operation& operation = add(invoked, key, count);
    operation.returned_ns = returned;
    operation.outcome = Outcome::kFail;
    return *this;
  }

  /// Puts the next operations into this pipeline, or into none if it is 0.
  Histories& pipeline(std::uint32_t number) {
    pipeline_ = number;
    return *this;
  }

  Operation& operator[](std::size_t at) { return history_.operations[at]; }
  const History& history() const { return history_; }

  /// Runs both checkers, which must agree.
  Verdict verdict() const {
    CheckOptions options;
    options.both = true;
    return check(history_, options);
  }

  /// Returns the decision and all findings.
  std::string summary() const { return describe(history_, verdict()); }

 private:
  Operation& add(std::int64_t invoked, std::string_view key, std::uint32_t count) {
    Operation operation;
    operation.invoked_ns = invoked;
    operation.sequence = sequence_;
    operation.key = history_.keys.intern(key);
    operation.count = count;
    operation.pipeline = pipeline_;
    operation.process = static_cast<std::uint32_t>(history_.operations.size());
    operation.line = operation.process + 1;
    history_.operations.push_back(operation);
    return history_.operations.back();
  }

  History history_;
  std::uint32_t pipeline_ = 0;
  std::uint32_t sequence_ = history_.sequences.intern("s");
};

inline constexpr std::int64_t kMillisecond = 1'000'000;

inline History with_fault(History history, const std::string& name, std::int64_t begin_ms,
                          std::int64_t healed_ms) {
  for (const auto& [prefix, ms] : {std::pair<std::string, std::int64_t>{"begin-", begin_ms},
                                   {"", begin_ms},
                                   {"healed-", healed_ms},
                                   {"end-", healed_ms}}) {
    history.faults.push_back({ms * kMillisecond, prefix + name, prefix.empty() ? "node 1" : ""});
  }
  return history;
}

}  // namespace ticketd::jepsen
