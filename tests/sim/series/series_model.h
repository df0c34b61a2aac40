// A second, simple implementation of the rules for series.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "services/series/request.h"

namespace ticketd::sim {

/// Predicts the outcome of Declare, Take, Void, Continue, Find, Numbers and Show. A register is a
/// vector whose positions are the numbers, so it cannot have a hole or two lines for one number.
///
/// Requires that all declarations of a series have the same format and start, and that a format has
/// no padding.
class SeriesModel {
 public:
  struct Period {
    /// The number of the first line.
    std::uint64_t first = 0;
    /// Set if the period continues the numbers of another system.
    std::optional<series::Document> before{};
    std::vector<series::Document> lines{};

    std::uint64_t next() const { return first + lines.size(); }
  };
  struct Series {
    series::Definition definition;
    /// Has only periods with a number.
    std::map<std::string, Period> periods{};
    /// The period of the last take, or a later one that was continued.
    std::string last_period{};
    /// References that were voided before they had a number.
    std::vector<series::Document> early_voids{};

    std::uint64_t next(const std::string& period) const;
  };

  series::Outcome apply(const series::Request& change, std::uint64_t time_s);
  /// Returns the outcome of a read, or of a change that earlier requests have decided. Returns
  /// nullopt if only the log can decide.
  std::optional<series::Outcome> read(const series::Request& request) const;
  const std::map<std::string, Series>& all() const { return series_; }

 private:
  series::Outcome declare(const series::Declare& request);
  series::Outcome remove(const std::string& name);
  series::Outcome list(const series::List& request) const;

  std::map<std::string, Series> series_;
};

/// Removes the parts that the model does not predict: the message, and the time of a read.
series::Outcome comparable(series::Outcome outcome);

/// Returns a description for a failure message.
std::string text_of(const series::Request& request);
std::string text_of(const series::Outcome& outcome);

}  // namespace ticketd::sim
