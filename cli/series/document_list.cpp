#include "cli/series/document_list.h"

#include <algorithm>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/escaped.h"
#include "base/text/text_file.h"
#include "cli/console.h"
#include "cli/options/values.h"
#include "cli/progress.h"
#include "cli/series/list_advice.h"
#include "cli/series/list_cells.h"
#include "cli/series/list_layout.h"
#include "cli/series/list_text.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

constexpr const char* kAllNeedsSeries =
    "--all needs a header with the names series, reference and number";

/// Keeps the first few messages of a kind, and counts the others.
class SomeMessages {
 public:
  void add(const std::string& message) {
    if (++count_ <= kShownMax) text_ += (count_ == 1 ? "" : "\n  ") + message;
  }
  bool empty() const { return count_ == 0; }
  std::string text() const {
    return count_ <= kShownMax
               ? text_
               : text_ + "\n  ... and " + std::to_string(count_ - kShownMax) + " more";
  }

 private:
  static constexpr std::size_t kShownMax = 20;
  std::string text_;
  std::size_t count_ = 0;
};

class DocumentReader {
 public:
  DocumentReader(ListText::Source source, const ListRules& rules)
      : text_(std::move(source)), rules_(rules) {
    for (const auto& [name, numbering] : rules.numberings) {
      series_.emplace(name, OneSeries{list_.series[name], numbering,
                                      NumberReader(numbering, rules.format_advice)});
    }
  }

  Result<DocumentList> read() {
    while (!text_.is_complete() && std::ranges::count(text_.rest(), '\n') < kLayoutLines) {
      if (Status more = text_.read_more(); !more) return more.error();
    }
    if (Status chosen = choose_layout(); !chosen) return chosen.error();
    while (!text_.is_complete() || !text_.rest().empty()) {
      std::string_view rest = text_.rest();
      // Files that were joined with `cat` have a byte order mark in the middle.
      if (rest.starts_with("\ufeff")) rest.remove_prefix(3);
      const std::string_view line =
          line_number_ < layout_.header_line ? take_line(rest) : columns_.take_record(rest);
      if (rest.empty() && !text_.is_complete()) {  // the record may go on
        if (Status more = text_.read_more(); !more) return more.error();
        continue;
      }
      ++line_number_;
      if (Status read = read_line(line); !read) errors_.add(at_line(read.error().message));
      line_number_ += static_cast<std::size_t>(std::ranges::count(line, '\n'));
      text_.keep(rest.size());
    }
    if (advice_ && !columns_.is_register()) list_.advice = advice_->text();
    if (layout_.kind == ListLayout::Kind::kUnknown || has_unclear_pair()) return ask_for_columns();
    if (Status complete = finish(); !complete)
      return Error{complete.error().message + list_.advice};
    describe();
    return std::move(list_);
  }

 private:
  struct OneSeries {
    SeriesList& list;
    const series::Numbering& numbering;
    NumberReader numbers;
    SomeMessages bad_details{};
  };

  // --- The layout --------------------------------------------------------------------------------

  Status choose_layout() {
    Result<ListLayout> found =
        find_layout(text_.rest(), options_, [this](const Cell& cell) { return is_number(cell); });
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
      const NumberReader& numbers = series_.begin()->second.numbers;
      if (numbers.is_text(cell)) return ListAdvice::Fit::kFormat;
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
    if (layout_.kind != ListLayout::Kind::kPairs || !advice_ || rows_ == 0) return false;
    const std::optional<std::size_t> numbers = advice_->choice(ColumnRole::kNumber);
    return numbers == 0U || (is_import_ && (!numbers || !advice_->choice(ColumnRole::kReference)));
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
    if (line_number_ == layout_.header_line) return use_header(layout_.columns, line);
    if (without_padding(line).empty()) return count(empty_);
    if (is_decoration(line) || line == header_) return {};
    const Result<std::vector<Cell>> cells = columns_.split(line);
    // A nightly check should not pay for advice on each of its lines.
    if (advice_ && cells && (is_import_ || rows_ < ListAdvice::kSampleRows)) advice_->add(*cells);
    if (layout_.kind == ListLayout::Kind::kUnknown) return {};
    const std::optional<ListRow> row = cells ? columns_.pick(*cells) : std::nullopt;
    if (is_comment(line) && !(row && options_.describes_export())) {
      if (!row || (columns_.size() == 2 && !is_number(row->number))) return {};
      return Error{"this may be a comment or a document: delete the line, or write # as \\x23"};
    }
    if (line_number_ > layout_.header_line && (!row || !has_digit(row->number.text))) {
      if (const auto named = ListColumns::of_header(line, options_))
        return use_header(*named, line);
    }
    if (!cells) return cells.error();
    if (std::ranges::all_of(*cells, &Cell::is_blank)) return count(empty_);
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
        has_digit(number) || (!number.empty() && !is_missing(number) && !is_export());
    if (is_at_top() && has_number && !has_digit(number)) return skip_other_header(line);
    if (!has_number && !number.empty() && !is_missing(number))
      skipped_.add(at_line(in_quotes(number) + " is not a number"));
    return read_row(*row, has_number);
  }

