// Turns the rows of a list into the documents of each series.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "cli/lists/document_list.h"
#include "cli/lists/lines/notes.h"
#include "cli/lists/lines/treatment.h"
#include "cli/lists/table/cells.h"
#include "cli/lists/table/layout.h"

namespace ticketd::cli {

/// Fills a DocumentList. Call read() with each row, and then finish().
class RowReader {
 public:
  /// All arguments must outlive this object. The caller updates `context` at each header.
  RowReader(const ListRules& rules, const ListLayout& layout, const LineContext& context,
            DocumentList& list, ListNotes& notes);

  void begin_header() { exact_ = {}; }
  Status read(const ListRow& row, bool has_number);
  /// Counts a row with a document, without reading it.
  void count_row(const ListRow& row);
  /// Skips a line that repeats the last row.
  void merge(Treatment treatment);
  /// Reports a line whose treatment is kDoubt.
  void doubt(SkippedLine line);
  /// For an import: finish() doubts the current line, unless a row has this printed number too.
  void expect(std::string_view number);
  /// For an import: remembers the number of a row that --where leaves out, if it fits the series.
  void leave_out(const ListRow& row);
  /// Decides what the dates mean, and sorts the documents.
  void finish(Treatment of_repetitions);
  /// Adds warnings that say how dates and states were understood.
  void describe();

  /// Number of rows with a document so far.
  std::size_t count() const { return count_; }

 private:
  struct OneSeries {
    const std::string& name;
    SeriesList& list;
    const series::Numbering& numbering;
    NumberReader numbers;
    SomeMessages bad_details{};
  };

  Result<OneSeries*> series_of(const ListRow& row);
  Status read_draft(const ListRow& row, OneSeries& one);
  Status add(const ListRow& row, series::State state, bool has_number, OneSeries& one);
  Result<Listed> read_number(const ListRow& row, OneSeries& one);
  bool is_swapped(const ListRow& row, const OneSeries& one) const;
  void add_numbered(const ListRow& row, series::State state, Listed& listed, OneSeries& one);
  void report_repetition(const OneSeries& one, const Listed& listed, std::size_t line,
                         Treatment treatment);
  void doubt_expected(const PackedList& documents);
  void reject_details(OneSeries& one, const std::string& why);
  std::string_view period_of(const ListRow& row) const { return context_.numbers.period_of(row); }

  const ListRules& rules_;
  const bool is_import_ = rules_.use == ListUse::kImport;
  const ListLayout& layout_;
  const LineContext& context_;
  const ListColumns& columns_ = context_.columns;
  const ListOptions& options_ = context_.options;
  DocumentList& list_;
  ListNotes& notes_;
  /// The keys point into rules_.
  std::map<std::string_view, OneSeries> series_;
  DateColumn dates_{options_.date_order};
  ExactNumbers exact_;
  /// The message for the period and counter of each number of expect().
  std::map<std::pair<std::string, std::uint64_t>, std::string> expected_;
  /// The document of the last row, and its series. The pointer is null if the row added none.
  Listed last_;
  const OneSeries* last_series_ = nullptr;
  std::set<std::string> issued_words_;
  /// True if the last row is part of a drawn table, which may wrap a long cell into the next line.
  bool is_aligned_ = false;
  std::size_t count_ = 0;
};

}  // namespace ticketd::cli
