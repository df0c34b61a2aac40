// The periods of a series, and the texts of its numbers in all formats that it has had.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "services/series/numbering/format.h"
#include "services/series/request.h"

namespace ticketd::series {

/// The place of a number in a series.
struct Place {
  std::string period;
  std::uint64_t number = 0;

  bool operator==(const Place&) const = default;
};

/// What the text of a number depends on, besides its place.
struct Imprint {
  Date date{};
  /// The number of formats that the series had before this one.
  std::uint64_t format = 0;

  bool operator==(const Imprint&) const = default;
};

struct PrintedNumber {
  Place place;
  Imprint imprint{};
};

/// Prints and reads the numbers of one series. The state machine and the command line share it.
///
///   const Numbering numbering(summary.definition, summary.earlier);
///   numbering.text("2026", 42, {date, numbering.current_format()});  // INV-2026-00042
class Numbering {
 public:
  /// Requires has_valid_formats().
  explicit Numbering(Definition definition, std::span<const Definition> earlier = {});

  const Definition& definition() const { return definition_; }
  /// The oldest one comes first. Imprint::format is an index.
  const std::vector<Format>& formats() const { return formats_; }
  const Format& format() const { return formats_.back(); }
  std::uint64_t current_format() const { return formats_.size() - 1; }

  bool restarts() const { return definition_.restart != Restart::kNever; }
  bool has_periods() const { return restarts() || format().has_period(); }
  bool needs_date() const { return format().has_date() || definition_.has_ordered_dates; }
  /// Returns true if the series can have this period. An empty label stands for no period.
  bool is_period(std::string_view label) const;
  /// Returns true if the period comes from dates, and has no day after `day`, which may be unset.
  bool ends_by(std::string_view period, Date day) const;

  std::string text(std::string_view period, std::uint64_t number, Imprint imprint) const;
  /// Reverses text(). The newest format that fits is right, because a Reformat is refused if it
  /// would give an issued text another meaning.
  std::optional<PrintedNumber> read(std::string_view text) const;
  /// Returns the place of read(), or null. It is valid until the next call. Quick if only the last
  /// digits differ from the previous text, as in the takes of one log entry.
  const Place* place_of(std::string_view text) const;

 private:
  Definition definition_;
  std::vector<Format> formats_;
  /// The last text of place_of(), up to the first digit of its number.
  mutable struct {
    std::string beginning;
    std::size_t further_digits = 0;
    /// The number if these digits are zeros.
    std::uint64_t lowest = 0;
    Place place;
  } recent_;
};

/// Returns the text of each number of a TakeMany that was not refused.
std::vector<std::string> texts_of(const Outcome& outcome);
bool has_valid_formats(const Definition& definition, std::span<const Definition> earlier);
/// Returns the period of a date, such as 2026-03. It is empty for Restart::kNever.
std::string period_of(Date date, Restart restart);
/// Returns the first day of a period that comes from dates.
Date first_day_of(std::string_view period);
/// Returns the label that follows one from period_of(). Requires a restart.
std::string period_after(std::string_view period, Restart restart);
/// Returns the restart of a declaration that does not name one.
Restart default_restart(const Format& format);
/// Fails if numbers of two periods would print alike. Log entries depend on this function.
Status check_restart(const Format& format, Restart restart);
/// Fails if the date is so far ahead of the leader's clock that it must be a typing error.
Status check_not_future(const Definition& definition, Date date, std::uint64_t now_s);
/// Fails if the period comes from dates, and begins more than a year ahead.
Status check_not_future(const Definition& definition, const std::string& period,
                        std::uint64_t now_s);
/// Returns the definition that the request wants for a series that has `current`.
Definition applied_to(const Definition& current, const Declare& declare);
/// Returns true if a period whose last number is `last` has used nine tenths of its range.
bool is_nearly_full(const Definition& definition, std::uint64_t last);

}  // namespace ticketd::series
