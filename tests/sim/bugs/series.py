"""Bugs in series and their commands."""

from .bug import Bug, Edit
from .options import LOST_REPLIES, LOW_SPACE, SERIES_CLIENTS, SNAPSHOTS, mix

CHANGES = "services/series/changes/changes.cpp"
SHUT_PERIODS = "services/series/changes/shut_periods.cpp"
MIGRATION = "services/series/changes/migration.cpp"
OPEN_SERIES = "services/series/open_series.cpp"
TAKING = "services/series/changes/taking.cpp"

BUGS = (
    Bug("series-link-forgotten", "a repeated take gets a second number", (
        Edit("services/series/changes/edits.cpp", "insert_new_records<kLinkPagePercent>();",
             "new_records_.clear();"),), SERIES_CLIENTS),
    Bug("series-early-void-forgotten", "a void of a reference without a number is not recorded", (
        Edit(CHANGES, "    edits_.insert_link(link_key(series.stored.id, request.reference),\n"
             "                       {.reason = request.reason, "
             ".voided = edits_.stamp(request.user)});\n",
             "      return with_document(Verdict::kDone,\n"
             "          {.state = State::kVoid, .reference = request.reference,\n"
             "           .recorded = edits_.stamp(request.user), .reason = request.reason,\n"
             "           .voided = edits_.stamp(request.user)});\n"),), SERIES_CLIENTS,
        harness=("--nemesis", "cut-clients", "--workload", "series")),
    Bug("series-refusal-uses-a-number",
        "a take that is refused for its other period leaves a hole in that period", (
        Edit(TAKING, "  if (edits.state().find(link))",
             "  if (auto known = series.find(edits.state(), take.reference);\n"
             "      known && known->state == State::kIssued && known->period != take.period &&\n"
             "      !series.numbering.restarts()) {\n"
             "    const Place next{take.period, edits.next_number(series, take.period)};\n"
             "    edits.set_last(series, next, {}, false);\n"
             "  }\n"
             "  if (edits.state().find(link))"),), mix(LOST_REPLIES, series_clients=4),
        harness=("--nemesis", "cut-clients", "--workload", "series")),
    Bug("series-escapes-the-pause", "a series that is declared after a recovery is not paused", (
        Edit(CHANGES, "{.id = totals_.next_id++}",
             "{.id = totals_.next_id++, .resumed = totals_.pauses}"),), SERIES_CLIENTS),
    Bug("series-read-unconfirmed", "a deposed leader answers reads of series", (
        Edit("services/leader_service.h", "host().confirm_read([",
             "[this](auto read) {\n"
             "      this->machine().number() == 's' ? read(true) : host().confirm_read(read);\n"
             "    }(["),), mix(SNAPSHOTS, lock_clients=4, series_clients=2)),
    Bug("series-retry-reported-as-refused",
        "a repeated take is refused, although its first attempt may still get a number", (
        Edit("services/series/series.cpp", "(outcome.documents.empty()) return true;",
             "(outcome.documents.empty()) return false;"),), mix(LOST_REPLIES, series_clients=4)),
    Bug("batch-retry-reported-as-refused",
        "a repeated batch is refused for a void, although its first attempt may have numbers", (
        Edit("services/series/series.cpp", "return outcome.is_refused();",
             "return outcome.is_refused() && outcome.documents.empty();"),), test="test_series"),
    Bug("batch-partly-applied", "a refused batch keeps the numbers of its first takes", (
        Edit(TAKING, "      return refuse_batch(",
             "      if (i > 0 && outcome.runs[0].is_new) {\n"
             "        issue_run(edits, series, request, 0, outcome.runs[0]);\n"
             "      }\n"
             "      return refuse_batch("),), SERIES_CLIENTS),
    Bug("batch-numbers-a-reference-twice", "a reference that a batch has twice gets two numbers", (
        Edit(TAKING, "if (first == index)", "if (takes_[first] == take)"),), SERIES_CLIENTS),
    Bug("batch-ignores-its-own-dates", "dates may go back within a batch despite dates=ordered", (
        Edit(TAKING, "end_->latest_date = std::max(end_->latest_date, take.date);", ""),),
        test="test_series"),
    Bug("batch-forgotten-at-the-gate", "batches that must wait are never admitted", (
        Edit("services/bulk_gate.cpp", "> limit) return postpone(now);",
             "> limit) return waiting_.clear();"),), SERIES_CLIENTS),
    Bug("repeated-void-needs-space", "a repeated void is refused while space is low", (
        Edit("services/series/series.cpp", "== IfFull::kServedIfRepeated",
             "== IfFull::kServedIfRepeated && !is_one_of<Void>(change)"),), LOW_SPACE),
    Bug("closed-period-accepts-void", "a number of a closed period can be voided", (
        Edit(CHANGES, "    if (edits_.is_closed(series, place.period)) "
             "return closed(series, place.period);\n    const auto issued",
             "    const auto issued"),), SERIES_CLIENTS),
    Bug("old-number-printed-in-new-format", "a new format changes the texts of issued numbers", (
        Edit(OPEN_SERIES, "numbering.text(period, number, line.imprint)",
             "numbering.text(period, number, {line.imprint.date, numbering.current_format()})"),),
        SERIES_CLIENTS),
    Bug("fingerprint-not-compared", "a take with another fingerprint gets the known number", (
        Edit(OPEN_SERIES, "known.fingerprint == fingerprint", "!fingerprint.empty()"),),
        SERIES_CLIENTS),
    Bug("ordered-dates-ignored", "a later number gets an earlier date despite dates=ordered", (
        Edit(TAKING, "date < end.latest_date", "false"),), SERIES_CLIENTS),
    Bug("new-format-may-collide", "a new format is accepted although it can print an issued text", (
        Edit("services/series/changes/refusals.cpp", "if (!stored.highest) return",
             "if (stored.id != kNumberMax) return"),), test="test_series"),
    Bug("highest-may-be-the-next-number", "a take gets the number that it names as highest", (
        Edit(MIGRATION, "number < edits.next_number", "number <= edits.next_number"),),
        SERIES_CLIENTS),
    Bug("closed-date-accepts-void", "a document with a closed date can be voided", (
        Edit(CHANGES, "refuse_closed_date(series, line.date())",
             "refuse_closed_date(series, {})"),), test="test_series"),
    Bug("void-during-recovery", "a number can be voided before a lost closing is restored", (
        Edit(CHANGES, "entry_.version > 2 && series.stored.is_paused(totals_)", "false"),),
        SERIES_CLIENTS),
    Bug("earlier-migration-forgotten", "a period continued before an upgrade shuts no older one", (
        Edit(SHUT_PERIODS, "if (period.has_foreign_numbers())", "if (period.contents.gaps > 0)"),),
        test="test_series"),
    Bug("imported-format-dropped", "a format is dropped although an imported line has it", (
        Edit("services/series/changes/edits.cpp", "  series.note_use_of(line.imprint);\n", ""),),
        test="test_series"),
    Bug("old-entry-imports-below-start", "an entry of log format 7 is applied by a newer rule", (
        Edit("services/series/changes/insertion.cpp", "(has_third_version() || first >= start())",
             "true"),), test="test_series"),
    Bug("series-totals-stale-after-snapshot",
        "a snapshot leaves the totals of series in memory unchanged", (
            Edit("services/series/series.cpp",
                 "  LeaderService::replaced(index);\n  load_totals();\n",
                 "  LeaderService::replaced(index);\n"),),
        mix(SNAPSHOTS, lock_clients=4, series_clients=2)),
    Bug("deleting-resumed-series-lowers-paused-count",
        "deleting a resumed series lowers the count of paused ones", (
            Edit("services/series/changes/changes.cpp",
                 "if (!series.stored.issues_numbers(totals_)) --totals_",
                 "if (totals_.is_paused || !series.stored.issues_numbers(totals_)) --totals_"),),
        test="test_series"),
    Bug("second-pause-spares-resumed-series",
        "a recovery during a pause does not pause the series that were resumed", (
            Edit("services/series/changes/changes.cpp", "++totals_.pauses;",
                 "if (!totals_.is_paused) ++totals_.pauses;"),),
        test="tests/process/disaster_recovery_test.py"),
    Bug("series-command-forgets-unknown-attempt",
        "`ticketd series` judges a change by its last attempt only", (
            Edit("cli/rpc/attempts.h", "was_unanswered = was_unanswered || refusal",
                 "was_unanswered = refusal"),),
        test="tests/process/command_retries_test.py"),
    Bug("void-does-not-restart-ignore-last",
        "`series check` dates a void from the take of its number", (
            Edit("cli/series/commands_check.cpp", ": document.voided.time_s;",
                 ": document.recorded.time_s;"),),
        test="tests/process/series_check_and_resume_test.py"),
    Bug("first-void-taken-for-a-repetition",
        "while space is low, the void of an issued number succeeds, but changes nothing", (
            Edit("services/series/reads/reads.cpp", "return series.repeat(state, *voided);",
                 "{\n"
                 "    if (auto known = series.find(state, voided->reference)) {\n"
                 "      return with_document(Verdict::kRepeated, *known);\n"
                 "    }\n"
                 "    return std::nullopt;\n"
                 "  }"),), test="tests/process/degraded_cluster_test.py"),
    Bug("redis-declaration-resets-omitted-parts",
        "SERIES.CREATE resets the parts of a definition that it does not name", (
            Edit("redis/calls/series_calls.cpp", "  declare->may_advance =",
                 "  declare->omitted = {};\n  declare->may_advance ="),
        ), test="tests/process/api_model_test.py"),
)
