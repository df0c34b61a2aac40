#include "cli/series/number_ranges.h"

#include "base/text/format.h"

namespace ticketd::cli {

void NumberRanges::add(const series::Document& first, const series::Document& last) {
  constexpr std::size_t kRangesMax = 20;
  if (!ranges_.empty() && ranges_.back().last.period == first.period &&
      *ranges_.back().last.number + 1 == first.number) {
    ranges_.back().last = last;
  } else if (ranges_.size() < kRangesMax) {
    ranges_.push_back({first, last});
  } else {
    unnamed_ += *last.number - *first.number + 1;
  }
}

std::string NumberRanges::text() const {
  std::string all;
  for (const auto& [first, last] : ranges_) {
    all += (all.empty() ? "" : ", ") + first.text;
    if (last.number != first.number) all += " to " + last.text;
  }
  return unnamed_ == 0 ? all : formatted("{}, and {} more", all, unnamed_);
}

}  // namespace ticketd::cli
