#include "replica/members/fence_text.h"

#include <algorithm>

#include "base/check.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/hex.h"
#include "replica/members/lineage.h"

namespace ticketd::replica {

using fence::OtherCluster;
using fence::Stop;

std::string describe_other(std::uint64_t cluster_id, const OtherCluster& other) {
  const std::string at = escaped(other.address);
  if (other.id != 0 && !have_same_origin(other.id, cluster_id)) {
    return formatted("an unrelated cluster at {} (on the --cluster list, or given to `join`)", at);
  }
  if (!may_be_later(other.id, cluster_id) && other.id != 0) {
    return "an older cluster with the same data at " + at;
  }
  return "a recovered or restored cluster with the same data at " + at;
}

std::string compare_changes(const OtherCluster& other, const fence::Mark& own) {
  ENSURE(other.seen);
  // No entry has term 0, so such a mark comes from a release without marks.
  if (other.seen->term.value == 0) {
    return "Each may have changes that the other lacks: release 1.3 and earlier cannot tell.";
  }
  std::string theirs = "That cluster has changes that this one lacks";
  if (other.accepted && other.accepted->mark.term.value != 0) {
    // Release 2.0.0 has stored a cluster of 1.3.0 as being one entry ahead.
    const fence::Mark& accepted = other.accepted->mark;
    const bool is_certain = other.seen->is_after({accepted.term, accepted.index + 1});
    theirs = formatted("That cluster {} changes after log index {} that this one lacks",
                       is_certain ? "has" : "may have", accepted.index.value);
  }
  if (!other.has_ours) return theirs + ", and lacks changes of this one.";
  if (!own.is_after(*other.has_ours)) return theirs + ", and has accepted all changes of this one.";
  return formatted("{}, and lacks the changes of this one after log index {}.", theirs,
                   other.has_ours->index.value);
}

std::string describe_fence(std::uint64_t cluster_id, const net::FenceReport& report) {
  ENSURE(report.stop() != Stop::kNothing);
  const OtherCluster& other = *std::ranges::max_element(report.others, {}, &OtherCluster::stop);
  return formatted(
      "fenced: {}, because this cluster has met {}. {} If your applications use this cluster, run "
      "`ticketd keep` here, which stops the other. Otherwise run `ticketd backup FILE`, stop all "
      "nodes of this cluster, and on each run `ticketd drop` and `ticketd join {} --id ID`",
      other.stop() == Stop::kSeries ? "the series have stopped (ids and locks go on)"
                                    : "no numbers are issued",
      describe_other(cluster_id, other),
      compare_changes(other, report.mark.value_or(fence::Mark{})), escaped(other.address));
}

std::string describe_marks(const OtherCluster& other) {
  const auto text = [](const fence::Mark& mark) {
    return formatted("index {} of term {} after {} keeps", mark.index.value, mark.term.value,
                     mark.keeps);
  };
  const Stop stop = other.stop();
  return formatted("cluster {} at {} was seen at {}, and is accepted {}{}: that stops {}",
                   hex(other.id), escaped(other.address),
                   other.seen ? text(*other.seen) : "no mark",
                   other.accepted ? "up to " + text(other.accepted->mark) : "nowhere",
                   other.accepted && other.accepted->has_jumped ? " with a jump to the clock" : "",
                   stop == Stop::kNothing  ? "nothing"
                   : stop == Stop::kSeries ? "the series"
                                           : "everything");
}

}  // namespace ticketd::replica
