#include "base/metrics/requests.h"

#include "base/check.h"

namespace ticketd::metrics {

std::string_view name_of(Operation operation) {
  switch (operation) {
    case Operation::kNone:
      break;
    case Operation::kTake:
      return "take";
    case Operation::kRead:
      return "read";
    case Operation::kList:
      return "list";
    case Operation::kAdvance:
      return "advance";
    case Operation::kDelete:
      return "delete";
    case Operation::kWrite:
      return "write";
    case Operation::kLock:
      return "lock";
    case Operation::kLockRead:
      return "lock_read";
    case Operation::kLockWait:
      return "lock_wait";
  }
  UNREACHABLE("name_of() was called for an operation that is not counted");
}

std::string_view name_of(Outcome outcome) {
  switch (outcome) {
    case Outcome::kDone:
      return "done";
    case Outcome::kReplayed:
      return "replayed";
    case Outcome::kRefused:
      return "refused";
    case Outcome::kNotDone:
      return "not_done";
    case Outcome::kUnknown:
      return "unknown";
    case Outcome::kRedirected:
      return "redirected";
  }
  UNREACHABLE("unknown outcome");
}

std::uint64_t Requests::redirects() const {
  std::uint64_t all = 0;
  for (const Operation operation : operations_) all += count(operation, Outcome::kRedirected);
  return all;
}

}  // namespace ticketd::metrics
