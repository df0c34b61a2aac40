// The fields of every message in wire order. The same functions encode and decode.
//
// An Archive (Writer, Reader, or a printer in tests) is called for each field:
//
//   wire("name", value)                a bool, enum, integer, optional, or message
//   wire.fixed("name", value)          64 bits that are not a quantity: a hash or random number
//   wire.varint("name", value, max)    an integer of at most `max`
//   wire.count("name", size, max)      the number of elements that follow
//   wire.text("name", value, max)      a string of at most `max` bytes
//   wire.prose("name", value)          a text for the user, truncated on sending
//   wire.bytes("name", payload)        the bulk of a frame
//   wire.list("name", values, max)     a list of messages, with its length
//   wire.alternative("name", variant)  the index of the alternative (from 1), then its fields
//   wire.require(condition, "why")     a condition between fields; a Reader fails if it is false
//
// A field that the last release lacks goes inside `if (wire.since(VERSION))`.
#pragma once

#include <cstddef>

#include "net/wire/call.h"
#include "net/wire/fence_fields.h"
#include "net/wire/field_parts.h"
#include "net/wire/handshake.h"
#include "net/wire/raft_fields.h"
#include "net/wire/status_fields.h"
#include "raft/configuration.h"
#include "services/ticket/change.h"
#include "services/ticket/query.h"

namespace ticketd::net {

// --- Handshake -----------------------------------------------------------------------------------

template <class A, Like<Hello> M>
void fields(A& wire, M& m) {
  wire.fixed("cluster_id", m.cluster_id);
  wire("from", m.from);
  wire("to", m.to);
  wire("lane", m.lane);
  wire("addresses", m.addresses);
  wire("newest_format", m.newest_format);
  wire("configuration_index", m.configuration_index);
  wire("log_format", m.log_format);
  wire("introduction", m.introduction);
}

template <class A, Like<ClientHello> M>
void fields(A& wire, M& m) {
  wire.text("secret", m.token, kTokenBytesMax);
}

template <class A, Like<Welcome> M>
void fields(A& wire, M& m) {
  wire.fixed("cluster_id", m.cluster_id);
  wire("self", m.self);
  wire("newest_format", m.newest_format);
  wire("configuration_index", m.configuration_index);
}

template <class A, Like<Refused> M>
void fields(A& wire, M& m) {
  wire("reason", m.reason);
  wire.fixed("cluster_id", m.cluster_id);
  wire("configuration_index", m.configuration_index);
  wire.prose("message", m.message);
  wire("introduction", m.introduction);
}

template <class A, Like<Probe> M>
void fields(A& wire, M& m) {
  wire("permits_founding", m.permits_founding);
  wire("prober", m.prober);
}

template <class A, Like<Probed> M>
void fields(A& wire, M& m) {
  wire.fixed("process", m.process);
  wire("state", m.state);
  wire.fixed("cluster_id", m.cluster_id);
  wire("member", m.member);
  std::size_t count = m.founders.size();
  wire.count("founder_count", count, raft::Configuration::kMaxFounders);
  if constexpr (A::kReads) {
    m.founders.resize(count);
  }
  for (std::size_t i = 0; i < count && wire.ok(); ++i) {
    wire.text("founder", m.founders[i], raft::Addresses::kMaxAddressBytes);
  }
  wire.prose("waits_for", m.waits_for);
  wire("introduction", m.introduction);
  count = m.related.size();
  wire.count("related_count", count, m.founders.empty() ? kRelatedMax : 0);
  if constexpr (A::kReads) m.related.resize(count);
  for (std::size_t i = 0; i < count && wire.ok(); ++i) {
    wire.text("related", m.related[i], raft::Addresses::kMaxAddressBytes);
  }
}

// --- Requests ------------------------------------------------------------------------------------

template <class A, Like<CallId> M>
void fields(A& wire, M& m) {
  wire.fixed("asker", m.asker);
  wire("number", m.number);
  wire("term", m.term);
  wire.require(m.number > 0, "number is 0");
}

/// The fields that ChangeCall and ticket::Request share.
template <class A, class M>
void change_fields(A& wire, M& m) {
  wire("change", m.kind);
  wire.text("sequence", m.sequence, ticket::kMaxNameBytes);
  wire("value", m.value);
  wire.text("key", m.key, ticket::kMaxKeyBytes);
  wire("highest", m.highest);
  wire("user", m.user);
  wire.require(!m.highest || m.kind == ticket::Kind::kTake, "only a take may have a highest");
  wire.require(m.key.empty() || ticket::is_key(m.key), "key is not visible ASCII");
  wire.require(m.kind != ticket::Kind::kRaiseBeginning && m.kind != ticket::Kind::kCreate,
               "only a recovery or an import may make this change");
  if (is_for_counters(m.kind)) {
    wire.require(!m.sequence.empty() && m.key.empty(), "a counter needs a name, and has no key");
    wire.require(m.kind != ticket::Kind::kRead || m.value == 0, "a read must not have a value");
  }
  if (takes_numbers(m.kind)) {
    wire.require(m.value >= 1 && m.value <= ticket::kMaxCount, "value is not in [1, 1000000]");
  } else if (m.kind == ticket::Kind::kRemove) {
    wire.require(!m.sequence.empty(), "the unnamed sequence cannot be deleted");
    wire.require(m.value == 0 && m.key.empty(), "a removal must not have a value or a key");
  }
}

template <class A, Like<ChangeCall> M>
void fields(A& wire, M& m) {
  change_fields(wire, m);
  wire("timeout_us", m.timeout_us);
}

template <class A, Like<ticket::Request> M>
void fields(A& wire, M& m) {
  change_fields(wire, m);
  wire.varint("times", m.times, ticket::kMaxTimes);
  wire.require(m.times > 0, "times is 0");
  wire.require(m.times == 1 || (takes_numbers(m.kind) && m.key.empty()),
               "`times` may exceed 1 only in a ticket request without an idempotency key");
}

template <class A, Like<ForwardCall> M>
void fields(A& wire, M& m) {
  wire.list("requests", m.requests, ticket::kMaxGroup);
  wire("timeout_us", m.timeout_us);
  wire("call_id", m.id);
  std::size_t size = 0;
  for (const ticket::Request& request : m.requests) {
    size += request.times;
  }
  wire.require(size >= 1 && size <= ticket::kMaxGroup, "the request count is not in [1, 4096]");
}

template <class A, Like<ticket::Lookup> M>
void fields(A& wire, M& m) {
  std::size_t count = m.sequences.size();
  wire.count("sequence_count", count, ticket::kMaxLookupNames);
  if constexpr (A::kReads) {
    m.sequences.resize(count);
  }
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < count && wire.ok(); ++i) {
    wire.text("sequence", m.sequences[i], ticket::kMaxNameBytes);
    bytes += m.sequences[i].size();
    wire.require(bytes <= ticket::kMaxLookupBytes,
                 "the total length of the names exceeds 65536 bytes");
  }
}

