// A second, simple implementation of the rules for znodes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/tree/command.h"
#include "services/tree/outcome.h"

namespace ticketd::sim {

/// Predicts the results and events of every operation, and keeps the history of every znode. So it
/// can tell what a member must read at any zxid. Owned by the TreeAudit.
class TreeModel {
 public:
  struct Znode {
    tree::Node::Kind kind = tree::Node::Kind::kPersistent;
    tree::Stat stat{};
    tree::Acl acl{};
    std::optional<std::string> data = "";
    /// The number of the next sequential child.
    std::uint64_t next_number = 0;
    std::uint64_t ttl_us = 0, written_us = 0;

    /// Returns true if the cluster may delete the znode at this replicated time, once it has no
    /// children.
    bool is_spent(std::uint64_t now_us) const;
  };
  using Events = std::vector<std::pair<tree::Zxid, tree::Event>>;

  /// `time_us` is the replicated time, and `wall_clock_ms` is the leader's clock.
  void begin_entry(std::uint64_t time_us, std::uint64_t wall_clock_ms);
  /// Throws a Violation if the outcome is wrong. The caller must have checked its fate.
  void apply(const tree::Operation& operation, const tree::Outcome& outcome);

  tree::Zxid zxid() const { return zxid_; }
  /// Returns the znode as it was at `zxid`, or null.
  const Znode* find(const std::string& path, tree::Zxid zxid) const;
  /// Returns the paths of the znode and of all its descendants at `zxid`.
  std::vector<std::string> subtree(const std::string& path, tree::Zxid zxid) const;
  /// Returns the paths of a session's ephemeral znodes at `zxid`, sorted.
  std::vector<std::string> ephemerals(std::uint64_t session, tree::Zxid zxid) const;
  /// All events so far, in order.
  const Events& events() const { return events_; }
  /// Returns the paths that the current entry has tried to change.
  const std::set<std::string>& touched() const { return touched_; }

  /// Throws a Violation unless a member's copy of a znode equals the model's at `zxid`.
  void compare(const std::string& path, tree::Zxid zxid,
               const std::optional<tree::Node>& node) const;

  /// Supports only the schemes world, digest and super.
  static bool allows(const tree::Acl& acl, std::uint32_t permission,
                     const tree::Identities& client);
  /// Returns an empty string for the root.
  static std::string parent_of(std::string_view path);

 private:
  /// A null znode stands for a deletion.
  using History = std::vector<std::pair<tree::Zxid, std::shared_ptr<const Znode>>>;

  std::vector<tree::Verdict> write(const tree::Write& write);
  tree::Verdict predict(const tree::Create& change, const tree::Write& write);
  tree::Verdict predict(const tree::Delete& change, const tree::Write& write);
  tree::Verdict predict(const tree::SetData& change, const tree::Write& write);
  tree::Verdict predict(const tree::SetAcl& change, const tree::Write& write);
  tree::Verdict predict(const tree::Check& change, const tree::Write& write);
  tree::Verdict predict(const tree::Advance& change, const tree::Write& write);
  static tree::Verdict predict(const tree::Refuse& change, const tree::Write& write);
  void close(std::uint64_t session);
  void sweep(const tree::Sweep& sweep);

  tree::Code access(const std::string& path, std::uint32_t permission,
                    const tree::Write& write) const;
  Znode current(const std::string& path) const { return *find(path, zxid_); }
  void put(const std::string& path, std::optional<Znode> znode);
  void remove(const std::string& path);
  void count_child(const std::string& path, bool is_added);
  void announce(tree::Event::Kind kind, const std::string& path);

  std::map<std::string, History> znodes_;
  std::set<std::string> touched_;
  Events events_;
  /// The events of the operation that is being applied.
  std::vector<tree::Event> predicted_;
  bool is_new_ = true;
  tree::Zxid zxid_ = 0;
  std::uint64_t now_us_ = 0, now_ms_ = 0;
};

}  // namespace ticketd::sim
