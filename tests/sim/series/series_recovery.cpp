#include "tests/sim/series/series_recovery.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/text/format.h"
#include "replica/services.h"
#include "services/series/reads/reads.h"
#include "services/series/state_machine.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// A time after all dates of the clients: the year 2096.
constexpr std::uint64_t kRecoveryTimeS = 4'000'000'000;

series::Take take_of(const OneSeriesModel& one, const series::Document& line) {
  return {one.name, line.reference, one.restarts() ? "" : line.period,
          "",       line.date,      line.fingerprint};
}

/// Only series that restart monthly need a date, and no client sends a day after the 28th.
series::Take new_take(const OneSeriesModel& one, const std::string& label) {
  return take_of(one, {.reference = "new in " + label,
                       .period = label,
                       .date = one.restarts() ? date_of_label(label + "-28") : series::Date{}});
}

class RecoveredSeries {
 public:
  RecoveredSeries(services::StateStore& state, const SeriesAudit& audit)
      : state_(state), audit_(audit), kept_(audit.model_at(state.position().index)) {}

  void recover(const raft::Entries& entries) {
    for (const raft::Entry& entry : entries) {
      std::unique_ptr<services::Command> command;
      if (entry.type == raft::EntryType::kCommand) {
        command = replica::machines().decode(entry.payload.view()).value();
      }
      state_.apply(entry.index, entry.term, command.get());
    }
  }

  /// Each series is still paused after the ones before it have been resumed.
  void resume(const std::string& name, const OneSeriesModel& latest) {
    using enum series::Verdict;
    const OneSeriesModel kept =
        kept_.all().contains(name) ? kept_.all().at(name) : OneSeriesModel{};
    check_kept(name, kept);
    repeat_definitions(latest, kept);
    if (latest.closed_until.is_set() && !latest.is_closed(""))
      accept(series::CloseUntil{.series = name, .date = latest.closed_until, .may_wait = true});
    std::vector<series::Insert> lists;
    for (const auto& [label, period] : latest.periods) {
      repeat_migration(latest, kept, label);
      if (latest.is_closed(label)) {
        if (!kept.is_closed(label)) repeat_closing(name, label, period);
        continue;
      }
      expect(lists.emplace_back(list_of(name, label, period)), kDone);
      expect(new_take(latest, label), kPaused);
    }
    expect(series::Void{name, "new", "abandoned"}, kPaused);
    expect(series::EndRecoveryPause{name}, kDone);
    accept(series::SetOperatorPause{name, false});
    for (const series::Insert& list : lists) check_resumed(list, latest);
    for (const auto& [label, period] : latest.periods) {
      if (!latest.is_closed(label)) continue;
      const series::Take late = new_take(latest, label);
      expect(late, latest.is_closed(late.date) ? kDateClosed : latest.why_closed());
      check_register(latest, label);
    }
  }

  /// A series that the cluster has never heard of may have existed in the lost time.
  void resume_all() {
    using enum series::Verdict;
    expect(series::Declare{"unknown"}, kDone);
    expect(series::Take{"unknown", "new"}, kPaused);
    expect(series::EndAllRecoveryPauses{}, kDone);
    expect_number(series::Take{"unknown", "new"}, kDone, 1);
  }

 private:
  series::Outcome ask(const series::Request& change) {
    series::EntryCommand command(
        series::LogEntry{state_.position().time_us, kRecoveryTimeS, {change}});
    state_.apply(state_.position().index + 1, state_.position().term, &command);
    return command.outcome(0);
  }
  static void verify(bool holds, const series::Request& request, const series::Outcome& outcome,
                     const std::string& expected) {
    if (holds) return;
    fail("after a recovery, ", sim::text_of(request), " gets ", sim::text_of(outcome),
         ", expected ", expected);
  }
  void accept(const series::Request& change) {
    const series::Outcome outcome = ask(change);
    verify(!outcome.is_refused(), change, outcome, "success");
  }
  series::Outcome expect(const series::Request& change, series::Verdict verdict) {
    series::Outcome outcome = ask(change);
    verify(outcome.verdict == verdict, change, outcome,
           formatted("verdict {}", static_cast<int>(verdict)));
    return outcome;
  }
  void expect_number(const series::Take& take, series::Verdict verdict, std::uint64_t number) {
    const series::Outcome outcome = expect(take, verdict);
    verify(outcome.documents.at(0).number == number, take, outcome, std::to_string(number));
  }

  void check_register(const OneSeriesModel& expected, const std::string& label) {
    const series::Numbers read{expected.name, label};
    const series::Outcome found = series::answer_read(state_, read);
    verify(found.documents == expected.read(read).documents, read, found, "the old register");
  }

  void repeat_definitions(const OneSeriesModel& latest, const OneSeriesModel& kept) {
    std::vector<series::Definition> all = latest.earlier;
    all.push_back(latest.definition);
    std::size_t i = kept.earlier.size();
    const bool was_dropped = i > 0 && (all.at(i).format != kept.definition.format ||
                                       all.at(i).max < kept.definition.max);
    if (!was_dropped) {
      accept(series::Declare{.series = latest.name,
                             .definition = all.at(i++),
                             .names_restart = latest.restarts(),
                             .names_dates = true});
    }
    for (; i < all.size(); ++i) accept(series::Reformat{latest.name, all[i].format, all[i].max});
  }

