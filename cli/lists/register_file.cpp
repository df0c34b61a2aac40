#include "cli/lists/register_file.h"

#include <algorithm>
#include <optional>
#include <string>
#include <unordered_set>

#include "base/text/format.h"
#include "base/text/times.h"
#include "cli/lists/table/cells.h"
#include "cli/lists/table/table_line.h"
#include "cli/options/values.h"
#include "services/series/text/register_csv.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

std::vector<Cell> cells_in(std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  Result<std::vector<Cell>> cells = cells_of(line, ",", false);
  return cells ? *std::move(cells) : std::vector<Cell>();
}

/// A cell that cannot be read gets a default value, so that the line is written differently.
series::Document document_in(const std::vector<Cell>& header, const std::vector<Cell>& cells) {
  const auto cell = [&](std::string_view name) {
    const auto named = [name](const Cell& title) { return title.text == name; };
    const auto column =
        static_cast<std::size_t>(std::ranges::find_if(header, named) - header.begin());
    return column < std::min(header.size(), cells.size()) ? text_in(cells[column], true) : "";
  };
  const auto* state = std::ranges::find(series::kStateWords, cell("state"));
  const auto number = parse_number(cell("number"), 0, series::kNumberMax);
  const Result<series::Date> date = series::Date::parse(cell("date"));
  series::Document document{
      .state = state == series::kStateWords.end()
                   ? series::State::kIssued
                   : static_cast<series::State>(state - series::kStateWords.begin()),
      .reference = cell("reference"),
      .period = cell("period"),
      .number = number ? *number : 0,
      .text = cell("text"),
      .recorded = {from_utc(cell("time")).value_or(0), cell("user")},
      .date = date ? *date : series::Date{},
      .fingerprint = cell("fingerprint"),
      .is_imported = !cell("imported").empty()};
  if (document.state == series::State::kVoid) {
    document.reason = cell("reason");
    document.voided = {from_utc(cell("void_time")).value_or(0), cell("void_user")};
  } else {
    document.is_recovered =
        document.state == series::State::kLost || cell("reason") == series::kRecoveredReason;
  }
  return document;
}

}  // namespace

Result<std::vector<series::Document>> parse_register(std::string_view file) {
  std::string_view rest = file;
  if (rest.starts_with("\ufeff")) rest.remove_prefix(3);
  const std::vector<Cell> header = cells_in(take_line(rest));
  std::vector<series::Document> documents;
  series::Period period;
  while (!rest.empty()) {
    const series::Document& read =
        documents.emplace_back(document_in(header, cells_in(take_line(rest))));
    period.contents.latest_date = std::max(period.contents.latest_date, read.date);
    if (!read.fingerprint.empty()) period.contents.has_fingerprints = true;
    if (read.is_imported) ++period.contents.imported;
  }

  const series::RegisterCsv csv({&period, 1});
  std::unordered_set<std::string_view> references;
  const auto is_possible = [&](std::size_t index) {
    const series::Document& read = documents[index];
    const bool has_own_reference =
        read.state > series::State::kVoid
            ? read.reference.empty()
            : !read.reference.empty() && references.insert(read.reference).second;
    return has_own_reference && (index == 0 || (read.state != series::State::kBefore &&
                                                read.period == documents[0].period &&
                                                read.number == *documents[0].number + index));
  };
  for (std::size_t line = 0; line <= documents.size(); ++line) {
    const std::string written = line == 0 ? csv.header() : csv.row(documents[line - 1]);
    if (!file.starts_with(written) || (line > 0 && !is_possible(line - 1))) {
      return Error{formatted(
          "line {} is not as ticketd wrote it: give the unchanged CSV of one period, with commas",
          line + 1)};
    }
    file.remove_prefix(written.size());
  }
  return documents;
}

}  // namespace ticketd::cli
