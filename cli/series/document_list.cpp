#include "cli/series/document_list.h"

#include <algorithm>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/escaped.h"
#include "base/text/text_file.h"
#include "cli/console.h"
#include "cli/options/values.h"
#include "cli/progress.h"
#include "cli/series/list_cells.h"
#include "cli/series/list_text.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// Number of lines that decide the layout of a list.
constexpr int kSampleLines = 200;

class DocumentReader {
 public:
  DocumentReader(ListText::Source source, const ListRules& rules)
      : text_(std::move(source)), rules_(rules) {
    for (const auto& [name, numbering] : rules.numberings) {
      series_.emplace(name,
                      OneSeries{list_.series[name], NumberReader(numbering, rules.format_advice)});
    }
  }

  Result<DocumentList> read() {
    while (!text_.is_complete() && std::ranges::count(text_.rest(), '\n') < kSampleLines) {
      if (Status more = text_.read_more(); !more) return more.error();
    }
    if (Status chosen = choose_layout(); !chosen) return chosen.error();
    while (!text_.is_complete() || !text_.rest().empty()) {
      std::string_view rest = text_.rest();
      // Files that were joined with `cat` have a byte order mark in the middle.
      if (rest.starts_with("\ufeff")) rest.remove_prefix(3);
      const std::string_view line = columns_.take_record(rest);
      if (rest.empty() && !text_.is_complete()) {  // the record may go on
        if (Status more = text_.read_more(); !more) return more.error();
        continue;
      }
      ++line_number_;
      if (Status read = read_line(line); !read) return Error{at_line(read.error().message)};
      line_number_ += static_cast<std::size_t>(std::ranges::count(line, '\n'));
      text_.keep(rest.size());
    }
    if (Status complete = finish(); !complete) return complete.error();
    return std::move(list_);
  }

 private:
  struct OneSeries {
    SeriesList& list;
    NumberReader numbers;
  };

  // --- The layout --------------------------------------------------------------------------------

  Status choose_layout() {
    std::string_view rest = text_.rest();
    std::optional<ListColumns> named;
    for (int line = 0; line < kSampleLines && !rest.empty() && !named; ++line) {
      const auto header = ListColumns::of_header(take_line(rest));
      if (!header) return Error{"line " + std::to_string(line + 1) + ": " + header.error().message};
      named = *header;
    }
    has_named_columns_ = named.has_value();
    if (rules_.is_for_all && !(named && named->has_series())) {
      return Error{"--all needs a header with the names series, reference and number"};
    }
    if (rules_.is_for_all) return {};
    const auto [separator, is_in_doubt] = best_separator();
    columns_ = ListColumns(separator);
    if (!is_in_doubt || named) return {};
    return Error{"the lines can be split at " + in_quotes(separator) +
                 " or at another separator: add a header with the names reference and number"};
  }

  /// References may contain separators, so choose the one that leaves the most valid numbers. If
  /// there are none, a header or a wrong number decides. Also returns true in a tie.
  std::pair<std::string_view, bool> best_separator() const {
    std::string_view best = " ";
    std::pair<int, int> most;
    bool is_tie = false;
    for (const std::string_view separator : kListSeparators) {
      int valid = 0, split = 0, decimals = 0;
      std::string_view rest = text_.rest();
      for (int line = 0; line < kSampleLines && !rest.empty(); ++line) {
        const auto cells = ListColumns(separator).split(take_line(rest));
        if (!cells || cells->size() < 2) continue;
        const std::string_view last = content_of(cells->back());
        valid += is_number(cells->back()) ? 1 : 0;
        decimals += last == "0" || last == "00" ? 1 : 0;  // as in 7,00
        ++split;
      }
      // Spaces also pad other separators, so they count only if nothing else does.
      const bool is_space = separator == " ";
      if (!is_space && valid > decimals && std::pair(valid, split) == most) is_tie = true;
      if (is_space ? valid == 0 || most.first > 0 : std::pair(valid, split) <= most) continue;
      best = separator;
      most = {valid, split};
      is_tie = false;
    }
    return {best, is_tie};
  }

