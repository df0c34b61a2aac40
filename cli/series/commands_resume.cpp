// series resume: brings back the numbers that a recovery has lost, and ends the pause.
// series import: adds the documents of another system in the same way.
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <set>
#include <utility>
#include <vector>

#include "base/text/escaped.h"
#include "base/text/times.h"
#include "cli/console.h"
#include "cli/progress.h"
#include "cli/series/commands_series.h"
#include "cli/series/json_report.h"
#include "cli/series/plan.h"
#include "services/series/text/views.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// A script may export a complete list this long before it recovers the cluster.
constexpr std::uint64_t kRecoveryTakesS = 60;
/// Maximum age of a list if the time of the recovery is unknown.
constexpr std::uint64_t kFreshListS = 600;

/// One run of `import` or `resume`. All plans are complete before anything changes.
class Insertion {
 public:
  Insertion(const SeriesCommand& command, SeriesClient& client)
      : command_(command), client_(client) {}

  /// Returns the text for standard output.
  Result<std::string> run() {
    const bool ends_operators_pause = !is_for_all_ && command_.files.empty();
    const Status prepared = ends_operators_pause ? Status() : prepare();
    if (!prepared) return Error{"nothing was changed: " + prepared.error().message};
    print_doubts();
    json_.ending =
        command_.dry_run ? JsonReport::Ending::kDryRun : JsonReport::Ending::kUnconfirmed;
    if (command_.dry_run) return "dry run, nothing was changed\n" + plans_text();
    if (Status agreed = confirm(); !agreed) return agreed.error();
    json_.ending = JsonReport::Ending::kIncomplete;
    const Result<std::string> done =
        ends_operators_pause ? end_operators_pause(command_.name) : execute();
    if (done) json_.ending = JsonReport::Ending::kDone;
    return done ? plans_text() + *done : done;
  }
  const JsonReport& json() const { return json_; }

 private:
  Status prepare() {
    auto summaries = client_.summaries(command_.name);
    if (!summaries) return summaries.error();
    summaries_ = *std::move(summaries);
    for (const series::Summary& each : summaries_) {
      if (each.is_paused && !is_import_) paused_.push_back(&each);
    }
    if (command_.files.empty()) {
      doubt_missing_list();
      return {};
    }
    ListRules rules{.is_for_all = is_for_all_,
                    .use = is_import_ ? ListUse::kImport : ListUse::kResume,
                    .options = command_.list};
    rules.add(summaries_);
    rules.series_exists = [this](const std::string& name) { return client_.summaries(name).ok(); };
    if (!paused_.empty())
      rules.format_advice = advice_for_lost_format(is_for_all_ ? "NAME" : command_.name);
    Result<DocumentList> list = read_documents(command_.files.front(), rules);
    if (!list) return list.error();
    list_ = *std::move(list);
    if (!list_.doubt.empty()) doubt({"unclear-columns", list_.doubt + list_.advice});
    const Status planned = plan_all();
    return planned && !paused_.empty() ? doubt_list() : planned;
  }

  Result<Survey> fetch(const std::string& name, const SeriesList& list) {
    Result<series::Outcome> shown = client_.show(name);
    if (!shown) return shown.error();
    if (list.bad_details && uses_details(*shown)) return *list.bad_details;
    Survey survey{list, *std::move(shown)};
    const auto scan = [&](const auto& on_line) { return client_.for_lines(survey.shown, on_line); };
    const auto observe = [&](const Difference& found) {
      if (command_.json) json_.add_difference(name, found, survey.numbering);
    };
    const auto source = is_import_ ? series::Source::kImport : series::Source::kList;
    if (Status read = compare(survey, source, scan, observe); !read) return read.error();
    const Status found = client_.find_all(name, survey.new_references(), [&](const auto& known) {
      survey.known[known.reference] = {known.period, known.text, known.state, known.date};
    });
    if (!found) return found.error();
    return survey;
  }