  /// A customer may be called Total, and a line of sums may have a count in place of the number.
  bool is_sum(const std::vector<Cell>& cells, const std::optional<ListRow>& row) const {
    if (header_.empty() || columns_.is_register() || rules_.is_for_all) return false;
    if (row && row->date && has_digit(row->date->text)) return false;
    if (!begins_with_sum(cells)) return false;
    if (!row) return cells.size() < columns_.size();
    if (!has_digit(row->number.text)) return row->state.is_blank();
    if (begins_with_sum({row->number})) return true;
    return is_export() && is_digits(content_of(row->number)) && row->state.is_blank() &&
           (row->date || std::ranges::any_of(cells, &Cell::is_blank));
  }

  bool is_title(std::string_view line, const std::vector<Cell>& cells,
                const std::optional<ListRow>& row) const {
    const auto is_one_cell = [&cells] {
      return std::ranges::count_if(cells, std::not_fn(&Cell::is_blank)) == 1;
    };
    if (is_at_top()) {
      if (row && is_number(row->number)) return false;
      if (line_number_ < layout_.header_line) return true;
      if (layout_.kind != ListLayout::Kind::kNamed) return !row && !has_digit(line);
      return is_one_cell() || !has_digit(line);
    }
    // Reports have headings between their lines, and a footer. But in a list for `resume`, such a
    // line may be the error that cut the export short.
    if (!is_export() || rules_.use == ListUse::kResume || columns_.size() == 1 ||
        cells.front().is_blank())
      return false;
    const std::string_view text = content_of(cells.front());
    if (!is_one_cell() || text.find_first_of(";|\t") != std::string_view::npos ||
        is_number(cells.front()))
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
    if (has_number && merges_items() && continues_document(row)) return count(repeated_);
    const Result<std::optional<series::State>> state = state_in(row, options_);
    if (!state && has_number) return state.error();
    if (!has_number && !(state && *state == series::State::kVoid && !row.reference.is_blank()))
      return count(unnumbered_);
    const Result<OneSeries*> one = series_of(row);
    if (!one) return one.error();
    is_aligned_ = row.is_padded && columns_.is_drawn();
    list_.has_states = list_.has_states && columns_.has(ColumnRole::kState);
    list_.is_register = list_.is_register && columns_.is_register();
    ++rows_;
    if (*one == nullptr) return {};
    return *state ? add(row, **state, has_number, **one) : read_draft(row, **one);
  }

  /// The lines of further items may repeat the number, and leave the other cells empty.
  bool continues_document(const ListRow& row) {
    const auto repeats = [](const std::optional<Cell>& cell, const std::optional<Cell>& above) {
      return !cell || cell->is_blank() || (above && cell->text == above->text);
    };
    if (row.number.text == above_.number.text && row.series.text == above_.series.text &&
        row.period.text == above_.period.text && repeats(row.reference, above_.reference) &&
        repeats(row.state, above_.state) && repeats(row.date, above_.date) &&
        repeats(row.fingerprint, above_.fingerprint))
      return true;
    above_ = row;
    return false;
  }

