#include "services/tree/expiry.h"

#include <algorithm>

namespace ticketd::tree {

namespace {

constexpr raft::Micros kGrain = 100'000;

}  // namespace

void Expiry::begin(raft::Time now) {
  last_ = now;
  awake_ = 0;
  leases_.clear();
  due_.clear();
}

raft::Micros Expiry::awake(raft::Time now) const {
  return awake_ + std::min(now - last_, kStepMax);
}

void Expiry::keep(raft::Time now, std::uint64_t session, std::uint64_t epoch,
                  std::uint32_t timeout_ms) {
  const raft::Micros timeout = raft::Micros{timeout_ms} * 1'000 * 5 / 4;
  const raft::Micros heard = awake(now);
  Lease& lease = leases_[session];
  lease = {epoch, timeout, heard};
  check_at(session, lease, heard + timeout);
}

void Expiry::heard(raft::Time now, std::uint64_t session, raft::Micros ago) {
  const auto found = leases_.find(session);
  if (found == leases_.end()) return;
  const raft::Micros at = awake(now);
  found->second.heard = std::max(found->second.heard, at - std::min(at, ago));
}

void Expiry::check_at(std::uint64_t session, Lease& lease, raft::Micros at) {
  lease.due = (at + kGrain - 1) / kGrain;
  due_[lease.due].push_back(session);
}

std::vector<Expiry::Silent> Expiry::advance(raft::Time now) {
  awake_ = awake(now);
  last_ = now;
  std::vector<Silent> silent;
  while (!due_.empty() && due_.begin()->first * kGrain <= awake_) {
    const auto step = due_.extract(due_.begin());
    for (const std::uint64_t session : step.mapped()) {
      const auto found = leases_.find(session);
      if (found == leases_.end() || found->second.due != step.key()) continue;
      Lease& lease = found->second;
      const raft::Micros end = lease.heard + lease.timeout;
      if (end <= awake_) silent.push_back({session, lease.epoch});
      check_at(session, lease, end <= awake_ ? awake_ + kAgain : end);
    }
  }
  return silent;
}

}  // namespace ticketd::tree
