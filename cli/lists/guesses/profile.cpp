#include "cli/lists/guesses/profile.h"

#include <algorithm>
#include <utility>

#include "base/text/ascii.h"
#include "cli/lists/guesses/titles.h"
#include "cli/lists/table/cells.h"

namespace ticketd::cli {
namespace {

// A rank says how well a column fits a role. Columns of one rank fit equally well. Rank 0
// means that the column does not fit.

/// Returns the highest count of printed numbers in a column.
std::size_t most_texts_in(const std::vector<ColumnProfile>& columns) {
  std::size_t most = 0;
  for (const ColumnProfile& each : columns) {
    if (each.has_texts && each.dates == 0 && !has_stem(each.words, kOtherNumberStems))
      most = std::max(most, each.in_format);
  }
  return most;
}

bool has_enough_numbers(const ColumnProfile& column, std::size_t most_texts) {
  // A column with far fewer numbers than another one refers to other documents.
  return column.has_texts ? 2 * column.in_format >= most_texts : column.is_mostly(column.counters);
}

bool has_title_of_numbers(const ColumnProfile& column) {
  // Above digits, a mere "No." may count the lines.
  return !has_stem(column.words, kOtherNumberStems) && says_only(column.words, kNumberStems) &&
         (column.has_texts || has_stem(column.words, kInvoiceStems) || column.words == " number ");
}

/// Is positive if the title or the cells speak for numbers, and negative if they rule them out.
int evidence_of_numbers(const ColumnProfile& column, std::size_t most_texts) {
  if (!has_enough_numbers(column, most_texts)) return -1;
  const auto points = [&column](std::string_view stems, int worth) {
    return has_stem(column.words, stems) ? worth : 0;
  };
  const bool is_padded =
      column.in_format > 0 && column.example.starts_with('0') && column.example != "0";
  return points(kInvoiceStems, 2) + points(kNumberStems, 3) - points(kOtherNumberStems, 5) -
         points(" id ", 2) +
         (column.has_texts ? 10
          : is_padded      ? 1
                           : 0);
}

int rank_as_number(const ColumnProfile& column, std::size_t most_texts) {
  if (evidence_of_numbers(column, most_texts) < 0) return 0;
  const bool is_other = has_stem(column.words, kOtherNumberStems);
  const bool is_clear = has_title_of_numbers(column);
  if (column.has_texts) return is_clear ? 5 : is_other ? 3 : 4;
  return is_clear ? 2 : 1;
}

int rank_as_date(const ColumnProfile& column) {
  if (!column.is_mostly(column.dates) || has_stem(column.words, kOtherDateStems) ||
      has_stem(column.words, kVoidStems) ||
      (is_digits(column.example) && !has_stem(column.words, kDateStems)))
    return 0;
  // Some programs have one column for both directions: "Invoice/Bill Date".
  return says_only(column.words, std::string(kDateStems) + "| bill ") ? 1 : 0;
}

/// Returns true if the cells and the numbers correspond one to one.
bool identifies_documents(const ColumnProfile& column, const ColumnProfile& numbers) {
  std::map<std::size_t, std::size_t> id_of, number_of;
  for (std::size_t row = 0; row < column.hashes.size(); ++row) {
    const std::size_t number = numbers.hashes[row], id = column.hashes[row];
    if (number == 0 || (id == 0 && id_of.contains(number))) continue;
    if (id == 0 || id_of.emplace(number, id).first->second != id ||
        number_of.emplace(id, number).first->second != number)
      return false;
  }
  return &column != &numbers;
}

bool has_types_of_documents(const ColumnProfile& column) {
  // Items, customers and payments have types too.
  return has_stem(column.words, "typ|tipo|belegart") &&
         !has_stem(column.words, kOtherNumberStems) && !has_stem(column.words, kOtherDateStems) &&
         !column.named_as;
}

ListProfile::Columns best_of(const std::vector<ColumnProfile>& columns,
                             const std::function<int(const ColumnProfile&)>& rank_of) {
  ListProfile::Columns best;
  int highest = 1;
  for (const ColumnProfile& column : columns) {
    const int rank = column.named_as ? 0 : rank_of(column);
    if (rank < highest) continue;
    if (std::exchange(highest, rank) < rank) best.clear();
    best.push_back(&column);
  }
  return best;
}

}  // namespace

bool ColumnProfile::has_categories() const {
  constexpr std::size_t kCategoriesMax = 6;
  return with_digits == 0 && values.size() > 1 && values.size() <= kCategoriesMax &&
         std::ranges::any_of(values, [](const auto& each) { return each.second.all > 1; });
}

bool ColumnProfile::has_state_title() const {
  return has_stem(words, kStatusStems) || has_stem(words, " state ");
}

std::vector<std::string> ColumnProfile::values_that_say(std::string_view stems) const {
  std::vector<std::string> found;
  if (values.size() > kValuesMax) return found;
  for (const auto& [value, uses] : values) {
    const std::string said = words_of_title(value);
    const bool says_yes = has_stem(words, stems) && std::ranges::count(kYesWords, said) > 0;
    // Several words may be an item, such as "Cancellation fee".
    const bool is_whole = has_state_title() || std::ranges::count(said, ' ') == 2;
    if (says_yes || (has_stem(said, stems) && is_whole && !has_stem(said, kNotYetStems)))
      found.push_back(value);
  }
  return found;
}

ListProfile::ListProfile(ListColumns header, const ListOptions& options, NumberTest fit,
                         bool has_takes)
    : header_(std::move(header)), options_(options), fit_(std::move(fit)), has_takes_(has_takes) {
  for (const std::string& title : header_.titles()) {
    ColumnProfile& column = columns_.emplace_back(ColumnProfile{title, words_of_title(title)});
    for (const auto& [role, named] : options.titles) {
      if (equals_ignoring_case(named, title) && !column.named_as) column.named_as = role;
    }
  }
}

void ListProfile::add(const std::vector<Cell>& cells, bool is_issued, const DateTest& is_allowed) {
  if (cells.size() < columns_.size() ||
      (cells.size() > columns_.size() && !cells.back().is_blank()))
    return;
  for (std::size_t i = 0; i < columns_.size(); ++i)
    add_cell(cells[i], is_issued, is_allowed, columns_[i]);
  const std::optional<std::size_t> states = header_.position(ColumnRole::kState);
  if (is_issued || !states) return;
  for (const std::string& word : options_.void_words) {
    if (is_state(cells[*states], word)) found_voids_.insert(word);
  }
}

void ListProfile::add_cell(const Cell& written, bool is_issued, const DateTest& is_allowed,
                           ColumnProfile& column) const {
  if (is_issued && equals_ignoring_case(written.text, "voided"))
    column.has_voided_for_issued = true;
  const bool is_sampled = column.hashes.size() < kSampleRows;
  const bool has_few_values = column.values.size() <= kValuesMax;
  if (!is_sampled && !has_few_values && column.order.empty()) return;
  const std::string cell(content_of(written));
  if (is_sampled) column.hashes.push_back(cell.empty() ? 0 : std::hash<std::string>()(cell));
  if (cell.empty()) return;
  if (column.example.empty()) column.example = cell;
  if (has_few_values) {
    ColumnProfile::Uses& uses = column.values[cell];
    ++uses.all;
    if (is_issued) ++uses.issued;
  }
  if (!has_digit(cell)) return;
  const std::optional<DateReadings> date = read_date(cell);
  if (date) column.order.add(*date, cell, is_allowed);
  if (date && is_issued) column.has_date_for_issued = true;
  if (!is_sampled) return;
  const Fit fit = fit_(cell);
  ++column.with_digits;
  if (date) ++column.dates;
  if (fit == Fit::kFormat) ++column.in_format;
  if (fit == Fit::kFormat && !is_digits(cell)) column.has_texts = true;
  if (fit != Fit::kNone) ++column.counters;
}

const ColumnProfile* ListProfile::used_as(ColumnRole role) const {
  const std::optional<std::size_t> position = header_.position(role);
  return position ? &columns_[*position] : nullptr;
}

int ListProfile::rank_as_reference(const ColumnProfile& column,
                                   const ColumnProfile* numbers) const {
  // In an export, a Reference is usually the customer's note. Ours is a UUID.
  if (column.title == "reference") return 3;
  const bool has_uuids = std::ranges::count(column.example, '-') == 4;
  const bool is_ours = has_uuids && column.words == " reference ";
  const bool is_id = std::ranges::count(kIdTitles, column.words) > 0 || (has_uuids && has_takes_) ||
                     (columns_.size() == 2 && has_stem(column.words, "id |ref|order|key"));
  if (!(is_ours || is_id) || numbers == nullptr || !identifies_documents(column, *numbers))
    return 0;
  return is_ours ? 2 : 1;
}

int ListProfile::rank_as_state(const ColumnProfile& column) const {
  // A canceled subscription does not cancel its invoices.
  if (has_stem(column.words, kOtherStatusStems)) return 0;
  const bool has_voids = !column.values_that_say(kVoidStems).empty() ||
                         std::ranges::any_of(column.values, [this](const auto& each) {
                           return is_among(each.first, options_.void_words);
                         });
  if (has_voids) return column.has_state_title() ? 4 : 3;
  if (!has_stem(column.words, kStatusStems) && column.title != "state") return 0;
  return says_only(column.words, kStatusStems) ? 2 : 1;
}

ListProfile::Columns ListProfile::candidates(ColumnRole role) const {
  using enum ColumnRole;
  for (const ColumnProfile& column : columns_) {
    if (column.named_as == role) return {&column};
  }
  const std::size_t most_texts = most_texts_in(columns_);
  const auto likeliest = role == kReference ? likeliest_numbers() : std::nullopt;
  const ColumnProfile* numbers = likeliest ? &columns_[*likeliest] : nullptr;
  return best_of(columns_, [&](const ColumnProfile& column) {
    if (role == kNumber) return rank_as_number(column, most_texts);
    if (role == kReference) return rank_as_reference(column, numbers);
    if (role == kDate) return rank_as_date(column);
    if (role == kState) return rank_as_state(column);
    // The Series or the Period of an export is not ours.
    const bool needs_case = role == kSeries || role == kPeriod;
    return (needs_case ? column.title : in_lower_case(column.title)) == name_of(role) ? 1 : 0;
  });
}

ListProfile::Columns ListProfile::alternatives(ColumnRole role) const {
  using enum ColumnRole;
  const Columns best = candidates(role);
  const ColumnProfile* numbers = choice(kNumber);
  const std::optional<std::size_t> likeliest = likeliest_numbers();
  const auto fits = [&](const ColumnProfile& column) {
    if (std::ranges::binary_search(best, &column)) return true;
    if (role == kNumber) return column.counters > 0;
    if (role == kDate) return column.dates > 0 && &column != numbers;
    if (role == kState)
      return rank_as_state(column) > 0 || column.has_state_title() || column.has_categories();
    return role == kReference && !best.empty() && likeliest &&
           identifies_documents(column, columns_[*likeliest]);
  };
  return best_of(columns_, [&](const ColumnProfile& column) { return fits(column) ? 1 : 0; });
}

/// The best candidate needs a title that says its role, or else cells that no other column has.
bool ListProfile::is_beyond_doubt(const ColumnProfile& column, ColumnRole role) const {
  if (column.named_as) return true;
  if (role == ColumnRole::kNumber) {
    const auto is_rival = [&, most_texts = most_texts_in(columns_)](const ColumnProfile& other) {
      return !other.named_as && other.has_texts == column.has_texts &&
             has_enough_numbers(other, most_texts);
    };
    // Quantities and ids are digits too, so it is not enough that no other column has digits.
    return likeliest_numbers() &&
           (has_title_of_numbers(column) || std::ranges::count_if(columns_, is_rival) == 1);
  }
  if (role != ColumnRole::kState) return true;
  const auto is_rival = [this](const ColumnProfile& other) { return rank_as_state(other) > 0; };
  return says_only(column.words, kStatusStems) || says_only(column.words, " state ") ||
         has_stem(column.words, kVoidStems) ||
         (rank_as_state(column) > 1 && std::ranges::count_if(columns_, is_rival) == 1);
}

const ColumnProfile* ListProfile::choice(ColumnRole role) const {
  const Columns best = candidates(role);
  return best.size() == 1 && is_beyond_doubt(*best.front(), role) ? best.front() : nullptr;
}

std::optional<std::size_t> ListProfile::likeliest_numbers() const {
  if (const auto named = options_.titles.find(ColumnRole::kNumber);
      named != options_.titles.end()) {
    if (const auto position = header_.find(named->second)) return position;
  }
  const std::size_t most_texts = most_texts_in(columns_);
  const Columns best = best_of(columns_, [most_texts](const ColumnProfile& column) {
    return evidence_of_numbers(column, most_texts);
  });
  if (best.empty()) return std::nullopt;
  return static_cast<std::size_t>(best.front() - columns_.data());
}

const ColumnProfile* ListProfile::mixed_types() const {
  const std::optional<std::size_t> numbers = likeliest_numbers();
  if (!numbers || columns_[*numbers].has_texts || !options_.where.empty()) return nullptr;
  for (const ColumnProfile& column : columns_) {
    if (column.values.size() < 2 || !has_types_of_documents(column)) continue;
    std::set<std::size_t> types;
    for (std::size_t row = 0; row < column.hashes.size(); ++row) {
      if (columns_[*numbers].hashes[row] != 0 && column.hashes[row] != 0)
        types.insert(column.hashes[row]);
    }
    if (types.size() > 1 || column.hashes.size() == kSampleRows) return &column;
  }
  return nullptr;
}

}  // namespace ticketd::cli
