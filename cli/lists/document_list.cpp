#include "cli/lists/document_list.h"

#include <algorithm>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/escaped.h"
#include "base/text/text_file.h"
#include "cli/console.h"
#include "cli/lists/advice.h"
#include "cli/lists/cells.h"
#include "cli/lists/layout.h"
#include "cli/lists/rows.h"
#include "cli/lists/text.h"
#include "cli/options/values.h"
#include "cli/progress.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

constexpr const char* kAllNeedsSeries =
    "--all needs a header with the names series, reference and number";

/// Tells the rows of a list from its headers, titles and sums, and gives them to a RowReader.
class DocumentReader {
 public:
  DocumentReader(ListText::Source source, const ListRules& rules, DocumentList& list)
      : text_(std::move(source)), rules_(rules), list_(list) {}

  Status read() {
    while (!text_.is_complete() && std::ranges::count(text_.rest(), '\n') < kLayoutLines) {
      if (Status more = text_.read_more(); !more) return more.error();
    }
    if (Status chosen = choose_layout(); !chosen) return chosen.error();
    while (!text_.is_complete() || !text_.rest().empty()) {
      std::string_view rest = text_.rest();
      // Files that were joined with `cat` have a byte order mark in the middle.
      if (rest.starts_with("\ufeff")) rest.remove_prefix(3);
      const std::string_view line =
          notes_.line_number < layout_.header_line ? take_line(rest) : columns_.take_record(rest);
      if (rest.empty() && !text_.is_complete()) {  // the record may go on
        if (Status more = text_.read_more(); !more) return more.error();
        continue;
      }
      ++notes_.line_number;
      if (Status read = read_line(line); !read)
        notes_.errors.add(notes_.at_line(read.error().message));
      notes_.line_number += static_cast<std::size_t>(std::ranges::count(line, '\n'));
      text_.keep(rest.size());
    }
    if (advice_ && !columns_.is_register()) list_.advice = advice_->text();
    if (layout_.kind == ListLayout::Kind::kUnknown || has_unclear_pair()) return ask_for_columns();
    if (Status complete = finish(); !complete)
      return Error{complete.error().message + list_.advice};
    describe();
    return {};
  }

 private:
  // --- The layout --------------------------------------------------------------------------------

  Status choose_layout() {
    Result<ListLayout> found = find_layout(
        text_.rest(), options_, [this](const Cell& cell) { return rows_.is_number(cell); });
    if (!found) return found.error();
    layout_ = *std::move(found);
    columns_ = layout_.columns;
    if (!rules_.is_for_all || layout_.kind == ListLayout::Kind::kNamed) return {};
    return Error{kAllNeedsSeries};
  }

  /// Each of several joined files may have a header of its own.
  Status use_header(const ListColumns& named, std::string_view line) {
    if (!is_at_top() && columns_.begins_with_row(line)) {
      return Error{"this line has a document and a header: end each joined file with a newline"};
    }
    // A script may put this header above lines with any separator.
    if (!named.is_plain() || !is_at_top()) columns_ = named;
    begin_advice(named);
    header_ = line;
    if (is_verbose_) std::ranges::copy(named.description(), std::back_inserter(list_.warnings));
    return rules_.is_for_all && !named.has(ColumnRole::kSeries) ? Error{kAllNeedsSeries} : Status();
  }

  /// There is no advice for joined files.
  void begin_advice(const ListColumns& titles) {
    advice_.reset();
    if (rules_.is_for_all || !is_at_top()) return;
    advice_.emplace(titles, options_, [this](std::string_view cell) {
      if (rows_.is_text(cell)) return ListAdvice::Fit::kFormat;
      if (cell.ends_with(".0")) cell.remove_suffix(2);
      return is_digits(cell) ? ListAdvice::Fit::kDigits : ListAdvice::Fit::kNone;
    });
  }

  Status skip_other_header(std::string_view line) {
    if (const auto titles = ListColumns::with_titles(line, columns_.separator()))
      begin_advice(*titles);
    header_ = line;
    return skip("header", line);
  }

