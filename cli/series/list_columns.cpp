#include "cli/series/list_columns.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text/ascii.h"

namespace ticketd::cli {
namespace {

std::vector<std::string> names_in(const std::vector<Cell>& header) {
  std::vector<std::string> names;
  names.reserve(header.size());
  for (const Cell& cell : header) names.push_back(in_lower_case(without_padding(cell.text)));
  return names;
}

std::optional<std::size_t> position_of(std::string_view name,
                                       const std::vector<std::string>& names) {
  const auto found = std::ranges::find(names, name);
  if (found == names.end()) return std::nullopt;
  return static_cast<std::size_t>(found - names.begin());
}

bool has_odd_quotes(std::string_view line) { return std::ranges::count(line, '"') % 2 == 1; }

}  // namespace

Result<std::optional<ListColumns>> ListColumns::of_header(std::string_view line) {
  for (const std::string_view separator : kListSeparators) {
    ListColumns columns(separator);
    Result<std::vector<Cell>> cells = columns.split(line);
    if (cells && cells->size() > 2) {
      columns.size_ = cells->size();
      columns.has_borders_ = columns.has_borders(line);
      cells = columns.split(line);
    }
    if (!cells) continue;
    const std::vector<std::string> names = names_in(*cells);
    const auto reference = position_of("reference", names), number = position_of("number", names);
    if (!reference || !number) continue;
    for (const char* name : {"reference", "number", "state", "reason", "series", "period"}) {
      if (std::ranges::count(names, name) > 1) {
        return Error{"two columns have the name " + std::string(name) + ": rename one of them"};
      }
    }
    const auto text = position_of("text", names);
    columns.is_register_ = text && position_of("void_time", names);
    columns.size_ = names.size();
    columns.reference_ = *reference;
    columns.number_ = columns.is_register_ ? *text : *number;
    columns.state_ = position_of("state", names);
    columns.reason_ = position_of("reason", names);
    columns.series_ = position_of("series", names);
    if (!columns.is_register_) columns.period_ = position_of("period", names);
    columns.date_ = position_of("date", names);
    columns.fingerprint_ = position_of("fingerprint", names);
    columns.has_details_twice_ =
        std::ranges::count(names, "date") > 1 || std::ranges::count(names, "fingerprint") > 1;
    columns.is_padded_ = cells->back().text.starts_with(' ');
    columns.has_single_quotes_ = names.size() == 2 || line.starts_with('\'');
    return std::optional(columns);
  }
  return std::optional<ListColumns>();
}

std::string_view ListColumns::take_record(std::string_view& text) const {
  const char* begin = text.data();
  std::string_view last = take_line(text);
  // A reference has no line break, but a reason or an address may have one.
  bool is_open = size_ > 2 && has_odd_quotes(last) && !split(last);
  while (is_open && !text.empty()) {
    last = take_line(text);
    is_open = !has_odd_quotes(last);
  }
  return {begin, last.data() + last.size()};
}

bool ListColumns::has_borders(std::string_view line) const {
  line = without_padding(line);
  return is_drawn() && line.size() > 2 * separator_.size() && line.starts_with(separator_) &&
         line.ends_with(separator_);
}

Result<std::vector<Cell>> ListColumns::split(std::string_view line) const {
  if ((size_ == 2 || has_borders_) && has_borders(line)) {
    line = without_padding(line);
    line = line.substr(separator_.size(), line.size() - 2 * separator_.size());
  }
  Result<std::vector<Cell>> cells = cells_of(line, separator_, has_single_quotes_);
  if (!cells || size_ > 2) return cells;
  while (cells->size() > 2 && cells->back().is_blank()) cells->pop_back();
  if (cells->size() > 2) {
    const auto first = std::ranges::find_if_not(cells->begin(), cells->end() - 2, &Cell::is_blank);
    cells->erase(cells->begin(), first);
  }
  return cells;
}

bool ListColumns::has_all_cells(std::string_view line) const {
  std::size_t cells = 1;
  for (auto at = line.find(separator_); at != std::string_view::npos;
       at = line.find(separator_, at + 1))
    ++cells;
  return cells >= size_;
}

bool ListColumns::begins_with_row(std::string_view line) const {
  const Result<std::vector<Cell>> cells = split(line);
  return cells && cells->size() >= size_ && has_digit((*cells)[number_].text);
}

std::optional<ListRow> ListColumns::pick(std::vector<Cell> cells) const {
  if (cells.size() != size_) return std::nullopt;
  // In an aligned table the last cell is padded too. Elsewhere a space may belong to a reference.
  const bool is_padded = size_ == 2 ? cells.back().text.starts_with(' ') : is_padded_;
  const auto take = [&cells](std::optional<std::size_t> position) {
    return position ? std::move(cells[*position]) : Cell{};
  };
  const auto take_if_named = [&take](std::optional<std::size_t> position) {
    return position ? std::optional(take(position)) : std::nullopt;
  };
  return ListRow{take(reference_), take(number_), take(state_),         take(reason_),
                 take(series_),    take(period_), take_if_named(date_), take_if_named(fingerprint_),
                 is_padded};
}

}  // namespace ticketd::cli
