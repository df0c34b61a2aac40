#include "cli/lists/lines/selection.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/format.h"
#include "cli/lists/table/cells.h"
#include "cli/options/values.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

std::string value_at(const std::vector<Cell>& row, std::size_t column) {
  return column < row.size() ? std::string(content_of(row[column])) : "";
}

}  // namespace

LineSelection::LineSelection(const std::vector<LineCondition>& conditions) {
  for (const LineCondition& each : conditions) conditions_.push_back({each});
}

Status LineSelection::use_header(const ListColumns& header) {
  by_column_.clear();
  for (std::size_t i = 0; i < conditions_.size(); ++i) {
    const std::string& title = conditions_[i].given.title;
    if (const std::optional<std::size_t> column = header.find(title)) {
      by_column_[*column].push_back(i);
      continue;
    }
    by_column_.clear();
    const std::set<std::string> titles(header.titles().begin(), header.titles().end());
    return Error{formatted(
        "--where: no single column has the title {}{}", in_quotes(title),
        titles.empty() ? ": add a header" : ". The titles are " + series::some_names(titles))};
  }
  return {};
}

bool LineSelection::selects(const std::vector<Cell>& row) const {
  return std::ranges::all_of(by_column_, [&](const auto& column) {
    const std::string value = value_at(row, column.first);
    return std::ranges::any_of(column.second, [&](std::size_t position) {
      return equals_ignoring_case(value, conditions_[position].given.value);
    });
  });
}

void LineSelection::count(const std::vector<Cell>& row) {
  if (by_column_.empty()) return;
  ++(selects(row) ? selected_ : left_out_);
  for (const auto& [column, positions] : by_column_) {
    const std::string value = value_at(row, column);
    for (const std::size_t position : positions) {
      Condition& condition = conditions_[position];
      condition.has_matched |= equals_ignoring_case(value, condition.given.value);
      if (condition.seen.size() < kValuesMax) condition.seen.insert(value);
    }
  }
}

Status LineSelection::check() const {
  if (selected_ > 0 || left_out_ == 0) return {};
  const std::string why = unmatched();
  return Error{why.empty() ? "no line matches --where in all of its columns" : why};
}

std::string LineSelection::unmatched() const {
  for (const auto& [given, has_matched, seen] : conditions_) {
    if (has_matched || seen.empty()) continue;
    return formatted("--where {}={} matches no line. That column has values such as {}",
                     series::shell_word(given.title), series::shell_word(given.value),
                     series::some_names(seen));
  }
  return {};
}

void LineSelection::describe(std::vector<std::string>& notes) const {
  if (left_out_ > 0) notes.push_back(formatted("lines that --where leaves out: {}", left_out_));
}

}  // namespace ticketd::cli