  Status plan_all() {
    const std::size_t named_max = command_.json ? SIZE_MAX : kNamedMax;
    Progress progress;
    Status verdict;
    for (const auto& [name, list] : list_.series) {
      Result<Survey> survey = fetch(name, list);
      if (!survey) return Error{prefix(name) + survey.error().message};
      Plan plan = is_import_ ? plan_import(*survey, named_max) : plan_resume(*survey, named_max);
      if (plan.goes_below_start && client_.is_older_than(raft::kMovingInSince)) {
        plan.contradictions.push_back(
            {"below-start",
             "numbers below the start of the series need log format 8: upgrade all members and run "
             "`ticketd upgrade`, or leave them out"});
        ++plan.contradiction_count;
      }
      if (command_.json) json_.add_plan(*survey, plan);
      if (plan.contradiction_count > 0) {
        std::string text =
            "the list has contradictions (" + std::to_string(plan.contradiction_count) + "):";
        for (const auto& each : plan.contradictions | std::views::take(kNamedMax))
          text += "\n  " + each.text;
        if (verdict)
          verdict = Error{prefix(name) + text +
                          (is_import_ && command_.list.titles.empty() ? list_.advice : "")};
        if (command_.json) continue;
        break;
      }
      print_plan(*survey, plan);
      for (const Objection& each : doubts_about(*survey, plan, list_.has_states)) {
        doubts_.push_back(prefix(name) + each.text);
        json_.add_doubt(name, each);
      }
      added_ += plan.documents;
      plans_.emplace_back(*std::move(survey), std::move(plan));
      progress.show("compared", plans_.size(), summaries_.size(), "series");
    }
    if (!verdict) json_.ending = JsonReport::Ending::kContradicted;
    return verdict;
  }

  void print_plan(const Survey& survey, const Plan& plan) const {
    const auto note = [&](const std::string& text) {
      print_note(prefix(survey.summary().name) + text);
    };
    if (const auto& bad = plan.bad_details)
      note("ignored the columns date and fingerprint: " + bad->message);
    if (!plan.late_cancellations.empty()) note(late_cancellations_text(plan.late_cancellations));
    if (plan.postponed_voids > 0) {
      note("Warning: the series is paused, so these voids must be in the list for `resume`: " +
           std::to_string(plan.postponed_voids));
    }
    if (survey.not_compared > 0)
      note("left out, because they are from before ticketd: " +
           std::to_string(survey.not_compared));
    if (!survey.completions.empty())
      note("known documents that get a date or a fingerprint: " +
           std::to_string(survey.completions.size()));
    if (const auto& [count, first] = survey.not_added; count > 0) {
      note(
          "Warning: the list's reference, date or fingerprint cannot be added to known documents "
          "(" +
          std::to_string(count) + "), such as " + first + ".");
    }
    std::ranges::for_each(period_lines(survey, plan), note);
  }

  /// Doubts about the whole list come before those about one series.
  void doubt(const Objection& objection) {
    doubts_.push_front(objection.text);
    json_.add_doubt("", objection);
  }

  void doubt_missing_list() {
    if (paused_.empty()) return;
    std::string text =
        "These series (" + std::to_string(paused_.size()) + ") were not resumed with a list:\n";
    for (const auto* each : paused_ | std::views::take(kNamedMax)) text += "  " + line_for(*each);
    doubt({"no-list", text + "If they have issued later numbers, they would issue them again."});
  }

  Status doubt_list() {
    std::set<std::string> unlisted;
    for (const series::Summary* each : paused_) {
      if (list_.series.at(each->name).documents.empty()) unlisted.insert(each->name);
    }
    if (!unlisted.empty()) {
      doubt(distrust("list-empty", is_for_all_
                                       ? "The list has no number of " + series::some_names(unlisted)
                                       : "The list is empty"));
    } else if (list_.is_register && added_ == 0) {
      doubt(distrust(
          "list-is-register",
          "The list comes from a register instead of your applications, and adds nothing"));
    }
    const Status checked = doubt_other_series();
    return checked ? doubt_age() : checked;
  }

