#include "cli/lists/documents/document_reader.h"

#include <algorithm>
#include <utility>

#include "base/text/format.h"
#include "cli/lists/documents/rows.h"
#include "cli/lists/guesses/advice.h"
#include "cli/lists/guesses/questions.h"
#include "cli/lists/lines/bad_lines.h"
#include "cli/options/values.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

constexpr const char* kAllNeedsSeries =
    "--all needs a header with the names series, reference and number";

/// Classifies each line, and treats it as the table says. A RowReader gets the rows to read.
class DocumentReader {
 public:
  DocumentReader(ListText::Source source, const ListRules& rules, bool is_one_of_several,
                 DocumentList& list)
      : text_(std::move(source), rules.options.encoding),
        rules_(rules),
        is_one_of_several_(is_one_of_several),
        list_(list) {}

  Status read() {
    list_.advice.clear();
    Status done = choose_layout();
    const auto use = [this](std::string_view text) {
      return read_line(ListLine::of(text, columns_));
    };
    if (done) done = text_.read_records(columns_, layout_.header_line, notes_, use);
    if (done) done = finish();
    if (Status certain = decoder_.check_used(); !certain) {
      list_.may_be_old_export = false;
      return certain;
    }
    if (done) {
      describe();
      return {};
    }
    if (list_.may_be_old_export) list_.advice.append("\n").append(kAdviceForOldExport);
    return Error{done.error().message + decoder_.hint() + list_.advice};
  }

 private:
  // --- Headers -----------------------------------------------------------------------------------

  Status choose_layout() {
    const Result<std::string_view> beginning = text_.beginning();
    if (!beginning) return beginning.error();
    const auto is_number = [this](const Cell& cell) { return context_.numbers.is_number(cell); };
    if (is_one_of_several_ && has_default_titles(*beginning, options_, is_number))
      context_.options.titles.clear();
    Result<ListLayout> found = find_layout(*beginning, options_, is_number);
    if (!found) return found.error();
    layout_ = *std::move(found);
    columns_ = layout_.columns;
    context_.awaits_header = layout_.kind == ListLayout::Kind::kNamed;
    if (rules_.is_for_all && !context_.awaits_header) return Error{kAllNeedsSeries};
    return layout_.header_line > 0 ? select_by(columns_) : Status();
  }

  /// Each of several joined files may have a header of its own.
  Status use_header(const ListColumns& named, std::string_view line) {
    if (!is_at_top() && columns_.begins_with_row(line)) {
      return Error{"this line has a document and a header: end each joined file with a newline"};
    }
    // A script may put this header above lines with any separator.
    if (!named.is_plain() || !is_at_top()) columns_ = named;
    context_.awaits_header = false;
    if (is_verbose_) std::ranges::copy(named.description(), std::back_inserter(list_.warnings));
    if (Status begun = begin_table(named, line); !begun) return begun;
    return rules_.is_for_all && !named.has(ColumnRole::kSeries) ? Error{kAllNeedsSeries} : Status();
  }

  Status begin_table(const ListColumns& titles, std::string_view line) {
    ask_about_columns();
    is_joined_ = !is_at_top();
    header_ = line;
    decoder_.use_titles(titles.titles(), rules_.options, notes_.line_number);
    rows_.begin_header();
    const auto fit = [this](std::string_view cell) {
      if (!rules_.is_for_all && context_.numbers.is_text(cell)) return ListProfile::Fit::kFormat;
      if (cell.ends_with(".0")) cell.remove_suffix(2);
      return is_digits(cell) ? ListProfile::Fit::kDigits : ListProfile::Fit::kNone;
    };
    profile_.reset();
    if (!titles.is_register())
      profile_.emplace(titles, options_, fit, !is_import_ && titles.size() > 2);
    return select_by(titles);
  }

  /// Among several tables, one that has nothing but documents needs no selection.
  Status select_by(const ListColumns& titles) {
    Status known = context_.selection.use_header(titles);
    if (known || !(is_one_of_several_ || is_joined_) || !titles.uses_all()) return known;
    list_.warnings.push_back("Warning: all lines are read. " + known.error().message);
    return {};
  }

  /// Two columns with unknown titles are a reference and a number, unless they look otherwise. An
  /// import has no register to contradict a mistake, so there they must clearly look like that.
  bool has_unclear_pair() const {
    if (layout_.kind != ListLayout::Kind::kPairs || !profile_ || is_joined_ || rows_.count() == 0)
      return false;
    const std::optional<std::size_t> numbers = profile_->likeliest_numbers();
    const bool has_references = profile_->choice(ColumnRole::kReference) != nullptr;
    if (numbers != 0U) return is_import_ && (!numbers || !has_references);
    // A check changes nothing, so one title is not enough to stop it.
    return rules_.use != ListUse::kCheck || has_references || !notes_.errors.empty();
  }

