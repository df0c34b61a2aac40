// found: lets the empty nodes of a --cluster list start a new cluster, once.
#include <chrono>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/commands/commands.h"
#include "cli/console.h"
#include "cli/rpc/membership.h"
#include "net/exchange.h"
#include "replica/members/callers.h"
#include "server/join/prober.h"

namespace ticketd::cli {

int found(const FoundCommand& command, const net::Security& security) {
  using State = net::Probed::State;
  constexpr std::chrono::seconds kPermitTimeout{2};
  bool has_permitted = false;
  for (std::string said;; std::this_thread::sleep_for(kBetweenPolls)) {
    const std::vector<replica::ProbeResult> results = server::probe_all(command.cluster, security);
    std::string awaited, objection;
    for (std::size_t i = 0; i < results.size(); ++i) {
      const std::string& address = command.cluster[i];
      const std::optional<net::Probed>& node = results[i].answer;
      if (node && node->state == State::kOpen) {
        return print(has_permitted ? "the new cluster is open\n"
                                   : formatted("nothing was changed: {} has a cluster\n", address));
      }
      if (node && replica::is_objection(node->waits_for)) {
        objection = formatted("{} is waiting for {}", address, escaped(node->waits_for));
      }
      if (!awaited.empty() || (node && node->state == State::kEmpty)) continue;
      awaited = node ? "the cluster to open" : address + ": " + escaped(results[i].silence);
    }
    if (!objection.empty()) return fail(Error{"no cluster was founded, because " + objection});
    if (awaited.empty()) {
      // Only the first node starts a cluster. It checks the others again.
      (void)net::probe(command.cluster.front(), net::Clock::now() + kPermitTimeout, security,
                       {.permits_founding = true});
      has_permitted = true;
      awaited = command.cluster.front() + " to start the cluster; if that takes long, see its log";
    }
    if (std::exchange(said, awaited) != awaited) print_note("waiting for " + awaited);
  }
}

}  // namespace ticketd::cli
