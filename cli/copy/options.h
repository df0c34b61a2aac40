// Options and results of a copy.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "cli/copy/messages.h"
#include "cli/copy/session.h"

namespace ticketd::copy {

/// What to do with nodes that exist only at the target.
enum class Removal : std::uint8_t {
  kNothing,
  /// Delete a node only if this run or an earlier one saw it at the source.
  kCopied,
  kAll,
};

struct Options {
  Session::Options from;
  Session::Options to;
  /// The top node to copy, with all its descendants.
  std::string top = "/";
  std::vector<KindRule> kinds;
  Removal removal = Removal::kNothing;
  /// Name of the file that lists every node that was seen at the source. If the name is empty, the
  /// list is kept only during this run.
  std::string record;
  /// Only report what would be copied.
  bool dry_run = false;
  /// Keep copying changes until `stop` is set.
  bool follow = false;
  /// The copy stops when this flag becomes true, for instance because a signal handler has set it.
  /// May be null.
  const std::atomic<bool>* stop = nullptr;
};

struct Failure {
  std::string path;
  std::string why;

  bool operator==(const Failure&) const = default;
};
/// Maximum number of failures to keep. Further ones are only counted.
inline constexpr std::size_t kFailuresKept = 100;

struct Report {
  // Totals of all passes:
  std::uint64_t created = 0;
  std::uint64_t changed = 0;
  std::uint64_t deleted = 0;
  /// Number of parents whose counter for sequential names was advanced.
  std::uint64_t advanced = 0;

  // The following counts cover only the last complete pass.
  std::uint64_t compared = 0;
  std::uint64_t unchanged = 0;
  std::uint64_t ephemeral = 0;
  /// Number of nodes that exist only at the target, and were not deleted.
  std::uint64_t only_at_target = 0;
  std::uint64_t failed = 0;
  std::vector<Failure> failures;

  /// Number of complete passes.
  std::uint64_t passes = 0;
};

}  // namespace ticketd::copy
