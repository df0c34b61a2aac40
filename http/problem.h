// What a refusal tells a program: the header Ticketd-Error, and problem details (RFC 9457).
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/text/json.h"
#include "http/status.h"
#include "services/verdict.h"

namespace ticketd::http {

using services::Verdict;

struct Problem {
  /// Returns the body of the type application/problem+json.
  std::string json(Status status) const;

  Verdict verdict;
  std::string message;
  bool may_retry = row_of(verdict).may_retry;
  std::vector<std::pair<std::string, Json>> details{};
  /// False if the client caused the refusal by leaving, so that the metrics omit it.
  bool is_counted = true;
};

}  // namespace ticketd::http
