// Copies a tree of nodes from one cluster to another, once or continuously.
//
// A pass walks the source's tree, compares each node with the target's, and copies differences.
// Each pass starts from scratch, so it also copies anything that earlier passes missed. Thousands
// of requests are in flight at the same time, on both sides.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/copy/options.h"
#include "cli/copy/removal.h"
#include "cli/copy/session.h"

namespace ticketd::copy {

/// Runs one `copy-tree` command, as described at the top of this file. Not thread-safe.
class Copier {
 public:
  /// `on_progress` is called periodically.
  Copier(Options options, std::function<void(const Report&)> on_progress);

  /// Runs the copy. If interrupted, it fails and does not undo the changes made so far.
  Status run();
  const Report& report() const { return report_; }

 private:
  /// Which descendants of a node to copy.
  enum class Reach : std::uint8_t {
    kNone,
    /// Copy only the descendants that are missing at the target.
    kNew,
    kAll,
  };
  struct Node {
    std::string path;
    NodeAcl from;
    /// Unset if the target does not have the node.
    std::optional<NodeAcl> to;
    /// True if the node exists at the target. Otherwise its children cannot be copied.
    bool exists_at_target = true;
    /// True if the target's data or ACL differed from the source's. Unless this is a dry run, the
    /// copy overwrites them.
    bool differs = false;
  };
  struct Answers {
    std::vector<Answer> from;
    std::vector<Answer> to;
  };
  /// A node whose counter for sequential child names must be advanced at the target.
  struct Behind {
    std::string path;
    std::uint32_t number = 0;
  };

  // Defined in passes.cpp.
  Status follow();
  /// Saves record_ if nodes were deleted since the last save. Call this periodically. It limits its
  /// own rate, so that slow saves do not dominate the run.
  Status save_deletions();
  Status copy_all();
  /// Creates the missing ancestors of the top node.
  Status copy_parents();
  /// Copies the changes that the source's watches have reported.
  Status copy_changed();
  /// Copies the nodes in waiting_ and their descendants. Then updates counters and deletes nodes.
  Status copy_queued(Reach reach);
  Status advance_counters();
  Status use_up_names(const Behind& behind, std::uint32_t known);
  Result<std::vector<std::string>> gone_at_source(const std::vector<std::string>& paths);
  Status remove_extras();

  // The following functions are defined in copier.cpp.
  Status scan(const std::vector<std::string>& paths, Reach reach);
  std::optional<Node> compare(const std::string& path, const Answer& from, const Answer& to);
  /// Returns why the target would refuse the node, or an empty string.
  Result<std::string> refusal_reason(const Node& node);
  Result<bool> takes(std::size_t request_bytes);
  Status copy_nodes(std::span<Node> all);
  Status write(const std::vector<Request>& requests, const std::vector<Node*>& nodes);
  void record_outcome(Node& node, const Answer& answer);
  Status scan_below(std::span<const Node> nodes, Reach reach);

  Result<Answers> ask_both(const std::vector<Request>& from, const std::vector<Request>& to);
  void fail(const std::string& path, std::string why);
  bool keeps_record() const {
    return options_.removal == Removal::kCopied || !options_.record.empty();
  }
  bool is_stopped() const { return !finishing_ && options_.stop != nullptr && *options_.stop; }

  const Options options_;
  const std::function<void(const Report&)> on_progress_;
  Session from_;
  Session to_;
  std::optional<Record> record_;
  /// True if nodes were deleted since record_ was last saved to its file.
  bool record_is_dirty_ = false;
  Clock::time_point next_save_;
  Report report_;
  /// True during the last pass, which begins after options_.stop was set.
  bool finishing_ = false;

  std::vector<std::string> waiting_;
  /// Nodes that could not be created because they already existed. Each of them is compared once
  /// more.
  std::set<std::string> already_existed_;
  std::vector<Behind> behind_;
  /// Nodes that only the target has.
  std::vector<std::string> extras_;
  /// Number of nodes below the top node that this pass has found at the source.
  std::uint64_t found_ = 0;
  /// The largest request size known to be accepted by the target, and the smallest known to be
  /// refused.
  std::size_t accepted_bytes_ = kRequestBytesMax;
  std::size_t refused_bytes_ = std::numeric_limits<std::size_t>::max();
  /// The results of earlier ACL tests: true if the target refused the ACL. Used only in a dry run.
  std::map<Acl, bool> refused_acls_;
  /// True if the target is a ticketd, which can advance counters directly. Unset if not known yet.
  std::optional<bool> advances_;
};

}  // namespace ticketd::copy
