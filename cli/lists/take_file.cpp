#include "cli/lists/take_file.h"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <optional>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/format.h"
#include "cli/lists/lines/treatment.h"
#include "cli/lists/table/cells.h"
#include "cli/lists/table/layout.h"
#include "cli/lists/table/text.h"
#include "cli/options/values.h"
#include "services/series/checks.h"

namespace ticketd::cli {
namespace {

constexpr const char* kSayIfHeader =
    "If every line is a reference, add --no-header. If the file has a header, add --column "
    "reference=TITLE";

bool has_space(std::string_view text) { return text.contains(' '); }

bool looks_like_uuid(std::string_view text) {
  return text.size() == 36 && std::ranges::count(text, '-') == 4 &&
         text.find_first_not_of("0123456789abcdefABCDEF-") == std::string_view::npos;
}

/// Returns true if the cell cannot have lost its end.
bool is_whole(const Cell& cell) {
  return cell.is_quoted || looks_like_uuid(cell.text) || series::Date::parse(cell.text).ok();
}

/// Returns true for text such as 4,711 and 1.004.711.
bool has_thousands_separators(std::string_view text) {
  if (text.size() < 5 || text.size() % 4 == 0) return false;
  for (; text.size() > 4; text.remove_suffix(4)) {
    const std::string_view group = text.substr(text.size() - 4);
    if (group.find_first_of(",.' ") != 0 || !is_digits(group.substr(1))) return false;
  }
  return is_digits(text);
}

/// Returns true if both are ids of one kind: long ones of the same length, or equal but for their
/// numbers. Data frames give a column the title 0.
bool are_alike(std::string_view first, std::string_view other) {
  constexpr std::size_t kRandomIdBytesMin = 20;
  if (!has_digit(first) || first == "0" || has_space(first) || has_space(other)) return false;
  return (first.size() >= kRandomIdBytesMin && first.size() == other.size()) ||
         shape_of(first) == shape_of(other);
}

/// Reads the text once. If it then knows a better_order(), the dates are wrong, and another reader
/// must begin with that order.
class TakeReader {
 public:
  TakeReader(std::string_view saved, const ListOptions& options, const series::Take& defaults,
             const DateTest& is_allowed, std::optional<DateOrder> order)
      : text_(ListText::source_of(saved), options.encoding),
        options_(options),
        defaults_(defaults),
        is_allowed_(is_allowed),
        order_(order),
        dates_(order) {}

  Result<TakeFile> read() {
    const Status done = read_all();
    if (Status certain = decoder_.check_used(); !certain) return certain.error();
    if (!done) return Error{done.error().message + decoder_.hint()};
    return std::move(file_);
  }

  std::optional<DateOrder> better_order() const {
    if (order_ || !has_open_dates_) return std::nullopt;
    return dates_.orders().front();
  }

 private:
  Status read_all() {
    const Result<std::string_view> beginning = text_.beginning();
    if (!beginning) return beginning.error();
    if (Status found = find_header(*beginning); !found) return found;
    context_.selection = LineSelection(options_.where);
    if (Status known = context_.selection.use_header(columns_); !known) return known;
    const auto on_record = [this](std::string_view text) {
      return read_line(ListLine::of(text, columns_));
    };
    const Status all = text_.read_records(columns_, header_line_, notes_, on_record);
    return all ? finish() : all;
  }

  Status find_header(std::string_view text) {
    for (const auto& [line, number] : first_records(options_.has_no_header ? "" : text)) {
      const std::optional<ListColumns> named = ListColumns::of_takes_header(line, options_);
      if (!named) continue;
      columns_ = *named;
      context_.header = line;
      header_line_ = number;
      decoder_.use_titles(columns_.titles(), options_, number);
      if (columns_.uses_all()) return {};
      file_.notes = columns_.description();
      if (!options_.titles.empty()) return {};
      // Such a column may have the dates, or say that a document must not get a number.
      return Error{formatted(
          "the header has titles other than reference, date, fingerprint and period ({}). Name "
          "them with --column ROLE=TITLE, or ignore them with --column reference=reference",
          file_.notes.back())};
    }
    if (options_.titles.empty()) return {};
    return Error{
        formatted("no line has the title {} and all other titles that --column names, each once",
                  in_quotes(reference_title()))};
  }