  /// Each of several joined files may have a header of its own.
  Status use_header(const ListColumns& named, std::string_view line) {
    if (!is_at_top() && columns_.begins_with_row(line)) {
      return Error{"this line has a document and a header: end each joined file with a newline"};
    }
    // A script may put this header above lines with any separator.
    if (!named.is_plain() || !is_at_top()) columns_ = named;
    header_ = line;
    may_be_swapped_ = false;
    return {};
  }

  Status skip_other_header(const ListRow& titles, std::string_view line) {
    header_ = line;
    const auto has = [](const Cell& title, std::string_view word) {
      return in_lower_case(title.text).find(word) != std::string::npos;
    };
    may_be_swapped_ = (has(titles.reference, "number") && !has(titles.number, "number")) ||
                      (has(titles.number, "reference") && !has(titles.reference, "reference"));
    return skip("header", line);
  }

  // --- Lines -------------------------------------------------------------------------------------

  Status read_line(std::string_view line) {
    if (is_decoration(line) || without_padding(line).empty() || line == header_) return {};
    Result<std::vector<Cell>> cells = columns_.split(line);
    const std::size_t size = cells ? cells->size() : 0;
    const auto filled = cells ? std::ranges::count_if(*cells, std::not_fn(&Cell::is_blank)) : 0;
    const std::optional<ListRow> row = cells ? columns_.pick(std::move(*cells)) : std::nullopt;
    if (is_comment(line)) {
      if (!row || (size == 2 && !is_number(row->number))) return {};
      return Error{"this may be a comment or a document: delete the line, or write # as \\x23"};
    }
    if (!row || !has_digit(row->number.text)) {
      const auto named = ListColumns::of_header(line);
      if (!named) return named.error();
      if (*named) return use_header(**named, line);
    }
    if (!cells) return cells.error();
    if (filled == 0) return {};
    if (is_at_top() && has_named_columns_ && !(row && is_number(row->number))) {
      if (filled == 1 || !has_digit(line)) return skip("title", line);
    }
    if (!row) {
      return is_at_top() && !has_digit(line) ? skip("title", line) : wrong_columns(line, size);
    }
    if (has_rows_in_a_cell(line)) {
      return Error{
          "a quoted cell continues on lines that look like documents: export the list as CSV, "
          "which escapes quotes"};
    }
    const std::string_view number = content_of(row->number);
    const bool has_number = !number.empty() && !is_missing(number);
    if (is_at_top() && has_number && !has_digit(number)) return skip_other_header(*row, line);
    return read_row(*row, has_number);
  }

  /// In an export that does not escape quotes, a quote in a text can swallow the following lines.
  bool has_rows_in_a_cell(std::string_view record) const {
    const std::string_view first = take_line(record);
    if (record.empty() || !columns_.has_all_cells(first)) return false;
    while (!record.empty()) {
      Result<std::vector<Cell>> cells = columns_.split(take_line(record));
      const std::optional<ListRow> row = cells ? columns_.pick(std::move(*cells)) : std::nullopt;
      if (!row) continue;
      const auto one = rules_.is_for_all ? series_.find(content_of(row->series)) : series_.begin();
      if (one == series_.end()) continue;
      if (one->second.numbers.is_number(content_of(row->number), period_of(*row))) return true;
    }
    return false;
  }

  Error wrong_columns(std::string_view line, std::size_t size) const {
    const std::string has =
        in_quotes(line) + " has " + (size == 1 ? "one column" : std::to_string(size) + " columns");
    if (columns_.size() > 2) {
      return Error{"the header has " + std::to_string(columns_.size()) + " columns, but " + has +
                   ": put cells that contain the separator in double quotes"};
    }
    return Error{
        "expected a reference and a number, but " + has +
        (size > 2 ? ". Further columns need a header with the names reference and number" : "")};
  }