  /// Returns null if the line belongs to another series.
  Result<OneSeries*> series_of(const ListRow& row) {
    if (!columns_.has(ColumnRole::kSeries) && !rules_.is_for_all) return &series_.begin()->second;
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

  Status read_draft(const ListRow& row, OneSeries& one) {
    if (!one.numbers.is_number(content_of(row.number), period_of(row))) return count(unnumbered_);
    // Many billing programs number their drafts. Such a number is used, and must not come again.
    if (options_.describes_export()) return add(row, series::State::kIssued, true, one);
    return Error{"this draft has the number " + in_quotes(content_of(row.number)) +
                 ": if ticketd issued it, write the state issued. Otherwise leave the number out"};
  }

  Status add(const ListRow& row, series::State state, bool has_number, OneSeries& one) {
    std::optional<Listed> listed;
    if (has_number) {
      const std::string number = text_in(row.number, columns_.is_register());
      Result<Listed> read = one.numbers.read(number, period_of(row));
      if (columns_.is_plain() &&
          (!read ? is_number(row.reference) : read->is_bare && is_swapped(row, one))) {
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
    if (reference->empty() && !listed) return count(unnumbered_);
    if (listed) {
      listed->reference = *reference;
      add_numbered(row, state, *listed, one);
    } else {
      one.list.unnumbered_voids.insert(*reference);
    }
    if (state == series::State::kVoid) {
      one.list.reasons.emplace(listed ? listed->name(one.numbering) : *reference,
                               reason_in(row, columns_.is_register(), changed_reasons_));
    }
    return {};
  }

  /// Returns true if a pair without titles has a printed number first, and bare digits second.
  bool is_swapped(const ListRow& row, const OneSeries& one) const {
    const std::string_view first = content_of(row.reference);
    return layout_.kind == ListLayout::Kind::kPairs &&
           (!is_digits(first) || first.starts_with('0')) && one.numbers.is_text(first);
  }

  void add_numbered(const ListRow& row, series::State state, Listed& listed, OneSeries& one) {
    listed.line = line_number_;
    listed.state = state;
    if (listed.reference.empty() && listed.is_document() && columns_.has(ColumnRole::kReference))
      ++unnamed_;
    if (state == series::State::kIssued && options_.describes_export() && !row.state.is_blank() &&
        issued_words_.size() <= kStateWordsMax)
      issued_words_.insert(as_utf8(content_of(row.state)));
    if (const Status read = read_details(row, columns_, dates_, listed); !read)
      reject_details(one, at_line(read.error().message));
    one.list.documents.add(listed);
  }

  void reject_details(OneSeries& one, const std::string& why) {
    (is_import_ || !options_.titles.empty() ? errors_ : one.bad_details).add(why);
  }

  // --- The end -----------------------------------------------------------------------------------

  Status finish() {
    const std::vector<DateOrder> orders = dates_.orders();
    for (auto& [name, one] : series_) {
      if (orders.size() > 1)
        reject_details(one,
                       "the dates can be read in several orders: add --date-order, or write them "
                       "as YYYY-MM-DD");
      if (!one.bad_details.empty()) one.list.bad_details = Error{one.bad_details.text()};
      one.list.documents.set_date_order(orders.front());
      one.list.documents.sort();
      if (merges_items()) repeated_ += one.list.documents.remove_repetitions();
    }
    if (!errors_.empty()) return Error{errors_.text()};
    if (rows_ == 0 && header_.empty()) {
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
          "the list has series that are not declared: " + series::some_names(list_.other_series) +
          ". Correct the names, or declare each with " +
          series::command_for("create", "NAME", "", " --format FORMAT")};
    }
    return is_import_ ? judge_import(list_.series.begin()->second) : Status();
  }

  Status judge_import(const SeriesList& list) {
    if (list.documents.empty() && list.unnumbered_voids.empty()) {
      return Error{"the list has no document to import" +
                   (list_.other_series.empty() ? ""
                                               : ": its column series has only " +
                                                     series::some_names(list_.other_series))};
    }
    if (advice_ && !columns_.is_register()) list_.doubt = advice_->overlooked_voids(columns_);
    if (unnamed_ > 0 && options_.titles.empty() && !columns_.uses_all()) {
      list_.doubt = "The column reference has empty cells, so it may hold notes instead of ids.";
    }
    return {};
  }

  void describe() {
    std::vector<std::string>& notes = list_.warnings;
    if (is_verbose_ && layout_.kind == ListLayout::Kind::kPairs)
      notes.push_back(columns_.description().front());
    if (is_verbose_ && !dates_.empty() && dates_.orders().size() == 1)
      notes.push_back("the date " + dates_.example(dates_.orders().front()));
    if (!issued_words_.empty())
      notes.push_back("states that count as issued: " + series::some_names(issued_words_));
    if (!skipped_.empty()) notes.push_back(skipped_.text());
    if (!list_.other_series.empty())
      notes.push_back("skipped other series: " + series::some_names(list_.other_series));
    const std::pair<const char*, std::size_t> counts[] = {
        {"skipped empty lines: ", is_verbose_ ? empty_ : 0},
        {"skipped lines without a number: ", unnumbered_},
        {"skipped lines that repeat a document: ", repeated_},
        {"numbers without a reference: ", unnamed_},
        {"reasons that were cut to 255 bytes, or read as Latin-1: ",
         rules_.use == ListUse::kCheck ? 0 : changed_reasons_}};
    for (const auto& [what, lines] : counts) {
      if (lines > 0) notes.push_back(what + std::to_string(lines));
    }
  }

  // --- Helpers -----------------------------------------------------------------------------------

  bool is_export() const {
    return options_.describes_export() || !columns_.has(ColumnRole::kReference);
  }
  /// In an application's own list, a repeated line may be a copy of a document, which is a fault.
  bool merges_items() const { return is_import_ || is_export(); }
  static Status count(std::size_t& lines) {
    ++lines;
    return {};
  }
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
    skipped_.add(at_line("skipped the " + what + " " + in_quotes(as_utf8(without_padding(line)))));
    return {};
  }

  ListText text_;
  const ListRules& rules_;
  const ListOptions& options_ = rules_.options;
  const bool is_import_ = rules_.use == ListUse::kImport;
  const bool is_verbose_ = rules_.use != ListUse::kCheck || options_.describes_export();
  DocumentList list_;
  /// The keys point into rules_.
  std::map<std::string_view, OneSeries> series_;
  ListColumns columns_{","};
  std::string header_;
  ListLayout layout_;
  std::optional<ListAdvice> advice_;
  DateColumn dates_{options_.date_order};
  /// The first line of the last document.
  ListRow above_;
  SomeMessages errors_, skipped_;
  std::set<std::string> issued_words_;
  /// True if the last row is part of a drawn table, which may wrap a long cell into the next line.
  bool is_aligned_ = false;
  std::size_t line_number_ = 0;
  /// Number of lines with a document, without a number, and without a reference.
  std::size_t rows_ = 0;
  std::size_t unnumbered_ = 0;
  std::size_t unnamed_ = 0;
  std::size_t empty_ = 0, repeated_ = 0, changed_reasons_ = 0;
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
