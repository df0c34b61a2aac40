#include "cli/lists/lines/bad_lines.h"

#include "base/text/format.h"
#include "cli/lists/lines/treatment.h"
#include "cli/lists/table/cells.h"
#include "cli/options/values.h"

namespace ticketd::cli {
namespace {

Error wrong_columns(std::string_view line, std::size_t size, const LineContext& context) {
  const std::size_t expected = context.columns.size();
  const std::string has = formatted("{} has {}", in_quotes(line),
                                    size == 1 ? "one column" : formatted("{} columns", size));
  if (expected > 2) {
    return Error{formatted("the header has {} columns, but {}{}", expected, has,
                           size < expected ? ": give each line all of its cells, even empty ones"
                                           : ": put cells that contain the separator in double "
                                             "quotes, or add the missing titles")};
  }
  if (size == 1 && context.is_at_top)
    return Error{formatted(
        "expected a reference and a number, but {}. Numbers alone need the header number", has)};
  return Error{formatted(
      "expected a reference and a number, but {}{}", has,
      size > 2 ? ". Further columns need a header with the names reference and number" : "")};
}

}  // namespace

Error refusal_of(const ListLine& line, LineKind kind, const LineContext& context) {
  using enum LineKind;
  if (kind == kMayBeEntry) {
    return Error{in_quotes(line.text) +
                 " may be a document, but is not a row below the header: delete it, or give each "
                 "table as a file of its own"};
  }
  if (kind == kCount) {
    return Error{in_quotes(line.text) +
                 " may be a sum or a document: delete the line, or give it a date or a state"};
  }
  if (!line.cells) return line.cells.error();
  if (!line.row) return wrong_columns(line.text, line.cells->size(), context);
  if (kind == kAboveHeader)
    return Error{in_quotes(line.text) +
                 " is above the header: delete it, or move it down if it is a document"};
  if (kind == kCommentedRow)
    return Error{"this may be a comment or a document: delete the line, or write # as \\x23"};
  return Error{
      "a quoted cell continues on lines that look like documents: export the list as CSV, "
      "which escapes quotes"};
}

std::string note_on_skipping(const ListLine& line, LineKind kind, const LineContext& context) {
  using enum LineKind;
  if (line.row) {
    const std::string number = in_quotes(content_of(line.row->number));
    if (kind == kPlaceholder) return number + " is not a number";
    if (kind == kUnselected) return number + " fits the series, but --where leaves it out";
    if (kind == kOtherFormat)
      return formatted("{} is skipped, because it does not begin like the format {}", number,
                       context.numbers.of(*line.row)->format());
  }
  return formatted("skipped the {} {}", treatments_of(kind).name,
                   in_quotes(without_padding(line.text)));
}

}  // namespace ticketd::cli