  /// Continues the period or imports into it, so that its lines begin where they did.
  void repeat_migration(const OneSeriesModel& latest, const OneSeriesModel& kept,
                        const std::string& label) {
    const OneSeriesModel::Period& period = latest.periods.at(label);
    const std::uint64_t first =
        kept.periods.contains(label) ? kept.periods.at(label).first : latest.definition.start;
    if (period.first < first) {
      std::vector<series::Document> lines = period.lines;
      lines.resize(first - period.first);
      accept(series::Insert{latest.name, label, series::Source::kImport, lines});
    }
    if (period.before) accept(series::Continue{latest.name, label, period.first - 1});
  }

  /// Does what `ticketd series close` does with the saved register.
  void repeat_closing(const std::string& name, const std::string& label,
                      const OneSeriesModel::Period& period) {
    accept(series::Insert{name, label, series::Source::kRegister, period.lines});
    if (period.before)
      accept(series::Insert{name, label, series::Source::kRegister, {*period.before}});
    accept(series::Close{name, label, period.next() - 1, "", true});
  }

  /// The pause changes neither the register nor the answer for a known reference.
  void check_kept(const std::string& name, const OneSeriesModel& kept) {
    using enum series::Verdict;
    for (const auto& [label, period] : kept.periods) {
      check_register(kept, label);
      for (const series::Document& line : period.lines) {
        if (line.reference.empty()) continue;
        expect_number(take_of(kept, line), line.state == series::State::kVoid ? kVoid : kRepeated,
                      *line.number);
      }
      const series::Document& last = period.last();
      if (last.state == series::State::kIssued && !kept.is_closed(label) &&
          !kept.is_closed(last.date)) {
        expect(series::VoidNumber{name, last.text, "too early"}, kPaused);
      }
    }
    for (const series::Document& document : kept.early_voids) {
      expect(series::Void{name, document.reference, "again"}, kRepeated);
    }
  }

  /// Returns the numbers of the period up to the last one that a client was told. A number
  /// that no client was told has no reference.
  series::Insert list_of(const std::string& name, const std::string& label,
                         const OneSeriesModel::Period& period) const {
    std::vector<series::Document> lines = period.lines;
    for (series::Document& line : lines) {
      line.state = series::State::kIssued;
      if (audit_.was_told(name, line.reference)) continue;
      line = {.state = series::State::kLost, .number = line.number, .text = line.text};
    }
    while (!lines.empty() && lines.back().reference.empty()) lines.pop_back();
    return {name, label, series::Source::kList, std::move(lines)};
  }

  /// Every client's number is in the register, which has no hole, and the next take extends it.
  void check_resumed(const series::Insert& list, const OneSeriesModel& latest) {
    using enum series::Verdict;
    const OneSeriesModel::Period& period = latest.periods.at(list.period);
    const auto kept = kept_.all().find(list.series);
    std::uint64_t next =
        std::max<std::uint64_t>(period.first + list.documents.size(), latest.definition.start);
    if (kept != kept_.all().end()) next = std::max(next, kept->second.next(list.period));

    const series::Numbers read{list.series, list.period, period.first, period.lines.size() + 1};
    const series::Outcome found = series::answer_read(state_, read);
    verify(found.documents.size() == next - period.first, read, found,
           formatted("all numbers below {}", next));
    for (const series::Document& used : list.documents) {
      if (used.reference.empty()) continue;
      const series::Document& line = found.documents[used.number.value() - period.first];
      verify(line.reference == used.reference && line.text == used.text && line.date == used.date &&
                 line.fingerprint == used.fingerprint,
             read, found, formatted("{} of {}", used.text, used.reference));
      expect_number(take_of(latest, used), line.state == series::State::kVoid ? kVoid : kRepeated,
                    used.number.value());
    }
    series::Take take = new_take(latest, list.period);
    take.highest = latest.text_for(list.period, next);
    expect(take, kRegisterBehind);
    take.highest = list.documents.empty() ? "" : list.documents.back().text;
    // A period that has lost all its numbers may be older than a continued one.
    if (next == latest.definition.start) accept(series::Continue{list.series, list.period, 0});
    if (next <= latest.definition.max) expect_number(take, kDone, next);
  }

  services::StateStore& state_;
  const SeriesAudit& audit_;
  /// The model of the state before the recovery.
  const SeriesModel kept_;
};

}  // namespace

void check_series_recovery(services::StateStore& state, const raft::Entries& entries,
                           const SeriesAudit& audit) {
  RecoveredSeries recovered(state, audit);
  recovered.recover(entries);
  for (const auto& [name, latest] : audit.model().all()) {
    // A spare series may have been deleted or replaced since the copy was made.
    if (!name.starts_with("spare")) recovered.resume(name, latest);
  }
  recovered.resume_all();
}

}  // namespace ticketd::sim
