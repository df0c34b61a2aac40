// The rules of docs/invoices/rules.md that concern a single series.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "services/series/encoding.h"
#include "services/series/request.h"
#include "tests/sim/series/number_texts.h"

namespace ticketd::sim {

/// One series of a SeriesModel. A register is a vector whose positions are the numbers, so it
/// cannot have a hole or two lines for one number, and all counts are computed from it. A line
/// keeps the text with which it was added.
///
/// For a new kind of request, add an overload of change() or read(). SeriesModel finds it by type.
class OneSeriesModel {
 public:
  struct Period {
    /// The number of the first line.
    std::uint64_t first = 0;
    /// Set if the period continues the numbers of another system.
    std::optional<series::Document> before{};
    std::string before_format{};
    std::vector<series::Document> lines{};
    std::optional<series::Stamp> closed{};

    std::uint64_t next() const { return first + lines.size(); }
    series::Document& at(std::uint64_t number) { return lines.at(number - first); }
    const series::Document& last() const { return lines.empty() ? before.value() : lines.back(); }
  };

  /// Returns the outcome if earlier requests have decided it.
  std::optional<series::Outcome> decided(const series::Declare& request) const;
  std::optional<series::Outcome> decided(const series::Take& take) const;
  std::optional<series::Outcome> decided(const series::TakeMany& batch) const;
  std::optional<series::Outcome> decided(const series::Void& request) const;
  std::optional<series::Outcome> decided(const series::VoidNumber& request) const;
  std::optional<series::Outcome> decided(const series::Reformat& request) const;
  /// Returns true if the service may refuse the format although no text would be printed twice.
  bool may_refuse(const series::Reformat& request) const;
  /// Returns true if the service may forget the current format to make way for the new one.
  bool may_drop_format(const series::Reformat& request) const;
  /// Gives a new series its definition.
  series::Outcome create(const series::Declare& request);

  /// Applies a request of the entry. Requires that it is not decided(), and that its period fits.
  series::Outcome change(const series::Declare& request, const series::LogEntry& entry);
  series::Outcome change(const series::Reformat& request, const series::LogEntry& entry,
                         bool drops_format = false);
  series::Outcome change(const series::Take& take, const series::LogEntry& entry);
  series::Outcome change(const series::TakeMany& batch, const series::LogEntry& entry);
  series::Outcome change(const series::Void& request, const series::LogEntry& entry);
  series::Outcome change(const series::VoidNumber& request, const series::LogEntry& entry);
  series::Outcome change(const series::Continue& request, const series::LogEntry& entry,
                         std::optional<std::uint64_t> instead_of = {});
  series::Outcome change(const series::Correct& request, const series::LogEntry& entry);
  series::Outcome change(const series::LegacyInsert& request, const series::LogEntry& entry);
  series::Outcome change(const series::Insert& request, const series::LogEntry& entry);
  series::Outcome change(const series::Close& request, const series::LogEntry& entry);
  series::Outcome change(const series::CloseUntil& request, const series::LogEntry& entry);
  series::Outcome change(const series::SetOperatorPause& request, const series::LogEntry& entry);
  series::Outcome change(const series::AwaitNumbers& request, const series::LogEntry& entry);
  series::Outcome change(const series::EndRecoveryPause& request, const series::LogEntry& entry);
  series::Outcome change(const series::EndReplacement& request, const series::LogEntry& entry);
  /// Increments `generations` if the series gets a new one.
  series::Outcome replace(const series::BeginReplacement& request, std::uint64_t& generations);
  /// Returns kDone unless the change belongs to another generation, or must wait for this one.
  series::Verdict judge_generation(const series::Request& change) const;

  series::Outcome read(const series::Find& find) const;
  series::Outcome read(const series::FindNumber& find) const;
  series::Outcome read(const series::Numbers& request) const;
  series::Outcome read(const series::Show& show) const;
  series::Outcome read(const series::ShowPause& show) const;

  series::Summary summary() const { return summary_with_last_of(last_period_); }
  bool has_issued() const { return !summary().counts.is_empty(); }
  bool has_closed() const;
  bool is_closed(const std::string& period) const;
  bool is_closed(series::Date date) const { return date.is_set() && date <= closed_until; }
  series::Verdict why_closed() const {
    return closed_ ? series::Verdict::kSeriesClosed : series::Verdict::kPeriodClosed;
  }
  bool issues_numbers() const { return !is_paused && !is_paused_by_operator_; }
  bool is_nearly_full() const;
  bool restarts() const { return definition.restart != series::Restart::kNever; }
  bool fits_period(const std::string& period) const;
  std::uint64_t next(const std::string& period) const;
  /// Prints a number in the current format.
  std::string text_for(const std::string& period, std::uint64_t number,
                       series::Date date = {}) const;

