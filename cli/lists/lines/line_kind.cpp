#include "cli/lists/lines/line_kind.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/text/ascii.h"
#include "cli/lists/table/cells.h"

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
  return ListColumns::of_further_header(line.text, context.options).has_value();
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
  if (line.row && context.numbers.is_number(line.row->number)) {
    // A summary may have a count above the numbers.
    return context.is_above_own_header && context.follows_title &&
           !context.numbers.is_text(content_of(line.row->number));
  }
  if (context.is_above_own_header) return true;
  if (context.awaits_header) return has_one_cell(line) || !has_digit(line.text);
  return !line.row && !has_digit(line.text);
}

bool is_heading(const ListLine& line, const LineContext& context) {
  const Cell& first = line.cells->front();
  if (context.is_at_top || !context.is_export() || context.columns.size() == 1 ||
      first.is_blank() || !has_one_cell(line) || context.numbers.is_number(first))
    return false;
  if (line.row && !has_digit(line.row->number.text)) return false;
  // The cell must not be a row with another separator.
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

bool is_draft(const ListRow& row, const LineContext& context) {
  const auto state = state_in(row, context.options);
  return state && !*state;
}

/// A list of pairs needs no header, and `cat` may put it above another list. Unlike a summary, it
/// has ids in its first column.
bool is_joined_pair(const ListRow& row, const LineContext& context) {
  const std::string_view id = content_of(row.reference);
  return !context.is_above_own_header && has_digit(id) && !id.contains(' ') &&
         !(context.follows_title && is_digits(id) && is_digits(content_of(row.number)));
}

bool has_other_format(const ListRow& row, const LineContext& context) {
  const NumberReader* numbers = context.options.titles.empty() ? nullptr : context.numbers.of(row);
  return numbers != nullptr && numbers->has_other_prefix(content_of(row.number)) &&
         !is_draft(row, context);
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
  if (has_other_format(row, context)) return kOtherFormat;
  return context.awaits_header && !is_joined_pair(row, context) ? kAboveHeader : kEntry;
}

LineKind kind_of_line(const ListLine& line, const LineContext& context) {
  using enum LineKind;
  if (without_padding(line.text).empty()) return kEmpty;
  if (line.text == context.header || (!context.is_literal && is_decoration(line.text)))
    return kDecoration;
  if (const auto comment = as_comment(line, context)) return *comment;
  if (is_known_header(line, context)) return kHeader;
  if (!line.cells) return kUnreadable;
  if (std::ranges::all_of(*line.cells, &Cell::is_blank)) return kEmpty;
  if (is_title(line, context)) return kTitle;
  if (const auto sum = as_sum(line, context))
    return *sum == kCount && !context.selection.selects(*line.cells) ? kUnselected : *sum;
  if (is_heading(line, context)) return kHeading;
  if (!line.row) return kMisshapen;
  if (has_joined_rows(line.text, context)) return kJoinedRows;
  if (!context.selection.selects(*line.cells)) return kUnselected;
  return kind_of_row(*line.row, context);
}

bool may_hide_number(const ListLine& line, LineKind kind, const LineContext& context) {
  using enum LineKind;
  if (context.numbers.empty()) return false;
  if (kind == kPlaceholder) return !is_draft(*line.row, context);
  return kind == kComment || kind == kUnknownHeader || kind == kTitle || kind == kSum ||
         kind == kHeading;
}

/// Returns the first piece between separators that has a digit and fits, or an empty text.
std::string_view find_piece(std::string_view text, std::string_view separators,
                            const std::function<bool(std::string_view)>& fits) {
  while (!text.empty()) {
    const std::string_view piece = text.substr(0, text.find_first_of(separators));
    if (has_digit(piece) && fits(without_padding(piece))) return without_padding(piece);
    text.remove_prefix(std::min(piece.size() + 1, text.size()));
  }
  return {};
}

/// The line may belong to a table with other columns, so its own cells prove nothing.
LineClass with_trace_of_number(const ListLine& line, LineKind kind, const LineContext& context) {
  using enum LineKind;
  constexpr std::string_view kAroundCells = ",;|\t\n\"'", kAroundWords = ",;|\t\n\"' ";
  const auto is_printed = [&context](std::string_view piece) {
    return !is_digits(piece) && context.numbers.is_text(piece);
  };
  if (const auto number = find_piece(line.text, kAroundCells, is_printed); !number.empty())
    return {kind, kMayBeEntry, number};
  // A word such as #REF! may have replaced the number.
  const bool is_like_entry =
      kind == kPlaceholder || (line.row && has_digit(line.row->number.text) && !has_one_cell(line));
  // The digits of a sum are amounts, and a quoted title such as "May 1, 2025" has no cells.
  const bool is_prose =
      kind == kSum || (line.cells && has_one_cell(line) && line.cells->front().is_quoted);
  const bool has_counter =
      !is_prose && (is_like_entry || !find_piece(line.text, kAroundCells, is_digits).empty());
  if (has_counter || !find_piece(line.text, kAroundWords, is_printed).empty())
    return {kind, kMayBeEntry};
  return {kind};
}

}  // namespace

ListLine ListLine::of(std::string_view text, const ListColumns& columns) {
  ListLine line{text, columns.split(text)};
  if (line.cells) line.row = columns.pick(*line.cells);
  return line;
}

LineClass classify(const ListLine& line, const LineContext& context) {
  const LineKind kind = kind_of_line(line, context);
  return may_hide_number(line, kind, context) ? with_trace_of_number(line, kind, context)
                                              : LineClass{kind};
}

bool is_unselected_sum(const ListLine& line, const LineContext& context) {
  return as_sum(line, context).has_value();
}

}  // namespace ticketd::cli
