// Reads dates as people and billing programs write them.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/options/list_options.h"
#include "services/series/numbering/date.h"

namespace ticketd::cli {

/// The meanings of a text such as 03/04/2025, indexed by DateOrder. An impossible one is not set.
using DateReadings = std::array<series::Date, kDateOrderWords.size()>;

/// Returns nullopt unless the text is a date in some order. Ignores a time and a zone after it.
std::optional<DateReadings> read_date(std::string_view text);

/// Returns true if the date is more than a year after `now_s`, so that every series refuses it. The
/// stricter limit of ordered dates says nothing about the order: a user may well mean next month.
bool is_far_ahead(series::Date date, std::uint64_t now_s);

/// Returns false if a certain line cannot have this date.
using DateTest = std::function<bool(series::Date)>;

/// Finds the order that all dates of a column have in common. Where their spelling leaves a choice,
/// it drops the orders that a DateTest rules out.
class DateColumn {
 public:
  explicit DateColumn(std::optional<DateOrder> given = std::nullopt);

  /// Returns false, and ignores the date, if it exists in none of the orders that are left.
  bool add(const DateReadings& readings, std::string_view text, const DateTest& is_allowed = {});
  /// Returns the possible orders. There are several only if the choice matters.
  std::vector<DateOrder> orders() const;
  /// Fails if there are several orders(), and shows the option for each.
  Status check_order() const;
  /// Returns text such as "'03/04/2025' is 2025-04-03". Requires a date.
  std::string example(DateOrder order) const;
  /// Returns true if the example is not already written as YYYY-MM-DD. Requires a date.
  bool needs_example(DateOrder order) const;
  bool empty() const { return samples_.empty(); }

 private:
  struct Sample {
    std::string text;
    DateReadings readings;
  };

  /// Returns the candidates that each line allows. Ignores a line that allows none of them, because
  /// the command reports it in any order.
  std::vector<DateOrder> allowed() const;
  /// Returns the sample that best tells the candidates apart, and then the other orders.
  const Sample& clearest() const;

  /// The orders in which all dates so far exist.
  std::vector<DateOrder> candidates_;
  /// The first date for each way in which the orders can agree or differ, so at most five.
  std::vector<Sample> samples_;
  /// The different sets of orders that single lines allow, so at most eight.
  std::set<std::vector<DateOrder>> allowed_by_lines_;
};

}  // namespace ticketd::cli
