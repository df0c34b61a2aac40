// What the columns of an export contain, and which roles they may have. These guesses lead to
// advice, questions and refusals. They never decide what a cell means.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cli/lists/table/columns.h"
#include "cli/lists/table/dates.h"

namespace ticketd::cli {

struct ColumnProfile {
  /// Counts the lines with a value, and the issued documents among them.
  struct Uses {
    std::size_t all = 0, issued = 0;
  };

  std::string title;
  /// The result of words_of_title().
  std::string words;
  std::optional<ColumnRole> named_as{};
  std::string example{};
  /// The hashes of the sampled cells. 0 stands for an empty one.
  std::vector<std::size_t> hashes{};
  /// Counts of the sampled cells that have a digit.
  std::size_t with_digits = 0, in_format = 0, counters = 0, dates = 0;
  /// True if some of them fit the format, and are more than digits.
  bool has_texts = false;
  DateColumn order{};
  bool has_date_for_issued = false;
  /// True if an issued document has the cell "Voided", however many different cells there are.
  bool has_voided_for_issued = false;
  /// The first different cells.
  std::map<std::string, Uses, std::less<>> values{};

  bool is_mostly(std::size_t count) const { return count > 0 && 2 * count >= with_digits; }
  /// Returns true if a few words recur, such as states or types of documents.
  bool has_categories() const;
  bool has_state_title() const;
  /// Returns the values that seem to say one of the `stems`.
  std::vector<std::string> values_that_say(std::string_view stems) const;
};

/// Call add() with the lines below a header. Its memory does not grow with the list.
class ListProfile {
 public:
  /// Number of lines that are searched for numbers and references.
  static constexpr std::size_t kSampleRows = 500;
  enum class Fit : std::uint8_t { kNone, kDigits, kFormat };
  using NumberTest = std::function<Fit(std::string_view cell)>;
  using Columns = std::vector<const ColumnProfile*>;

  /// `options` must outlive this object. If `has_takes`, ticketd may have numbered the documents,
  /// so that they have references.
  ListProfile(ListColumns header, const ListOptions& options, NumberTest fit, bool has_takes);

  void add(const std::vector<Cell>& cells, bool is_issued, const DateTest& is_allowed = {});

  const ListColumns& header() const { return header_; }
  const ListOptions& options() const { return options_; }
  const std::vector<ColumnProfile>& columns() const { return columns_; }
  /// Returns the column that has this role in the header, or null.
  const ColumnProfile* used_as(ColumnRole role) const;
  /// Returns true if a line had this one of the words of --void as its state.
  bool has_state(const std::string& word) const { return found_voids_.contains(word); }
  /// Returns the column that the user has named for this role, or else all that fit it best.
  Columns candidates(ColumnRole role) const;
  /// Returns all columns whose cells allow this role, for the user to choose from.
  Columns alternatives(ColumnRole role) const;
  /// Returns the only candidate, or null if the titles leave a choice.
  const ColumnProfile* choice(ColumnRole role) const;
  /// Returns the position of the column that looks most like numbers, even if it has rivals.
  std::optional<std::size_t> likeliest_numbers() const;
  /// Returns a column with several types of documents that the numbers do not tell apart, or null.
  const ColumnProfile* mixed_types() const;

 private:
  void add_cell(const Cell& written, bool is_issued, const DateTest& is_allowed,
                ColumnProfile& column) const;
  bool is_beyond_doubt(const ColumnProfile& column, ColumnRole role) const;
  int rank_as_state(const ColumnProfile& column) const;
  int rank_as_reference(const ColumnProfile& column, const ColumnProfile* numbers) const;

  ListColumns header_;
  const ListOptions& options_;
  NumberTest fit_;
  bool has_takes_;
  std::vector<ColumnProfile> columns_;
  std::set<std::string> found_voids_;
};

}  // namespace ticketd::cli
