#include "cli/lists/table/dates.h"

#include <algorithm>
#include <charconv>

#include "base/text/ascii.h"
#include "cli/lists/table/table_line.h"
#include "cli/options/values.h"

namespace ticketd::cli {
namespace {

/// In English, German, French, Spanish, Italian, Dutch and Portuguese.
constexpr std::string_view kMonthNames[] = {
    " january jänner janvier enero gennaio januari janeiro",
    " february février febrero febbraio februari fevereiro",
    " march märz mrz mars marzo maart mrt março",
    " aprile avril abril",
    " mayo maio maggio mei",
    " june junio juin giugno junho",
    " july julio juillet luglio julho",
    " augustus août agosto",
    " september septembre septiembre settembre setembro",
    " october oktober octobre octubre ottobre outubro",
    " november novembre noviembre novembro",
    " december dezember décembre diciembre dicembre dezembro"};
constexpr std::string_view kWeekdays = " monday tuesday wednesday thursday friday saturday sunday";
constexpr std::string_view kDateFillers[] = {"st", "nd", "rd", "th", "of", "de", "er"};
constexpr std::string_view kDatePunctuation = " ,./-";
/// As in POSIX, a year with two digits is from 1969 to 2068.
constexpr unsigned kFirstShortYear = 69;

struct DatePart {
  unsigned value = 0;
  /// 0 for the name of a month.
  std::size_t digits = 0;
};

/// Removes a run of digits or of letters, and the punctuation before it.
std::string_view take_date_word(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(kDatePunctuation), text.size()));
  const std::size_t digits = text.find_first_not_of("0123456789");
  const std::string_view word =
      text.substr(0, digits > 0 ? digits : text.find_first_of("0123456789 ,./-"));
  text.remove_prefix(word.size());
  return word;
}

bool abbreviates(const std::string& word, std::string_view names) {
  return word.size() >= 3 && names.find(' ' + word) != std::string_view::npos;
}

std::optional<DatePart> take_date_part(std::string_view& text) {
  for (std::string_view word; !(word = take_date_word(text)).empty();) {
    DatePart part{.digits = word.size()};
    if (std::from_chars(word.data(), word.data() + word.size(), part.value).ec == std::errc())
      return part;
    const std::string name = in_lower_case(word);
    if (std::ranges::count(kDateFillers, name) > 0 || abbreviates(name, kWeekdays)) continue;
    const auto is_meant = [&name](std::string_view names) { return abbreviates(name, names); };
    if (std::ranges::count_if(kMonthNames, is_meant) != 1) break;
    return DatePart{
        static_cast<unsigned>(std::ranges::find_if(kMonthNames, is_meant) - kMonthNames) + 1};
  }
  return std::nullopt;
}

bool is_time_or_nothing(std::string_view rest) {
  std::string_view word = take_date_word(rest);
  if (rest.empty()) return word.empty() || word == "Z" || word == "UTC";
  if (!is_digits(word) && word != ":") word = take_date_word(rest);  // such as T, at or +
  return is_digits(word) && word.size() <= 2 && rest.starts_with(':');
}

series::Date date_of_parts(DatePart year, DatePart month, DatePart day) {
  if ((year.digits != 2 && year.digits != 4) || month.digits > 2 || day.digits == 0 ||
      day.digits > 2 || month.value > 12 || day.value > 31)
    return {};
  if (year.digits == 2) year.value += year.value < kFirstShortYear ? 2000U : 1900U;
  const series::Date date = series::Date::of(year.value, month.value, day.value);
  return date.is_complete() && date.exists() ? date : series::Date{};
}

series::Date reading_in(const DateReadings& readings, DateOrder order) {
  return readings.at(static_cast<std::size_t>(order));
}

}  // namespace

std::optional<DateReadings> read_date(std::string_view text) {
  if (text.size() == 10 && text[4] == '-') {
    if (const auto date = series::Date::parse(text)) return DateReadings{*date, *date, *date};
  }
  std::array<DatePart, 3> parts;
  for (DatePart& part : parts) {
    const std::optional<DatePart> taken = take_date_part(text);
    if (!taken) return std::nullopt;
    part = *taken;
    if (parts[0].digits != 8) continue;
    parts = {{{taken->value / 10'000, 4}, {taken->value / 100 % 100, 2}, {taken->value % 100, 2}}};
    break;
  }
  const auto [first, second, third] = parts;
  DateReadings readings{date_of_parts(third, second, first), date_of_parts(third, first, second),
                        date_of_parts(first, second, third)};
  const auto* possible = std::ranges::find_if(readings, &series::Date::is_set);
  if (possible == readings.end() || !is_time_or_nothing(text)) return std::nullopt;
  // Such a spelling has only one meaning, and says nothing about the rest of the column.
  if (first.digits == 4 || first.digits == 0 || second.digits == 0)
    readings.fill(series::Date(*possible));
  return readings;
}

DateColumn::DateColumn(std::optional<DateOrder> given) {
  using enum DateOrder;
  for (const DateOrder order : {kDayFirst, kMonthFirst, kYearFirst}) {
    if (!given || given == order) candidates_.push_back({order});
  }
}

bool DateColumn::add(const DateReadings& readings, std::string_view text) {
  const auto is_ruled_out = [&](const Candidate& each) {
    return !reading_in(readings, each.order).is_set();
  };
  if (std::ranges::all_of(candidates_, is_ruled_out)) return false;
  std::erase_if(candidates_, is_ruled_out);
  for (Candidate& each : candidates_) {
    const unsigned year = reading_in(readings, each.order).year();
    each.first_year = std::min(each.first_year, year);
    each.last_year = std::max(each.last_year, year);
  }
  if (empty() || (readings_[0] == readings_[1] && readings[0] != readings[1])) {
    example_ = text;
    readings_ = readings;
  }
  return true;
}

std::vector<DateOrder> DateColumn::orders() const {
  const auto years = [](const Candidate& each) { return each.last_year - each.first_year; };
  std::vector<DateOrder> orders;
  for (const Candidate& each : candidates_) {
    // Nearly every date such as 14.03.25 could begin with its year. That is likely only if it
    // brings the dates closer together.
    const bool is_rival = each.order == DateOrder::kYearFirst
                              ? years(each) < years(candidates_.front())
                              : readings_[0] != readings_[1];
    if (orders.empty() || is_rival) orders.push_back(each.order);
  }
  return orders;
}

bool DateColumn::needs_example(DateOrder order) const {
  return example_ != reading_in(readings_, order).text();
}

std::string DateColumn::example(DateOrder order) const {
  return in_quotes(example_) + " is " + reading_in(readings_, order).text();
}

}  // namespace ticketd::cli
