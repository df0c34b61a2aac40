// An application's own list of its documents. It comes from a database client or a spreadsheet, in
// the forms that `import` reads. docs/invoices/lists.md describes its columns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/lists/documents/packed_list.h"
#include "services/series/numbering/numbering.h"
#include "services/series/request.h"

namespace ticketd::cli {

/// Maximum size of a list, enough for tens of millions of documents.
inline constexpr std::size_t kDocumentListBytesMax = std::size_t{2} << 30;
/// Part of the error for a number that no format of its series prints.
inline constexpr std::string_view kNotInFormat = " is not a number in the format ";
/// For a command that fails while DocumentList::may_be_old_export is set.
inline constexpr std::string_view kAdviceForOldExport =
    "If this is an old system's export with items or other lines, add --no-strict.";
inline constexpr std::string_view kDefaultReason = "void in the application's list";

/// The lines of one series.
struct SeriesList {
  /// In the order of the register. A line that the file repeats is repeated here.
  PackedList documents;
  /// The references that are void, and have no number in the list.
  std::set<std::string> unnumbered_voids;
  /// The reason of each void, by Listed::name().
  std::map<std::string, std::string> reasons;
  /// Only for `import`: the numbers that --where leaves out, by text and Listed::is_bare.
  std::map<std::pair<std::string, bool>, Listed> unselected{};
  /// Why dates or fingerprints cannot be read. A list from before these columns may
  /// have others with the same names, so this is an error only if the series uses them.
  std::optional<Error> bad_details;

  std::string reason_for(const std::string& name) const {
    return reasons.contains(name) ? reasons.at(name) : std::string(kDefaultReason);
  }
};

/// Returns true if the series of this Show has dates or fingerprints.
bool uses_details(const series::Outcome& shown);
/// Returns a sentence to append to an error with kNotInFormat.
std::string advice_for_lost_format(const std::string& name);

struct ListFile {
  std::string path{};
  /// The time at which the file was written. Unset for a pipe.
  std::optional<std::uint64_t> written_s{};
};

/// A contradiction, which rules a plan out, or a doubt, which the user can overrule.
struct Objection {
  /// A stable name for programs. docs/reference/json.md lists them.
  std::string_view kind;
  std::string text;
  /// The line of the list, if it is about one.
  std::optional<std::size_t> line{};
  /// See Listed::file.
  std::string file{};
};

/// A line that may be a document, but was skipped or merged with an earlier line.
struct SkippedLine {
  /// A stable name for programs: repeated, other-format or not-a-row.
  const char* kind = "";
  std::string file{};
  std::size_t line = 0;
  /// A message that begins with the number of the line.
  std::string text{};
  /// The document that a merged line repeats.
  std::string series{};
  std::optional<ticketd::series::Place> place{};
};

struct DocumentList {
  /// Has an element for each of ListRules::numberings.
  std::map<std::string, SeriesList, std::less<>> series;
  /// False if a part of the list has no column `state`, and so cannot say what is void.
  bool has_states = true;
  /// True if all documents come from the CSV of a register.
  bool is_register = true;
  /// The names in the column `series` that ListRules::numberings lacks.
  std::set<std::string> other_series;
  std::vector<ListFile> files;
  /// Messages about lines that the user should check, such as a skipped header.
  std::vector<std::string> warnings;
  /// Signs that the list is misread. `import` and `resume` ask before they go on.
  std::vector<Objection> questions;
  /// True if a line that may be a further document was left out.
  bool may_lack_documents = false;
  /// True if --no-strict would skip or merge a line that was read or refused.
  bool may_be_old_export = false;
  /// Only for `check --no-strict`.
  std::vector<SkippedLine> skipped;
  /// Lines to append to an error: the columns, and a better command. May be empty.
  std::string advice;
};

enum class ListUse : std::uint8_t { kCheck, kResume, kImport };

struct ListRules {
  /// The series to read, by name.
  std::map<std::string, series::Numbering, std::less<>> numberings{};
  /// If true, each line must name one of these series. Otherwise there is one, and lines that name
  /// another series are left out.
  bool is_for_all = false;
  /// If not empty, bare digits are numbers of this period, and other periods are left out.
  std::string period{};
  ListUse use = ListUse::kCheck;
  ListOptions options{};
  /// Ends the error for a number that no format prints.
  std::string format_advice{};
  /// The leader's clock, or 0 if it is unknown.
  std::uint64_t now_s = 0;
  /// Tells the names of other series from mistyped ones.
  std::function<bool(const std::set<std::string>&)> all_series_exist =
      [](const std::set<std::string>& names) { return names.empty(); };

  void add(const std::vector<series::Summary>& summaries);
};

/// A number is its text, or bare digits if its period is clear. Fails, and names the lines, if it
/// would have to guess. A list without documents must have a header.
Result<DocumentList> parse_documents(std::string_view saved, const ListRules& rules);

/// Reads files that each have their own header, and prints the warnings. "-" means standard input.
Result<DocumentList> read_documents(const std::vector<std::string>& paths, const ListRules& rules);

}  // namespace ticketd::cli