  Status read_row(const ListRow& row, bool has_number) {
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
    const Result<std::optional<series::State>> state = state_in(row);
    if (!state && has_number) return state.error();
    if (!has_number && !(state && *state == series::State::kVoid)) {
      ++unnumbered_;
      return {};
    }
    const Result<OneSeries*> one = series_of(row);
    if (!one) return one.error();
    is_aligned_ = row.is_padded && columns_.is_drawn();
    list_.has_states = list_.has_states && columns_.has_state();
    list_.is_register = list_.is_register && columns_.is_register();
    ++rows_;
    if (*one == nullptr) return {};
    return *state ? add(row, **state, has_number, **one) : skip_draft(row, **one);
  }

  /// Returns null if the line belongs to another series.
  Result<OneSeries*> series_of(const ListRow& row) {
    if (!columns_.has_series() && !rules_.is_for_all) return &series_.begin()->second;
    const Result<std::string> name =
        reference_in({.reference = row.series, .number = {}, .is_padded = row.is_padded},
                     columns_.is_register());
    if (!name) return Error{"in the column series: " + name.error().message};
    if (name->empty()) return Error{"this line does not name its series"};
    const auto found = series_.find(*name);
    if (found != series_.end()) return &found->second;
    list_.other_series.insert(*name);
    return static_cast<OneSeries*>(nullptr);
  }

  Status skip_draft(const ListRow& row, const OneSeries& one) {
    ++unnumbered_;
    if (!one.numbers.is_number(content_of(row.number), period_of(row))) return {};
    return Error{"this draft has the number " + in_quotes(content_of(row.number)) +
                 ": if ticketd issued it, write the state issued. Otherwise leave the number out"};
  }

  Status add(const ListRow& row, series::State state, bool has_number, OneSeries& one) {
    std::optional<Listed> listed;
    if (has_number) {
      const std::string number = text_in(row.number, columns_.is_register());
      Result<Listed> read = one.numbers.read(number, period_of(row));
      if ((!read || may_be_swapped_) && columns_.is_plain() && is_number(row.reference)) {
        return Error{
            "the number seems to come first: swap the columns, or name them reference and number"};
      }
      if (!read) return read.error();
      const std::string& period = read->place.period;
      if (is_digits(number) && !period.empty() && !row.period.is_blank() &&
          period != period_of(row)) {
        return Error{in_quotes(number) + " is a number of period " + period +
                     ", but the column period has " + in_quotes(period_of(row)) +
                     ": write the whole text of the number, and leave that column out"};
      }
      if (!rules_.period.empty() && period != rules_.period) return {};
      listed = *std::move(read);
    }
    Result<std::string> reference = reference_in(row, columns_.is_register());
    if (!reference) return reference.error();
    // Without its reference, a number cannot be voided.
    if (reference->empty() && state == series::State::kVoid) state = series::State::kIssued;
    if (reference->empty() && state == series::State::kIssued && listed) ++unnamed_;
    if (state == series::State::kVoid) {
      Result<std::string> reason = reason_in(row, columns_.is_register());
      if (!reason) return reason.error();
      one.list.reasons.emplace(*reference, *std::move(reason));
      if (!listed) one.list.unnumbered_voids.insert(*reference);
    }
    if (!listed) return {};
    listed->reference = *std::move(reference);
    listed->line = line_number_;
    listed->state = state;
    if (const Status read = read_details(row, columns_, *listed); !read && !one.list.bad_details) {
      one.list.bad_details = Error{at_line(read.error().message)};
    }
    one.list.documents.add(*listed);
    return {};
  }

  Status finish() {
    if (rows_ == 0 && header_.empty()) {
      return Error{
          "the list has no line with a reference and a number: check the command that wrote it. "
          "If there are no documents, give a list with only the header reference,number"};
    }
    if (!text_.ends_with_newline()) {
      const std::string cut =
          "the last line does not end with a newline, so the list may be truncated";
      if (rules_.must_be_complete) return Error{cut + ". If it is complete, add the newline"};
      list_.warnings.push_back(cut);
    }
    if (rules_.is_for_all && !list_.other_series.empty()) {
      return Error{
          "the list has series that are not declared: " + series::some_names(list_.other_series) +
          ". Correct the names, or declare each with " +
          series::command_for("create", "NAME", "", " --format FORMAT")};
    }
    if (!list_.other_series.empty())
      list_.warnings.push_back("skipped other series: " + series::some_names(list_.other_series));
    if (unnumbered_ > 0) {
      list_.warnings.push_back("skipped lines without a number: " + std::to_string(unnumbered_));
    }
    if (unnamed_ > 0) {
      list_.warnings.push_back("numbers without a reference: " + std::to_string(unnamed_));
    }
    for (auto& [name, one] : list_.series) one.documents.sort();
    return {};
  }

