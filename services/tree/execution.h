// Applies the operations of one entry.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "services/state_store.h"
#include "services/tree/command.h"
#include "services/tree/draft.h"
#include "services/tree/outcome.h"
#include "services/tree/records.h"

namespace ticketd::tree {

/// Limits for the ephemeral nodes of one session. They affect the replicated state, so all members
/// must use the same values.
struct SessionLimits {
  std::uint32_t ephemerals = 0;
  /// Total length of the ephemeral nodes' paths.
  std::uint64_t ephemeral_bytes = 0;
};
inline constexpr SessionLimits kSmallSession{10'000, 16 << 20};
inline constexpr SessionLimits kLargeSession{1'000'000, 256 << 20};
/// A session with up to this many ephemeral nodes ends atomically, as in ZooKeeper. A larger one
/// ends in steps, because every member is blocked while it applies an entry.
inline constexpr std::uint32_t kEphemeralsPerEntry = 10'000;
/// The steps follow each other without a pause, so they must be far shorter than a heartbeat.
inline constexpr std::uint32_t kEphemeralsPerStep = 500;
inline constexpr std::uint64_t kMaxSessions = 100'000;

/// Returns how many of a session's ephemeral nodes a Close in this batch deletes. `is_ending` is
/// true if an earlier Close has deleted some.
std::uint32_t ephemerals_to_end(const Batch& batch, std::uint32_t ephemerals, bool is_ending);

class Execution {
 public:
  /// `state` and `batch` must outlive this object.
  Execution(services::StateStore& state, const Batch& batch);

  /// Applies the entry. Call it once.
  std::vector<Outcome> run();
  /// Implements BatchCommand::node_after() by replaying the entry, up to the given number of
  /// operations. run() does not keep intermediate values, because they are rarely needed.
  std::optional<Node> node_after(std::size_t operations, std::string_view path);

 private:
  void read_totals();
  Outcome apply_next();
  void found(std::uint64_t time);
  Outcome apply(const Open& operation);
  Outcome apply(const Attach& operation);
  Outcome apply(const Write& operation);
  Outcome apply(const Close& operation);
  Outcome apply(const Sweep& operation);
  Outcome apply(const Skip& operation);

  /// Checks that the operation is the next one in its session, and if so, records its ordinal.
  /// Returns the reason to skip the operation, or nullopt if the operation may be applied.
  std::optional<Outcome::Fate> refuse(std::uint64_t session, std::uint64_t epoch,
                                      std::uint64_t ordinal);

  // Applies one change of a write. Adds its events to `outcome`.
  Verdict carry_out(const Create& change, const Write& write, Outcome& outcome);
  Verdict carry_out(const Delete& change, const Write& write, Outcome& outcome);
  Verdict carry_out(const SetData& change, const Write& write, Outcome& outcome);
  Verdict carry_out(const SetAcl& change, const Write& write, Outcome& outcome);
  Verdict carry_out(const Check& change, const Write& write, Outcome& outcome);
  Verdict carry_out(const Refuse& change, const Write& write, Outcome& outcome);
  Verdict carry_out(const Advance& change, const Write& write, Outcome& outcome);

  Stat add_node(const std::string& path, Node&& node, Node& parent, std::optional<std::string> data,
                Outcome& outcome);
  void remove_node(const std::string& path, const Node& node, Outcome& outcome);
  void keep_data(const std::string& path, Node& node, std::optional<std::string> data);
  void add_ephemeral(const std::string& path, Node& node);
  void remove_ephemeral(std::string_view path, const Node& node);

  std::optional<Node> node(std::string_view path);
  void put_node(std::string_view path, const Node& node);
  std::optional<Session> session(std::uint64_t id);
  void put_session(std::uint64_t id, const Session& session);
  std::optional<Pass> pass(std::uint64_t session);

  services::StateStore& state_;
  const Batch& batch_;
  Draft<Node> nodes_;
  Draft<Session> sessions_;
  /// Changes to all records other than nodes and sessions.
  Draft<std::string> draft_;
  Totals totals_;
  /// Number of operations whose changes are in the drafts.
  std::size_t applied_ = 0;
  bool is_rewound_ = false;
};

}  // namespace ticketd::tree
