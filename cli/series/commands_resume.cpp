// series resume: brings back the numbers that a recovery has lost, and ends the pause.
// series import: adds the documents of another system in the same way.
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/console.h"
#include "cli/lists/guesses/advice.h"
#include "cli/lists/guesses/format_proposal.h"
#include "cli/progress.h"
#include "cli/series/commands_series.h"
#include "cli/series/json_report.h"
#include "cli/series/list_doubts.h"
#include "cli/series/plan.h"
#include "cli/series/register_reader.h"
#include "cli/series/replacement.h"
#include "services/series/text/views.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// The leader's own advice has no format, and the default one would drop leading zeros.
Error missing_series(const SeriesCommand& command) {
  const auto proposed = propose_format(command.files.front(), command.list);
  const std::optional<std::string> format = proposed ? *proposed : std::nullopt;
  const std::string option = " --format " + series::shell_word(format.value_or("FORMAT"));
  return Error{formatted("there is no series {}: check the name, or declare it with {}{}{}",
                         series::in_single_quotes(command.name),
                         series::command_for("create", command.name, "", option),
                         format
                             ? ", which prints the numbers as the file has them"
                             : ". FORMAT must print the numbers exactly as the file has them, as "
                               "'INV-{year}-{number:4}' prints INV-2026-0042",
                         proposed ? "" : "\n" + proposed.error().message)};
}

constexpr std::string_view kAdviceForAwaited =
    "\nThey would be issued again. Export the documents of every application that has used the "
    "other cluster, or read them from its data "
    "(docs/operating/two-clusters.md#compare-both-clusters), and add that list as another FILE. If "
    "they are lost, add a line that has only the number above: the missing numbers are then "
    "recorded as lost";
constexpr const char* kAdviceForUnused =
    ". If nobody has used these numbers, as when you restore a backup to undo a mistake, add "
    "--never-used";

/// One run of `import` or `resume`. All plans are complete before anything changes.
class Insertion {
 public:
  Insertion(const SeriesCommand& command, SeriesClient& client)
      : command_(command), client_(client) {}

  /// Returns the text for standard output.
  Result<std::string> run() {
    const bool ends_operators_pause = !is_for_all_ && command_.files.empty();
    const Status prepared = ends_operators_pause ? Status() : prepare();
    if (prepared) print_doubts();
    if (list_.may_be_old_export && (!prepared || !doubts_.empty())) print_note(kAdviceForOldExport);
    if (!prepared) return Error{"nothing was changed: " + prepared.error().message};
    json_.ending =
        command_.dry_run ? JsonReport::Ending::kDryRun : JsonReport::Ending::kUnconfirmed;
    if (command_.dry_run) return "dry run, nothing was changed\n" + plans_text();
    if (Status agreed = confirm(); !agreed) return agreed.error();
    json_.ending = JsonReport::Ending::kIncomplete;
    const Result<std::string> done = ends_operators_pause ? end_operators_pause() : execute();
    if (done) json_.ending = JsonReport::Ending::kDone;
    return done ? plans_text() + *done : done;
  }
  const JsonReport& json() const { return json_; }

