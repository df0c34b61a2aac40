// A second, simple implementation of the rules for series.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "services/series/encoding.h"
#include "tests/sim/series/one_series_model.h"

namespace ticketd::sim {

/// Predicts the outcome of every request, without using any rule of services/series. It creates,
/// deletes, pauses and lists series, and passes all other requests to a OneSeriesModel.
///
/// Requires that formats suit NumberText, and that a declaration with omitted parts does not put
/// the start above the max.
class SeriesModel {
 public:
  /// Applies a log entry by the rules of its version. Returns an outcome for each request.
  /// `actual` has the service's outcomes. They only decide OneSeriesModel::may_refuse() and
  /// may_drop_format().
  std::vector<series::Outcome> apply(const series::LogEntry& entry,
                                     const std::vector<series::Outcome>& actual);
  /// Returns the outcome of a read, or of a change that earlier requests have decided. Returns
  /// nullopt if only the log can decide.
  std::optional<series::Outcome> read(const series::Request& request) const;
  const std::map<std::string, OneSeriesModel>& all() const { return series_; }
  /// Counts the pauses of a recovery and of an operator.
  std::uint64_t paused_series() const;
  std::uint64_t nearly_full_series() const;

 private:
  series::Outcome change(const series::Request& request, const series::LogEntry& entry,
                         const series::Outcome& actual);
  series::Outcome create(const series::Declare& request, const series::LogEntry& entry);
  series::Outcome remove(const std::string& name);
  series::Outcome pause_all(const series::LogEntry& entry);
  series::Outcome resume_all();
  series::Outcome list(const series::List& request) const;

  std::map<std::string, OneSeriesModel> series_;
  bool are_new_series_paused_ = false;
  bool was_recovered_ = false;
  std::uint64_t paused_s_ = 0;
  std::uint64_t generations_ = 0;
};

/// Removes the parts that the model does not predict: the message, all details but `index`, and
/// the time of a read. Gives each number of a batch its own run, and a document with only its text.
series::Outcome comparable(series::Outcome outcome);

}  // namespace ticketd::sim
