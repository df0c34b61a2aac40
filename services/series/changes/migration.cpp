#include "services/series/changes/migration.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text/format.h"
#include "services/series/changes/refusals.h"
#include "services/series/changes/shut_periods.h"
#include "services/series/text/words.h"

namespace ticketd::series {
namespace {

/// Applies a Continue or a Correct.
class Continuation {
 public:
  Continuation(Edits& edits, OpenSeries& series, const Continue& request,
               std::optional<std::uint64_t> instead_of)
      : edits_(edits),
        series_(series),
        request_(request),
        instead_of_(instead_of),
        label_(request.period),
        period_(edits.period_of(series, label_)),
        has_third_version_(edits.entry().version > 2) {}

  Outcome run() {
    const bool is_repeated = is_known();
    if (!is_repeated) {
      if (auto refusal = refuse()) return *std::move(refusal);
      complete_past(edits_, series_);
      const bool takes_back = instead_of_ && names_no_number();
      takes_back ? take_back() : record();
      update_newest_continued(edits_, series_, label_);
    }
    Summary summary = series_.summary(edits_.totals());
    summary.last_period = label_;
    summary.last_text = period_ ? series_.period(label_, *period_).last_text : "";
    return {.verdict = is_repeated ? Verdict::kRepeated : Verdict::kDone,
            .details = series_.details(),
            .series = {summary}};
  }

 private:
  const Definition& definition() const { return series_.stored.definition; }
  bool has_lines() const { return period_ && period_->has_lines(); }
  bool names_no_number() const {
    const std::uint64_t start = definition().start;
    return request_.last + 1 == start || (has_third_version_ && request_.last == 0 && start > 0);
  }
  /// The result is then the same as if the import had come second.
  bool follows_import() const {
    return has_third_version_ && !instead_of_ && has_lines() && !period_->has_own_numbers();
  }

  bool is_known() const {
    if (follows_import()) return request_.last <= period_->last;
    if (period_ && period_->before) return period_->before == request_.last;
    if (!names_no_number()) return false;
    return period_ || !shuts_periods(edits_, series_) ||
           series_.stored.past.is_continued_empty(label_) != instead_of_.has_value();
  }

  std::optional<Outcome> refuse() const {
    if (edits_.is_closed(series_, label_)) return closed(series_, label_);
    if (has_lines() && !follows_import()) {
      const bool is_import = has_third_version_ && !period_->has_own_numbers();
      return refusal(
          Verdict::kPeriodInUse,
          is_import
              ? " has imported documents, so its last number cannot be replaced. "
                "To raise it, leave out the wrong one"
              : formatted(
                    " has issued numbers, up to {}, so it cannot continue another system's numbers",
                    period_->last));
    }
    const Numbering& numbering = series_.numbering;
    if (numbering.restarts() && numbering.format().has(Format::Part::kShortYear) &&
        !label_.starts_with("20")) {
      return Outcome{
          Verdict::kInvalidPeriod,
          name_of(series_) + " prints {yy}, so the period must be in the years 2000 to 2099"};
    }
    if (auto mistake = refuse_new_label(edits_, series_, label_)) return mistake;
    const Status fits = check_last();
    if (fits) return std::nullopt;
    return refusal(Verdict::kWrongLastNumber, fits.error().message);
  }

  /// The message continues a sentence about the period.
  Status check_last() const {
    const std::string last = std::to_string(request_.last);
    if (const auto counter = counter_if_printed(last)) {
      return Error{formatted(" prints its number {} as {}: give only the counter, {}", *counter,
                             last, *counter)};
    }
    if (request_.last > definition().max)
      return Error{formatted(" ends at its max of {}", definition().max)};
    const std::uint64_t next = edits_.next_number(series_, label_);
    const std::string continues = formatted(" continues at {}", next);
    if (has_lines() && request_.last - period_->last > kPageMax) {
      return Error{
          formatted("{} after its import, and one request adds at most {} gaps. If {} is right, "
                    "continue in steps",
                    continues, grouped(kPageMax), last)};
    }
    if (request_.last < definition().start && !names_no_number())
      return Error{continues + ", and never goes back before its start"};
    if (instead_of_) {
      if (period_ ? period_->last == instead_of_
                  : series_.stored.past.is_continued_empty(label_) && instead_of_ == 0U)
        return {};
      return Error{formatted("{}, not after {}", continues, *instead_of_)};
    }
    if (!period_ || request_.last >= next) return {};
    const std::string wrong = std::to_string(period_->last);
    return Error{
        formatted("{}, and never goes back unless {} was a mistake: then run {}", continues, wrong,
                  command_for("continue", series_.name, " " + last,
                              formatted("{} --instead-of {}", period_option(label_), wrong)))};
  }

