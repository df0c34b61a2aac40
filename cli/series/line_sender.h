// Sends lines of a register to the leader, in as few requests as fit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "cli/progress.h"
#include "cli/series/pipeline.h"

namespace ticketd::cli {

/// The lines of a period must come upward from its last number, or downward from its last number
/// from before ticketd. Call flush() when the direction changes, and at the end. Errors come
/// from Pipeline::finish().
class LineSender {
 public:
  /// Counts the lines of one or more senders that the leader has added, and shows the progress.
  struct Tally {
    std::uint64_t expected = 0;
    std::uint64_t added = 0;
    Progress progress{};
  };

  /// `tally` must live until the pipeline has finished.
  LineSender(Pipeline& pipeline, const std::string& name, series::Source source, Tally& tally)
      : pipeline_(pipeline), request_{name, "", source, {}}, tally_(tally) {}

  void set_generation(std::uint64_t generation) { request_.generation = generation; }
  void add(series::Document line);
  void flush();

 private:
  Pipeline& pipeline_;
  series::Insert request_;
  std::size_t bytes_ = 0;
  Tally& tally_;
};

}  // namespace ticketd::cli