  Error ask_for_columns() {
    // The advice must not suggest a command that then asks for the encoding.
    for (const ColumnRole role : all_roles()) {
      const ColumnProfile* column = profile_ ? profile_->choice(role) : nullptr;
      if (column == nullptr) continue;
      decoder_.use(column->title, layout_.header_line);
      if (role == ColumnRole::kReason) continue;
      for (const auto& [value, uses] : column->values) decoder_.use(value, 0);
    }
    for (const auto& [role, title] : options_.titles) {
      if (!is_among(title, columns_.titles()))
        return Error{formatted("no single column has the title {}.", in_quotes(title))};
    }
    return Error{
        formatted("name the columns of this list with --column. The series has the format {}.",
                  rules_.numberings.begin()->second.definition().format)};
  }

  // --- Lines -------------------------------------------------------------------------------------

  Status read_line(const ListLine& line) {
    using enum LineKind;
    if (notes_.line_number == layout_.header_line) return use_header(layout_.columns, line.text);
    context_.is_at_top = is_at_top();
    context_.is_above_own_header = notes_.line_number < layout_.header_line;
    const auto [kind, if_skipped, hidden_number] = classify(line, context_);
    observe(line, kind);
    if (layout_.kind == ListLayout::Kind::kUnknown) return {};
    if (line.row && !is_ascii(line.text)) use_cells(line, kind);
    const LineKind decisive = decisive_kind(kind, if_skipped, options_.is_strict);
    const Treatment treatment = treatment_of(decisive, options_.is_strict);
    if (treatment != treatment_of(decisive_kind(kind, if_skipped, false), false))
      list_.may_be_old_export = true;
    if (treatment == Treatment::kFail) return refusal_of(line, decisive, context_);
    if (is_import_ && !hidden_number.empty()) rows_.expect(hidden_number);
    if (treatment != Treatment::kRead) return skip(line, kind, treatment);
    if (kind == kHeader)
      return use_header(ListColumns::of_further_header(line.text, options_).value(), line.text);
    if (!line.row) return refusal_of(line, kind, context_);
    return rows_.read(*line.row, kind != kUnnumbered);
  }

  /// Tells the decoder which cells of a row affect the result.
  void use_cells(const ListLine& line, LineKind kind) {
    using enum LineKind;
    constexpr LineKind kTexts[] = {kDecoration, kComment, kHeader, kUnknownHeader,
                                   kTitle,      kSum,     kHeading};
    if (std::ranges::contains(kTexts, kind)) return;
    const ListRow& row = *line.row;
    const auto use = [this](const Cell& cell) { decoder_.use(cell.text, notes_.line_number); };
    for (const std::size_t column : context_.selection.columns()) {
      if (column < line.cells->size()) use((*line.cells)[column]);
    }
    if (has_digit(row.number.text)) use(row.number);
    if (kind == kUnselected) return;
    use(row.state);
    const auto state = state_in(row, options_);
    const bool is_void = state && *state == series::State::kVoid;
    if (!has_digit(row.number.text) && !is_void) return;
    for (const Cell& cell : {row.reference, row.series, row.period, row.date.value_or(Cell{}),
                             row.fingerprint.value_or(Cell{})})
      use(cell);
    if (is_void && rules_.use != ListUse::kCheck) use(row.reason);
  }

  LineKind decisive_kind(LineKind kind, std::optional<LineKind> if_skipped, bool is_strict) const {
    return treatment_of(kind, is_strict) == Treatment::kRead ? kind : if_skipped.value_or(kind);
  }

  Treatment treatment_of(LineKind kind, bool is_strict) const {
    const Treatments& row = treatments_of(kind);
    // `check` would report a sum as a difference, but `resume` would record it for good.
    if (is_strict && kind == LineKind::kCount && rules_.use != ListUse::kCheck)
      return Treatment::kFail;
    if (is_strict) return row.strict;
    return is_import_ ? row.import : rules_.use == ListUse::kCheck ? row.check : row.resume;
  }

  /// Remembers what the lines below, the advice and the questions need to know.
  void observe(const ListLine& line, LineKind kind) {
    using enum LineKind;
    if (kind == kEmpty) ++notes_.empty;
    if (kind == kEmpty || kind == kDecoration || kind == kComment || kind == kHeader) return;
    has_lines_below_header_ = !header_.empty();
    context_.follows_title = kind == kTitle;
    if (kind == kEntry || kind == kSum || kind == kCount) has_entry_after_sum_ = kind == kEntry;
    if (line.row && (kind == kEntry || kind == kAboveHeader || kind == kOtherFormat))
      context_.above = *line.row;
    if (!line.cells || header_.empty()) return;
    if (line.row) context_.selection.count(*line.cells);
    // A nightly check should not pay for advice on each of its lines.
    if (!profile_ || kind == kUnselected ||
        (rows_.count() >= ListProfile::kSampleRows && !asks_about_columns()))
      return;
    const auto is_issued = [this](const ListRow& row) {
      const auto state = state_in(row, options_);
      return state && *state != series::State::kVoid;
    };
    const auto is_allowed = [this, &line](series::Date date) {
      return context_.numbers.allows_date(likely_row(line), date);
    };
    profile_->add(*line.cells, kind == kEntry && is_issued(*line.row), is_allowed);
  }

