// The fields of the status of members and of the cluster, in wire order (see net/wire/fields.h).
#pragma once

#include <cstddef>
#include <cstdint>

#include "net/wire/call.h"
#include "net/wire/fence_fields.h"
#include "net/wire/field_parts.h"
#include "net/wire/status.h"
#include "raft/configuration.h"

namespace ticketd::net {

template <class A, Like<TlsReport> M>
void fields(A& wire, M& m) {
  wire("mode", m.mode);
  wire.text("keys", m.keys, kKeyNamesBytesMax);
  wire("settled", m.settled);
}

template <class A, Like<metrics::Answers> M>
void fields(A& wire, M& m) {
  wire("failed", m.failed);
  for (auto& count : m.durations) {
    wire("durations", count);
  }
}

template <class A, Like<metrics::Traffic> M>
void fields(A& wire, M& m) {
  wire("seconds", m.seconds);
  wire("outage", m.outage);
  wire("tickets", m.tickets);
  wire("failed", m.failed);
  wire("p99_us", m.p99_us);
}

/// An element of a list of numbers.
template <class A, Like<std::uint64_t> M>
void fields(A& wire, M& number) {
  wire("number", number);
}

template <>
struct EnumRange<Trouble> {
  static constexpr auto kFirst = Trouble::kNone, kLast = Trouble::kDistance;
};

template <class A, Like<LinkReport> M>
void fields(A& wire, M& m) {
  wire("member", m.member);
  wire("echo_us", m.echo_us);
  wire("echo_age_us", m.echo_age_us);
  wire("round_trip_us", m.round_trip_us);
  wire("streamed_bytes", m.streamed_bytes);
  wire("is_down", m.is_down);
}

template <class A, Like<MemberStatus> M>
void fields(A& wire, M& m) {
  wire("applied_index", m.applied_index);
  wire.fixed("digest", m.digest);
  wire("sequences", m.sequences);
  wire("free_bytes", m.free_bytes);
  wire("space_low", m.space_low);
  wire("newest_format", m.newest_format);
  wire("durability", m.durability);
  wire("addresses", m.addresses);
  wire("uptime_us", m.uptime_us);
  wire("disk_short", m.disk_short);
  wire.text("version", m.version, kVersionTextBytesMax);
  wire("last_backup_s", m.last_backup_s);
  wire("tls", m.tls);
  wire("answers", m.answers);
  wire.text("access", m.access, kVersionTextBytesMax);
  wire("certificate_end_s", m.certificate_end_s);
  wire("certificate_misfits", m.certificate_misfits);
  wire.fixed("counters_hash", m.counters_hash);
  wire("verified_s", m.verified_s);
  wire("verify_interval_s", m.verify_interval_s);
  wire("repairs", m.repairs);
  wire.list("repaired_s", m.repaired_s, kRepairsShownMax);
  wire("map_bytes", m.map_bytes);
  wire("used_bytes", m.used_bytes);
  wire("clock_ms", m.clock_ms);
  wire("clock_error_s", m.clock_error_s);
  wire("disk_hangs", m.disk_hangs);
  wire("is_starved", m.is_starved);
  wire("sent_us", m.sent_us);
  wire.list("links", m.links, raft::Configuration::kMaxMembers);
  wire("checkpoint_us", m.checkpoint_us);
  wire("rests_after", m.rests_after);
  wire("doubted_term", m.doubted_term);
  wire("fence", m.fence);
  wire("is_stopping", m.is_stopping);
  wire("is_certificate_rejected", m.is_certificate_rejected);
  wire("is_at_connection_limit", m.is_at_connection_limit);
}

template <class A, Like<MemberView> M>
void fields(A& wire, M& m) {
  wire("member", m.member);
  wire("match_index", m.match_index);
  wire("last_heard_us", m.last_heard_us);
  wire("status", m.status);
  wire.prose("unreachable", m.unreachable);
  wire("unlisted", m.unlisted);
  wire.prose("behind", m.behind);
}

template <class A, Like<HeldLock> M>
void fields(A& wire, M& m) {
  constexpr std::size_t kTextBytesMax = 255;
  wire.text("name", m.name, kTextBytesMax);
  wire.text("owner", m.owner, kTextBytesMax);
  wire.text("text", m.text, kTextBytesMax);
  wire("number", m.number);
  wire("since_ms", m.since_ms);
  wire("waiting", m.waiting);
  wire("expires_in_ms", m.expires_in_ms);
  wire("never_expires", m.never_expires);
}

template <class A, Like<ServiceStatus> M>
void fields(A& wire, M& m) {
  wire("service", m.service);
  wire.text("bytes", m.bytes, services::kMaxStatusBytes);
}

template <class A, Like<StatusReply> M>
void fields(A& wire, M& m) {
  wire.fixed("cluster_id", m.cluster_id);
  wire("self", m.self);
  wire("role", m.role);
  wire("term", m.term);
  wire("leader", m.leader);
  wire("commit_index", m.commit_index);
  wire("applied_index", m.applied_index);
  wire("last_index", m.last_index);
  wire("compacted_index", m.compacted_index);
  wire("configuration_index", m.configuration_index);
  wire.fixed("digest", m.digest);
  wire("sequences", m.sequences);
  wire("keys", m.keys);
  wire("beginning", m.beginning);
  wire("map_bytes", m.map_bytes);
  wire("used_bytes", m.used_bytes);
  wire("free_bytes", m.free_bytes);
  wire("space_low", m.space_low);
  wire("journal_flushes", m.journal_flushes);
  wire("checkpoints", m.checkpoints);
  wire("checkpoint_bytes", m.checkpoint_bytes);
  wire("last_checkpoint_bytes", m.last_checkpoint_bytes);
  wire("snapshots_made", m.snapshots_made);
  wire("snapshots_installed", m.snapshots_installed);
  wire.text("version", m.version, kVersionTextBytesMax);
  wire.list("members", m.members, raft::Configuration::kMaxMembers);
  wire("log_format", m.log_format);
  wire("tree_nodes", m.tree_nodes);
  wire("tree_sessions", m.tree_sessions);
  wire("tree_data_bytes", m.tree_data_bytes);
  wire.prose("closed", m.closed);
  wire("last_minute", m.last_minute);
  wire("locks_held", m.locks_held);
  wire("lock_waiters", m.lock_waiters);
  wire.list("locks", m.locks, kLocksShownMax);
  wire.list("services", m.services, kServicesMax);
  wire("majority_has_space", m.majority_has_space);
  wire("time_s", m.time_s);
  wire.prose("fenced", m.fenced);
}

template <class A, Like<OverviewReply> M>
void fields(A& wire, M& m) {
  wire("status", m.status);
  wire.list("steps", m.steps, metrics::TrafficHistory::kSteps);
}

}  // namespace ticketd::net
