#include "replica/services.h"

#include "base/check.h"
#include "services/fence/state_machine.h"
#include "services/limits.h"

namespace ticketd::replica {

void Services::describe(net::StatusReply& status) const {
  const ticket::Counters counters = tickets.counters();
  status.sequences = counters.sequences;
  status.keys = counters.keys();
  status.beginning = counters.beginning;
  const tree::Totals totals = tree.totals();
  status.tree_nodes = totals.nodes;
  status.tree_sessions = totals.sessions;
  status.tree_data_bytes = totals.data_bytes;
  status.locks_held = locks.table().held();
  status.lock_waiters = locks.table().waiting();
  for (const lock::View& view : locks.table().list({"", "", net::kLocksShownMax}).locks) {
    const bool never_expires = view.expires_us == 0;
    status.locks.push_back(
        {view.name, view.owner, view.text, view.number, view.since_ms, view.waiting,
         never_expires ? std::nullopt : std::optional(view.remaining_ms(locks.time_us())),
         never_expires});
  }
  for (const services::Service* service : all) {
    std::string bytes = service->status();
    ENSURE_LE(bytes.size(), services::kMaxStatusBytes);
    if (!bytes.empty()) status.services.push_back({service->machine().number(), std::move(bytes)});
  }
  const auto add_names = [&status](std::uint8_t number, const std::vector<std::string>& names) {
    if (!names.empty())
      status.services.push_back({number, services::BehindWatch::encode_names(names)});
  };
  add_names(services::BehindWatch::kSeriesStatusNumber, series.names_behind());
  add_names(series::ShutWatch::kStatusNumber, series.names_shut());
}

void Services::describe(net::MemberStatus& status) const {
  status.sequences = tickets.counters().sequences;
}

services::RequestCounts Services::request_counts() const {
  services::RequestCounts sum;
  for (const services::Service* service : all) {
    const services::RequestCounts counts = service->request_counts();
    sum.applied += counts.applied;
    sum.waiting += counts.waiting;
  }
  return sum;
}

services::StateMachines Services::machines() const {
  static const fence::StateMachine decisions;  // has no clients, and so no service
  std::vector<const services::StateMachine*> each;
  each.reserve(all.size() + 1);
  for (const services::Service* service : all) each.push_back(&service->machine());
  each.push_back(&decisions);
  return services::StateMachines(std::move(each));
}

const services::StateMachines& machines() {
  static const Services services;
  static const services::StateMachines all = services.machines();
  return all;
}

}  // namespace ticketd::replica
