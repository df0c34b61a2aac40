// Sends lines of a register to the leader, in as few requests as fit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "cli/progress.h"
#include "cli/series/series_client.h"

namespace ticketd::cli {

/// The lines of a period must come upward from its last number, or downward from its last number
/// from before ticketd. Call flush() when the direction changes, and at the end.
class LineSender {
 public:
  /// `expected` is the number of lines, for the progress.
  LineSender(SeriesClient& client, const std::string& name, series::Source source,
             Progress& progress, std::uint64_t expected)
      : client_(client), request_{name, "", source, {}}, progress_(progress), expected_(expected) {}

  void set_generation(std::uint64_t generation) { request_.generation = generation; }
  Status add(series::Document line);
  Status flush();

 private:
  SeriesClient& client_;
  series::Insert request_;
  std::size_t bytes_ = 0;
  Progress& progress_;
  const std::uint64_t expected_;
  std::uint64_t sent_ = 0;
};

}  // namespace ticketd::cli
