#include "cli/lists/line_kind.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/text/ascii.h"
#include "cli/lists/cells.h"

namespace ticketd::cli {
namespace {

/// Returns false for a file of takes, whose entries get their numbers later.
bool has_numbers(const LineContext& context) { return context.columns.has(ColumnRole::kNumber); }

bool has_one_cell(const ListLine& line) {
  return std::ranges::count_if(*line.cells, std::not_fn(&Cell::is_blank)) == 1;
}

bool says_sum(const Cell& cell) {
  constexpr std::string_view kWords[] = {"total", "totals", "subtotal",    "grand total", "sum",
                                         "summe", "gesamt", "gesamtsumme", "totale",      "totaal"};
  std::string_view label = content_of(cell);
  label = label.substr(0, std::min({label.find(':'), label.find(" for "), label.find(" (")}));
  return std::ranges::any_of(
      kWords, [label](std::string_view word) { return equals_ignoring_case(word, label); });
}

std::optional<LineKind> as_comment(const ListLine& line, const LineContext& context) {
  if (context.is_literal || !is_comment(line.text)) return std::nullopt;
  if (!line.row || !has_numbers(context)) return LineKind::kComment;
  if (context.options.describes_export()) return std::nullopt;
  const bool is_prose = context.columns.size() == 2 && !context.numbers.is_number(line.row->number);
  return is_prose ? LineKind::kComment : LineKind::kCommentedRow;
}

bool is_known_header(const ListLine& line, const LineContext& context) {
  if (context.numbers.empty() || context.is_above_own_header) return false;
  if (line.row && has_digit(line.row->number.text)) return false;
  return ListColumns::of_header(line.text, context.options).has_value();
}

/// The label alone does not decide, because a customer may be called Total.
std::optional<LineKind> as_sum(const ListLine& line, const LineContext& context) {
  const auto sum_if = [](bool is_sum, LineKind kind = LineKind::kSum) {
    return is_sum ? std::optional(kind) : std::nullopt;
  };
  const std::optional<ListRow>& row = line.row;
  if (row && row->date && has_digit(row->date->text)) return std::nullopt;
  if (!says_sum(*std::ranges::find_if_not(*line.cells, &Cell::is_blank))) return std::nullopt;
  if (!has_numbers(context))
    return sum_if(row && (is_digits(content_of(row->reference)) || says_sum(row->reference)));
  if (context.header.empty() || context.columns.is_register() || context.numbers.is_for_all())
    return std::nullopt;
  if (!row) return sum_if(line.cells->size() < context.columns.size());
  if (!has_digit(row->number.text)) return sum_if(row->state.is_blank());
  if (says_sum(row->number)) return LineKind::kSum;
  const bool lacks_cells =
      row->state.is_blank() && (row->date || std::ranges::any_of(*line.cells, &Cell::is_blank));
  return sum_if(context.is_export() && lacks_cells && is_digits(content_of(row->number)),
                LineKind::kCount);
}

bool is_title(const ListLine& line, const LineContext& context) {
  if (!context.is_at_top) return false;
  if (line.row && context.numbers.is_number(line.row->number)) return false;
  if (context.is_above_own_header) return true;
  if (context.awaits_header) return has_one_cell(line) || !has_digit(line.text);
  return !line.row && !has_digit(line.text);
}

bool is_heading(const ListLine& line, const LineContext& context) {
  const Cell& first = line.cells->front();
  if (context.is_at_top || !context.is_export() || context.columns.size() == 1 ||
      first.is_blank() || !has_one_cell(line) || context.numbers.is_number(first))
    return false;
  // It must not be a row with another separator.
  const std::string_view text = content_of(first);
  if (text.find_first_of(";|\t") != std::string_view::npos) return false;
  return !has_digit(text) ||
         (std::ranges::count(text, ' ') > 1 &&
          std::cmp_less(std::ranges::count(text, ',') + 1, context.columns.size()));
}

/// In an export that does not escape quotes, a quote in a text can swallow the following lines.
bool has_joined_rows(std::string_view text, const LineContext& context) {
  const std::string_view first = take_line(text);
  if (text.empty() || !context.columns.has_all_cells(first)) return false;
  if (!has_numbers(context)) return context.columns.has_all_cells(text);
  while (!text.empty()) {
    const ListLine inner = ListLine::of(take_line(text), context.columns);
    if (inner.row && context.numbers.has_number(*inner.row)) return true;
  }
  return false;
}

/// The lines of further items may repeat the number, and leave the other cells empty.
bool repeats(const ListRow& row, const ListRow& above) {
  const auto adds_nothing = [](const std::optional<Cell>& cell, const std::optional<Cell>& first) {
    return !cell || cell->is_blank() || (first && cell->text == first->text);
  };
  return row.number.text == above.number.text && row.series.text == above.series.text &&
         row.period.text == above.period.text && adds_nothing(row.reference, above.reference) &&
         adds_nothing(row.state, above.state) && adds_nothing(row.date, above.date) &&
         adds_nothing(row.fingerprint, above.fingerprint);
}

bool has_other_format(const ListRow& row, const LineContext& context) {
  const NumberReader* numbers = context.options.titles.empty() ? nullptr : context.numbers.of(row);
  if (numbers == nullptr || !numbers->has_other_prefix(content_of(row.number))) return false;
  const auto state = state_in(row, context.options);
  return state && *state;  // a draft may have any number
}

LineKind kind_of_row(const ListRow& row, const LineContext& context) {
  using enum LineKind;
  if (!has_numbers(context))
    return is_among(content_of(row.reference), context.columns.titles()) ? kUnknownHeader : kEntry;
  if (const std::string_view number = content_of(row.number); !has_digit(number)) {
    if (number.empty() || is_missing(number)) return kUnnumbered;
    if (context.is_export()) return kPlaceholder;
    if (context.is_at_top) return kUnknownHeader;
  }
  if (repeats(row, context.above)) return context.kind_of_repetition();
  return has_other_format(row, context) ? kOtherFormat : kEntry;
}

}  // namespace

ListLine ListLine::of(std::string_view text, const ListColumns& columns) {
  ListLine line{text, columns.split(text)};
  if (line.cells) line.row = columns.pick(*line.cells);
  return line;
}

LineKind classify(const ListLine& line, const LineContext& context) {
  using enum LineKind;
  if (without_padding(line.text).empty()) return kEmpty;
  if (line.text == context.header || (!context.is_literal && is_decoration(line.text)))
    return kDecoration;
  if (const auto comment = as_comment(line, context)) return *comment;
  if (is_known_header(line, context)) return kHeader;
  if (!line.cells) return kUnreadable;
  if (std::ranges::all_of(*line.cells, &Cell::is_blank)) return kEmpty;
  if (is_title(line, context)) return kTitle;
  if (const auto sum = as_sum(line, context)) return *sum;
  if (is_heading(line, context)) return kHeading;
  if (!line.row) return kMisshapen;
  if (has_joined_rows(line.text, context)) return kJoinedRows;
  return kind_of_row(*line.row, context);
}

}  // namespace ticketd::cli