template <class A, Like<ticket::Listing> M>
void fields(A& wire, M& m) {
  wire.text("prefix", m.prefix, ticket::kMaxNameBytes);
  wire.text("after", m.after, ticket::kMaxNameBytes);
  wire.varint("limit", m.limit, ticket::kMaxListed);
  wire.require(m.limit > 0, "limit is 0");
}

template <class A, Like<QueryCall> M>
void fields(A& wire, M& m) {
  wire("stale", m.stale);
  wire("timeout_us", m.timeout_us);
  wire.alternative("query", m.query);
}

template <class A, class M>
requires Like<M, StatusCall> || Like<M, MembersCall> || Like<M, LeaveCall> ||
    Like<M, UpgradeCall> || Like<M, OverviewCall>
void fields(A&, M&) {}

template <class A, Like<ServiceCall> M>
void fields(A& wire, M& m) {
  wire("service", m.service);
  wire.text("request", m.request, services::kMaxCallBytes);
  wire("timeout_us", m.timeout_us);
}

template <class A, Like<JoinCall> M>
void fields(A& wire, M& m) {
  wire("node", m.node);
  wire.fixed("join_token", m.join_token);
  wire("replace", m.replace);
  wire("addresses", m.addresses);
  wire("newest_format", m.newest_format);
  wire("spare_living", m.spare_living);
  wire("learner", m.learner);
  wire("is_member", m.is_member);
}