  /// Two columns with unknown titles are a reference and a number, unless they look otherwise. An
  /// import has no register to contradict a mistake, so there they must clearly look like that.
  bool has_unclear_pair() const {
    if (layout_.kind != ListLayout::Kind::kPairs || !advice_ || rows_.count() == 0) return false;
    const std::optional<std::size_t> numbers = advice_->choice(ColumnRole::kNumber);
    const bool has_references = advice_->choice(ColumnRole::kReference).has_value();
    if (numbers != 0U) return is_import_ && (!numbers || !has_references);
    // A check changes nothing, so one title is not enough to stop it.
    return rules_.use != ListUse::kCheck || has_references || !notes_.errors.empty();
  }

  Error ask_for_columns() const {
    for (const auto& [role, title] : options_.titles) {
      if (!is_among(title, columns_.titles()))
        return Error{"no single column has the title " + in_quotes(title) + "." + list_.advice};
    }
    return Error{"name the columns of this list with --column. The series has the format " +
                 rules_.numberings.begin()->second.definition().format + "." + list_.advice};
  }

  // --- Lines -------------------------------------------------------------------------------------

  Status read_line(std::string_view line) {
    if (notes_.line_number == layout_.header_line) return use_header(layout_.columns, line);
    if (without_padding(line).empty()) return skip_counted(notes_.empty);
    if (is_decoration(line) || line == header_) return {};
    const Result<std::vector<Cell>> cells = columns_.split(line);
    // A nightly check should not pay for advice on each of its lines.
    if (advice_ && cells && (is_import_ || rows_.count() < ListAdvice::kSampleRows))
      advice_->add(*cells);
    if (layout_.kind == ListLayout::Kind::kUnknown) return {};
    const std::optional<ListRow> row = cells ? columns_.pick(*cells) : std::nullopt;
    if (is_comment(line) && !(row && options_.describes_export())) {
      if (!row || (columns_.size() == 2 && !rows_.is_number(row->number))) return {};
      return Error{"this may be a comment or a document: delete the line, or write # as \\x23"};
    }
    if (notes_.line_number > layout_.header_line && (!row || !has_digit(row->number.text))) {
      if (const auto named = ListColumns::of_header(line, options_))
        return use_header(*named, line);
    }
    if (!cells) return cells.error();
    if (std::ranges::all_of(*cells, &Cell::is_blank)) return skip_counted(notes_.empty);
    has_lines_below_header_ = !header_.empty();
    if (is_sum(*cells, row)) return skip("sum", line);
    if (is_title(line, *cells, row)) return skip("title", line);
    if (!row) return wrong_columns(line, cells->size());
    if (has_rows_in_a_cell(line)) {
      return Error{
          "a quoted cell continues on lines that look like documents: export the list as CSV, "
          "which escapes quotes"};
    }
    const std::string_view number = content_of(row->number);
    // An export may have a word or a sign in place of a number.
    const bool has_number =
        has_digit(number) || (!number.empty() && !is_missing(number) && !rows_.is_export());
    if (is_at_top() && has_number && !has_digit(number)) return skip_other_header(line);
    if (!has_number && !number.empty() && !is_missing(number))
      notes_.skipped.add(notes_.at_line(in_quotes(number) + " is not a number"));
    return rows_.read(*row, has_number);
  }

  /// A customer may be called Total, and a line of sums may have a count in place of the number.
  bool is_sum(const std::vector<Cell>& cells, const std::optional<ListRow>& row) const {
    if (header_.empty() || columns_.is_register() || rules_.is_for_all) return false;
    if (row && row->date && has_digit(row->date->text)) return false;
    if (!begins_with_sum(cells)) return false;
    if (!row) return cells.size() < columns_.size();
    if (!has_digit(row->number.text)) return row->state.is_blank();
    if (begins_with_sum({row->number})) return true;
    return rows_.is_export() && is_digits(content_of(row->number)) && row->state.is_blank() &&
           (row->date || std::ranges::any_of(cells, &Cell::is_blank));
  }

