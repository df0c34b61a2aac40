// The member of the cluster that runs in this process: a replica with its services.
#pragma once

#include "replica/backups.h"
#include "replica/forwarding/tickets.h"
#include "replica/replica.h"
#include "replica/services.h"

namespace ticketd::replica {

class LocalMember {
 public:
  /// Sets `callbacks.other_call` and `callbacks.send_batched`. `services` must outlive the member,
  /// and must not be shared with another member.
  LocalMember(ReplicaOptions options, Services& services, const store::Opened& opened, Loop& loop,
              store::Disk& disk, net::Transport& transport, ReplicaCallbacks callbacks);

  Replica& replica() { return replica_; }
  const Replica& replica() const { return replica_; }
  /// Returns the ticket service, for front ends.
  ticket::Api& tickets() { return tickets_; }
  /// For tests: returns true if every queue is empty, and every count toward a limit is 0.
  bool holds_nothing() const {
    return replica_.holds_nothing() && tickets_.holds_nothing() && backups_.holds_nothing();
  }

 private:
  Replica replica_;
  Tickets tickets_;
  Backups backups_;
};

}  // namespace ticketd::replica