 private:
  Status prepare() {
    auto summaries = client_.summaries(command_.name);
    if (is_import_ && client_.refusal() == series::Verdict::kNoSeries)
      return missing_series(command_);
    if (!summaries) return summaries.error();
    summaries_ = *std::move(summaries);
    if (command_.request) {
      auto prepared = Replacement::prepare(std::get<series::Declare>(*command_.request), client_);
      if (!prepared) return prepared.error();
      summaries_ = replacement_.emplace(*std::move(prepared)).fresh.series;
    }
    for (const series::Summary& each : summaries_) {
      if (each.is_paused && !is_import_) paused_.push_back(&each);
    }
    if (command_.files.empty()) {
      for (const series::Summary* each : paused_) {
        if (!each->awaited.empty() && !command_.never_used)
          return Error{series::pause_text(*each) + kAdviceForUnused};
      }
      if (!paused_.empty()) doubt(doubt_about_missing_list(paused_));
      return {};
    }
    ListRules rules{.is_for_all = is_for_all_,
                    .use = is_import_ ? ListUse::kImport : ListUse::kResume,
                    .options = command_.list,
                    .now_s = client_.now_s()};
    rules.add(summaries_);
    rules.all_series_exist = [this](const std::set<std::string>& names) {
      Pipeline pipeline(client_);
      for (const std::string& name : names) pipeline.add(series::Show{name, "", 1});
      return pipeline.finish().ok();
    };
    if (!paused_.empty())
      rules.format_advice = advice_for_lost_format(is_for_all_ ? "NAME" : command_.name);
    Result<DocumentList> list = read_documents(command_.files, rules);
    if (!list) return list.error();
    list_ = *std::move(list);
    const Status planned = plan_all();
    if (is_import_ || !planned || !lists_only_imports()) {
      for (const Objection& each : list_.questions) doubt(each);
    }
    if (planned && replacement_) return doubt_replacement();
    return planned && !paused_.empty() ? doubt_list() : planned;
  }

  /// The old system's export needs no references.
  bool lists_only_imports() const {
    return !list_.may_lack_documents && std::ranges::all_of(plans_, [](const auto& each) {
      const Survey& survey = each.first;
      std::uint64_t imported = 0;
      for (const series::Period& period : survey.shown.periods)
        imported += period.contents.imported;
      return survey.list.documents.size() + survey.unlisted_imports == imported;
    });
  }

  Status compare_register(Survey& survey, RegisterReader& reader) {
    if (survey.list.bad_details && uses_details(survey.shown)) return *survey.list.bad_details;
    const auto scan = [&](const auto& on_line) { return reader.read_lines(survey.shown, on_line); };
    const auto observe = [&](const Difference& found) {
      if (command_.json) json_.add_difference(survey.summary().name, found, survey.numbering);
    };
    const auto source = is_import_ ? series::Source::kImport : series::Source::kList;
    return compare(survey, source, scan, observe);
  }

  Result<std::deque<Survey>> fetch(std::vector<series::Outcome> some) {
    RegisterReader reader(client_, some);
    Pipeline lookups(client_);
    std::deque<Survey> surveys;
    for (series::Outcome& shown : some) {
      const std::string name = shown.series.front().name;
      Survey& survey = surveys.emplace_back(Survey{list_.series.at(name), std::move(shown)});
      if (Status read = compare_register(survey, reader); !read)
        return Error{prefix(name) + read.error().message};
      if (replacement_) continue;
      lookups.find(name, survey.new_references(), [&survey](const series::Document& known) {
        survey.known[known.reference] = {known.period, known.text, known.state, known.date,
                                         known.number};
      });
    }
    if (Status found = lookups.finish(); !found) return found.error();
    return surveys;
  }

  Status plan_all() {
    Progress progress;
    Status verdict;
    const auto plan_some = [&](std::vector<series::Outcome> some) -> Status {
      Result<std::deque<Survey>> surveys = fetch(std::move(some));
      if (!surveys) return surveys.error();
      for (Survey& survey : *surveys) {
        if (Status planned = plan_one(std::move(survey), verdict); !planned) return planned;
        progress.show("compared", plans_.size(), summaries_.size(), "series");
      }
      return {};
    };
    const auto names = std::views::keys(list_.series);
    Status planned = replacement_ && !names.empty()
                         ? plan_some({replacement_->fresh})
                         : show_each(client_, {names.begin(), names.end()}, plan_some);
    if (!planned) return planned;
    if (!verdict) json_.ending = JsonReport::Ending::kContradicted;
    return verdict;
  }

