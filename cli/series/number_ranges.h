// Names many numbers of a series in one short line.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "services/series/register.h"

namespace ticketd::cli {

/// Joins consecutive numbers. Keeps the first few ranges, and only counts the other numbers.
class NumberRanges {
 public:
  /// Both lines must have a number and a text, and be of the same period.
  void add(const series::Document& first, const series::Document& last);
  void add(const series::Document& line) { add(line, line); }

  bool empty() const { return ranges_.empty(); }
  /// Returns text such as "B-3, B-7 to B-9, and 12 more".
  std::string text() const;

 private:
  struct Range {
    series::Document first, last;
  };

  std::vector<Range> ranges_;
  std::uint64_t unnamed_ = 0;
};

}  // namespace ticketd::cli