  bool is_title(std::string_view line, const std::vector<Cell>& cells,
                const std::optional<ListRow>& row) const {
    const auto is_one_cell = [&cells] {
      return std::ranges::count_if(cells, std::not_fn(&Cell::is_blank)) == 1;
    };
    if (is_at_top()) {
      if (row && rows_.is_number(row->number)) return false;
      if (notes_.line_number < layout_.header_line) return true;
      if (layout_.kind != ListLayout::Kind::kNamed) return !row && !has_digit(line);
      return is_one_cell() || !has_digit(line);
    }
    // Reports have headings between their lines, and a footer. But in a list for `resume`, such a
    // line may be the error that cut the export short.
    if (!rows_.is_export() || rules_.use == ListUse::kResume || columns_.size() == 1 ||
        cells.front().is_blank())
      return false;
    const std::string_view text = content_of(cells.front());
    if (!is_one_cell() || text.find_first_of(";|\t") != std::string_view::npos ||
        rows_.is_number(cells.front()))
      return false;
    return !has_digit(text) || (std::ranges::count(text, ' ') > 1 &&
                                std::cmp_less(std::ranges::count(text, ',') + 1, columns_.size()));
  }

  /// In an export that does not escape quotes, a quote in a text can swallow the following lines.
  bool has_rows_in_a_cell(std::string_view record) const {
    const std::string_view first = take_line(record);
    if (record.empty() || !columns_.has_all_cells(first)) return false;
    while (!record.empty()) {
      Result<std::vector<Cell>> cells = columns_.split(take_line(record));
      const std::optional<ListRow> row = cells ? columns_.pick(*cells) : std::nullopt;
      if (row && rows_.has_valid_number(*row)) return true;
    }
    return false;
  }

  Error wrong_columns(std::string_view line, std::size_t size) const {
    const std::string has =
        in_quotes(line) + " has " + (size == 1 ? "one column" : std::to_string(size) + " columns");
    if (columns_.size() > 2) {
      return Error{"the header has " + std::to_string(columns_.size()) + " columns, but " + has +
                   (size < columns_.size() ? ": give each line all of its cells, even empty ones"
                                           : ": put cells that contain the separator in double "
                                             "quotes, or add the missing titles")};
    }
    if (size == 1 && is_at_top())
      return Error{"expected a reference and a number, but " + has +
                   ". Numbers alone need the header number"};
    return Error{
        "expected a reference and a number, but " + has +
        (size > 2 ? ". Further columns need a header with the names reference and number" : "")};
  }

  // --- The end -----------------------------------------------------------------------------------

  Status finish() {
    rows_.finish();
    if (!notes_.errors.empty()) return Error{notes_.errors.text()};
    if (rows_.count() == 0 && header_.empty()) {
      return Error{
          "the list has no line with a reference and a number: check the command that wrote it. "
          "If there are no documents, give a list with only the header reference,number"};
    }
    if (!text_.ends_with_newline()) {
      const std::string cut =
          "the last line does not end with a newline, so the list may be truncated";
      // Many billing programs end their exports like this.
      if (rules_.use == ListUse::kResume || (is_import_ && options_.titles.empty()))
        return Error{cut + ". If it is complete, add the newline"};
      list_.warnings.push_back(cut);
    }
    if (rules_.is_for_all && !list_.other_series.empty()) {
      return Error{
          "the list has series that were not created: " + series::some_names(list_.other_series) +
          ". Correct the names, or create each with " +
          series::command_for("create", "NAME", "", " --format FORMAT")};
    }
    return is_import_ ? judge_import(list_.series.begin()->second) : Status();
  }

  /// A loop over series must get past one that has no documents. But if lines that may be its own
  /// were all skipped, the columns are probably misread.
  Status judge_empty_import() {
    const std::string empty = "the list has no document to import";
    const std::set<std::string>& others = list_.other_series;
    if (!notes_.doubts.empty()) return Error{empty + ":\n  " + notes_.doubts.text()};
    if (!std::ranges::all_of(others, rules_.series_exists))
      return Error{empty + ": its column series has only " + series::some_names(others)};
    if (has_lines_below_header_ && others.empty()) return Error{empty};
    list_.warnings.push_back("Warning: " + empty);
    return {};
  }