  /// Until the columns are named, the advice takes the first printed number as the line's own.
  ListRow likely_row(const ListLine& line) const {
    if (line.row && layout_.kind == ListLayout::Kind::kNamed) return *line.row;
    const auto number = std::ranges::find_if(*line.cells, [this](const Cell& cell) {
      return context_.numbers.is_text(content_of(cell));
    });
    return {.reference = {}, .number = number == line.cells->end() ? Cell{} : *number};
  }

  Status skip(const ListLine& line, LineKind kind, Treatment treatment) {
    using enum LineKind;
    if (kind == kUnselected || (treatment == Treatment::kDoubt && kind != kItem))
      list_.may_lack_documents = true;
    if (kind == kCopy || kind == kItem) {
      rows_.merge(treatment);
    } else if (treatment == Treatment::kDoubt) {
      rows_.doubt({.kind = kind == kOtherFormat ? "other-format" : "not-a-row",
                   .line = notes_.line_number,
                   .text = note_on_skipping(line, kind, context_)});
    } else if (treatment == Treatment::kNote) {
      notes_.skipped.add(notes_.at_line(note_on_skipping(line, kind, context_)));
    }
    if (kind == kUnknownHeader)
      return begin_table(ListColumns::with_titles(line.text, columns_.separator()).value(),
                         line.text);
    if (!line.row) return {};
    if (kind == kOtherFormat) {
      rows_.count_row(*line.row);
      notes_.has_other_formats = true;
    }
    if (kind == kUnselected && is_import_ && !is_unselected_sum(line, context_))
      rows_.leave_out(*line.row);
    // The series would issue such a number again.
    if (kind == kUnselected && rules_.use == ListUse::kResume &&
        context_.numbers.has_number(*line.row))
      notes_.doubts.add(notes_.at_line(note_on_skipping(line, kind, context_)));
    // The line may be a void that never had a number.
    return kind == kPlaceholder ? rows_.read(*line.row, false) : Status();
  }

  // --- The end -----------------------------------------------------------------------------------

  Status finish() {
    if (Status selected = header_.empty() ? select_by(columns_) : context_.selection.check();
        !selected)
      return selected;
    if (notes_.has_other_formats && !columns_.uses_all()) list_.advice = kAdviceForMixedSeries;
    if (profile_ && !is_joined_ && !rules_.is_for_all) list_.advice += advice_on_columns(*profile_);
    if (layout_.kind == ListLayout::Kind::kUnknown || has_unclear_pair()) return ask_for_columns();
    rows_.finish(treatment_of(context_.kind_of_repetition(), options_.is_strict));
    if (!notes_.errors.empty()) return Error{notes_.errors.text()};
    if (Status complete = check_complete(); !complete) return complete;
    if (is_import_) {
      const SeriesList& list = list_.series.begin()->second;
      if (list.documents.empty() && list.unnumbered_voids.empty()) return judge_empty_import();
    }
    ask_about_columns();
    ask_about_lines();
    // One copy of the advice serves all questions.
    if (is_import_ && !list_.questions.empty()) list_.questions.front().text += list_.advice;
    return {};
  }

  Status check_complete() {
    if (rows_.count() == 0 && header_.empty()) {
      return Error{
          "the list has no line with a reference and a number: check the command that wrote it. "
          "If there are no documents, give a list with only the header reference,number"};
    }
    if (!text_.ends_with_newline()) {
      if (rules_.use == ListUse::kResume || (is_import_ && options_.titles.empty())) {
        return Error{
            "the last line does not end with a newline, so the list may be truncated. If it is "
            "complete, add the newline"};
      }
      // Many billing programs end their exports like this. A final sum shows that nothing is lost.
      if (has_entry_after_sum_) {
        ask("list-ends-early",
            "The last line does not end with a newline, so the list may be truncated.");
      }
    }
    return {};
  }