  std::string name;
  series::Definition definition;
  /// The definitions before each Reformat.
  std::vector<series::Definition> earlier;
  /// True during the pause after a recovery.
  bool is_paused = false;
  /// The time of the last BeginRecoveryPause.
  std::uint64_t paused_s = 0;
  series::Date closed_until;
  std::optional<series::Closing> waiting_closing;
  /// By period. Requires at most series::kAwaitedPeriodsMax.
  std::map<std::string, series::LastNumber> awaited;
  std::uint64_t generation = 0;
  /// True if an entry before version 4 has created the series.
  bool is_old = false;
  /// True after a void outside an import, or if a recovery may have paused the series.
  bool is_import_final = false;
  bool is_being_replaced = false;
  /// Has only periods with a number.
  std::map<std::string, Period> periods;
  /// References that were voided before they had a number.
  std::vector<series::Document> early_voids;

 private:
  /// A continuation, or an imported line.
  struct Migration {
    std::string label;
    series::Date day;
    /// The periods in which ticketd had issued numbers by then.
    std::set<std::string> own_periods;
  };

  series::Summary summary_with_last_of(const std::string& period) const;
  const series::Document* document_of(const std::string& reference) const;
  bool is_in_future(series::Date date, const series::LogEntry& entry) const;
  bool has_reached(const std::string& text) const;
  bool is_before_migration(const std::string& label, const series::LogEntry& entry) const;
  std::vector<Migration> migrations(const series::LogEntry& entry) const;
  void recall_migrations(const series::LogEntry& entry);
  void note_migration(const std::string& label, const series::LogEntry& entry);
  void note_line(const series::Document& line, const series::LogEntry& entry);
  series::Verdict judge_label(const std::string& label, const series::LogEntry& entry) const;
  series::Verdict judge(const series::Continue& request, const series::LogEntry& entry,
                        std::optional<std::uint64_t> instead_of) const;
  bool is_printed_number(const series::Continue& request) const;
  series::Document completed(series::Document known, const series::Document& imported) const;
  void note_printed(const std::string& text);
  series::Period shown(const std::string& label) const;
  std::string print(NumberText values) const;
  std::optional<NumberText> read_as(const std::string& format, const std::string& text) const;
  std::optional<NumberText> meaning_of(const std::string& text) const;
  std::optional<series::Document> document_with(const std::string& text) const;
  bool is_text_of_number(const std::string& text) const;
  bool is_nearly_full(const std::string& period) const;
  series::Verdict judge(const series::Declare& request) const;
  bool would_print_again(const std::string& format) const;
  series::Outcome define(const series::Definition& wanted, const series::LogEntry& entry);
  void append(const series::Document& line, const series::LogEntry& entry, bool is_take);
  void seal();
  bool is_replaceable() const;
  void note_restart(const std::string& label);
  void note_last(const std::string& label, const series::LogEntry& entry, bool is_take);
  series::Outcome add_lines(const std::vector<series::Document>& lines, series::Source source,
                            const series::LogEntry& entry);
  series::Verdict add_line(const series::Document& line, series::Source source,
                           const series::LogEntry& entry);
  void set_before(const std::string& label, std::uint64_t first, const std::string& format,
                  const series::Stamp& stamp);

  /// The period of the last take, or a later one that was continued or recovered.
  std::string last_period_;
  /// The highest number that a period has had, even if it was corrected.
  std::optional<std::uint64_t> highest_;
  /// The periods that were nearly full at their last number, since the counter last restarted.
  std::set<std::string> watched_periods_;
  /// The periods that were continued with 0. Requires at most series::kContinuedEmptyMax.
  std::set<std::string> empty_periods_;
  /// Both are kept from the first change of a period with version 4 on.
  std::optional<std::vector<Migration>> migrations_;
  std::set<std::string> own_periods_;
  bool is_format_unused_ = false;
  std::optional<series::Stamp> closed_;
  bool is_paused_by_operator_ = false;
  bool was_paused_before_replacement_ = false;
};

/// Returns a batch with the series, the user and `highest` of the first take.
series::TakeMany batch_of(const std::vector<series::Take>& takes);
/// Returns the takes of a batch, the take itself, or nothing for another kind of request.
std::vector<series::Take> takes_of(const series::Request& request);

/// Returns true if a stored value is set, and the other one is not the same.
template <class T>
bool differs_from(const T& stored, const T& other) {
  return stored != T{} && stored != other;
}

/// Adds the element to a list of an outcome, unless the page is full.
template <class T>
void add_to_page(const T& element, std::uint64_t limit, std::vector<T>& page, bool& more) {
  more = page.size() == limit;
  if (!more) page.push_back(element);
}

}  // namespace ticketd::sim
