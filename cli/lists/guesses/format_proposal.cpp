#include "cli/lists/guesses/format_proposal.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/text/format.h"
#include "base/text/text_file.h"
#include "cli/lists/guesses/profile.h"
#include "cli/lists/guesses/titles.h"
#include "cli/lists/lines/selection.h"
#include "cli/lists/table/cells.h"
#include "cli/lists/table/encoding.h"
#include "cli/lists/table/layout.h"

namespace ticketd::cli {
namespace {

/// Number of lines that are examined at each end of a list.
constexpr std::size_t kEndRows = 250;
/// The parts of a date that a run of digits may begin with. Longer ones come first.
constexpr std::string_view kDateFormats[] = {"{year}{month}{day}", "{year}{month}", "{year}",
                                             "{yy}{month}",        "{yy}",          "{month}"};
/// Fewer digits after a year are more likely to be part of the same counter.
constexpr std::size_t kCounterDigitsMin = 3;

/// A run of digits in a number, and all dates of its line.
struct DigitRun {
  std::string_view digits;
  std::vector<series::Date> dates;
};
/// Holds one run from each number, all at one position, such as the year.
using DigitRuns = std::vector<DigitRun>;
using SampleRows = std::vector<std::vector<Cell>>;

std::string printed_date(std::string_view format, series::Date date) {
  return series::Format::parse("{number}-" + std::string(format))->text("", 0, date).substr(2);
}

bool begins_with_date(const DigitRun& run, std::string_view format) {
  if (format == "{year}" && run.digits.starts_with("20") &&
      (run.dates.empty() || run.digits.size() == 4))
    return true;
  return std::ranges::any_of(run.dates, [&](series::Date date) {
    return run.digits.starts_with(printed_date(format, date));
  });
}

/// Returns the format of the date that fills all runs, or that precedes their counter, or "".
std::string date_format_of(const DigitRuns& runs, bool has_counter) {
  for (const std::string_view format : kDateFormats) {
    const std::size_t size = printed_date(format, {}).size();
    const auto fits = [&](const DigitRun& run) {
      return (has_counter ? run.digits.size() >= size + kCounterDigitsMin && format != "{month}"
                          : run.digits.size() == size) &&
             begins_with_date(run, format);
    };
    if (std::ranges::all_of(runs, fits)) return std::string(format);
  }
  return {};
}

std::string counter_format_of(const DigitRuns& runs, bool may_have_date) {
  const std::string date = may_have_date ? date_format_of(runs, true) : "";
  const std::size_t date_size = printed_date(date, {}).size();
  for (const DigitRun& run : runs) {
    const std::string_view counter = run.digits.substr(date_size);
    if (counter.starts_with('0') || !date.empty())
      return formatted("{}{{number:{}}}", date, counter.size());
  }
  return "{number}";
}

std::vector<series::Date> dates_beside(const std::vector<Cell>& row, std::size_t column) {
  std::vector<series::Date> dates;
  for (std::size_t i = 0; i < row.size(); ++i) {
    if (const auto readings = i == column ? std::nullopt : read_date(content_of(row[i])))
      std::ranges::copy_if(*readings, std::back_inserter(dates), &series::Date::is_set);
  }
  return dates;
}

/// Removes the rows whose cell does not have the shape of the majority, and returns that shape.
std::string keep_usual_shape(SampleRows& rows, std::size_t column) {
  std::erase_if(rows, [column](const auto& row) { return !has_digit(row[column].text); });
  std::map<std::string, std::size_t> counts;
  std::string usual;
  for (const std::vector<Cell>& row : rows) {
    const std::string shape = shape_of(content_of(row[column]));
    if (2 * ++counts[shape] > rows.size()) usual = shape;
  }
  std::erase_if(rows, [&](const auto& row) { return shape_of(content_of(row[column])) != usual; });
  return usual;
}

/// Requires cells of one shape.
std::vector<DigitRuns> digit_runs_in(const SampleRows& rows, std::size_t column) {
  constexpr std::string_view kNumerals = "0123456789";
  std::vector<DigitRuns> runs;
  for (const std::vector<Cell>& row : rows) {
    const std::vector<series::Date> dates = dates_beside(row, column);
    std::string_view rest = row[column].text;
    for (std::size_t i = 0; has_digit(rest); ++i) {
      rest.remove_prefix(rest.find_first_of(kNumerals));
      if (i == runs.size()) runs.emplace_back();
      runs[i].push_back({rest.substr(0, rest.find_first_not_of(kNumerals)), dates});
      rest.remove_prefix(runs[i].back().digits.size());
    }
  }
  return runs;
}

/// One run of digits must be the counter, and all others parts of a date.
std::optional<std::string> format_of_column(SampleRows rows, std::size_t column) {
  const std::string shape = keep_usual_shape(rows, column);
  if (shape.size() > series::kTextBytesMax) return std::nullopt;
  const std::vector<DigitRuns> runs = digit_runs_in(rows, column);
  std::string format;
  auto next = runs.begin();
  for (const char each : shape) {
    if (each != '0') {
      format += each;
      continue;
    }
    const std::string date = runs.size() > 1 ? date_format_of(*next, false) : "";
    format += date.empty() ? counter_format_of(*next, runs.size() == 1) : date;
    ++next;
  }
  const Result<series::Format> parsed = series::Format::parse(format);
  const auto fits = [&](const auto& row) {
    return parsed->read(content_of(row[column])).has_value();
  };
  return parsed && std::ranges::all_of(rows, fits) ? std::optional(format) : std::nullopt;
}

/// Without a format, a clear title shows the numbers, or else a prefix such as INV-.
std::optional<std::size_t> column_of_numbers(const SampleRows& rows, const ListColumns& header,
                                             const ListOptions& options) {
  using enum ListProfile::Fit;
  const ListProfile::NumberTest by_title = [](std::string_view cell) {
    const bool is_word = !cell.contains(' ');
    return is_digits(cell) || (is_word && !read_date(cell)) ? kDigits : kNone;
  };
  const ListProfile::NumberTest by_prefix = [](std::string_view cell) {
    const bool is_word = !cell.contains(' ');
    return is_word && cell.front() >= 'A' && cell.front() <= 'Z' ? kFormat : kNone;
  };
  for (const ListProfile::NumberTest& fit : {by_title, by_prefix}) {
    ListProfile profile(header, options, fit, false);
    for (const std::vector<Cell>& row : rows) profile.add(row, true);
    const ListProfile::Columns best = profile.candidates(ColumnRole::kNumber);
    if (best.size() == 1 && profile.likeliest_numbers() &&
        !has_stem(best.front()->words, kOtherNumberStems))
      return header.find(best.front()->title);
  }
  return std::nullopt;
}

/// Removes the header and all above it from `text`.
std::optional<ListColumns> take_header(std::string_view& text, const ListOptions& options) {
  const Result<ListLayout> layout =
      find_layout(text, options, [](const Cell& cell) { return is_digits(content_of(cell)); });
  if (!layout) return std::nullopt;
  if (layout->kind == ListLayout::Kind::kPairs)
    return ListColumns::with_titles(take_any_record(text), layout->columns.separator());
  for (std::size_t line = 1; line < layout->header_line; ++line) take_line(text);
  if (layout->header_line > 0) take_any_record(text);
  return layout->later_header.value_or(layout->columns);
}

/// Only the lowest numbers may show the padding, and an export may begin with the highest.
SampleRows rows_at_both_ends(std::string_view text, const ListColumns& columns,
                             const LineSelection& selection) {
  SampleRows rows;
  for (std::size_t count = 0; !text.empty();) {
    Result<std::vector<Cell>> cells = columns.split(columns.take_record(text));
    if (!cells || cells->size() != columns.size() || !selection.selects(*cells)) continue;
    for (Cell& cell : *cells) cell.text = text_in(cell, columns.is_register());
    (++count <= 2 * kEndRows ? rows.emplace_back() : rows[kEndRows + count % kEndRows]) =
        *std::move(cells);
  }
  return rows;
}

}  // namespace

std::optional<std::string> format_of_list(std::string_view text, const ListOptions& options) {
  std::string_view rest = text;
  const std::optional<ListColumns> header = take_header(rest, options);
  LineSelection selection(options.where);
  if (!header || !selection.use_header(*header)) return std::nullopt;
  SampleRows rows = rows_at_both_ends(rest, *header, selection);
  std::optional<std::size_t> column = header->position(ColumnRole::kNumber);
  if (!column) column = column_of_numbers(rows, *header, options);
  return column ? format_of_column(std::move(rows), *column) : std::nullopt;
}

Result<std::optional<std::string>> propose_format(const std::string& path,
                                                  const ListOptions& options) {
  const Result<std::string> saved = read_input(path, kDocumentListBytesMax);
  if (!saved) return saved.error();
  const auto in_file = [&path](const std::string& why) { return Error{"'" + path + "': " + why}; };
  ListDecoder decoder(options.encoding);
  const Result<std::string> text = decoder.decode(*saved, true);
  if (!text) return in_file(text.error().message);
  std::optional<std::string> format = format_of_list(*text, options);
  if (!format && !decoder.hint().empty())
    return in_file("no column clearly has the numbers" + decoder.hint());
  decoder.use(format.value_or(""), 0);
  if (Status certain = decoder.check_used(); !certain) return in_file(certain.error().message);
  return format;
}

}  // namespace ticketd::cli
