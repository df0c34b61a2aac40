// The metrics of a node (docs/reference/metrics.md). Users depend on their names and labels.
#include <algorithm>
#include <map>
#include <utility>

#include "base/text/hex.h"
#include "base/version.h"
#include "server/status/health.h"
#include "server/status/monitor.h"
#include "server/status/process_figures.h"
#include "server/status/round_trips.h"
#include "services/verdict.h"

namespace ticketd::server {

using metrics::Kind;
using metrics::Outcome;

namespace {

std::uint64_t flag(bool value) { return value ? 1 : 0; }

/// Returns the peers by node id, which is their label in metrics. While a member is being replaced,
/// the result contains only its new incarnation.
std::map<std::string, raft::MemberId> peers_of(const replica::Replica& replica) {
  std::map<std::string, raft::MemberId> peers;
  for (const raft::Member& member : replica.node().configuration().configuration.members()) {
    if (member.id.node == replica.options().raft.self.node) continue;
    const auto [peer, added] = peers.emplace(std::to_string(member.id.node.value), member.id);
    peer->second = std::max(peer->second, member.id);
  }
  return peers;
}

}  // namespace

void Monitor::write_node_metrics(metrics::Page& page) {
  page.family("ticketd_build_info", Kind::kGauge,
              "Always 1. The labels are the version and its commit.");
  page.value({{"version", version()}, {"revision", revision()}}, 1);
  page.only("ticketd_ready", Kind::kGauge, "1 if /readyz returns 200, otherwise 0.",
            flag(is_ready()));
  if (member_.replica == nullptr) return;
  replica::Replica& replica = *member_.replica;
  const raft::MemberId self = replica.options().raft.self;
  page.family("ticketd_node_info", Kind::kGauge, "Always 1. The labels identify the node.");
  page.value({{"cluster", hex(replica.options().cluster_id)},
              {"node", std::to_string(self.node.value)},
              {"incarnation", std::to_string(self.incarnation.value)},
              {"durability", to_string(options_.durability)}},
             1);
  page.only("ticketd_is_leader", Kind::kGauge, "1 on the leader, otherwise 0.",
            flag(replica.leads()));
  page.only("ticketd_has_leader", Kind::kGauge,
            "1 if there was contact with a leader within one election timeout, otherwise 0.",
            flag(replica.peers().leader().has_value()));
  page.only("ticketd_is_voter", Kind::kGauge, "1 if this node is a voter, otherwise 0.",
            flag(replica.node().configuration().configuration.is_voter(self)));
}

void Monitor::write_log_metrics(metrics::Page& page) {
  replica::Replica& replica = *member_.replica;
  const raft::Node& node = replica.node();
  const replica::ReplicaCounters& counters = replica.counters();
  page.only("ticketd_term", Kind::kGauge, "Current term.", node.current_term().value);
  page.only("ticketd_leader_changes_total", Kind::kCounter,
            "Number of terms in which this node knew a leader.", counters.leaders);
  page.only("ticketd_elections_started_total", Kind::kCounter,
            "Number of terms in which this node was a candidate.", counters.candidacies);
  page.family("ticketd_members", Kind::kGauge, "Number of voters and learners in the cluster.");
  const raft::Configuration& configuration = node.configuration().configuration;
  const std::uint64_t voters = configuration.voters_and_vacancies();
  page.value({{"suffrage", "voter"}}, voters);
  page.value({{"suffrage", "learner"}}, configuration.members().size() - voters);
  page.only("ticketd_commit_index", Kind::kGauge, "Index of the last committed log entry.",
            node.commit_index().value);
  page.only("ticketd_applied_index", Kind::kGauge,
            "Index of the last log entry applied on this node.", replica.position().index.value);
  page.only("ticketd_last_index", Kind::kGauge, "Index of the last log entry written on this node.",
            node.last_index().value);
  page.only("ticketd_entries_committed_total", Kind::kCounter,
            "Committed entries applied on this node.", counters.entries_applied);
  page.only("ticketd_entry_requests_total", Kind::kCounter,
            "Requests in applied log entries. Divide by the number of entries to get the average "
            "size of a group commit.",
            replica.services().request_counts().applied);
  page.only("ticketd_malformed_messages_total", Kind::kCounter,
            "Inconsistent messages from other members that were dropped.",
            node.malformed_messages());
}

void Monitor::write_peer_metrics(metrics::Page& page) {
  replica::Replica& replica = *member_.replica;
  const auto peers = peers_of(replica);
  const status::StatusView view{replica.report().status(), std::nullopt};
  if (replica.leads()) {
    page.only("ticketd_failed_voters", Kind::kGauge,
              "Voters that are unreachable or do not keep up. Only on the leader.",
              status::voter_faults(view.node).size());
    page.family("ticketd_peer_lag_entries", Kind::kGauge,
                "Log entries that a member does not have yet. Only on the leader, and only for "
                "members that have confirmed an entry to it.");
    for (const status::MemberRow& row : status::merged_members({view.node, view.node})) {
      const std::string peer = std::to_string(row.member.id.node.value);
      const auto found = peers.find(peer);
      if (found == peers.end() || found->second != row.member.id || !row.lag) continue;
      page.value({{"peer", peer}}, *row.lag);
    }
  }
  const auto each = [&](std::string_view name, Kind kind, std::string_view help, auto value_of) {
    page.family(name, kind, help);
    for (const auto& [peer, id] : peers) page.value({{"peer", peer}}, value_of(id));
  };
  each("ticketd_peer_last_heard_seconds", Kind::kGauge,
       "Time since the last contact with a member.", [&](raft::MemberId id) {
         return std::chrono::nanoseconds(std::chrono::microseconds(replica.peers().silent_for(id)));
       });
  each("ticketd_peer_connected", Kind::kGauge,
       "1 if this node is connected to a member, otherwise 0.",
       [&](raft::MemberId id) { return flag(member_.transport->counters(id).connected); });
  each("ticketd_peer_sent_bytes_total", Kind::kCounter, "Bytes sent to a member.",
       [&](raft::MemberId id) { return member_.transport->counters(id).sent_bytes; });
  each("ticketd_peer_dropped_messages_total", Kind::kCounter,
       "Messages to a member that were dropped because there was no connection, or the queue was "
       "full.",
       [&](raft::MemberId id) { return member_.transport->counters(id).messages_dropped; });
  each("ticketd_peer_round_trip_seconds", Kind::kHistogram,
       "On the leader: time from sending entries to a member until it has them on disk.",
       [&](raft::MemberId id) {
         const metrics::Histogram* times = replica.round_trips().of(id.node);
         return times == nullptr ? metrics::Histogram(metrics::kRequestBuckets) : *times;
       });
  page.family("ticketd_peer_distance_seconds", Kind::kGauge,
              "Round trip to a member without load or disk, as last measured.");
  status::RoundTrips round_trips = status::round_trips_of(view);
  for (const auto& [peer, us] : round_trips[view.node.self.node]) {
    page.value({{"peer", std::to_string(peer.value)}}, std::chrono::microseconds(us));
  }
}

void Monitor::write_request_metrics(metrics::Page& page) const {
  page.family("ticketd_requests_total", Kind::kCounter,
              "Completed requests for series, sequences, timestamps, locks or the tree. Commands "
              "such as `ticketd next`, and reads with at_least, do not count. A Redis transaction "
              "or script counts once.");
  for (const auto& [protocol, server, transport] : front_ends_) {
    for (const metrics::Requests::Row& row : server->requests(transport).rows()) {
      for (const Outcome outcome : {Outcome::kDone, Outcome::kReplayed, Outcome::kRefused,
                                    Outcome::kNotDone, Outcome::kUnknown}) {
        page.value({{"protocol", protocol},
                    {"operation", row.operation->name},
                    {"outcome", name_of(outcome)}},
                   row.count(outcome));
      }
    }
  }
  page.family("ticketd_refusals_total", Kind::kCounter,
              "Refused requests, by the name of the refusal. Errors inside the reply to EXEC do "
              "not count.");
  for (const services::VerdictRow& row : services::refusal_rows()) {
    std::uint64_t count = 0;
    for (const auto& [protocol, server, transport] : front_ends_) {
      count += server->requests(transport).refusals(row.name);
    }
    page.value({{"name", row.name}}, count);
  }
  page.family("ticketd_request_duration_seconds", Kind::kHistogram,
              "Time from reading a request to writing its response, except for lock_wait.");
  for (const auto& [protocol, server, transport] : front_ends_) {
    for (const metrics::Requests::Row& row : server->requests(transport).rows()) {
      if (!metrics::is_timed(row.operation)) continue;
      page.value({{"protocol", protocol}, {"operation", row.operation->name}}, row.durations);
    }
  }
  page.family("ticketd_redirects_total", Kind::kCounter,
              "Requests that were redirected to the leader.");
  for (const auto& [protocol, server, transport] : front_ends_) {
    page.value({{"protocol", protocol}}, server->requests(transport).redirects());
  }
}

void Monitor::write_connection_metrics(metrics::Page& page) const {
  page.family("ticketd_connections", Kind::kGauge, "Open client connections.");
  for (const auto& [protocol, server, transport] : front_ends_) {
    page.value({{"protocol", protocol}}, server->connections(transport));
  }
  page.family("ticketd_connections_refused_total", Kind::kCounter,
              "Rejected client connections, by reason: limit (too many), address_limit (too many "
              "from one address) or tls (missing, unexpected or failed). The protocol is the plain "
              "one, even with TLS.");
  for (const auto& [protocol, server, transport] : front_ends_) {
    if (transport == io::Transport::kTls) continue;  // count each port only once
    const io::Server::Refusals& refusals = server->refusals();
    page.value({{"protocol", protocol}, {"reason", "limit"}}, refusals.above_limit);
    page.value({{"protocol", protocol}, {"reason", "address_limit"}},
               refusals.above_limit_of_address);
    page.value({{"protocol", protocol}, {"reason", "tls"}}, refusals.tls);
  }
}

void Monitor::write_security_metrics(metrics::Page& page) const {
  page.only("ticketd_tls_handshake_duration_seconds", Kind::kHistogram,
            "CPU time of a TLS handshake with a client.", security_.clients->handshake_times());
  page.family("ticketd_certificate_expiry_timestamp_seconds", Kind::kGauge,
              "Unix time at which the active certificate, its chain, or the last trusted authority "
              "expires. The label says whether clients or members see the certificate.");
  for (const auto& [use, certificate] : security_.expiry->certificates()) {
    const std::int64_t ends = certificate.facts.ends.time_since_epoch().count();
    page.value({{"use", use}}, static_cast<std::uint64_t>(std::max<std::int64_t>(ends, 0)));
  }
  page.family("ticketd_reloads_total", Kind::kCounter,
              "Attempts to reload changed files, by result. Keys and authorities count with their "
              "certificate.");
  for (const auto& [what, count] : security_.reloads->counts()) {
    page.value({{"what", what}, {"result", "done"}}, count.done);
    page.value({{"what", what}, {"result", "refused"}}, count.refused);
  }
}

void Monitor::write_access_metrics(metrics::Page& page) const {
  using access::Denial;
  page.family("ticketd_access_info", Kind::kGauge,
              "Always 1. The label has the first digits of the SHA-256 of the active access file, "
              "or none.");
  page.value({{"fingerprint", guard_.rules().fingerprint}}, 1);
  page.family("ticketd_access_denied_total", Kind::kCounter,
              "Denied requests, by reason: no_secret (no token), wrong_secret (unknown token), "
              "no_right (no permission) or cross_site (sent by a web page).");
  constexpr std::pair<std::string_view, Denial> kReasons[] = {{"no_secret", Denial::kNoToken},
                                                              {"wrong_secret", Denial::kWrongToken},
                                                              {"no_right", Denial::kNoRight},
                                                              {"cross_site", Denial::kCrossSite}};
  for (const auto& [reason, why] : kReasons) page.value({{"reason", reason}}, guard_.denied(why));
}

void Monitor::write_disk_metrics(metrics::Page& page) {
  const store::DiskCounters counters = member_.disk->counters();
  const store::SpaceReport space = member_.disk->space();
  page.only("ticketd_journal_flush_duration_seconds", Kind::kHistogram,
            "Time to flush the journal to disk.", counters.flush_times);
  page.only("ticketd_checkpoint_duration_seconds", Kind::kHistogram,
            "Time to write a checkpoint to the database.", counters.checkpoint_times);
  page.only("ticketd_deferred_bytes", Kind::kGauge,
            "Changed records that later checkpoints will merge into the database.",
            counters.deferred_bytes);
  page.family("ticketd_snapshots_total", Kind::kCounter,
              "Snapshots that this node has made or installed.");
  page.value({{"action", "made"}}, counters.snapshots_made);
  page.value({{"action", "installed"}}, counters.snapshots_installed);
  page.only("ticketd_database_size_bytes", Kind::kGauge,
            "Maximum size of the database (--db-size).", space.map_bytes);
  page.only("ticketd_database_used_bytes", Kind::kGauge, "Space used in the database.",
            space.used_bytes);
  page.only("ticketd_database_free_bytes", Kind::kGauge,
            "Space left until the database or the disk is full, whichever comes first.",
            space.free_bytes);
  page.only("ticketd_space_low", Kind::kGauge,
            "1 if no numbers are issued because a voter is short of space, otherwise 0.",
            flag(!member_.replica->lack_of_space().empty()));
  const net::MemberStatus own = member_.replica->report().own_status();
  page.only("ticketd_last_verification_timestamp_seconds", Kind::kGauge,
            "Unix time at which this node last verified all of its data, or 0.", own.verified_s);
  page.only("ticketd_verification_interval_seconds", Kind::kGauge,
            "Time between verifications (--verify-interval), or 0.", own.verify_interval_s);
  page.only("ticketd_clock_error_seconds", Kind::kGauge,
            "How far this machine's clock is from the other voters' clocks, or 0 if they agree.",
            own.clock_error_s);
  page.only("ticketd_copy_running", Kind::kGauge,
            "1 while this node is in contact with another cluster that may issue the same numbers.",
            flag(!own.fence->running.empty()));
  const fence::Stop stop = own.fence->stop();
  page.only("ticketd_fenced", Kind::kGauge,
            "1 while this node is fenced, even if only its series are.",
            flag(stop != fence::Stop::kNothing));
  page.family("ticketd_fence_info", Kind::kGauge, "The message of a fenced node. Always 1.");
  if (stop != fence::Stop::kNothing) {
    page.value({{"message", member_.replica->peers().fence().why_fenced()}}, std::uint64_t{1});
  }
  page.only("ticketd_repairs_total", Kind::kCounter,
            "Repairs of this node's data. A restart does not reset the count.", own.repairs);
}

void Monitor::write_state_metrics(metrics::Page& page) {
  const replica::Services& services = member_.replica->services();
  page.only("ticketd_requests_waiting", Kind::kGauge, "Requests waiting for a majority.",
            services.request_counts().waiting);
  for (const services::Service* service : services.all) service->write_metrics(page);
  page.only("ticketd_idempotency_keys_limit", Kind::kGauge,
            "Maximum number of idempotency keys (--idempotency-keys).", options_.idempotency_keys);
  page.only("ticketd_last_backup_timestamp_seconds", Kind::kGauge,
            "Unix time of the last backup through any member, or 0 if unknown.",
            member_.replica->report().own_status().last_backup_s);
}

void Monitor::write_process_metrics(metrics::Page& page) const {
  const ProcessFigures process = process_figures();
  page.only("ticketd_loop_stall_duration_seconds", Kind::kHistogram,
            "Event loop lag, sampled ten times a second.", stalls_.delays());
  page.only("process_cpu_seconds_total", Kind::kCounter, "Total CPU time.", process.processor_time);
  page.only("process_resident_memory_bytes", Kind::kGauge, "Resident memory.",
            process.resident_bytes);
  page.only("process_open_fds", Kind::kGauge, "Open files and connections.", process.open_files);
  page.only("process_max_fds", Kind::kGauge, "Maximum number of open files and connections.",
            process.open_files_limit);
  page.only("process_start_time_seconds", Kind::kGauge, "Unix time at which the node started.",
            std::chrono::nanoseconds(began_.time_since_epoch()));
}

}  // namespace ticketd::server