  /// Lines of a series that does not exist may be this one's, with a mistyped name.
  Status doubt_other_series() {
    if (list_.other_series.empty()) return {};
    const auto declared = client_.summaries("");
    if (!declared) return declared.error();
    std::set<std::string> unknown = list_.other_series;
    for (const series::Summary& each : *declared) unknown.erase(each.name);
    if (unknown.empty()) return {};
    doubt(distrust("undeclared-series", "The list has series that were not created (" +
                                            series::some_names(unknown) + ")"));
    return {};
  }

  /// Nobody knows when the numbers were lost, but it was before the recovery.
  Status doubt_age() {
    if (!list_.written_s) {
      print_note(
          "Warning: the age of a list from a pipe is unknown. If it was written before the "
          "recovery, later numbers would be issued again.");
      return {};
    }
    const Result<series::Outcome> shown = client_.ask(series::ShowPause{paused_.front()->name});
    if (!shown) return shown.error();
    const bool is_known = shown->paused_s != 0;
    const std::uint64_t recovered_s = is_known ? shown->paused_s : shown->now_s;
    const std::uint64_t margin_s = !is_known ? kFreshListS : added_ > 0 ? kRecoveryTakesS : 0;
    if (*list_.written_s + margin_s >= recovered_s) return {};
    doubt(distrust("list-old", "The list was written " + span(recovered_s - *list_.written_s) +
                                   (is_known ? " before the recovery" : " ago")));
    return {};
  }

  void print_doubts() const {
    std::uint64_t harmless = 0;
    for (const auto& [survey, plan] : plans_)
      harmless += survey.unused.count + survey.void_but_used;
    if (harmless > 0 && !is_import_) {
      const std::string file = " " + shell_quoted(command_.files.front()),
                        options = " --ignore-last 0";
      print_note("numbers that are issued but unused, or void but used: " +
                 std::to_string(harmless) + ". To see them, run " +
                 (is_for_all_ ? "`ticketd series check --all" + file + options + "`"
                              : series::command_for("check", command_.name, file, options)));
    }
    const auto shown = command_.dry_run ? doubts_.size() : std::min(doubts_.size(), kNamedMax);
    for (std::size_t i = 0; i < shown; ++i) print_note(doubts_[i]);
    if (doubts_.size() > shown) {
      print_note("... and " + std::to_string(doubts_.size() - shown) +
                 " more warnings. To see all of them, add --dry-run.");
    }
  }

  /// Nothing shows whether a whole series was lost, so --all always asks a person at a terminal.
  Status confirm() const {
    if (command_.yes) return {};
    if (!is_for_all_ || ::isatty(STDIN_FILENO) == 0) return ask_to_go_ahead(doubts_.empty());
    print_note(
        "A series that was created in the lost time, and is not created again by now, will issue "
        "its numbers a second time.");
    return ask_to_go_ahead(false);
  }

  std::string plans_text() const {
    if (command_.files.empty()) return "";
    std::uint64_t voids = 0, skipped = 0;
    std::string ends;
    for (const auto& [survey, plan] : plans_) {
      voids += plan.void_count();
      skipped += plan.skipped;
      auto last = last_numbers(survey, plan);
      const series::Period& current = survey.period(survey.summary().last_period);
      if (!is_for_all_ && !current.last_text.empty())
        last.emplace(current.label, current.last_text);
      for (const auto& [period, text] : last)
        ends += prefix(survey.summary().name) + "last number: " + text + "\n";
    }
    if (is_import_) {
      return count_line("documents imported", added_) + count_line("voids", voids) +
             count_line("gaps", skipped) + ends;
    }
    return count_line("numbers added from the list", added_) +
           count_line("numbers recorded as lost", skipped) +
           (voids > 0 ? count_line("voids added from the list", voids) : "") + ends;
  }

