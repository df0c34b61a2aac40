// Probes the addresses at which another cluster may run.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replica/context.h"

namespace ticketd::replica {

/// Has at most one probe under way to each address, so a silent address delays no other. Owned by
/// Fence. Use only on the event loop's thread.
class Probes {
 public:
  using OnAnswer = std::function<void(const std::string& address, const net::Probed& answer)>;

  Probes(const Context& context, OnAnswer on_answer)
      : context_(context), on_answer_(std::move(on_answer)) {}

  /// Sends `probe` to each address whose last probe began before `since`. Returns true if, at each
  /// address, a probe that began at `since` or later has ended.
  bool try_all(const std::vector<std::string>& addresses, const net::Probe& probe,
               raft::Time since);

 private:
  struct Attempts {
    bool is_under_way = false;
    /// When the last probe began that has ended.
    std::optional<raft::Time> tried_at;
  };

  const Context& context_;
  const OnAnswer on_answer_;
  std::map<std::string, Attempts> attempts_;
};

}  // namespace ticketd::replica