  /// JSON shows the contradictions of all series. The first one then goes into `verdict`.
  Status plan_one(Survey survey, Status& verdict) {
    const std::size_t named_max = command_.json ? SIZE_MAX : kNamedMax;
    const std::string name = survey.summary().name;
    Plan plan = is_import_ ? plan_import(survey, named_max) : plan_resume(survey, named_max);
    const bool is_behind = !is_import_ && add_unreached(survey, plan);
    if (command_.json) json_.add_plan(survey, plan);
    if (plan.contradiction_count > 0) {
      std::string text = formatted("the list has contradictions ({}):", plan.contradiction_count);
      for (const auto& each : plan.contradictions | std::views::take(kNamedMax))
        text += "\n  " + each.text;
      if (is_import_)
        text +=
            command_.list.titles.empty() ? std::string_view(list_.advice) : kAdviceForMixedSeries;
      if (is_behind) text.append(kAdviceForAwaited).append(kAdviceForUnused);
      if (verdict) verdict = Error{prefix(name) + text};
      return command_.json ? Status() : verdict;
    }
    for (const std::string& note : notes_about(survey, plan)) print_note(prefix(name) + note);
    doubt_plan(survey, plan);
    added_ += plan.documents;
    plans_.emplace_back(std::move(survey), std::move(plan));
    return {};
  }

  /// Returns true if the plan's only fault is that it ends before another cluster's numbers.
  bool add_unreached(const Survey& survey, Plan& plan) const {
    if (command_.never_used || plan.contradiction_count > 0) return false;
    plan.contradictions = unreached_numbers(survey, plan);
    plan.contradiction_count = plan.contradictions.size();
    return plan.contradiction_count > 0;
  }

  void doubt_plan(const Survey& survey, const Plan& plan) {
    for (const Objection& each : doubts_about(survey, plan, list_.has_states)) {
      doubts_.push_back(prefix(survey.summary().name) + each.text);
      json_.add_doubt(survey.summary().name, each);
    }
  }

  /// Doubts about the whole list come before those about one series.
  void doubt(const Objection& objection) {
    doubts_.push_front(objection.text);
    json_.add_doubt("", objection);
  }

  Status doubt_list() {
    const auto doubts = doubts_about_list(list_, paused_, is_for_all_, added_, client_);
    if (!doubts) return doubts.error();
    for (const Objection& each : *doubts) doubt(each);
    return {};
  }

  Status doubt_replacement() {
    const Result<Objection> question = replacement_->question(plans_.front().second);
    if (!question) return question.error();
    doubt(*question);
    return {};
  }

  void print_doubts() const {
    std::uint64_t harmless = 0;
    for (const auto& [survey, plan] : plans_)
      harmless += survey.unused.count + survey.void_but_used;
    if (harmless > 0 && !is_import_) {
      print_note(formatted(
          "numbers that are issued but unused, or void but used: {}. To see them, run `{}`",
          harmless, command_.check_command));
    }
    const auto shown = command_.dry_run ? doubts_.size() : std::min(doubts_.size(), kNamedMax);
    for (std::size_t i = 0; i < shown; ++i) print_note(doubts_[i]);
    if (doubts_.size() > shown) {
      print_note(formatted("... and {} more warnings. To see all of them, add --dry-run.",
                           doubts_.size() - shown));
    }
  }

