#include "cli/lists/documents/rows.h"

#include <utility>

#include "base/text/ascii.h"
#include "base/text/format.h"
#include "cli/options/values.h"
#include "services/series/text/words.h"

namespace ticketd::cli {

RowReader::RowReader(const ListRules& rules, const ListLayout& layout, const LineContext& context,
                     DocumentList& list, ListNotes& notes)
    : rules_(rules), layout_(layout), context_(context), list_(list), notes_(notes) {
  for (const auto& [name, numbering] : rules.numberings) {
    series_.emplace(name, OneSeries{name, list_.series[name], numbering,
                                    NumberReader(numbering, rules.format_advice)});
  }
}

Status RowReader::read(const ListRow& row, bool has_number) {
  if (is_aligned_ && row.number.is_blank() && row.state.is_blank()) {
    // A line in which all of these are blank continues a column that does not matter.
    if (row.reference.is_blank() && row.reason.is_blank() && row.series.is_blank()) return {};
    return Error{
        "this line has no number, so it may continue the reference above: export the list as "
        "CSV, or leave out documents without a number"};
  }
  if (columns_.is_register() && !has_number) {
    return Error{"the column text is empty: give the register's CSV as ticketd wrote it"};
  }
  const Result<std::optional<series::State>> state =
      columns_.is_register() ? state_in(row, {}) : state_in(row, options_);
  if (!state && has_number) return state.error();
  if (!has_number && !(state && *state == series::State::kVoid && !row.reference.is_blank()))
    return skip_counted(notes_.unnumbered);
  const Result<OneSeries*> one = series_of(row);
  if (!one) return one.error();
  count_row(row);
  if (*one == nullptr) return {};
  return *state ? add(row, **state, has_number, **one) : read_draft(row, **one);
}

void RowReader::count_row(const ListRow& row) {
  is_aligned_ = row.is_padded && columns_.is_drawn();
  list_.has_states = list_.has_states && columns_.has(ColumnRole::kState);
  list_.is_register = list_.is_register && columns_.is_register();
  ++count_;
  if (has_digit(row.number.text)) last_series_ = nullptr;
}

/// Returns null if the line belongs to another series.
Result<RowReader::OneSeries*> RowReader::series_of(const ListRow& row) {
  if (!columns_.has(ColumnRole::kSeries) && !rules_.is_for_all) return &series_.begin()->second;
  const Result<std::string> name = reference_in(
      {.reference = row.series, .number = {}, .is_padded = row.is_padded}, columns_.is_register());
  if (!name) return Error{"in the column series: " + name.error().message};
  if (name->empty()) return Error{"this line does not name its series"};
  const auto found = series_.find(*name);
  if (found != series_.end()) return &found->second;
  list_.other_series.insert(*name);
  return static_cast<OneSeries*>(nullptr);
}

Status RowReader::read_draft(const ListRow& row, OneSeries& one) {
  if (!one.numbers.is_number(content_of(row.number), period_of(row)))
    return skip_counted(notes_.unnumbered);
  // Many billing programs number their drafts. Such a number is used, and must not come again.
  if (options_.describes_export()) return add(row, series::State::kIssued, true, one);
  return Error{
      formatted("this draft has the number {}: if ticketd issued it, write the state issued. "
                "Otherwise leave the number out",
                in_quotes(content_of(row.number)))};
}

Status RowReader::add(const ListRow& row, series::State state, bool has_number, OneSeries& one) {
  std::optional<Listed> listed;
  if (has_number) {
    Result<Listed> read = read_number(row, one);
    if (!read) return read.error();
    if (!rules_.period.empty() && read->place.period != rules_.period) return {};
    listed = *std::move(read);
  }
  Result<std::string> reference = reference_in(row, columns_.is_register());
  if (!reference) return reference.error();
  if (reference->empty() && !listed) return skip_counted(notes_.unnumbered);
  if (listed) {
    listed->reference = *reference;
    add_numbered(row, state, *listed, one);
  } else {
    one.list.unnumbered_voids.insert(*reference);
  }
  if (state == series::State::kVoid) {
    one.list.reasons.emplace(listed ? listed->name(one.numbering) : *reference,
                             reason_in(row, columns_.is_register(), notes_.cut_reasons));
  }
  return {};
}

Result<Listed> RowReader::read_number(const ListRow& row, OneSeries& one) {
  const std::string number = text_in(row.number, columns_.is_register());
  Result<Listed> read = one.numbers.read(number, period_of(row));
  if (columns_.is_plain() &&
      (!read ? context_.numbers.is_number(row.reference) : read->is_bare && is_swapped(row, one))) {
    return Error{
        "the number seems to come first: swap the columns, or name them reference and number"};
  }
  notes_.has_other_formats |= !read && has_digit(number);
  if (!read) return read;
  const std::string& period = read->place.period;
  if (is_digits(number) && !period.empty() && !row.period.is_blank() && period != period_of(row)) {
    return Error{
        formatted("{} is a number of period {}, but the column period has {}: write the whole text "
                  "of the number, and leave that column out",
                  in_quotes(number), period, in_quotes(period_of(row)))};
  }
  if (!is_import_) return read;
  if (Status exact = exact_.check(number, *read, one.numbering); !exact) return exact.error();
  return read;
}

/// Returns true if a pair without titles has a printed number first, and bare digits second.
bool RowReader::is_swapped(const ListRow& row, const OneSeries& one) const {
  const std::string_view first = content_of(row.reference);
  return layout_.kind == ListLayout::Kind::kPairs &&
         (!is_digits(first) || first.starts_with('0')) && one.numbers.is_text(first);
}

void RowReader::add_numbered(const ListRow& row, series::State state, Listed& listed,
                             OneSeries& one) {
  listed.line = notes_.line_number;
  listed.state = state;
  if (listed.reference.empty() && listed.is_document() && columns_.has(ColumnRole::kReference))
    ++notes_.unnamed;
  if (state == series::State::kIssued && options_.describes_export() && !row.state.is_blank() &&
      issued_words_.size() <= kValuesMax)
    issued_words_.emplace(content_of(row.state));
  const auto is_allowed = [&](series::Date date) {
    return context_.numbers.allows_date(row, date);
  };
  if (const Status read = read_details(row, columns_, dates_, is_allowed, listed); !read)
    reject_details(one, notes_.at_line(read.error().message));
  const std::string_view number = content_of(row.number);
  if (is_import_ && context_.is_export() && row.date && row.date->is_blank() && !dates_.empty() &&
      row.state.is_blank() && row.reference.is_blank() && is_digits(number))
    notes_.doubts.add(notes_.at_line(in_quotes(number) + " has no date, so it may be a sum"));
  one.list.documents.add(listed);
  last_ = listed;
  last_series_ = &one;
}

void RowReader::merge(Treatment treatment) {
  ++notes_.repeated;
  if (last_series_ != nullptr)
    report_repetition(*last_series_, last_, notes_.line_number, treatment);
}

void RowReader::report_repetition(const OneSeries& one, const Listed& listed, std::size_t line,
                                  Treatment treatment) {
  if (treatment == Treatment::kDrop) return;
  const std::string text =
      listed.text(one.numbering) + " is on an earlier line too, and counts once";
  if (treatment == Treatment::kNote) return notes_.merged.add(formatted("line {}: {}", line, text));
  doubt(
      {.kind = "repeated", .line = line, .text = text, .series = one.name, .place = listed.place});
}

void RowReader::doubt(SkippedLine line) {
  line.text.insert(0, formatted("line {}: ", line.line));
  if (rules_.use != ListUse::kCheck) return notes_.doubts.add(line.text);
  line.file = list_.files.back().path;
  list_.skipped.push_back(std::move(line));
}

void RowReader::expect(std::string_view number) {
  if (const auto printed = series_.begin()->second.numbering.read(number))
    expected_.emplace(
        std::pair(printed->place.period, printed->place.number),
        notes_.at_line(in_quotes(number) + " would not be imported, because its line is skipped"));
}

void RowReader::leave_out(const ListRow& row) {
  if (context_.numbers.of(row) == nullptr) return;
  const OneSeries& one = series_.begin()->second;
  // A reader remembers its cells, and this one must not affect the selected rows.
  Result<Listed> listed = NumberReader(one.numbering, "")
                              .read(text_in(row.number, columns_.is_register()), period_of(row));
  if (!listed) return;
  listed->line = notes_.line_number;
  one.list.unselected.try_emplace({listed->text(one.numbering), listed->is_bare}, *listed);
}

void RowReader::doubt_expected(const PackedList& documents) {
  for (std::size_t i = 0; i < documents.size() && !expected_.empty(); ++i)
    expected_.erase({documents.place(i).period, documents.place(i).number});
  for (const auto& [place, text] : expected_) notes_.doubts.add(text);
}

void RowReader::reject_details(OneSeries& one, const std::string& why) {
  (is_import_ || !options_.titles.empty() ? notes_.errors : one.bad_details).add(why);
}

void RowReader::finish(Treatment of_repetitions) {
  if (const Status clear = dates_.check_order(); !clear) notes_.errors.add(clear.error().message);
  for (auto& named : series_) {
    OneSeries& one = named.second;
    if (!one.bad_details.empty()) one.list.bad_details = Error{one.bad_details.text()};
    one.list.documents.set_date_order(dates_.orders().front());
    one.list.documents.sort();
    doubt_expected(one.list.documents);
    if (options_.is_strict && context_.is_export() && one.list.documents.has_repetitions())
      list_.may_be_old_export = true;
    if (of_repetitions == Treatment::kRead) continue;
    one.list.documents.remove_repetitions([&](const Listed& listed) {
      ++notes_.repeated;
      report_repetition(one, listed, listed.line, of_repetitions);
    });
  }
}

void RowReader::describe() {
  if (!exact_.note().empty()) list_.warnings.push_back(exact_.note());
  if (!dates_.empty() && dates_.orders().size() == 1 &&
      dates_.needs_example(dates_.orders().front()))
    list_.warnings.push_back("the date " + dates_.example(dates_.orders().front()));
  if (!issued_words_.empty())
    list_.warnings.push_back("states that count as issued: " + series::some_names(issued_words_));
}

}  // namespace ticketd::cli
