#include "tests/sim/series/series_recovery.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "replica/services.h"
#include "services/series/reads.h"
#include "services/series/state_machine.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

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
    const auto kept = kept_.all().find(name);
    if (kept != kept_.all().end()) check_kept(name, kept->second);
    accept(series::Declare{name, latest.definition});
    std::vector<series::Add> lists;
    for (const auto& [label, period] : latest.periods) {
      if (period.before) accept(series::Continue{name, label, *period.before->number});
      expect(lists.emplace_back(list_of(name, label, period)), kDone);
      expect(series::Take{name, "new", label}, kPaused);
    }
    expect(series::Void{name, "new", "abandoned"}, kPaused);
    expect(series::Resume{name}, kDone);
    for (const series::Add& list : lists) check_resumed(list, latest);
  }

  /// A series that the cluster has never heard of may have existed in the lost time.
  void resume_all() {
    using enum series::Verdict;
    expect(series::Declare{"unknown"}, kDone);
    expect(series::Take{"unknown", "new"}, kPaused);
    expect(series::ResumeAll{}, kDone);
    expect_number(series::Take{"unknown", "new"}, kDone, 1);
  }

 private:
  series::Outcome ask(const series::Request& change) {
    series::BatchCommand command(series::Batch{state_.position().time_us, 0, {change}});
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
           "verdict " + std::to_string(static_cast<int>(verdict)));
    return outcome;
  }
  void expect_number(const series::Take& take, series::Verdict verdict, std::uint64_t number) {
    const series::Outcome outcome = expect(take, verdict);
    verify(outcome.documents.at(0).number == number, take, outcome, std::to_string(number));
  }

  /// The pause changes neither the register nor the answer for a known reference.
  void check_kept(const std::string& name, const OneSeriesModel& kept) {
    using enum series::Verdict;
    for (const auto& [label, period] : kept.periods) {
      const series::Numbers read{name, label};
      const series::Outcome found = series::answer_read(state_, read);
      verify(found.documents == kept_.read(read)->documents, read, found, "the old register");
      for (const series::Document& line : period.lines) {
        expect_number({name, line.reference, label},
                      line.state == series::State::kVoid ? kVoid : kRepeated, *line.number);
      }
    }
    for (const series::Document& document : kept.early_voids) {
      expect(series::Void{name, document.reference, "again"}, kRepeated);
    }
  }

  /// Returns the numbers of the period up to the last one that a client was told. A number
  /// that no client was told has no reference.
  series::Add list_of(const std::string& name, const std::string& label,
                      const OneSeriesModel::Period& period) const {
    series::Add add{name, label, {}};
    for (const series::Document& line : period.lines) {
      const bool was_told = audit_.was_told(name, line.reference);
      add.numbers.push_back({*line.number, was_told ? line.reference : ""});
    }
    while (!add.numbers.empty() && add.numbers.back().reference.empty()) add.numbers.pop_back();
    return add;
  }

  /// Every client's number is in the register, which has no hole, and the next take extends it.
  void check_resumed(const series::Add& list, const OneSeriesModel& latest) {
    using enum series::Verdict;
    const OneSeriesModel::Period& period = latest.periods.at(list.period);
    const auto kept = kept_.all().find(list.series);
    std::uint64_t next = period.first + list.numbers.size();
    if (kept != kept_.all().end()) next = std::max(next, kept->second.next(list.period));

    const series::Numbers read{list.series, list.period, period.first, period.lines.size() + 1};
    const series::Outcome found = series::answer_read(state_, read);
    verify(found.documents.size() == next - period.first, read, found,
           "all numbers below " + std::to_string(next));
    for (const series::Used& used : list.numbers) {
      if (used.reference.empty()) continue;
      const series::Document& line = found.documents[used.number - period.first];
      verify(line.reference == used.reference, read, found, used.reference);
      expect_number({list.series, used.reference, list.period},
                    line.state == series::State::kVoid ? kVoid : kRepeated, used.number);
    }
    if (next > latest.definition.max) return;
    expect_number({list.series, "new in " + list.period, list.period}, kDone, next);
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
    // The spare series may have been deleted and declared again since the copy was made.
    if (name != "spare") recovered.resume(name, latest);
  }
  recovered.resume_all();
}

}  // namespace ticketd::sim
