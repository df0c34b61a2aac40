// series resume: brings back the numbers that a recovery has lost, and ends the pause.
// series import: adds the documents of another system in the same way.
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "base/text/escaped.h"
#include "base/text/times.h"
#include "cli/console.h"
#include "cli/series/commands_series.h"
#include "cli/series/insertion_plan.h"
#include "services/series/text/views.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// A script may export a complete list this long before it recovers the cluster.
constexpr std::uint64_t kRecoveryTakesS = 60;
/// Maximum age of a list if the time of the recovery is unknown.
constexpr std::uint64_t kFreshListS = 600;
constexpr const char* kRepeatBeforeResuming =
    "Before you resume a series, repeat its lost formats and imports, and close its periods again\n"
    "with their CSV files. Afterward, a period can no longer get its old SHA-256.\n";

/// Nothing shows whether a whole series was lost, so --all also asks a person who is at a terminal.
/// A script goes on, unless there is a reason for doubt.
Status confirm(const SeriesCommand& command, bool is_in_doubt) {
  const bool is_for_all = std::holds_alternative<series::EndAllRecoveryPauses>(command.request);
  if (is_for_all && !command.yes && ::isatty(STDIN_FILENO) != 0) {
    print_note(
        "A series that was declared in the lost time, and is not declared again by now, will issue "
        "its numbers a second time.");
    is_in_doubt = true;
  }
  return ask_to_go_ahead(command.yes || !is_in_doubt);
}

/// Resumes one series or all of them with a list. All plans are complete before anything changes.
class Resumption {
 public:
  Resumption(const SeriesCommand& command, const DocumentList& list, SeriesClient& client)
      : command_(command),
        list_(list),
        client_(client),
        is_for_all_(std::holds_alternative<series::EndAllRecoveryPauses>(command.request)) {}

  /// `summaries` must outlive this object.
  Status plan(const std::vector<series::Summary>& summaries) {
    Progress progress;
    std::set<std::string> unlisted;
    for (const series::Summary& summary : summaries) {
      const SeriesList& list = list_.series.at(summary.name);
      if (summary.is_paused && list.documents.empty()) unlisted.insert(summary.name);
      InsertionPlan& plan =
          plans_.emplace_back(summary, list, list_.has_states, series::Source::kList, client_);
      const Status made = plan.make();
      if (const auto& bad = plan.bad_details(); made && bad) {
        print_note(prefix(plan) + "ignored the columns date and fingerprint: " + bad->message);
      }
      if (!made) return Error{prefix(plan) + made.error().message};
      for (const std::string& doubt : plan.doubts()) doubts_.push_back(prefix(plan) + doubt);
      const InsertionCounts counts = plan.counts();
      counts_.added += counts.added;
      counts_.lost += counts.lost;
      counts_.voids += counts.voids;
      counts_.other_differences += counts.other_differences;
      progress.show("compared", plans_.size(), summaries.size(), "series");
    }
    const auto paused = std::ranges::find(summaries, true, &series::Summary::is_paused);
    if (paused == summaries.end()) return {};
    if (!unlisted.empty()) {
      distrust(is_for_all_ ? "The list has no number of " + series::some_names(unlisted)
                           : "The list is empty");
    } else if (list_.is_register && counts_.added == 0) {
      distrust("The list comes from a register instead of your applications, and adds nothing");
    }
    if (Status checked = check_other_series(); !checked) return checked;
    return check_age(paused->name);
  }

  /// Prints what the user should know. Returns true if that needs a confirmation.
  bool print_doubts() const {
    if (counts_.other_differences > 0) {
      const std::string file = " " + shell_quoted(command_.file), options = " --ignore-last 0";
      print_note("numbers that are issued but unused, or void but used: " +
                 std::to_string(counts_.other_differences) + ". To see them, run " +
                 (is_for_all_ ? "`ticketd series check --all" + file + options + "`"
                              : series::command_for("check", plans_[0].name(), file, options)));
    }
    const std::size_t shown =
        command_.dry_run ? doubts_.size() : std::min(doubts_.size(), kNamedMax);
    for (std::size_t i = 0; i < shown; ++i) print_note(doubts_[i]);
    if (doubts_.size() > shown) {
      print_note("... and " + std::to_string(doubts_.size() - shown) +
                 " more warnings. To see all of them, add --dry-run.");
    }
    return !doubts_.empty();
  }

  std::string text() const {
    std::string text = "numbers added from the list: " + std::to_string(counts_.added) +
                       "\nnumbers recorded as lost: " + std::to_string(counts_.lost) + "\n";
    if (counts_.voids > 0) {
      text += "voids added from the list: " + std::to_string(counts_.voids) + "\n";
    }
    for (const InsertionPlan& plan : plans_) {
      for (const std::string& last : plan.last_numbers(!is_for_all_)) {
        text += prefix(plan) + "last number: " + last + "\n";
      }
    }
    return text;
  }

