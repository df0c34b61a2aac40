// The fields about other clusters. See fields.h.
#pragma once

#include "net/wire/field_parts.h"
#include "net/wire/handshake.h"
#include "net/wire/status.h"
#include "services/marks.h"

namespace ticketd::net {

template <class A, Like<fence::Mark> M>
void fields(A& wire, M& m) {
  wire("term", m.term);
  wire("index", m.index);
  wire("keeps", m.keeps);
  wire.require(m.keeps <= services::kFieldNumberMax, "keeps is too large");
}

template <class A, Like<fence::Acceptance> M>
void fields(A& wire, M& m) {
  wire.fixed("cluster_id", m.cluster_id);
  wire("mark", m.mark);
  wire("has_jumped", m.has_jumped);
}

template <class A, Like<fence::OtherCluster> M>
void fields(A& wire, M& m) {
  wire.fixed("id", m.id);
  wire.text("address", m.address, raft::Addresses::kMaxAddressBytes);
  wire("seen", m.seen);
  wire("accepted", m.accepted);
  wire("has_ours", m.has_ours);
  wire.require(!m.accepted || m.accepted->cluster_id == m.id, "accepted is for another cluster");
}

template <class A, Like<Introduction> M>
void fields(A& wire, M& m) {
  wire("mark", m.mark);
  wire("is_fenced", m.is_fenced);
  wire("newest_acceptance", m.newest_acceptance);
}

template <class A, Like<Prober> M>
void fields(A& wire, M& m) {
  wire.fixed("cluster_id", m.cluster_id);
  wire.text("address", m.address, raft::Addresses::kMaxAddressBytes);
  wire("introduction", m.introduction);
}

template <class A, Like<FenceReport> M>
void fields(A& wire, M& m) {
  wire("is_searching", m.is_searching);
  wire("is_open", m.is_open);
  wire("mark", m.mark);
  wire.list("others", m.others, fence::kOthersMax);
  wire("stored_stop", m.stored_stop);
  wire.list("running", m.running, fence::kOthersMax);
}

}  // namespace ticketd::net
