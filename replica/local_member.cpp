#include "replica/local_member.h"

#include <utility>
#include <variant>

namespace ticketd::replica {

namespace {

ReplicaCallbacks with_other_calls(ReplicaCallbacks callbacks, Tickets& tickets, Backups& backups) {
  callbacks.other_call = [&](const net::Call& call, net::Responder respond) {
    if (const auto* backup = std::get_if<net::BackupCall>(&call)) {
      return backups.answer(*backup, std::move(respond));
    }
    tickets.answer(call, std::move(respond));
  };
  callbacks.send_batched = [&] { tickets.send_batched(); };
  return callbacks;
}

}  // namespace

LocalMember::LocalMember(ReplicaOptions options, Services& services, const store::Opened& opened,
                         Loop& loop, store::Disk& disk, net::Transport& transport,
                         ReplicaCallbacks callbacks)
    : replica_(std::move(options), services, opened, loop, disk, transport,
               with_other_calls(std::move(callbacks), tickets_, backups_)),
      tickets_(replica_, services.tickets),
      backups_(replica_, disk) {}

}  // namespace ticketd::replica