  Status judge_import(const SeriesList& list) {
    if (list.documents.empty() && list.unnumbered_voids.empty()) return judge_empty_import();
    std::string doubt;
    if (advice_ && !columns_.is_register()) doubt = advice_->overlooked_voids(columns_);
    if (notes_.unnamed > 0 && options_.titles.empty() && !columns_.uses_all()) {
      doubt = "The column reference has empty cells, so it may hold notes instead of ids.";
    }
    if (!notes_.doubts.empty()) {
      if (!doubt.empty()) doubt += '\n';
      doubt += "Check these lines:\n  " + notes_.doubts.text();
    }
    if (!doubt.empty()) list_.questions.push_back({"unclear-columns", doubt + list_.advice});
    return {};
  }

  void describe() {
    std::vector<std::string>& notes = list_.warnings;
    if (is_verbose_ && layout_.kind == ListLayout::Kind::kPairs)
      notes.push_back(columns_.description().front());
    if (is_verbose_) rows_.describe();
    if (!notes_.skipped.empty()) notes.push_back(notes_.skipped.text());
    if (!list_.other_series.empty())
      notes.push_back("skipped other series: " + series::some_names(list_.other_series));
    const std::pair<const char*, std::size_t> counts[] = {
        {"skipped empty lines: ", is_verbose_ ? notes_.empty : 0},
        {"skipped lines without a number: ", notes_.unnumbered},
        {"skipped lines that repeat a document: ", notes_.repeated},
        {"numbers without a reference: ", notes_.unnamed},
        {"reasons that were cut to 255 bytes, or read as Latin-1: ",
         rules_.use == ListUse::kCheck ? 0 : notes_.changed_reasons}};
    for (const auto& [what, lines] : counts) {
      if (lines > 0) notes.push_back(what + std::to_string(lines));
    }
  }

  // --- Helpers -----------------------------------------------------------------------------------

  bool is_at_top() const { return rows_.count() == 0 && header_.empty(); }
  Status skip(const std::string& what, std::string_view line) {
    notes_.skipped.add(
        notes_.at_line("skipped the " + what + " " + in_quotes(as_utf8(without_padding(line)))));
    return {};
  }

  ListText text_;
  const ListRules& rules_;
  const ListOptions& options_ = rules_.options;
  const bool is_import_ = rules_.use == ListUse::kImport;
  const bool is_verbose_ = rules_.use != ListUse::kCheck || options_.describes_export();
  DocumentList& list_;
  ListColumns columns_{","};
  std::string header_;
  bool has_lines_below_header_ = false;
  ListLayout layout_;
  std::optional<ListAdvice> advice_;
  ListNotes notes_;
  RowReader rows_{rules_, layout_, columns_, list_, notes_};
};

Status add_file(const std::string& path, const ListRules& rules, DocumentList& list) {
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
  list.files.push_back({path, saved->written_s()});
  const Status read = DocumentReader(take, rules, list).read();
  progress.reset();
  const std::string in_file = "'" + path + "': ";
  if (!read) return is_readable ? Error{in_file + read.error().message} : read.error();
  for (const std::string& warning : std::exchange(list.warnings, {})) print_note(in_file + warning);
  return {};
}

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
  DocumentList list;
  list.files.emplace_back();
  if (Status read = DocumentReader(take, rules, list).read(); !read) return read.error();
  return list;
}

Result<DocumentList> read_documents(const std::vector<std::string>& paths, const ListRules& rules) {
  DocumentList list;
  for (const std::string& path : paths) {
    for (const auto& [name, numbering] : rules.numberings) {
      if (paths.size() > 1) list.series[name].documents.begin_file(path);
    }
    if (Status read = add_file(path, rules, list); !read) return read.error();
  }
  return list;
}

}  // namespace ticketd::cli
