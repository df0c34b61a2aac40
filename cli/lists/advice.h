// Shows the columns of an export, and suggests the command that reads it. The guesses in here only
// reach messages, and never decide what a cell means.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/lists/columns.h"
#include "cli/lists/dates.h"

namespace ticketd::cli {

/// Maximum number of different states that are remembered, and shown.
inline constexpr std::size_t kStateWordsMax = 20;

/// Call add() with the lines below a header. Its memory does not grow with the list.
class ListAdvice {
 public:
  /// Number of lines that are searched for numbers and references.
  static constexpr std::size_t kSampleRows = 500;
  enum class Fit : std::uint8_t { kNone, kDigits, kFormat };
  using NumberTest = std::function<Fit(std::string_view cell)>;

  /// `options` must outlive this object.
  ListAdvice(const ListColumns& header, const ListOptions& options, NumberTest fit);

  void add(const std::vector<Cell>& cells);
  /// Returns the column that the user has named for this role, or else the most likely one.
  std::optional<std::size_t> choice(ColumnRole role) const;
  /// Returns a sentence if some documents look canceled, but `header` reads them as issued.
  std::string overlooked_voids(const ListColumns& header) const;
  /// Returns the columns and the command, on lines that each begin with a newline. Returns nothing
  /// if that is the user's own command.
  std::string text() const;

 private:
  struct Column {
    std::string title;
    /// The title's words in lower case, each between spaces.
    std::string words;
    std::optional<ColumnRole> named_as{};
    std::string example{};
    /// The hashes of the sampled cells. 0 stands for an empty one.
    std::vector<std::size_t> hashes{};
    /// Counts of the sampled cells that have a digit.
    std::size_t with_digits = 0, in_format = 0, counters = 0, dates = 0;
    DateColumn order{};
    /// The first different cells, with their counts.
    std::map<std::string, std::size_t, std::less<>> values{};

    bool is_mostly(std::size_t count) const { return count > 0 && 2 * count >= with_digits; }
    /// Returns true if the cells fit the format, and are more than digits.
    bool has_texts() const;
    /// Returns true if a few words recur, such as states or types of documents.
    bool has_categories() const;
  };

  int score(ColumnRole role, const Column& column) const;
  bool is_sparse(const Column& column) const;
  bool identifies_documents(const Column& column) const;
  /// Returns the values that seem to say one of the `stems`, and that the user has not named.
  std::vector<std::string> new_words(const Column& column, std::string_view stems) const;
  ListOptions suggestion() const;
  std::string table() const;

  const ListOptions& options_;
  NumberTest fit_;
  /// The options that would read the list in the same way as now.
  ListOptions current_;
  std::vector<Column> columns_;
};

}  // namespace ticketd::cli