  /// A loop over series must get past one that has no documents. But if lines that may be its own
  /// were all skipped, the columns are probably misread.
  Status judge_empty_import() {
    const std::string empty = "the list has no document to import";
    const std::set<std::string>& others = list_.other_series;
    if (!notes_.doubts.empty()) return Error{empty + ":\n  " + notes_.doubts.text()};
    if (!rules_.all_series_exist(others))
      return Error{
          formatted("{}: its column series has only {}", empty, series::some_names(others))};
    if (has_lines_below_header_ && others.empty()) return Error{empty};
    list_.warnings.push_back("Warning: " + empty);
    return {};
  }

  /// Requires a profile.
  bool asks_about_columns() const {
    return is_import_ ||
           (rules_.use == ListUse::kResume && !profile_->header().has(ColumnRole::kReference));
  }

  void ask_about_columns() {
    if (!profile_ || !asks_about_columns()) return;
    if (!is_import_) return ask("unused-references", overlooked_references(*profile_));
    ask("unclear-columns", overlooked_voids(*profile_));
    if (const ColumnProfile* types = profile_->mixed_types())
      list_.warnings.push_back(formatted("Warning: the lines differ in the column {}.{}",
                                         in_quotes(types->title), kAdviceForMixedSeries));
    const auto [text, is_harmless] = unmatched_voids(*profile_);
    if (is_harmless) return list_.warnings.push_back("Warning: " + text);
    ask("unmatched-option", text);
  }

  void ask_about_lines() {
    if (is_import_ && notes_.unnamed > 0 && options_.titles.empty() && !columns_.uses_all())
      ask("unclear-columns",
          "The column reference has empty cells, so it may hold notes instead of ids.");
    if (!notes_.doubts.empty())
      ask(is_import_ ? "unclear-columns" : "skipped-lines",
          "Check these lines:\n  " + notes_.doubts.text());
    ask("unmatched-option", context_.selection.unmatched());
  }

  /// Ignores an empty text. A check changes nothing, so it only warns. Each kind is one question.
  void ask(std::string_view kind, std::string text) {
    if (text.empty()) return;
    if (rules_.use == ListUse::kCheck) return list_.warnings.push_back("Warning: " + text);
    if (is_one_of_several_)
      text.insert(0, series::in_single_quotes(list_.files.back().path) + ": ");
    const auto same = std::ranges::find(list_.questions, kind, &Objection::kind);
    if (same == list_.questions.end()) return list_.questions.push_back({kind, std::move(text)});
    same->text += "\n" + text;
  }

  void describe() {
    std::vector<std::string>& notes = list_.warnings;
    if (is_verbose_ && layout_.kind == ListLayout::Kind::kPairs)
      notes.push_back(columns_.description().front());
    context_.selection.describe(notes);
    if (is_verbose_) rows_.describe();
    if (!notes_.skipped.empty()) notes.push_back(notes_.skipped.text());
    if (!notes_.merged.empty()) {
      notes.push_back("repeated numbers are read as items of one document:\n  " +
                      notes_.merged.text());
    }
    if (!list_.other_series.empty())
      notes.push_back("skipped other series: " + series::some_names(list_.other_series));
    const std::pair<const char*, std::size_t> counts[] = {
        {"skipped empty lines: ", is_verbose_ ? notes_.empty : 0},
        {"skipped lines without a number: ", notes_.unnumbered},
        {"skipped lines that repeat a document: ", notes_.repeated},
        {"numbers without a reference: ", notes_.unnamed},
        {"reasons that were cut to 255 bytes: ",
         rules_.use == ListUse::kCheck ? 0 : notes_.cut_reasons}};
    for (const auto& [what, lines] : counts) {
      if (lines > 0) notes.push_back(what + std::to_string(lines));
    }
  }

  bool is_at_top() const { return rows_.count() == 0 && header_.empty(); }

  ListText text_;
  ListDecoder& decoder_ = text_.decoder();
  const ListRules& rules_;
  const bool is_one_of_several_;
  DocumentList& list_;
  LineContext context_{rules_.options, ListNumbers(rules_)};
  const ListOptions& options_ = context_.options;
  ListColumns& columns_ = context_.columns;
  std::string& header_ = context_.header;
  const bool is_import_ = rules_.use == ListUse::kImport;
  const bool is_verbose_ = rules_.use != ListUse::kCheck || options_.describes_export();
  /// True if the current table follows another one in the same file.
  bool is_joined_ = false;
  bool has_lines_below_header_ = false;
  /// True if the list has an entry that no sum follows.
  bool has_entry_after_sum_ = false;
  ListLayout layout_;
  /// Describes the current table, unless that has no header or is a register.
  std::optional<ListProfile> profile_;
  ListNotes notes_;
  RowReader rows_{rules_, layout_, context_, list_, notes_};
};

}  // namespace

Status add_documents(ListText::Source source, const ListRules& rules, bool is_one_of_several,
                     DocumentList& list) {
  return DocumentReader(std::move(source), rules, is_one_of_several, list).read();
}

}  // namespace ticketd::cli