  Status read_line(const ListLine& line) {
    context_.is_at_top = context_.is_above_own_header = notes_.line_number < header_line_;
    const LineKind kind = classify(line, context_).kind;
    if (kind == LineKind::kEntry || kind == LineKind::kUnselected) {
      context_.selection.count(*line.cells);
      for (const std::size_t column : context_.selection.columns()) use((*line.cells)[column]);
    }
    if (kind == LineKind::kEmpty) ++notes_.empty;
    const Treatment treatment = treatments_of(kind).take;
    // The cell that --where compares may be the one that is cut.
    if (treatment == Treatment::kDrop && kind != LineKind::kUnselected) return {};
    if (treatment == Treatment::kFail || !fits_columns(line)) return refusal(line, kind);
    if (text_.is_at_end() && !text_.ends_with_newline() && !is_whole(line.cells->back())) {
      return Error{
          "the last line does not end with a newline, so it may be truncated. If it is complete, "
          "add the newline"};
    }
    return treatment == Treatment::kRead ? read_row(*line.row) : Status();
  }

  Error refusal(const ListLine& line, LineKind kind) const {
    if (!line.cells) return line.cells.error();
    if (context_.is_at_top)
      return Error{"this line is above the header: delete it, or move it down"};
    if (!fits_columns(line)) return wrong_columns(line.text);
    if (kind == LineKind::kJoinedRows)
      return Error{"a quoted cell continues on lines that look like rows: check its quotes"};
    return Error{in_quotes(line.text) + " may be a " + treatments_of(kind).name +
                 ": delete the line, or write its first character as \\xHH"};
  }

  bool fits_columns(const ListLine& line) const {
    return line.row && (columns_.size() > 1 || !may_be_several_cells(line.row->reference));
  }

  /// The first reference shows whether references have spaces.
  bool may_be_several_cells(const Cell& cell) const {
    const bool allows_spaces = options_.has_no_header || first_.empty() || has_space(first_);
    const std::string_view text = content_of(cell);
    const auto splits = [&](std::string_view separator) {
      return text.contains(separator) && (separator != " " || !allows_spaces);
    };
    return !cell.is_quoted && std::ranges::any_of(kListSeparators, splits);
  }

  Error wrong_columns(std::string_view record) const {
    if (columns_.size() == 1) {
      return Error{in_quotes(record) +
                   " may have several columns: a table needs the title reference, or --column "
                   "reference=TITLE. If this is one reference, put it in double quotes"};
    }
    return Error{
        formatted("{} does not have the header's {} columns: write even empty cells, and quote "
                  "cells that contain the separator",
                  in_quotes(record), columns_.size())};
  }

  void use(const Cell& cell) { decoder_.use(cell.text, notes_.line_number); }

  Status read_row(const ListRow& row) {
    use(row.reference);
    use(row.period);
    if (row.date) use(*row.date);
    if (row.fingerprint) use(*row.fingerprint);
    const Result<std::string> reference = reference_in(row, false);
    if (!reference) return reference.error();
    if (row.reference.is_blank() || is_missing(content_of(row.reference)))
      return Error{"the reference is missing"};
    if (has_thousands_separators(content_of(row.reference))) {
      return Error{"the reference " + in_quotes(*reference) +
                   " looks like a number that a spreadsheet has changed. If it is right, write a "
                   "separator as \\xHH"};
    }
    compare_with_first(*reference);
    Listed details;
    if (Status valid = read_details(row, columns_, dates_, is_allowed_, details); !valid)
      return valid;
    const series::Date date = date_in(details);
    if (row.date && !date.is_set()) return Error{"the date is missing: fill it in, or add --date"};
    std::string_view period = content_of(row.period);
    if (period.empty() || is_missing(period)) period = defaults_.period;
    if (columns_.has(ColumnRole::kPeriod) && period.empty())
      return Error{"the period is missing: fill it in, or add --period"};
    if (without_zero_places(period) != period && period != defaults_.period) {
      return Error{
          formatted("the period {} looks like a number that a spreadsheet has changed. If it is "
                    "right, give it with --period too",
                    in_quotes(period))};
    }
    return add(*reference, date, details.fingerprint.value_or(""), period);
  }

  /// A list without a known header may have an unknown one, a title or a footer.
  void compare_with_first(const std::string& reference) {
    if (first_.empty()) {
      first_ = reference;
    } else if (may_have_unknown_header() && unlike_.empty() && !are_alike(first_, reference)) {
      unlike_ = notes_.at_line(in_quotes(reference));
    }
  }

  series::Date date_in(const Listed& details) {
    if (!details.readings)
      return details.date && details.date->is_set() ? *details.date : defaults_.date;
    has_open_dates_ = true;
    return order_ ? details.readings->at(static_cast<std::size_t>(*order_))
                  : std::ranges::max(*details.readings);
  }

