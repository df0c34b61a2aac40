#include "replica/members/standing.h"

#include "base/check.h"
#include "store/disk.h"

namespace ticketd::replica {

Standing standing_of(const store::Opened& opened) {
  if (!opened.exclusion.empty()) return Standing::kExcluded;
  if (!opened.identity) return Standing::kEmpty;
  if (!opened.identity->is_admitted()) return Standing::kApplying;
  if (!opened.doubt.empty()) return Standing::kInDoubt;
  const bool has_log = opened.restored.last_index.value != 0;
  // A power cut cannot have emptied the log, because its first entry is always flushed.
  if (!has_log && opened.identity->is_founder()) return Standing::kFounding;
  if (opened.must_rejoin) return Standing::kInDoubt;
  return has_log ? Standing::kMember : Standing::kAdmitted;
}

StartStep decide_start(Standing standing, StartMode mode) {
  const bool has_list = mode == StartMode::kByList;
  switch (standing) {
    case Standing::kEmpty:
      if (mode == StartMode::kStart) return StartStep::kFound;
      if (mode == StartMode::kJoin) return StartStep::kApply;
      return has_list ? StartStep::kFollowList : StartStep::kRefuse;
    case Standing::kApplying:
    case Standing::kFounding:
      return has_list ? StartStep::kFollowList : StartStep::kAskForAdmission;
    case Standing::kAdmitted:
      // The node does not know the members yet, and they may have an outdated address for it. They
      // recognize its join token, and only update the address.
      return StartStep::kAskForAdmission;
    case Standing::kMember:
      return StartStep::kServe;
    case Standing::kInDoubt:
      return StartStep::kAskForReadmission;
    case Standing::kDamaged:
      return StartStep::kRepair;
    case Standing::kExcluded:
      return StartStep::kRefuse;
  }
  UNREACHABLE("unknown standing");
}

}  // namespace ticketd::replica
