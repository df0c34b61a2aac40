// A timestamp service for tests of the front ends.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "services/timestamp/request.h"

namespace ticketd::timestamp::testing {

/// Issues consecutive timestamps from 100 on.
struct FakeTimestamps final : Api {
  void take(const Request& request, Done done) override {
    last = request;
    waiting.emplace_back(request, std::move(done));
    if (!hold) answer_all();
  }
  /// Answers the requests that are waiting now.
  void answer_all() {
    for (const auto& [request, done] : std::exchange(waiting, {})) {
      if (refusal) {
        done(*refusal);
      } else {
        done(Taken{std::exchange(next, next + request.count), request.count});
      }
    }
  }

  /// If true, requests wait until the test answers them.
  bool hold = false;
  std::optional<services::Refusal> refusal;
  std::optional<Request> last;
  std::vector<std::pair<Request, Done>> waiting;
  std::uint64_t next = 100;
};

}  // namespace ticketd::timestamp::testing
