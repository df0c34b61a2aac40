#include "cli/commands/keep_preview.h"

#include <algorithm>
#include <map>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/commands/recovery_preview.h"
#include "cli/lists/lines/notes.h"
#include "replica/members/fence_text.h"
#include "services/series/encoding.h"

namespace ticketd::cli {
namespace {

using fence::Stop;
using replica::KeepPlan;
using replica::OtherSide;

std::string activity_of(const OtherSide& other) {
  if (!other.status) {
    return formatted(
        "It does not answer: {}.\n"
        "Nodes of ticketd 1.3.0 or earlier never answer, and keep cannot stop them. If it has "
        "such\n"
        "nodes, stop them first, or both clusters will issue the same numbers.\n",
        escaped(other.silence));
  }
  switch (replica::own_fence(*other.status).stop()) {
    case Stop::kNothing:
      return "Warning: it is SERVING clients now, and keep will stop it.\n";
    case Stop::kSeries:
      return "Warning: it is SERVING ids and locks now, and keep will stop it.\n";
    case Stop::kEverything:
      break;
  }
  return "It is fenced, and issues no numbers.\n";
}

std::map<std::string, std::uint64_t> series_sizes(const replica::RecoveryPlan& plan) {
  std::map<std::string, std::uint64_t> sizes;
  for (const services::Record& record : plan.records) {
    if (record.key.front() != series::kSeriesTag) continue;
    const series::Counts counts = series::decode_record<series::StoredSeries>(record.value)->counts;
    sizes[record.key.substr(1)] = counts.documents() + counts.lost;
  }
  return sizes;
}

std::string different_series(const KeepPlan& plan, const replica::RecoveryPlan& other) {
  std::map<std::string, std::uint64_t> here = series_sizes(plan.own);
  SomeMessages lines;
  for (const auto& [name, there] : series_sizes(other)) {
    const char* const note = here.contains(name) ? "" : " (keep creates it here)";
    if (here[name] == there) continue;
    lines.add(formatted("  {}  {} here, {} there{}", escaped(name), here[name], there, note));
  }
  if (lines.empty()) return "";
  return formatted("These series have different counts of numbers:\n  {}\n", lines.text());
}

/// Names the sequences that an explicit --forward leaves behind the other cluster.
std::string left_below(const KeepPlan& plan, const replica::RecoveryPlan& other) {
  std::map<std::string, std::uint64_t> last;
  for (const ticket::Found& each : plan.own.sequences) last[each.sequence] = each.last.value_or(0);
  for (const ticket::Found& each : plan.moves.sequences) {
    last[each.sequence] = plan.moves.moved(each);
  }
  SomeMessages lines;
  for (const auto& [name, there] : other.sequences) {
    const auto here = last.find(name);
    if (here != last.end() ? here->second >= there : plan.moves.beginning() > there) continue;
    lines.add(formatted("  {}  {} there", name.empty() ? "(unnamed)" : escaped(name), *there));
  }
  if (lines.empty()) return "";
  return formatted(
      "Warning: these sequences stay below the other cluster's. If applications have used its\n"
      "numbers, they will repeat:\n"
      "  {}\n",
      lines.text());
}

std::string both_sides(const KeepPlan& plan) {
  std::string text = plan.report.stop() == Stop::kSeries
                         ? "The series of this cluster are fenced. Its ids and locks go on.\n"
                         : "This cluster is fenced, and issues no numbers.\n";
  for (const OtherSide& other : plan.others) {
    text += formatted(
        "It has met {}.\n{}\n{}", replica::describe_other(plan.status.cluster_id, other.known),
        replica::compare_changes(other.known, plan.report.mark.value_or(fence::Mark{})),
        activity_of(other));
    text += other.numbers ? different_series(plan, *other.numbers)
                          : "Its series are unknown, so `resume` cannot notice if your lists lack "
                            "its documents.\n";
  }
  return text;
}

std::string sequence_moves(const KeepPlan& plan, const KeepCommand& command) {
  const replica::RecoveryPlan& moves = plan.moves;
  const bool moves_beginning = moves.beginning() > moves.old_beginning;
  std::string text;
  if (moves.sequences.empty() && !moves_beginning) {
    text = "No sequence moves.\n";
  } else {
    text = command.has_forward ? forward_preview(moves, "")
                               : "Sequences move past the numbers of the other cluster:\n";
    text += recovery_preview(moves);
    if (moves_beginning) {
      text += formatted("New named sequences will start at {}.\n", moves.beginning());
    }
    text += crossed_limits(moves);
    if (!command.has_forward) {
      text +=
          "If nobody has used the other cluster's numbers, `ticketd keep --forward 0` leaves the "
          "ids as\nsmall as they are.\n";
    }
  }
  for (const OtherSide& other : plan.others) {
    if (other.numbers) text += left_below(plan, *other.numbers);
  }
  return text;
}

bool is_fenced(const OtherSide& other) {
  return other.status && replica::own_fence(*other.status).stop() == Stop::kEverything;
}

bool may_have_holders(const OtherSide& other) {
  return !is_fenced(other) || !other.numbers || other.numbers->uses_locks ||
         other.numbers->uses_tree;
}

/// This cluster grants locks as soon as the fence ends, so the operator must act before answering.
/// Waiting helps only if no other cluster still renews locks.
std::string other_holders(const KeepPlan& plan) {
  if (std::ranges::none_of(plan.others, may_have_holders)) return "";
  const std::string text =
      "Lock holders of the other cluster may still be working. Unless your resources check "
      "fencing\nnumbers, stop those programs before you continue.";
  if (!std::ranges::all_of(plan.others, is_fenced)) return text + "\n";
  return text +
         " Or wait until that cluster has been fenced\n"
         "for the longest time to live or session timeout.\n";
}

}  // namespace

std::string keep_preview(const KeepPlan& plan, const KeepCommand& command) {
  std::string text = formatted("{}\nkeep lets this cluster go on, and fences the other one.\n{}",
                               both_sides(plan), sequence_moves(plan, command));
  const auto has_timestamps = [](const OtherSide& other) {
    return other.numbers && other.numbers->uses_timestamps();
  };
  if (std::ranges::any_of(plan.others, has_timestamps)) {
    text += "Timestamps continue above the other cluster's.\n";
  }
  if (plan.report.stop() == Stop::kEverything) {
    if (plan.own.uses_locks) text += "Holders lose their locks. Fencing numbers move forward.\n";
    if (plan.own.uses_tree) text += "ZooKeeper sessions end.\n";
    text += other_holders(plan);
  }
  return text +
         "Series are paused until you resume them, with lists that include the other cluster's "
         "documents.\n";
}

}  // namespace ticketd::cli