  /// With {yy}{number:4}, 260812 is far more likely a whole number of 2026 than its counter.
  std::optional<std::string> counter_if_printed(const std::string& digits) const {
    const Numbering& numbering = series_.numbering;
    if (!has_third_version_ || !numbering.has_periods() || numbering.format().width() < 3 ||
        series_.stored.is_paused(edits_.totals()))
      return std::nullopt;
    const std::optional<PrintedNumber> printed = numbering.read(digits);
    if (!printed || printed->place.period != label_) return std::nullopt;
    return std::to_string(printed->place.number);
  }

  Outcome refusal(Verdict verdict, const std::string& predicate) const {
    return {verdict, name_of(series_, label_) + predicate, last_of(period_)};
  }

  void record() {
    has_lines() ? add_gaps() : names_no_number() ? set_empty() : set_before();
    if (period_) ensure_no_hole(series_, *period_);
    shut_older_periods(edits_, series_, label_);
  }

  void add_gaps() {
    const Line gap{.state = State::kGap,
                   .recorded = edits_.stamp(request_.user),
                   .imprint = {.format = series_.numbering.current_format()}};
    while (period_->last < request_.last) {
      const Place place{label_, period_->last + 1};
      edits_.set_last(series_, place, gap.imprint, false);
      edits_.put_line(series_, place, gap);
    }
  }

  /// Opens the period for takes.
  void set_empty() {
    std::vector<EmptyPeriod>& empty = series_.stored.past.continued_empty;
    if (empty.size() == kContinuedEmptyMax) empty.erase(empty.begin());
    empty.insert(std::ranges::lower_bound(empty, label_, {}, &EmptyPeriod::label),
                 EmptyPeriod{label_});
  }

  /// Removes the period, which may have been mistyped.
  void take_back() {
    StoredSeries& stored = series_.stored;
    std::erase_if(stored.past.continued_empty,
                  [this](const EmptyPeriod& each) { return each.label == label_; });
    edits_.remove_period(series_, label_);
    reopen_periods(edits_, series_);
    if (!series_.numbering.has_periods()) stored.highest.reset();
    if (stored.last_period == label_) stored.last_period.clear();
    edits_.end_warnings(series_, [this](const Place& full) { return full.period == label_; });
  }

  void set_before() {
    if (!series_.numbering.has_periods()) series_.stored.highest.reset();
    const Imprint imprint{.format = series_.numbering.current_format()};
    StoredPeriod& continued = edits_.set_last(series_, {label_, request_.last}, imprint, false);
    continued.before = request_.last;
    continued.continued = edits_.stamp(request_.user);
    continued.before_format = imprint.format;
  }

  Edits& edits_;
  OpenSeries& series_;
  const Continue& request_;
  const std::optional<std::uint64_t> instead_of_;
  const std::string& label_;
  std::optional<StoredPeriod>& period_;
  const bool has_third_version_;
};

}  // namespace

Outcome apply_continuation(Edits& edits, OpenSeries& series, const Continue& request,
                           std::optional<std::uint64_t> instead_of) {
  return Continuation(edits, series, request, instead_of).run();
}

std::optional<Outcome> refuse_if_behind(Edits& edits, const OpenSeries& series,
                                        const std::string& highest) {
  const Place* place = series.numbering.place_of(highest);
  if (place != nullptr && place->number < edits.next_number(series, place->period))
    return std::nullopt;
  Outcome refusal{Verdict::kRegisterBehind,
                  formatted("the register of {} is behind the application, which has {}: ",
                            name_of(series), in_single_quotes(highest)),
                  {{"highest", highest}}};
  if (place == nullptr) {
    refusal.message +=
        formatted("the format {} does not print that", series.stored.definition.format);
  } else if (const auto& period = edits.period_of(series, place->period)) {
    refusal.details.push_back({"last_text", series.period(place->period, *period).last_text});
    refusal.message += "the register ends at " + refusal.details.back().value;
  } else {
    refusal.message += series.numbering.has_periods() ? "the register has no number in that period"
                                                      : "the register has no number";
  }
  refusal.message +=
      ". New numbers could repeat old ones: see \"The register is behind\" in "
      "docs/invoices/register.md";
  return refusal;
}

std::optional<Outcome> refuse_new_label(Edits& edits, const OpenSeries& series,
                                        const std::string& label) {
  const LogEntry& entry = edits.entry();
  if (entry.version < 3 || edits.period_of(series, label) ||
      series.stored.is_paused(edits.totals()))
    return std::nullopt;
  if (std::ranges::binary_search(entry.uncomposed_periods, label)) {
    return Outcome{Verdict::kInvalidPeriod,
                   formatted("the period {} could print like another one, because it is not in "
                             "Unicode's composed form: normalize it to NFC",
                             in_single_quotes(label))};
  }
  const Status is_due = check_not_future(series.stored.definition, label, entry.wall_clock_s);
  if (is_due) return std::nullopt;
  return Outcome{Verdict::kDateInFuture, is_due.error().message};
}

}  // namespace ticketd::series
