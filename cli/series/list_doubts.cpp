#include "cli/series/list_doubts.h"

#include <set>

#include "base/text/format.h"
#include "base/text/times.h"
#include "cli/console.h"
#include "cli/series/series_client.h"
#include "services/series/text/views.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// A script may export a complete list this long before it recovers the cluster.
constexpr std::uint64_t kRecoveryTakesS = 60;
/// Maximum age of a list if the time of the recovery is unknown.
constexpr std::uint64_t kFreshListS = 600;

/// The steps of doubts_about_list().
struct ListReview {
  const DocumentList& list;
  const PausedSeries& paused;
  std::uint64_t added;
  SeriesClient& client;
  std::vector<Objection> doubts{};

  void doubt(std::string_view kind, const std::string& sign) {
    doubts.push_back(distrust(kind, sign));
  }

  void check_contents(bool is_for_all) {
    std::set<std::string> unlisted;
    for (const series::Summary* each : paused) {
      if (list.series.at(each->name).documents.empty()) unlisted.insert(each->name);
    }
    if (!unlisted.empty()) {
      doubt("list-empty", is_for_all ? "The list has no number of " + series::some_names(unlisted)
                                     : "The list is empty");
    } else if (list.is_register && added == 0) {
      doubt("list-is-register",
            "The list comes from a register instead of your applications, and adds nothing");
    }
  }

  /// Lines of a series that does not exist may be this one's, with a mistyped name.
  Status check_other_series() {
    if (list.other_series.empty()) return {};
    const auto declared = client.summaries("");
    if (!declared) return declared.error();
    std::set<std::string> unknown = list.other_series;
    for (const series::Summary& each : *declared) unknown.erase(each.name);
    if (unknown.empty()) return {};
    doubt("undeclared-series",
          formatted("The list has series that were not created ({})", series::some_names(unknown)));
    return {};
  }

  /// Nobody knows when the numbers were lost, but it was before the recovery.
  Status check_ages() {
    const Result<series::Outcome> shown = client.ask(series::ShowPause{paused.front()->name});
    if (!shown) return shown.error();
    const bool is_known = shown->paused_s != 0;
    const std::uint64_t recovered_s = is_known ? shown->paused_s : shown->now_s;
    const std::uint64_t margin_s = !is_known ? kFreshListS : added > 0 ? kRecoveryTakesS : 0;
    for (const ListFile& file : list.files) {
      if (!file.written_s) {
        print_note(
            "Warning: the age of a list from a pipe is unknown. If it was written before the "
            "recovery, later numbers would be issued again.");
      } else if (*file.written_s + margin_s < recovered_s) {
        const std::string name =
            list.files.size() > 1 ? " " + series::in_single_quotes(file.path) : "";
        doubt("list-old",
              formatted("The list{} was written {}{}", name, span(recovered_s - *file.written_s),
                        is_known ? " before the recovery" : " ago"));
      }
    }
    return {};
  }
};

}  // namespace

Objection doubt_about_missing_list(const PausedSeries& paused) {
  std::string text = formatted("These series ({}) were not resumed with a list:\n", paused.size());
  for (const auto* each : paused | std::views::take(kNamedMax)) text += "  " + line_for(*each);
  return {"no-list", text + "If they have issued later numbers, they would issue them again."};
}

Result<std::vector<Objection>> doubts_about_list(const DocumentList& list,
                                                 const PausedSeries& paused, bool is_for_all,
                                                 std::uint64_t added, SeriesClient& client) {
  ListReview review{list, paused, added, client};
  review.check_contents(is_for_all);
  if (Status checked = review.check_other_series(); !checked) return checked.error();
  if (Status checked = review.check_ages(); !checked) return checked.error();
  return std::move(review.doubts);
}

}  // namespace ticketd::cli