  // --- Helpers -----------------------------------------------------------------------------------

  bool is_at_top() const { return rows_ == 0 && header_.empty(); }
  /// Returns true if the cell is a number of the only series.
  bool is_number(const Cell& cell) const {
    return !rules_.is_for_all &&
           series_.begin()->second.numbers.is_number(content_of(cell), rules_.period);
  }
  std::string_view period_of(const ListRow& row) const {
    return row.period.is_blank() ? rules_.period : content_of(row.period);
  }
  std::string at_line(const std::string& text) const {
    return "line " + std::to_string(line_number_) + ": " + text;
  }
  Status skip(const std::string& what, std::string_view line) {
    list_.warnings.push_back(
        at_line("skipped the " + what + " " + in_quotes(without_padding(line))));
    return {};
  }

  ListText text_;
  const ListRules& rules_;
  DocumentList list_;
  /// The keys point into rules_.
  std::map<std::string_view, OneSeries> series_;
  ListColumns columns_{","};
  std::string header_;
  /// True if a header with the names of the columns is among the first lines.
  bool has_named_columns_ = false;
  /// True if a header with other names suggests that the first column has the numbers.
  bool may_be_swapped_ = false;
  /// True if the last row is part of a drawn table, which may wrap a long cell into the next line.
  bool is_aligned_ = false;
  std::size_t line_number_ = 0;
  /// Number of lines with a document, without a number, and without a reference.
  std::size_t rows_ = 0;
  std::size_t unnumbered_ = 0;
  std::size_t unnamed_ = 0;
};

}  // namespace

bool uses_details(const series::Outcome& shown) {
  const series::Summary& summary = shown.series.front();
  const auto has_details = [](const series::Period& period) {
    return period.contents.has_details();
  };
  return series::Numbering(summary.definition).needs_date() ||
         std::ranges::any_of(shown.periods, has_details);
}

std::string advice_for_lost_format(const std::string& name) {
  return ". If the recovery has lost a new format, first run " +
         series::command_for("reformat", name, "", " --format FORMAT");
}

void ListRules::add(const std::vector<series::Summary>& summaries) {
  for (const series::Summary& each : summaries) {
    numberings.try_emplace(each.name, each.definition, each.earlier);
  }
}

Result<DocumentList> parse_documents(std::string_view saved, const ListRules& rules) {
  const auto take = [&saved](std::size_t bytes) -> Result<std::string> {
    const std::string_view part = saved.substr(0, bytes);
    saved.remove_prefix(part.size());
    return std::string(part);
  };
  return DocumentReader(take, rules).read();
}

Result<DocumentList> read_documents(const std::string& path, const ListRules& rules) {
  Result<TextFile> saved = TextFile::open_input(path, kDocumentListBytesMax);
  if (!saved) return saved.error();
  std::optional<Progress> progress(std::in_place);
  bool is_readable = true;
  const auto take = [&](std::size_t bytes) {
    Result<std::string> part = saved->read(bytes);
    is_readable = part.ok();
    progress->show("read", saved->bytes_read(), saved->size(), "bytes");
    return part;
  };
  Result<DocumentList> list = DocumentReader(take, rules).read();
  progress.reset();
  const std::string in_file = "'" + path + "': ";
  if (!list) return is_readable ? Error{in_file + list.error().message} : list.error();
  for (const std::string& warning : list->warnings) print_note(in_file + warning);
  list->written_s = saved->written_s();
  return list;
}

}  // namespace ticketd::cli
