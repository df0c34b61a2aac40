#include "cli/lists/table/columns.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/format.h"
#include "cli/options/values.h"

namespace ticketd::cli {
namespace {

constexpr std::size_t kIgnoredShownMax = 20;

std::vector<std::string> titles_in(const std::vector<Cell>& header) {
  std::vector<std::string> titles;
  std::map<std::string, std::pair<std::size_t, std::size_t>> counts;
  for (const Cell& cell : header) {
    // A spreadsheet may wrap a title, which the user must be able to type.
    std::string title = cell.text;
    std::ranges::replace(title, '\n', ' ');
    titles.emplace_back(without_padding(title));
    ++counts[in_lower_case(titles.back())].first;
  }
  for (std::string& title : titles) {
    auto& [all, seen] = counts[in_lower_case(title)];
    if (all > 1 || title.empty()) title += "#" + std::to_string(++seen);
  }
  return titles;
}

bool has_odd_quotes(std::string_view line) { return std::ranges::count(line, '"') % 2 == 1; }

/// Removes the lines from `text` up to the one that closes the quote of `first`, the line above
/// them. Returns all these lines as one text.
std::string_view take_until_closed(std::string_view first, std::string_view& text) {
  std::string_view last = first;
  for (bool is_open = true; is_open && !text.empty(); is_open = !has_odd_quotes(last))
    last = take_line(text);
  return {first.data(), last.data() + last.size()};
}

}  // namespace

bool is_among(std::string_view word, const std::vector<std::string>& words) {
  return std::ranges::any_of(
      words, [word](const std::string& each) { return equals_ignoring_case(each, word); });
}

std::string_view take_any_record(std::string_view& text) {
  const std::string_view first = take_line(text);
  if (!has_odd_quotes(first) || is_comment(first)) return first;
  std::string_view below = text;
  const std::string_view joined = take_until_closed(first, below);
  const auto continues = [&](std::string_view separator) {
    return separator != " " && !cells_of(first, separator, false) &&
           cells_of(joined, separator, false).ok();
  };
  if (joined.size() >= kLookaheadBytes || std::ranges::none_of(kListSeparators, continues))
    return first;
  text = below;
  return joined;
}

std::optional<ListColumns> ListColumns::with_titles(std::string_view line,
                                                    std::string_view separator) {
  ListColumns columns(separator);
  Result<std::vector<Cell>> cells = columns.split(line);
  if (cells && cells->size() > 2) {
    columns.size_ = cells->size();
    columns.has_borders_ = columns.has_borders(line);
    cells = columns.split(line);
  }
  if (!cells) return std::nullopt;
  columns.titles_ = titles_in(*cells);
  columns.size_ = cells->size();
  columns.positions_ = {};
  columns.is_padded_ = cells->back().text.starts_with(' ');
  columns.has_single_quotes_ = cells->size() == 2 || line.starts_with('\'');
  return columns;
}

std::optional<ListColumns> ListColumns::of_header(std::string_view line,
                                                  const ListOptions& options) {
  // Many lines of an export have no number. This spares them the search.
  const auto named = options.titles.find(ColumnRole::kNumber);
  const std::string title = named == options.titles.end() ? "number" : in_lower_case(named->second);
  if (!in_lower_case(line).contains(title.substr(0, title.find_first_of("#'\" "))))
    return std::nullopt;
  for (const std::string_view separator : kListSeparators) {
    // The titles of an export may contain our words, between spaces.
    if (separator == " " &&
        (!options.titles.empty() || line.find_first_of(",;\t") != std::string_view::npos))
      continue;
    std::optional<ListColumns> columns = with_titles(line, separator);
    if (columns && columns->assign_roles(options)) return columns;
  }
  return std::nullopt;
}

std::optional<ListColumns> ListColumns::of_further_header(std::string_view line,
                                                          const ListOptions& options) {
  const std::optional<ListColumns> named = of_header(line, options);
  const std::optional<ListColumns> usual =
      options.titles.empty() ? std::nullopt : of_header(line, {});
  const bool is_usual =
      usual &&
      (usual->is_register() || (!named && usual->has(ColumnRole::kReference) && usual->uses_all()));
  return is_usual ? usual : named;
}

std::optional<ListColumns> ListColumns::of_takes_header(std::string_view line,
                                                        const ListOptions& options) {
  for (const std::string_view separator : kListSeparators) {
    if (separator == " ") continue;
    std::optional<ListColumns> columns = with_titles(line, separator);
    if (!columns || !columns->assign_roles_of_takes(options)) continue;
    columns->has_borders_ = columns->has_borders(line);
    return columns;
  }
  return std::nullopt;
}

bool ListColumns::assign_roles_of_takes(const ListOptions& options) {
  using enum ColumnRole;
  for (const auto& [role, title] : options.titles) {
    positions_.at(static_cast<std::size_t>(role)) = find(title);
    if (!has(role)) return false;
  }
  for (const ColumnRole role : {kReference, kDate, kFingerprint, kPeriod}) {
    const std::optional<std::size_t> found = find(name_of(role));
    if (!has(role) && std::ranges::count(positions_, found) == 0)
      positions_.at(static_cast<std::size_t>(role)) = found;
  }
  return has(kReference);
}

std::optional<std::size_t> ListColumns::find(std::string_view title) const {
  for (std::size_t i = 0; i < titles_.size(); ++i) {
    if (equals_ignoring_case(titles_[i], title)) return i;
  }
  return std::nullopt;
}

bool ListColumns::assign_roles(const ListOptions& options) {
  using enum ColumnRole;
  const auto at = [this](ColumnRole role) -> auto& {
    return positions_.at(static_cast<std::size_t>(role));
  };
  for (const auto& [role, title] : options.titles) {
    at(role) = find(title);
    if (!has(role)) return false;
  }
  if (!options.titles.empty()) return has(kNumber);
  for (const ColumnRole role : all_roles()) {
    at(role) = find(name_of(role));
    if (!find(name_of(role) + "#2")) continue;
    if (role != kDate && role != kFingerprint) return false;
    has_details_twice_ = true;
  }
  if (!has(kNumber) || !(has(kReference) || uses_all())) return false;
  is_register_ = find("text") && find("void_time");
  if (is_register_) {
    at(kNumber) = find("text");
    at(kPeriod).reset();
  }
  return true;
}

bool ListColumns::uses_all() const {
  return is_register_ ||
         std::cmp_greater_equal(
             std::ranges::count_if(positions_, [](auto each) { return each.has_value(); }), size_);
}

std::vector<std::string> ListColumns::description() const {
  if (!has(ColumnRole::kNumber) && !has(ColumnRole::kReference)) return {};
  if (titles_.empty()) return {"columns used: the first as reference, the second as number"};
  std::string used, ignored;
  for (std::size_t i = 0; i < positions_.size(); ++i) {
    const auto at = positions_[i];
    if (!at) continue;
    const std::string role(kColumnRoles[i]);
    used +=
        ", " + (titles_[*at] == role ? role : formatted("{} as {}", in_quotes(titles_[*at]), role));
  }
  if (!has(ColumnRole::kReference)) used += ", none as reference";
  std::size_t count = 0;
  for (std::size_t i = 0; i < size_; ++i) {
    if (std::ranges::count(positions_, std::optional(i)) == 0 && ++count <= kIgnoredShownMax)
      ignored += ", " + in_quotes(titles_[i]);
  }
  if (count > kIgnoredShownMax) ignored += formatted(" and {} more", count - kIgnoredShownMax);
  std::vector<std::string> lines{"columns used:" + used.substr(1)};
  if (count > 0) lines.push_back("columns ignored:" + ignored.substr(1));
  return lines;
}

std::string_view ListColumns::take_record(std::string_view& text) const {
  // Pairs have no line breaks, but the titles and the header of a wider table may follow them.
  if (size_ <= 2) return take_any_record(text);
  const std::string_view first = take_line(text);
  return has_odd_quotes(first) && !split(first) ? take_until_closed(first, text) : first;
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
  return cells && cells->size() >= size_ &&
         has_digit((*cells)[position(ColumnRole::kNumber).value_or(0)].text);
}

std::optional<ListRow> ListColumns::pick(const std::vector<Cell>& cells) const {
  if (cells.size() != size_) return std::nullopt;
  // In an aligned table the last cell is padded too. Elsewhere a space may belong to a reference.
  const bool is_padded = size_ == 2 ? cells.back().text.starts_with(' ') : is_padded_;
  const auto take = [&](ColumnRole role) {
    const std::optional<std::size_t> at = position(role);
    return at ? cells[*at] : Cell{};
  };
  const auto take_if_named = [&](ColumnRole role) {
    return has(role) ? std::optional(take(role)) : std::nullopt;
  };
  using enum ColumnRole;
  return ListRow{take(kReference), take(kNumber), take(kState),         take(kReason),
                 take(kSeries),    take(kPeriod), take_if_named(kDate), take_if_named(kFingerprint),
                 is_padded};
}

}  // namespace ticketd::cli