template <class A, Like<RemoveCall> M>
void fields(A& wire, M& m) {
  wire("node", m.node);
  wire("incarnation", m.incarnation);
}

template <class A, Like<TransferCall> M>
void fields(A& wire, M& m) {
  wire("target", m.target);
}

template <class A, Like<BackupCall> M>
void fields(A& wire, M& m) {
  wire("at_least", m.at_least);
  wire("mark", m.snapshot_id);
  wire.fixed("file_id", m.file_id);
  wire("offset", m.offset);
  wire("kept", m.kept);
}

// --- Replies -------------------------------------------------------------------------------------

template <class A, Like<ChangeReply> M>
void fields(A& wire, M& m) {
  wire("first", m.first);
  wire("count", m.count);
  wire("replayed", m.replayed);
  wire.varint("times", m.times, ticket::kMaxTimes);
  wire.require(m.times > 0, "times is 0");
}

template <class A, Like<ticket::Found> M>
void fields(A& wire, M& m) {
  wire.text("sequence", m.sequence, ticket::kMaxNameBytes);
  wire("last", m.last);
}

template <class A, Like<QueryReply> M>
void fields(A& wire, M& m) {
  wire("applied_index", m.applied_index);
  wire("more", m.more);
  wire.list("found", m.found, ticket::kMaxLookupNames);
  std::size_t bytes = 0;
  for (const ticket::Found& each : m.found) {
    bytes += each.sequence.size();
  }
  wire.require(bytes <= kFoundBytesMax, "the total length of the names exceeds 255000 bytes");
}

template <class A, Like<MembersReply> M>
void fields(A& wire, M& m) {
  wire("configuration", m.configuration);
}

template <class A, Like<JoinReply> M>
void fields(A& wire, M& m) {
  wire.fixed("cluster_id", m.cluster_id);
  wire("self", m.self);
  wire("configuration", m.configuration);
}

template <class A, Like<DoneReply> M>
void fields(A& wire, M& m) {
  wire.prose("message", m.message);
}

template <class A, Like<ErrorReply> M>
void fields(A& wire, M& m) {
  wire("code", m.code);
  wire.prose("message", m.message);
  wire.text("leader_peer_address", m.leader_peer_address, raft::Addresses::kMaxAddressBytes);
  wire("replayed", m.replayed);
  wire("leaderless", m.leaderless);
}

template <class A, Like<ServiceReply> M>
void fields(A& wire, M& m) {
  wire.text("reply", m.reply, services::kMaxCallBytes);
}

template <class A, Like<BackupReply> M>
void fields(A& wire, M& m) {
  wire("mark", m.piece.snapshot_id);
  wire.fixed("file_id", m.piece.file_id);
  wire("total_bytes", m.piece.total_bytes);
  wire("offset", m.piece.offset);
  wire.bytes("data", m.piece.data);
  wire.require(m.piece.data.size() <= kBackupPieceBytesMax,
               "the backup chunk is longer than 256 KiB");
  wire.require(m.piece.offset <= m.piece.total_bytes &&
                   m.piece.data.size() <= m.piece.total_bytes - m.piece.offset,
               "the piece ends beyond total_bytes");
}

template <class A, Like<ForwardReply::Answer> M>
void fields(A& wire, M& m) {
  wire.alternative("answer", m);
  const auto* error = std::get_if<ErrorReply>(&m);
  wire.require(error == nullptr || services::arises_when_applied(error->code),
               "this error code is not allowed in a ForwardReply");
}

template <class A, Like<ForwardReply> M>
void fields(A& wire, M& m) {
  wire.list("answers", m.answers, ticket::kMaxGroup);
}

/// On the wire, the kind of a call or reply is its 1-based position in the Call or Reply variant.
/// For example, ChangeCall has kind 1.
template <class A, Like<Request> M>
void fields(A& wire, M& m) {
  wire("id", m.id);
  wire.alternative("kind", m.call);
}

template <class A, Like<Response> M>
void fields(A& wire, M& m) {
  wire("id", m.id);
  wire.alternative("kind", m.reply);
}

}  // namespace ticketd::net
