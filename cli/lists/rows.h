// Turns the rows of a list into the documents of each series.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "cli/lists/cells.h"
#include "cli/lists/document_list.h"
#include "cli/lists/layout.h"
#include "cli/lists/line_kind.h"
#include "cli/lists/notes.h"

namespace ticketd::cli {

/// Fills a DocumentList. Call read() with each row, and then finish().
class RowReader {
 public:
  /// All arguments must outlive this object. The caller updates `context` at each header.
  RowReader(const ListRules& rules, const ListLayout& layout, const LineContext& context,
            DocumentList& list, ListNotes& notes);

  Status read(const ListRow& row, bool has_number);
  /// Counts a row with a document, without reading it.
  void count_row(const ListRow& row);
  /// Decides what the dates mean, and sorts the documents.
  void finish(bool merges);
  /// Adds warnings that say how dates and states were understood.
  void describe();

  /// Number of rows with a document so far.
  std::size_t count() const { return count_; }

 private:
  struct OneSeries {
    SeriesList& list;
    const series::Numbering& numbering;
    NumberReader numbers;
    SomeMessages bad_details{};
  };

  Result<OneSeries*> series_of(const ListRow& row);
  Status read_draft(const ListRow& row, OneSeries& one);
  Status add(const ListRow& row, series::State state, bool has_number, OneSeries& one);
  bool is_swapped(const ListRow& row, const OneSeries& one) const;
  void add_numbered(const ListRow& row, series::State state, Listed& listed, OneSeries& one);
  void reject_details(OneSeries& one, const std::string& why);
  std::string_view period_of(const ListRow& row) const { return context_.numbers.period_of(row); }

  const ListRules& rules_;
  const ListOptions& options_ = rules_.options;
  const bool is_import_ = rules_.use == ListUse::kImport;
  const ListLayout& layout_;
  const LineContext& context_;
  const ListColumns& columns_ = context_.columns;
  DocumentList& list_;
  ListNotes& notes_;
  /// The keys point into rules_.
  std::map<std::string_view, OneSeries> series_;
  DateColumn dates_{options_.date_order};
  std::set<std::string> issued_words_;
  /// True if the last row is part of a drawn table, which may wrap a long cell into the next line.
  bool is_aligned_ = false;
  std::size_t count_ = 0;
};

}  // namespace ticketd::cli
