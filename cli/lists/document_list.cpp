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
#include "cli/lists/treatment.h"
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
    if (Status chosen = choose_layout(); !chosen) return chosen;
    const auto use = [this](std::string_view text) {
      return read_line(ListLine::of(text, columns_));
    };
    if (Status all = text_.read_records(columns_, layout_.header_line, notes_, use); !all)
      return all;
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
    const Result<std::string_view> beginning = text_.beginning();
    if (!beginning) return beginning.error();
    Result<ListLayout> found = find_layout(*beginning, options_, [this](const Cell& cell) {
      return context_.numbers.is_number(cell);
    });
    if (!found) return found.error();
    layout_ = *std::move(found);
    columns_ = layout_.columns;
    context_.awaits_header = layout_.kind == ListLayout::Kind::kNamed;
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
      if (context_.numbers.is_text(cell)) return ListAdvice::Fit::kFormat;
      if (cell.ends_with(".0")) cell.remove_suffix(2);
      return is_digits(cell) ? ListAdvice::Fit::kDigits : ListAdvice::Fit::kNone;
    });
  }

  void use_unknown_header(std::string_view line) {
    if (const auto titles = ListColumns::with_titles(line, columns_.separator()))
      begin_advice(*titles);
    header_ = line;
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

  Status read_line(const ListLine& line) {
    using enum LineKind;
    if (notes_.line_number == layout_.header_line) return use_header(layout_.columns, line.text);
    context_.is_at_top = is_at_top();
    context_.is_above_own_header = notes_.line_number < layout_.header_line;
    const LineKind kind = classify(line, context_);
    // A nightly check should not pay for advice on each of its lines.
    if (advice_ && line.cells && kind != kDecoration &&
        (is_import_ || rows_.count() < ListAdvice::kSampleRows))
      advice_->add(*line.cells);
    if (layout_.kind == ListLayout::Kind::kUnknown) return {};
    if (kind > kHeader) has_lines_below_header_ = !header_.empty();
    if (kind == kEntry || kind == kOtherFormat) context_.above = *line.row;
    if (treatment_of(kind) == Treatment::kFail) return refusal(line, kind);
    if (treatment_of(kind) != Treatment::kRead) return skip(line, kind);
    if (kind == kHeader) return use_header(*ListColumns::of_header(line.text, options_), line.text);
    if (!line.row) return refusal(line, kind);
    if (kind == kHeading && !has_digit(line.row->number.text)) return skip(line, kPlaceholder);
    return rows_.read(*line.row, kind != kUnnumbered);
  }

  Treatment treatment_of(LineKind kind) const {
    const Treatments& row = treatments_of(kind);
    return is_import_ ? row.import : rules_.use == ListUse::kCheck ? row.check : row.resume;
  }

  Status skip(const ListLine& line, LineKind kind) {
    using enum LineKind;
    if (kind == kEmpty) ++notes_.empty;
    if (kind == kCopy || kind == kItem) ++notes_.repeated;
    if (treatment_of(kind) == Treatment::kDrop) return {};
    SomeMessages& said = treatment_of(kind) == Treatment::kDoubt ? notes_.doubts : notes_.skipped;
    const std::string_view number = line.row ? content_of(line.row->number) : "";
    if (kind == kPlaceholder) {
      if (!number.empty() && !is_missing(number))
        said.add(notes_.at_line(in_quotes(number) + " is not a number"));
      return rows_.read(*line.row, false);
    }
    if (kind == kOtherFormat) {
      rows_.count_row(*line.row);
      said.add(notes_.at_line(in_quotes(number) +
                              " is skipped, because it does not begin like the format " +
                              context_.numbers.of(*line.row)->format()));
      return {};
    }
    if (kind == kUnknownHeader) use_unknown_header(line.text);
    said.add(notes_.at_line("skipped the " + std::string(treatments_of(kind).name) + " " +
                            in_quotes(as_utf8(without_padding(line.text)))));
    return {};
  }

  Error refusal(const ListLine& line, LineKind kind) const {
    if (!line.cells) return line.cells.error();
    if (!line.row) return wrong_columns(line.text, line.cells->size());
    if (kind == LineKind::kCommentedRow)
      return Error{"this may be a comment or a document: delete the line, or write # as \\x23"};
    return Error{
        "a quoted cell continues on lines that look like documents: export the list as CSV, "
        "which escapes quotes"};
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
    rows_.finish(treatment_of(context_.kind_of_repetition()) != Treatment::kRead);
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

  ListText text_;
  const ListRules& rules_;
  const ListOptions& options_ = rules_.options;
  const bool is_import_ = rules_.use == ListUse::kImport;
  const bool is_verbose_ = rules_.use != ListUse::kCheck || options_.describes_export();
  DocumentList& list_;
  LineContext context_{options_, ListNumbers(rules_)};
  ListColumns& columns_ = context_.columns;
  std::string& header_ = context_.header;
  bool has_lines_below_header_ = false;
  ListLayout layout_;
  std::optional<ListAdvice> advice_;
  ListNotes notes_;
  RowReader rows_{rules_, layout_, context_, list_, notes_};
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
  DocumentList list;
  list.files.emplace_back();
  if (Status read = DocumentReader(ListText::source_of(saved), rules, list).read(); !read)
    return read.error();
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
