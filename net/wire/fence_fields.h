// The fields about other clusters, and their counterparts in protocol 9. See fields.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>

#include "net/wire/field_parts.h"
#include "net/wire/handshake.h"
#include "net/wire/status.h"
#include "services/marks.h"

namespace ticketd::net {

/// Release 1.3.0 gives way to a copy that has served clients for longer than itself.
inline constexpr std::uint64_t kGreatestAgeUs = std::numeric_limits<std::uint64_t>::max();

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
  if (!wire.since(10)) {
    constexpr std::uint8_t kFenced = 2;
    std::uint8_t activity = m.is_fenced ? kFenced : 0;
    wire("activity", activity);
    if constexpr (A::kReads) m.is_fenced = activity == kFenced;
    return;
  }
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

/// In protocol 9, a refusal tells only whether the cluster has served clients.
template <class A, Like<Refused> M>
void introduction_in_refusal(A& wire, M& m) {
  if (wire.since(10)) return wire("introduction", m.introduction);
  auto served_for_us = m.introduction ? std::optional(kGreatestAgeUs) : std::nullopt;
  if (wire.since(8)) wire("served_for_us", served_for_us);
  if constexpr (A::kReads) {
    if (served_for_us) m.introduction.emplace();
  }
}

template <class A, Like<FenceReport> M>
void fence_report_of_version_9(A& wire, M& m) {
  constexpr std::size_t kPrevailedOverMax = 256;
  using Age = std::optional<std::uint64_t>;
  fence::OldVerdicts verdicts = fence::OldVerdicts::of(m.others);
  // A member of 1.3.0 may lift its fence for a cluster in service, so a fenced one never says that.
  Age in_service_for_us = m.is_open && verdicts.replacement.empty() ? Age(0) : Age();
  wire.dropped("served_for_us", Age());
  wire("in_service_for_us", in_service_for_us);
  wire.text("replacement", verdicts.replacement, raft::Addresses::kMaxAddressBytes);
  wire.dropped("replaced_for_us", kGreatestAgeUs);
  wire("replacement_id", verdicts.replacement_id);
  wire.dropped("replacement_silent_for_us", Age(0));
  wire.list("prevailed_over", verdicts.prevailed_over, kPrevailedOverMax);
  wire.dropped("running_copy", std::string());
  if constexpr (A::kReads) {
    m.is_open = in_service_for_us && verdicts.replacement.empty();
    m.others = verdicts.as_marks();
    m.stored_stop = m.stop();
  }
}

template <class A, Like<FenceReport> M>
void fields(A& wire, M& m) {
  wire("is_searching", m.is_searching);
  if (!wire.since(10)) return fence_report_of_version_9(wire, m);
  wire("is_open", m.is_open);
  wire("mark", m.mark);
  wire.list("others", m.others, fence::kOthersMax);
  wire("stored_stop", m.stored_stop);
  wire.list("running", m.running, fence::kOthersMax);
}

}  // namespace ticketd::net
