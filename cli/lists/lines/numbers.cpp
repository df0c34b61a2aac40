#include "cli/lists/lines/numbers.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/format.h"
#include "cli/lists/table/cells.h"
#include "cli/options/values.h"
#include "services/series/checks.h"

namespace ticketd::cli {
namespace {

std::string letters_in(std::string_view text) {
  std::string letters = in_lower_case(text);
  std::erase_if(letters, [](char each) { return each < 'a' || each > 'z'; });
  return letters;
}

}  // namespace

bool NumberReader::is_number(std::string_view cell, std::string_view period) const {
  return as_text(cell) || as_digits(cell, period);
}

bool NumberReader::has_other_prefix(std::string_view cell) const {
  const auto prefix = [](std::string_view text) {
    return letters_in(text.substr(0, text.find_first_of("{0123456789")));
  };
  if (letters_in(cell).empty() || is_converted_number(cell) || numbering_.read(cell)) return false;
  const std::string& format = numbering_.definition().format;
  // A label may add any letters.
  if (format.find("{period}") == format.find('{')) return !prefix(cell).starts_with(prefix(format));
  return prefix(cell) != prefix(format);
}

bool NumberReader::allows_date(std::string_view cell, std::string_view period,
                               series::Date date) const {
  if (const auto text = as_text(cell)) return text->imprint.date.agrees_with(date);
  const std::optional<series::Place> bare = as_digits(cell, period);
  return !bare || !numbering_.restarts() ||
         bare->period == series::period_of(date, numbering_.definition().restart);
}

Result<Listed> NumberReader::read(std::string_view cell, std::string_view period) {
  const std::optional<series::PrintedNumber> text = as_text(cell);
  const std::optional<series::Place> digits = as_digits(cell, period);
  if (!text && !digits) return not_a_number(cell);
  // With a format such as 1{number:3}, the cell 1005 may be number 5, or number 1005.
  has_two_meanings_ = has_two_meanings_ || (text && digits && text->place != *digits);
  has_bare_digits_ = has_bare_digits_ || !text;
  if (has_two_meanings_ && has_bare_digits_) {
    return Error{formatted("only some numbers have the format {}: write all of them in that format",
                           numbering_.definition().format)};
  }
  if (text) return Listed{.place = text->place, .imprint = text->imprint};
  return Listed{
      .place = *digits, .is_bare = true, .imprint = {.format = numbering_.current_format()}};
}

std::optional<series::PrintedNumber> NumberReader::as_text(std::string_view cell) const {
  std::optional<series::PrintedNumber> printed = numbering_.read(cell);
  const bool is_valid = printed && printed->place.number <= numbering_.definition().max &&
                        (!numbering_.has_periods() || series::check_period(printed->place.period));
  return is_valid ? printed : std::nullopt;
}

std::optional<series::Place> NumberReader::as_digits(std::string_view cell,
                                                     std::string_view period) const {
  if (!numbering_.has_periods()) period = {};
  if (!numbering_.is_period(period) || (!period.empty() && !series::check_period(period))) {
    return std::nullopt;
  }
  const auto number = parse_number(without_zero_places(cell), 0, numbering_.definition().max);
  return number ? std::optional(series::Place{std::string(period), *number}) : std::nullopt;
}

Error NumberReader::not_a_number(std::string_view cell) const {
  const series::Definition& definition = numbering_.definition();
  if (const auto printed = numbering_.read(cell);
      printed && printed->place.number > definition.max) {
    return Error{
        formatted("{} is above the max of {}: if the max was raised, create the series again with "
                  "the higher one",
                  in_quotes(cell), definition.max)};
  }
  std::string text = in_quotes(cell) + std::string(kNotInFormat) + definition.format;
  if (numbering_.current_format() > 0) text += ", or in an earlier one";
  if (is_digits(cell) && numbering_.has_periods())
    text += ": write the whole text, with its period";
  return Error{text.append(format_advice_)};
}

Status ExactNumbers::check(std::string_view cell, const Listed& listed,
                           const series::Numbering& numbering) {
  const std::string_view digits = without_zero_places(cell);
  const std::string counter = std::to_string(listed.place.number);
  if (!listed.is_bare && digits == counter) return {};  // it is both
  if (listed.is_bare && digits != counter && digits.size() != numbering.format().width()) {
    return Error{
        formatted("{} would be recorded as {}: add --replace, and a --format with {{number:{}}}",
                  in_quotes(cell), listed.text(numbering), digits.size())};
  }
  if (const std::string& other = listed.is_bare ? first_printed_ : first_counter_; !other.empty()) {
    return Error{
        formatted("only one of {} and {} has the format {}. If the other is not a document of this "
                  "series, delete its line, or leave it out with --where",
                  in_quotes(cell), in_quotes(other), numbering.definition().format)};
  }
  if (std::string& first = listed.is_bare ? first_counter_ : first_printed_; first.empty()) {
    first = cell;
    if (listed.is_bare)
      note_ = formatted("the counter {} is {}", in_quotes(cell), listed.text(numbering));
  }
  return {};
}

ListNumbers::ListNumbers(const ListRules& rules)
    : period_(rules.period), now_s_(rules.now_s), is_for_all_(rules.is_for_all) {
  for (const auto& [name, numbering] : rules.numberings)
    readers_.try_emplace(name, numbering, rules.format_advice);
}

const NumberReader* ListNumbers::of(const ListRow& row) const {
  const bool is_named = is_for_all_ || !row.series.is_blank();
  const auto found = is_named ? readers_.find(content_of(row.series)) : readers_.begin();
  return found == readers_.end() ? nullptr : &found->second;
}

std::string_view ListNumbers::period_of(const ListRow& row) const {
  return row.period.is_blank() ? period_ : content_of(row.period);
}

bool ListNumbers::has_number(const ListRow& row) const {
  const NumberReader* reader = is_for_all_ || empty() ? of(row) : &readers_.begin()->second;
  return reader != nullptr && reader->is_number(content_of(row.number), period_of(row));
}

bool ListNumbers::allows_date(const ListRow& row, series::Date date) const {
  if (now_s_ != 0 && is_far_ahead(date, now_s_)) return false;
  const NumberReader* reader = of(row);
  return reader == nullptr || reader->allows_date(content_of(row.number), period_of(row), date);
}

bool ListNumbers::is_number(const Cell& cell) const {
  return !is_for_all_ && !empty() && readers_.begin()->second.is_number(content_of(cell), period_);
}

bool ListNumbers::is_text(std::string_view text) const {
  return std::ranges::any_of(readers_,
                             [text](const auto& each) { return each.second.is_text(text); });
}

}  // namespace ticketd::cli
