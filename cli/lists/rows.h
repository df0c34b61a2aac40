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
#include "cli/lists/notes.h"

namespace ticketd::cli {

/// Fills a DocumentList. Call read() with each row, and then finish().
class RowReader {
 public:
  /// All arguments must outlive this object. The caller updates `columns` at each header.
  RowReader(const ListRules& rules, const ListLayout& layout, const ListColumns& columns,
            DocumentList& list, ListNotes& notes);

  Status read(const ListRow& row, bool has_number);
  /// Decides what the dates mean, and sorts the documents.
  void finish();
  /// Adds warnings that say how dates and states were understood.
  void describe();

  /// Number of rows with a document so far.
  std::size_t count() const { return count_; }
  /// Returns true if the list was not written for ticketd.
  bool is_export() const;
  /// Returns true if the cell is a number of the only series.
  bool is_number(const Cell& cell) const;
  /// Returns true if a format of the first series prints this text.
  bool is_text(std::string_view cell) const {
    return series_.begin()->second.numbers.is_text(cell);
  }
  bool has_valid_number(const ListRow& row) const;

 private:
  struct OneSeries {
    SeriesList& list;
    const series::Numbering& numbering;
    NumberReader numbers;
    SomeMessages bad_details{};
  };

  bool continues_document(const ListRow& row);
  Result<OneSeries*> series_of(const ListRow& row);
  bool is_of_another_kind(const ListRow& row, const OneSeries& one) const;
  Status read_draft(const ListRow& row, OneSeries& one);
  Status add(const ListRow& row, series::State state, bool has_number, OneSeries& one);
  bool is_swapped(const ListRow& row, const OneSeries& one) const;
  void add_numbered(const ListRow& row, series::State state, Listed& listed, OneSeries& one);
  void reject_details(OneSeries& one, const std::string& why);
  bool merges_items() const;
  std::string_view period_of(const ListRow& row) const;

  const ListRules& rules_;
  const ListOptions& options_ = rules_.options;
  const bool is_import_ = rules_.use == ListUse::kImport;
  const ListLayout& layout_;
  const ListColumns& columns_;
  DocumentList& list_;
  ListNotes& notes_;
  /// The keys point into rules_.
  std::map<std::string_view, OneSeries> series_;
  DateColumn dates_{options_.date_order};
  /// The first line of the last document.
  ListRow above_;
  std::set<std::string> issued_words_;
  /// True if the last row is part of a drawn table, which may wrap a long cell into the next line.
  bool is_aligned_ = false;
  std::size_t count_ = 0;
};

}  // namespace ticketd::cli
