// The lines that `series check --no-strict` has skipped or merged.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <tuple>
#include <vector>

#include "cli/lists/document_list.h"

namespace ticketd::cli {

/// Selects the lines that the user must see. Another system's export may repeat a number for each
/// item, so a merged line matters only if ticketd has issued its number.
class SkippedLines {
 public:
  /// `lines` must outlive this object.
  explicit SkippedLines(const std::vector<SkippedLine>& lines);

  /// Call this with each line of each register, before the other functions.
  void observe(std::string_view name, const series::Document& document);
  std::vector<const SkippedLine*> notable() const;
  /// Prints the first few of notable().
  void print() const;

 private:
  /// A series, a period and a number.
  using Key = std::tuple<std::string_view, std::string_view, std::uint64_t>;
  static Key key_of(const SkippedLine& line);

  const std::vector<SkippedLine>& lines_;
  /// For the number of each merged line: true if ticketd has issued it.
  std::map<Key, bool> is_own_;
};

}  // namespace ticketd::cli