  Status add(std::string_view reference, series::Date date, std::string_view fingerprint,
             std::string_view period) {
    const auto add_to = [&](series::TakeList& batch) {
      return series::add_take(batch, reference, date, fingerprint, period);
    };
    Result<bool> fits = file_.batches.empty() ? Result<bool>(false) : add_to(file_.batches.back());
    if (fits && !*fits) fits = add_to(file_.batches.emplace_back());
    if (!fits) return fits.error();
    file_.lines.push_back(notes_.line_number);
    return {};
  }

  Status finish() {
    if (!notes_.errors.empty()) return Error{notes_.errors.text()};
    if (const std::string why = context_.selection.unmatched(); !why.empty()) return Error{why};
    if (Status selected = context_.selection.check(); !selected) return selected;
    context_.selection.describe(file_.notes);
    if (file_.lines.empty() && header_line_ == 0)
      return Error{"the file has no reference: check the command that wrote it"};
    if (!unlike_.empty()) {
      return Error{formatted("{} and {} at the top may not both be references. {}", unlike_,
                             in_quotes(first_), kSayIfHeader)};
    }
    if (may_have_unknown_header() && file_.lines.size() == 1 && !looks_like_uuid(first_))
      return Error{formatted("{} may be a header. {}", in_quotes(first_), kSayIfHeader)};
    if (Status clear = dates_.check_order(); !clear) return clear;
    if (notes_.empty > 0) file_.notes.push_back(formatted("skipped empty lines: {}", notes_.empty));
    if (order_ && has_open_dates_ && dates_.needs_example(*order_))
      file_.notes.push_back("the date " + dates_.example(*order_));
    return {};
  }

  bool may_have_unknown_header() const { return header_line_ == 0 && !options_.has_no_header; }
  std::string_view reference_title() const {
    const auto named = options_.titles.find(ColumnRole::kReference);
    return named == options_.titles.end() ? "reference" : std::string_view(named->second);
  }

  ListText text_;
  ListDecoder& decoder_ = text_.decoder();
  const ListOptions& options_;
  const series::Take& defaults_;
  const DateTest& is_allowed_;
  const std::optional<DateOrder> order_;
  DateColumn dates_;
  /// True if the meaning of a date depends on the order.
  bool has_open_dates_ = false;
  LineContext context_{.columns = ListColumns::of_takes_header("reference", {}).value()};
  ListColumns& columns_ = context_.columns;
  /// 0 without a header.
  std::size_t header_line_ = 0;
  /// The first reference, and the first line that does not resemble it.
  std::string first_, unlike_;
  ListNotes notes_;
  TakeFile file_;
};

/// The series would notice a contradiction only after it has numbered the earlier batches.
Status check_repetitions(TakeFile& file) {
  std::vector<series::PackedTake> takes;
  takes.reserve(file.lines.size());
  for (const series::TakeList& batch : file.batches)
    std::ranges::copy(batch.read(), std::back_inserter(takes));
  std::vector<std::size_t> order(takes.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::sort(order, [&takes](std::size_t left, std::size_t right) {
    const int compared = takes[left].reference.compare(takes[right].reference);
    return compared != 0 ? compared < 0 : left < right;
  });
  ListNotes notes;
  for (std::size_t i = 1; i < order.size(); ++i) {
    const std::size_t earlier = order[i - 1], later = order[i];
    if (takes[earlier].reference != takes[later].reference) continue;
    ++notes.repeated;
    if (takes[earlier] == takes[later]) continue;
    notes.line_number = file.lines[later];
    notes.errors.add(notes.at_line(
        formatted("line {} has the same reference, but another date, fingerprint or period",
                  file.lines[earlier])));
  }
  if (notes.repeated > 0) {
    file.notes.push_back(
        formatted("lines that repeat a reference, and share its number: {}", notes.repeated));
  }
  return notes.errors.empty() ? Status() : Error{notes.errors.text()};
}

}  // namespace

Result<TakeFile> parse_takes(std::string_view saved, const ListOptions& options,
                             const series::Take& defaults, const DateTest& is_allowed) {
  TakeReader reader(saved, options, defaults, is_allowed, options.date_order);
  Result<TakeFile> file = reader.read();
  if (file && reader.better_order())
    file = TakeReader(saved, options, defaults, is_allowed, reader.better_order()).read();
  if (!file) return file;
  if (Status consistent = check_repetitions(*file); !consistent) return consistent.error();
  return file;
}

}  // namespace ticketd::cli
