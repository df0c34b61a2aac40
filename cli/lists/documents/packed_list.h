// The documents of an application's list, in little memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <vector>

#include "cli/lists/table/dates.h"
#include "services/series/numbering/numbering.h"
#include "services/series/register.h"

namespace ticketd::cli {

struct Listed {
  series::Place place;
  /// Empty if the line has only a number.
  std::string reference{};
  std::size_t line = 0;
  series::State state = series::State::kIssued;
  /// True if the number was written without its format. `imprint` is a guess then.
  bool is_bare = false;
  series::Imprint imprint{};
  /// Unset if the list lacks the column.
  std::optional<series::Date> date{};
  std::optional<std::string> fingerprint{};
  /// Set while the order of the date is open. A PackedList returns one of them as `date`.
  std::optional<DateReadings> readings{};
  /// The path of the line's file. Empty if the list has only one.
  std::string file{};

  /// Returns text such as "line 5", or "line 5 of 'old.csv'".
  std::string where() const;
  bool is_document() const { return state <= series::State::kVoid; }
  /// Returns the reference, or else the text of the number.
  std::string name(const series::Numbering& numbering) const {
    return reference.empty() ? text(numbering) : reference;
  }

  /// Returns the text of the number, as far as the line tells it.
  std::string text(const series::Numbering& numbering) const {
    return numbering.text(place.period, place.number,
                          {is_bare && date ? *date : imprint.date, imprint.format});
  }
};

/// A sequence of Listed. One whose reference is a UUID takes about 50 bytes.
class PackedList {
 public:
  /// The lines that are added from now on have this Listed::file.
  void begin_file(std::string path) { files_.push_back({std::move(path)}); }
  void add(const Listed& listed);
  /// Sorts by period, number and reference. Equal lines stay in their order.
  void sort();
  /// Applies to the current file.
  void set_date_order(DateOrder order) { files_.back().date_order = order; }
  /// Returns true if remove_repetitions() would remove a line.
  bool has_repetitions() const;
  /// Removes the lines of the current file that only repeat another one of it. Sort first.
  void remove_repetitions(const std::function<void(const Listed&)>& on_removed);

  std::size_t size() const { return entries_.size(); }
  bool empty() const { return entries_.empty(); }
  Listed operator[](std::size_t index) const { return unpack(entries_[index]); }
  auto all() const {
    return std::views::iota(std::size_t{0}, size()) |
           std::views::transform([this](std::size_t index) { return (*this)[index]; });
  }
  auto at(const std::vector<std::size_t>& indexes) const {
    return indexes | std::views::transform([this](std::size_t index) { return (*this)[index]; });
  }
  /// Returns true if the line has no reference, but a later line with its number has one.
  bool has_named_twin(std::size_t index) const;
  series::Place place(std::size_t index) const {
    return {periods_[entries_[index].period], entries_[index].number};
  }

 private:
  struct Entry {
    std::uint64_t number = 0;
    /// A position in periods_.
    std::uint32_t period = 0;
    /// Where the other fields begin.
    std::uint32_t block = 0;
    std::uint32_t offset = 0;
    /// A position in files_.
    std::uint32_t file = 0;
  };
  struct File {
    std::string path{};
    DateOrder date_order = DateOrder::kDayFirst;
  };

  Listed unpack(const Entry& entry) const;
  bool is_repetition(const Entry& left, const Entry& right) const;

  /// Unlike a vector, grows without a copy.
  std::deque<Entry> entries_;
  std::vector<File> files_{File{"", DateOrder::kDayFirst}};
  std::vector<std::string> blocks_;
  std::vector<std::string> periods_;
  std::map<std::string, std::uint32_t, std::less<>> period_positions_;
};

}  // namespace ticketd::cli
