#include "cli/lists/table/dates.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/format.h"
#include "cli/lists/table/table_line.h"
#include "cli/options/values.h"
#include "services/series/numbering/numbering.h"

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
  return word.size() >= 3 && names.contains(' ' + word);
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

/// Returns for each pair of orders whether both give the same date.
std::array<bool, 3> agreements_of(const DateReadings& readings) {
  return {readings[0] == readings[1], readings[0] == readings[2], readings[1] == readings[2]};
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
  if (second.digits == 0 && first.digits != 4 && third.digits != 4) {
    // 26-Mar-05 leaves open only where the year is, and both other orders put it last.
    readings[1] = readings[0];
  } else if (first.digits == 4 || first.digits == 0 || second.digits == 0) {
    // Such a spelling has only one meaning, and says nothing about the rest of the column.
    readings.fill(series::Date(*possible));
  }
  return readings;
}

bool is_far_ahead(series::Date date, std::uint64_t now_s) {
  return !series::check_not_future(series::Definition{}, date, now_s);
}

DateColumn::DateColumn(std::optional<DateOrder> given) {
  using enum DateOrder;
  for (const DateOrder order : {kDayFirst, kMonthFirst, kYearFirst}) {
    if (!given || given == order) candidates_.push_back(order);
  }
}

bool DateColumn::add(const DateReadings& readings, std::string_view text,
                     const DateTest& is_allowed) {
  const auto is_ruled_out = [&](DateOrder order) { return !reading_in(readings, order).is_set(); };
  if (std::ranges::all_of(candidates_, is_ruled_out)) return false;
  std::erase_if(candidates_, is_ruled_out);
  const auto is_alike = [&](const Sample& each) {
    return agreements_of(each.readings) == agreements_of(readings);
  };
  if (std::ranges::none_of(samples_, is_alike)) samples_.push_back({std::string(text), readings});
  const auto differs = [&](DateOrder order) {
    return reading_in(readings, order) != reading_in(readings, candidates_.front());
  };
  if (is_allowed && std::ranges::any_of(candidates_, differs)) {
    std::vector<DateOrder> orders = candidates_;
    std::erase_if(orders,
                  [&](DateOrder order) { return !is_allowed(reading_in(readings, order)); });
    allowed_by_lines_.insert(std::move(orders));
  }
  return true;
}

std::vector<DateOrder> DateColumn::allowed() const {
  std::vector<DateOrder> left = candidates_;
  for (const std::vector<DateOrder>& of_line : allowed_by_lines_) {
    const auto is_refused = [&](DateOrder order) { return !std::ranges::contains(of_line, order); };
    if (!std::ranges::all_of(candidates_, is_refused)) std::erase_if(left, is_refused);
  }
  return left;
}

std::vector<DateOrder> DateColumn::orders() const {
  const std::vector<DateOrder> left = allowed();
  std::vector<DateOrder> orders;
  for (const DateOrder order : left.empty() ? candidates_ : left) {
    const auto means_the_same = [&](DateOrder other) {
      return std::ranges::all_of(samples_, [&](const Sample& each) {
        return reading_in(each.readings, order) == reading_in(each.readings, other);
      });
    };
    if (std::ranges::none_of(orders, means_the_same)) orders.push_back(order);
  }
  return orders;
}

Status DateColumn::check_order() const {
  const std::vector<DateOrder> possible = orders();
  if (possible.size() == 1) return {};
  std::string message = allowed().empty()
                            ? "in each order, some dates contradict their numbers or are in the "
                              "future. To see which, add "
                            : "the dates can be read in several orders: add ";
  for (const DateOrder order : possible) {
    message.append("--date-order ").append(kDateOrderWords.at(static_cast<std::size_t>(order)));
    message.append(" if ").append(example(order)).append(", or ");
  }
  return Error{message + "write them as YYYY-MM-DD"};
}

bool DateColumn::needs_example(DateOrder order) const {
  return clearest().text != reading_in(clearest().readings, order).text();
}

std::string DateColumn::example(DateOrder order) const {
  return formatted("{} is {}", in_quotes(clearest().text),
                   reading_in(clearest().readings, order).text());
}

const DateColumn::Sample& DateColumn::clearest() const {
  return *std::ranges::max_element(samples_, {}, [this](const Sample& each) {
    std::set<series::Date> meanings;
    for (const DateOrder order : candidates_) meanings.insert(reading_in(each.readings, order));
    return std::pair(meanings.size(), -std::ranges::count(agreements_of(each.readings), true));
  });
}

}  // namespace ticketd::cli
