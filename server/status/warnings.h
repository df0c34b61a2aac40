// Finds problems that need attention, but do not stop the cluster from working.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/status/view.h"

namespace ticketd::status {

/// Returns a sentence about members whose access files differ, or an empty string.
std::string access_note(const std::vector<MemberRow>& members);

/// Returns a sentence about members whose --redis-counters differ, or an empty string.
std::string counters_note(const std::vector<MemberRow>& members);

/// Returns a sentence about voters that seem to be gone for good, or an empty string. Such a voter
/// is silent, and is missing from the leader's --cluster list.
std::string replaced_note(const std::vector<MemberRow>& members);

/// Returns a sentence for each member that was repaired in the last week, whose verification is
/// overdue, or whose machine is in trouble. `now_s` is Unix time.
std::vector<std::string> machine_notes(const std::vector<MemberRow>& members, std::uint64_t now_s);

/// Returns a sentence for each member's address at which a copy that has served clients answers.
std::vector<std::string> copy_notes(const std::vector<MemberRow>& members);

/// Returns a sentence for each permanent learner that is silent or does not keep up.
std::vector<std::string> learner_notes(const StatusView& view);

/// Returns advice to remove `found = yes` from an open cluster, or an empty string.
std::string founding_note(const StatusView& view);

/// Returns one sentence per problem, without a final period. Omits problems that health_of()
/// reports. `now_s` is Unix time.
std::vector<std::string> warnings_of(const StatusView& view, std::uint64_t now_s);

}  // namespace ticketd::status
