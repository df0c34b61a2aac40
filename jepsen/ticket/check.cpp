#include "jepsen/ticket/check.h"

#include <algorithm>
#include <iterator>
#include <unordered_map>

#include "base/text/format.h"
#include "jepsen/ticket/fast_checker.h"
#include "jepsen/ticket/requests.h"

namespace ticketd::jepsen {

namespace {

Decision check_sequence(const SequenceRequests& sequence, const CheckOptions& options,
                        Verdict& verdict) {
  const Decision fast = fast_check(sequence, verdict.findings);
  const bool search = fast == Decision::kUndecided;
  if (!search && !options.both) return fast;
  verdict.searched += search ? 1 : 0;
  std::vector<Finding> found;
  const Decision general = general_check(sequence, options.budget, found);
  std::move(found.begin(), found.end(), std::back_inserter(verdict.findings));
  if (search || general == fast) return general;
  if (general == Decision::kUndecided) {
    return fast == Decision::kViolated ? Decision::kViolated : Decision::kUndecided;
  }
  verdict.findings.push_back({"the two checkers disagree, so one of them is wrong", {}});
  return Decision::kUndecided;
}

/// Finds up to kFindingsMax requests of one pipeline that took effect out of order.
///
/// All requests of a pipeline are concurrent, so linearizability alone would allow any order. But
/// the Redis protocol guarantees that they take effect in the order in which they were sent
/// (docs/reference/redis.md). Within a sequence, a later take must get higher numbers, and a read
/// must reflect exactly the pipeline's earlier takes, not its later ones. Requests with an
/// idempotency key are skipped, because their answer may come from an earlier attempt.
void check_pipelines(const History& history, std::vector<Finding>& findings) {
  // For each pipeline and sequence: the latest request that was answered.
  std::unordered_map<std::uint64_t, std::uint32_t> latest;
  unsigned found = 0;
  for (std::uint32_t index = 0; index < history.operations.size(); ++index) {
    const Operation& operation = history.operations[index];
    if (operation.pipeline == 0 || operation.key != 0 || operation.outcome != Outcome::kOk) {
      continue;
    }
    const std::uint64_t place = std::uint64_t{operation.pipeline} << 32 | operation.sequence;
    const auto [before, first] = latest.try_emplace(place, index);
    if (first) continue;
    const bool read = operation.function == Function::kRead;
    const std::uint64_t begin = read ? operation.end : operation.begin;
    if (begin < history.operations[before->second].end && found++ < kFindingsMax) {
      findings.push_back({"answers to one pipeline are out of order", {before->second, index}});
    }
    before->second = index;
  }
}

}  // namespace

const char* name_of(Decision decision) {
  switch (decision) {
    case Decision::kValid:
      return "valid: linearizable";
    case Decision::kViolated:
      return "VIOLATED";
    default:
      return "UNDECIDED, which counts as a failure";
  }
}

Verdict check(const History& history, const CheckOptions& options) {
  Verdict verdict;
  verdict.operations = history.operations.size();
  for (const Operation& operation : history.operations) {
    verdict.unknown += operation.outcome == Outcome::kUnknown ? 1 : 0;
    verdict.failed += operation.outcome == Outcome::kFail ? 1 : 0;
  }
  bool violated = false, undecided = false;
  const auto sequences = requests_by_sequence(history, verdict.findings);
  check_pipelines(history, verdict.findings);
  violated = !verdict.findings.empty();
  verdict.sequences = sequences.size();
  for (const SequenceRequests& sequence : sequences) {
    const Decision decision = check_sequence(sequence, options, verdict);
    violated = violated || decision == Decision::kViolated;
    undecided = undecided || decision == Decision::kUndecided;
  }
  verdict.decision = violated    ? Decision::kViolated
                     : undecided ? Decision::kUndecided
                                 : Decision::kValid;
  return verdict;
}

std::string describe(const History& history, const Verdict& verdict) {
  constexpr std::size_t kShownMax = 50;
  std::string text = name_of(verdict.decision);
  text += '\n';
  for (std::size_t at = 0; at < std::min(kShownMax, verdict.findings.size()); ++at) {
    text += "- " + verdict.findings[at].what + "\n";
    for (const std::uint32_t operation : verdict.findings[at].operations) {
      text += "    " + describe(history, history.operations[operation]) + "\n";
    }
  }
  if (verdict.findings.size() > kShownMax) {
    text += formatted("- ... and {} more findings\n", verdict.findings.size() - kShownMax);
  }
  return text;
}

}  // namespace ticketd::jepsen
