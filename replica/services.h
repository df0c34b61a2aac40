// The services of this program, which share one log.
#pragma once

#include <cstdint>
#include <vector>

#include "net/wire/status.h"
#include "services/lock/locks.h"
#include "services/series/series.h"
#include "services/service.h"
#include "services/state_machine.h"
#include "services/ticket/issuer.h"
#include "services/timestamp/timestamps.h"
#include "services/tree/tree.h"

namespace ticketd::replica {

struct ServiceOptions {
  ticket::IssuerOptions tickets{};
  tree::Options tree{};
  lock::Options locks{};
  series::Options series{};
};

/// The services on one member. To add a service, add a field and list it in `all`.
struct Services {
  explicit Services(const ServiceOptions& options = {})
      : tickets(options.tickets),
        tree(options.tree),
        locks(options.locks),
        series(options.series) {}
  Services(const Services&) = delete;
  Services& operator=(const Services&) = delete;

  /// Fills in what the services report. The first three services have their own fields.
  void describe(net::StatusReply& status) const;
  void describe(net::MemberStatus& status) const;
  /// Counts the numbers of sequences and series that this member has applied since it started.
  std::uint64_t tickets_applied() const {
    return tickets.numbers_applied() + series.numbers_applied();
  }
  services::RequestCounts request_counts() const;
  services::StateMachines machines() const;

  ticket::Issuer tickets;
  tree::Tree tree;
  lock::Locks locks;
  series::Series series;
  timestamp::Timestamps timestamps;
  std::vector<services::Service*> all{&tickets, &tree, &locks, &series, &timestamps};
};

/// Returns the state machines of all services, which a disk uses to validate records. Thread-safe.
const services::StateMachines& machines();

}  // namespace ticketd::replica
