#include "services/tree/state_machine.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "services/tree/execution.h"
#include "services/tree/needs.h"

namespace ticketd::tree {

BatchCommand::BatchCommand(Batch batch) : batch_(std::move(batch)) {}

BatchCommand::~BatchCommand() = default;

bool BatchCommand::is_housekeeping() const {
  return std::ranges::all_of(batch_.operations, [](const Operation& each) {
    const auto* close = std::get_if<Close>(&each);
    return std::holds_alternative<Sweep>(each) || (close != nullptr && close->ordinal == 0);
  });
}

void BatchCommand::missing(const services::StateStore& state,
                           std::vector<std::string>& keys) const {
  Needs needs(state, batch_);
  for (const Operation& operation : batch_.operations) needs.add(operation);
  std::vector<std::string> missing = needs.take();
  std::move(missing.begin(), missing.end(), std::back_inserter(keys));
}

void BatchCommand::apply(services::StateStore& state) {
  execution_ = std::make_unique<Execution>(state, batch_);
  outcomes_ = execution_->run();
}

std::optional<Node> BatchCommand::node_after(std::size_t operations, std::string_view path) const {
  return execution_->node_after(operations, path);
}

Result<std::unique_ptr<services::Command>> StateMachine::decode(std::string_view entry) const {
  auto batch = decode_batch(entry);
  if (!batch) return batch.error();
  return std::unique_ptr<services::Command>(std::make_unique<BatchCommand>(*std::move(batch)));
}

std::vector<std::string> StateMachine::recovery(const std::vector<services::Record>& records,
                                                const services::Resumed& at) const {
  /// Maximum number of operations in one entry, which limits its size.
  constexpr std::size_t kOperationsPerEntry = 1'000;
  std::vector<std::string> entries;
  // Always write a Skip, even if this member has no tree records. The lost members may have used
  // the tree.
  Skip skip{.to_clock = true};
  for (const services::Record& record : records) {
    if (record.key != kTotalsKey) continue;
    const Totals totals = decode_totals(record.value).value();
    skip.zxid = std::max(skip.zxid, totals.zxid);
    skip.next_session = std::max(skip.next_session, totals.next_session);
  }
  if (at.log_format >= raft::kZxidsFromClockSince) {
    entries.push_back(first_entry(at.time_us, at.wall_clock_ms));
  }
  std::vector<std::string> operations{encode(skip)};
  const auto write = [&] {
    entries.push_back(encode_batch(at.time_us, at.wall_clock_ms, std::exchange(operations, {})));
  };
  for (const services::Record& session : records) {
    if (!session.key.starts_with(kSessionsPrefix)) continue;
    if (operations.size() == kOperationsPerEntry) write();
    const std::uint64_t epoch = decode_session(session.value).value().epoch;
    operations.push_back(encode(Close{session_in(session.key), epoch, 0}));
  }
  write();
  return entries;
}

}  // namespace ticketd::tree