  /// Returns the last line of the output.
  Result<std::string> execute() {
    const std::string paused = is_for_all_ ? "no series is resumed" : "the series is not resumed";
    Progress progress;
    std::uint64_t count = 0;
    for (const auto& [survey, plan] : plans_) {
      const Status added = carry_out(survey, plan, client_, progress);
      if (!added) return stopped(paused, added.error());
      progress.show("completed", ++count, plans_.size(), "series");
    }
    if (!is_import_) {
      const auto resumed = is_for_all_ ? client_.ask(series::EndAllRecoveryPauses{})
                                       : client_.ask(series::EndRecoveryPause{command_.name});
      if (!resumed) return stopped(paused, resumed.error());
      if (resumed->verdict == series::Verdict::kDone) json_.has_changes = true;
    }
    for (const auto& [survey, plan] : plans_) {
      const Status voided = send_voids(survey, plan, client_);
      if (!voided) return stopped("the pause has ended, but voids are missing", voided.error());
    }
    if (is_import_) {
      note_periods_left_open();
      return std::string();
    }
    for (const series::Summary& each : summaries_) {
      if (!each.is_paused_by_operator) continue;
      if (auto ended = end_operators_pause(each.name); !ended) return ended;
      print_note("ended an operator's pause of " + escaped(each.name));
    }
    return is_for_all_ ? "no series is paused\n"
                       : escaped(command_.name) + " issues numbers again\n";
  }

  void note_periods_left_open() {
    if (summaries_.front().definition.restart == series::Restart::kNever) return;
    const Result<series::Outcome> shown = client_.show(command_.name);
    if (shown) return note_open_periods(*shown);
    print_note("Warning: older periods may have stayed open: " + shown.error().message);
  }

  Result<std::string> end_operators_pause(const std::string& name) {
    const Result<series::Outcome> ended = client_.ask(series::SetOperatorPause{name, false});
    if (!ended) return ended.error();
    if (ended->verdict == series::Verdict::kDone) json_.has_changes = true;
    return line_for(ended->series.front());
  }

  Error stopped(const std::string& state, const Error& error) const {
    if (command_.files.empty()) return error;
    return Error{(is_import_ ? "the import is incomplete" : state) + ": " + error.message +
                 ". When that is solved, the same command continues"};
  }

  std::string prefix(const std::string& name) const {
    return is_for_all_ ? escaped(name) + ": " : "";
  }

  const SeriesCommand& command_;
  SeriesClient& client_;
  const bool is_import_ = command_.action == SeriesAction::kImport;
  const bool is_for_all_ = command_.name.empty();
  std::vector<series::Summary> summaries_;
  /// The series that a recovery has paused, and that this command resumes.
  std::vector<const series::Summary*> paused_;
  DocumentList list_;
  std::deque<std::pair<Survey, Plan>> plans_;
  std::uint64_t added_ = 0;
  std::deque<std::string> doubts_;
  JsonReport json_;
};

}  // namespace

int import_or_resume(const SeriesCommand& command, SeriesClient& client) {
  Insertion insertion(command, client);
  const Result<std::string> text = insertion.run();
  if (command.json) return insertion.json().finish(text);
  return text ? print(*text) : fail(text.error());
}

std::string series_totals(const replica::RecoveryPlan& plan) {
  std::uint64_t known = 0, numbers = 0;
  for (const services::Record& record : plan.records) {
    if (record.key.front() != series::kSeriesTag) continue;
    const series::Counts counts = series::decode_record<series::StoredSeries>(record.value)->counts;
    ++known;
    numbers += counts.documents() + counts.lost;
  }
  if (known == 0) return "";
  return "It has " + std::to_string(known) + " series with " + std::to_string(numbers) +
         (numbers == 1 ? " number" : " numbers") +
         ". Series will be paused until you resume them.\n";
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
           "\nIf you had some, create them again "
           "once the cluster runs, and run\n`" +
           commands.with_options("ticketd series resume NAME FILE") + "` for each.\nThen run `" +
           all + "`, so that new series can issue numbers.\n";
  }
  return "All series are paused. First repeat any lost creations, new formats, imports and "
         "closings.\n"
         "Then export the documents of each series from your applications to a new FILE, and "
         "run:\n" +
         lines + "When every series has had its FILE, end the pause:\n  " + all +
         "\nThen make a new backup. docs/guides/restore.md explains each step.";
}

}  // namespace ticketd::cli