  Status carry_out() {
    const auto stopped = [](const std::string& what, const Error& error) {
      return Error{what + ": " + error.message +
                   ". When that is solved, the same command continues"};
    };
    const std::string paused = is_for_all_ ? "no series is resumed" : "the series is not resumed";
    Progress progress;
    std::uint64_t done = 0;
    for (InsertionPlan& plan : plans_) {
      const Status added = plan.carry_out(progress);
      if (!added) return stopped(paused, added.error());
      progress.show("completed", ++done, plans_.size(), "series");
    }
    if (const auto resumed = client_.ask(command_.request); !resumed) {
      return stopped(paused, resumed.error());
    }
    for (InsertionPlan& plan : plans_) {
      const Status voided = plan.void_unnumbered();
      if (!voided) return stopped("the pause has ended, but voids are missing", voided.error());
    }
    return {};
  }

 private:
  std::string prefix(const InsertionPlan& plan) const {
    return is_for_all_ ? escaped(plan.name()) + ": " : "";
  }

  void distrust(const std::string& reason) { doubts_.push_front(reason + kMayBeOutdated); }

  /// Lines of a series that does not exist may be this one's, with a mistyped name.
  Status check_other_series() {
    if (list_.other_series.empty()) return {};
    const auto declared = client_.summaries("");
    if (!declared) return declared.error();
    std::set<std::string> unknown = list_.other_series;
    for (const series::Summary& each : *declared) unknown.erase(each.name);
    if (unknown.empty()) return {};
    distrust("The list has series that are not declared (" + series::some_names(unknown) + ")");
    return {};
  }

  /// Nobody knows when the numbers were lost, but it was before the recovery.
  Status check_age(const std::string& paused_series) {
    if (!list_.written_s) return {};
    const Result<series::Outcome> shown = client_.ask(series::ShowPause{paused_series});
    if (!shown) return shown.error();
    const bool is_known = shown->paused_s != 0;
    const std::uint64_t recovered_s = is_known ? shown->paused_s : shown->now_s;
    const std::uint64_t margin_s = !is_known           ? kFreshListS
                                   : counts_.added > 0 ? kRecoveryTakesS
                                                       : 0;
    if (*list_.written_s + margin_s >= recovered_s) return {};
    distrust("The list was written " + span(recovered_s - *list_.written_s) +
             (is_known ? " before the recovery" : " ago"));
    return {};
  }

  const SeriesCommand& command_;
  const DocumentList& list_;
  SeriesClient& client_;
  const bool is_for_all_;
  std::deque<InsertionPlan> plans_;
  std::deque<std::string> doubts_;
  InsertionCounts counts_;
};

Status end_pauses_of_operators(const std::vector<series::Summary>& summaries,
                               SeriesClient& client) {
  for (const series::Summary& each : summaries) {
    if (!each.is_paused_by_operator) continue;
    const Result<series::Outcome> ended = client.ask(series::SetOperatorPause{each.name, false});
    if (!ended) return ended.error();
    print_note("ended an operator's pause of " + escaped(each.name));
  }
  return {};
}

int resume_without_list(const SeriesCommand& command, const std::vector<series::Summary>& summaries,
                        SeriesClient& client) {
  std::size_t paused = 0;
  std::string lines;
  for (const series::Summary& each : summaries) {
    if (each.is_paused && ++paused <= kNamedMax) lines += "  " + series::line_for(each);
  }
  if (paused > 0) {
    print_note("These series (" + std::to_string(paused) + ") were not resumed with a list:\n" +
               lines + "If they have issued later numbers, they would issue them again.");
  }
  if (command.dry_run) return print("dry run, nothing was changed\n");
  if (Status agreed = confirm(command, paused > 0); !agreed) return fail(agreed.error());
  const Result<series::Outcome> resumed = client.ask(command.request);
  const Status ended = resumed ? end_pauses_of_operators(summaries, client) : resumed.error();
  return ended ? print("no series is paused\n") : fail(ended.error());
}

}  // namespace

