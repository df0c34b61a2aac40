// The state machine of the tree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/state_machine.h"
#include "services/tree/command.h"
#include "services/tree/outcome.h"

namespace ticketd::tree {

class Execution;

/// A decoded log entry. Contains its outcomes once it has been applied.
class BatchCommand final : public services::Command {
 public:
  explicit BatchCommand(Batch batch);
  ~BatchCommand() override;

  std::uint64_t time_us() const override { return batch_.time_us; }
  bool is_housekeeping() const override;
  void missing(const services::StateStore& state, std::vector<std::string>& keys) const override;
  void apply(services::StateStore& state) override;

  const Batch& batch() const { return batch_; }
  /// Contains one outcome for each operation.
  const std::vector<Outcome>& outcomes() const { return outcomes_; }
  /// Returns the node as it was after the first `operations` operations, with its complete data in
  /// Node::data. Call this after apply(), and before the state changes again. `operations` must not
  /// decrease from call to call.
  std::optional<Node> node_after(std::size_t operations, std::string_view path) const;

 private:
  const Batch batch_;
  std::vector<Outcome> outcomes_;
  std::unique_ptr<Execution> execution_;
};

class StateMachine final : public services::StateMachine {
 public:
  std::uint8_t number() const override { return kMachineNumber; }
  Result<std::unique_ptr<services::Command>> decode(std::string_view entry) const override;
  bool accepts(std::string_view key, std::string_view value) const override {
    return is_record(key, value);
  }
  void count(std::string_view key, std::string_view value,
             services::Census::Sums& sums) const override;
  /// Fails if a total of the tree, a session or a node differs from the records.
  Status matches(const services::Census& census, const services::Position& position) const override;
  std::string_view recovery_prefix() const override { return kSessionsPrefix; }
  /// Ends all sessions, and raises the counters of the tree.
  std::vector<std::string> recovery(const std::vector<services::Record>& records,
                                    const services::Resumed& at) const override;
};

}  // namespace ticketd::tree