  /// Nothing shows whether a whole series was lost, so --all always asks a person at a terminal.
  Status confirm() const {
    if (command_.yes) return {};
    const bool always_asks = is_for_all_ && ::isatty(STDIN_FILENO) != 0;
    if (always_asks) {
      print_note(
          "A series that was created in the lost time, and is not created again by now, will issue "
          "its numbers a second time.");
    }
    return ask_to_go_ahead(!always_asks && doubts_.empty(),
                           command_.target.directory.commands.confirmation());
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
        ends += formatted("{}last number: {}\n", prefix(survey.summary().name), text);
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
    if (const Status begun = begin_replacement(); !begun) return begun.error();
    if (const Status added = carry_out(plans_, client_); !added)
      return stopped(paused, added.error());
    if (!is_import_) {
      const Status resumed = end_recovery_pause();
      if (!resumed)
        return stopped(is_for_all_ ? "the pause has not ended" : paused, resumed.error());
    }
    if (const Status voided = send_voids(plans_, client_); !voided)
      return stopped("the pause has ended, but voids are missing", voided.error());
    if (is_import_) {
      const Status ended =
          replacement_ ? Replacement::end(plans_.front().first, client_) : Status();
      if (!ended) return stopped(paused, ended.error());
      note_periods_left_open();
      return std::string();
    }
    if (const Status ended = end_operators_pauses(); !ended) return ended.error();
    return is_for_all_ ? "no series is paused\n"
                       : escaped(command_.name) + " issues numbers again\n";
  }

  Status begin_replacement() {
    if (!replacement_) return {};
    Status begun = replacement_->begin(plans_.front().first, client_);
    if (begun || client_.refusal() == series::Verdict::kOutcomeUnknown) return begun;
    json_.ending = JsonReport::Ending::kFailed;
    return Error{"nothing was changed: " + begun.error().message};
  }

  Status end_recovery_pause() {
    const auto request_for = [](const series::Summary& summary) {
      return series::EndRecoveryPause{summary.name, summary.awaited};
    };
    // Only a series' own request settles its awaited numbers, or a closing during the pause.
    Pipeline unsettled(client_);
    for (const series::Summary* each : paused_) {
      if (is_for_all_ && (each->closed_until.is_set() || !each->awaited.empty()))
        unsettled.add(request_for(*each));
    }
    if (Status settled = unsettled.finish(); !settled) return settled;
    const auto resumed = is_for_all_ ? client_.ask(series::EndAllRecoveryPauses{})
                                     : client_.ask(request_for(summaries_.front()));
    if (!resumed) return resumed.error();
    if (resumed->verdict == series::Verdict::kDone) json_.has_changes = true;
    return {};
  }

  void note_periods_left_open() {
    if (summaries_.front().definition.restart == series::Restart::kNever) return;
    const Result<series::Outcome> shown = client_.show(command_.name);
    if (shown) return note_open_periods(*shown);
    print_note("Warning: older periods may have stayed open: " + shown.error().message);
  }

  Status end_operators_pauses() {
    Pipeline pipeline(client_);
    for (const series::Summary& each : summaries_) {
      if (!each.is_paused_by_operator) continue;
      pipeline.add(
          series::SetOperatorPause{each.name, false}, [this](const series::Outcome& ended) {
            if (ended.verdict == series::Verdict::kDone) json_.has_changes = true;
            print_note("ended an operator's pause of " + escaped(ended.series.front().name));
          });
    }
    return pipeline.finish();
  }

  Result<std::string> end_operators_pause() {
    const auto ended = client_.ask(series::SetOperatorPause{command_.name, false});
    if (!ended) return ended.error();
    if (ended->verdict == series::Verdict::kDone) json_.has_changes = true;
    return line_for(ended->series.front());
  }

  Error stopped(const std::string& state, const Error& error) const {
    if (command_.files.empty()) return error;
    return Error{formatted("{}: {}. When that is solved, the same command continues",
                           is_import_ ? "the import is incomplete" : state, error.message)};
  }

  std::string prefix(const std::string& name) const {
    return is_for_all_ ? escaped(name) + ": " : "";
  }

  const SeriesCommand& command_;
  SeriesClient& client_;
  const bool is_import_ = command_.action == SeriesAction::kImport;
  const bool is_for_all_ = command_.name.empty();
  std::vector<series::Summary> summaries_;
  PausedSeries paused_;
  std::optional<Replacement> replacement_;
  DocumentList list_;
  Plans plans_;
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

}  // namespace ticketd::cli