int resume_series(const SeriesCommand& command, SeriesClient& client) {
  const auto* one = std::get_if<series::EndRecoveryPause>(&command.request);
  const auto summaries = client.summaries(one != nullptr ? one->series : "");
  if (!summaries) return fail_unchanged(summaries.error());
  if (command.file.empty()) return resume_without_list(command, *summaries, client);
  ListRules rules{.is_for_all = one == nullptr, .must_be_complete = true};
  rules.add(*summaries);
  const Result<DocumentList> list = read_documents(command.file, rules);
  if (!list) {
    if (list.error().message.find(kNotInFormat) != std::string::npos &&
        std::ranges::any_of(*summaries, &series::Summary::is_paused)) {
      const std::string name = one != nullptr ? one->series : "NAME";
      return fail_unchanged(Error{list.error().message + advice_for_lost_format(name)});
    }
    return fail_unchanged(list.error());
  }
  Resumption resumption(command, *list, client);
  if (Status made = resumption.plan(*summaries); !made) return fail_unchanged(made.error());
  const bool is_in_doubt = resumption.print_doubts();
  if (command.dry_run) return print("dry run, nothing was changed\n" + resumption.text());
  if (Status agreed = confirm(command, is_in_doubt); !agreed) return fail(agreed.error());
  if (Status done = resumption.carry_out(); !done) return fail(done.error());
  if (Status ended = end_pauses_of_operators(*summaries, client); !ended)
    return fail(ended.error());
  return print(resumption.text() + (one != nullptr
                                        ? escaped(one->series) + " issues numbers again\n"
                                        : "no series is paused\n"));
}

int import_series(const SeriesCommand& command, SeriesClient& client) {
  const auto summaries = client.summaries(series_of(command.request));
  if (!summaries) return fail_unchanged(summaries.error());
  ListRules rules{.must_be_complete = true};
  rules.add(*summaries);
  const Result<DocumentList> list = read_documents(command.file, rules);
  if (!list) return fail_unchanged(list.error());
  InsertionPlan plan(summaries->front(), list->series.begin()->second, list->has_states,
                     series::Source::kImport, client);
  if (Status made = plan.make(); !made) return fail_unchanged(made.error());
  const std::vector<std::string> doubts = plan.doubts();
  for (const std::string& doubt : doubts) print_note(doubt);
  const InsertionCounts counts = plan.counts();
  std::string text = "documents imported: " + std::to_string(counts.added) +
                     "\nvoids: " + std::to_string(counts.voids) +
                     "\ngaps: " + std::to_string(counts.lost) + "\n";
  for (const std::string& last : plan.last_numbers(true)) text += "last number: " + last + "\n";
  if (command.dry_run) return print("dry run, nothing was changed\n" + text);
  if (Status agreed = ask_to_go_ahead(command.yes || doubts.empty()); !agreed)
    return fail(agreed.error());
  Progress progress;
  Status done = plan.carry_out(progress);
  if (done) done = plan.void_unnumbered();
  if (done) return print(text);
  return fail("the import is incomplete: " + done.error().message +
              ". When that is solved, the same command continues");
}

std::string series_preview(const replica::RecoveryPlan& plan) {
  if (plan.log_format() != plan.members.log_format()) {
    return "Warning: --forward 0 activates log format " + std::to_string(plan.log_format()) +
           ", so nodes with an earlier release cannot join.\nTo keep the old format, give "
           "--forward 1 or more.\n";
  }
  const auto is_series = [](const services::Record& record) {
    return record.key.front() == series::kSeriesTag;
  };
  if (std::ranges::none_of(plan.records, is_series)) return "";
  return "Series do not move. They are paused until you resume them with your application's "
         "lists.\n"
         "Data with higher numbers does not add to their registers: if you can, continue from "
         "it.\n";
}

std::string how_to_resume(const replica::RecoveryPlan& plan, const SuggestedCommands& commands) {
  std::string lines;
  std::size_t known = 0;
  for (const services::Record& record : plan.records) {
    if (record.key.front() != series::kSeriesTag || ++known > kNamedMax) continue;
    const std::string name = record.key.substr(1);
    const std::string words = series::shell_word(name) + " FILE";
    lines +=
        "  " +
        (name.starts_with('-') ? commands.with_options("ticketd series resume") + " -- " + words
                               : commands.with_options("ticketd series resume " + words)) +
        "\n";
  }
  if (known > kNamedMax) lines += "  ... and " + std::to_string(known - kNamedMax) + " more\n";
  const std::string all = commands.with_options("ticketd series resume --all");
  if (known == 0) {
    const bool is_old = plan.log_format() < raft::kSeriesSince;
    return "Series are paused, although this data has none." +
           (is_old ? " They need `" + commands.with_options("ticketd upgrade") + "` first." : "") +
           "\nIf you had some, declare them again "
           "once the cluster runs, and run\n`" +
           commands.with_options("ticketd series resume NAME FILE") + "` for each.\nThen run `" +
           all + "`, so that new series can issue numbers.\n";
  }
  return "All series are paused, so that none skips or repeats a number. Once the cluster runs,\n"
         "export the documents of each from your applications to a new FILE, and run:\n" +
         lines +
         "Series and definitions that are newer than this data are lost: declare them again,\n"
         "and resume those series too. Then end the pause:\n  " +
         all +
         "\nIf one FILE has all series, and a column series, add FILE to that command instead.\n" +
         (plan.log_format() < raft::kSeriesDatesSince ? "" : kRepeatBeforeResuming);
}

}  // namespace ticketd::cli
