#include "jepsen/ticket/fast_checker.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "base/text/format.h"

namespace ticketd::jepsen {

namespace {

std::string numbers(std::uint64_t begin, std::uint64_t end) {
  return end == begin + 1 ? formatted("number {}", begin)
                          : formatted("numbers {}-{}", begin, end - 1);
}

/// An answered request.
struct Placed {
  std::uint64_t begin, end;
  std::int64_t invoked_ns, returned_ns;
  std::uint32_t operation;

  bool read() const { return begin == end; }
};

/// Orders requests by number. A read that returned n comes after the request that took n. Reads of
/// the same number are sorted by invocation, so that their order agrees with real time.
bool precedes(const Placed& a, const Placed& b) {
  if (a.end != b.end) return a.end < b.end;
  if (a.read() != b.read()) return b.read();
  return a.invoked_ns < b.invoked_ns;
}

struct Gap {
  std::uint64_t begin, end;
  /// Index in placed_ of the first request whose numbers come after the gap.
  std::size_t above;
};

struct Unknown {
  std::int64_t invoked_ns;
  std::uint32_t operation;
};

class Check {
 public:
  Check(const SequenceRequests& sequence, std::vector<Finding>& findings)
      : findings_(findings), start_(sequence.start) {
    placed_.reserve(sequence.requests.size());
    for (const Request& request : sequence.requests) {
      if (!request.unknown()) {
        placed_.push_back({request.begin, request.end, request.invoked_ns, request.returned_ns,
                           request.operation});
      } else {
        if (unknown_.empty()) unknown_count_ = request.count;
        mixed_ = mixed_ || request.count != unknown_count_;
        unknown_.push_back({request.invoked_ns, request.operation});
      }
    }
    std::sort(placed_.begin(), placed_.end(), precedes);
  }

  Decision run(bool allows_gaps) {
    check_ranges();
    check_real_time_order();
    const bool gaps_matter = !allows_gaps && !gaps_.empty() && found_ == 0;
    if (gaps_matter && !mixed_) fill_gaps();
    if (found_ > kFindingsMax) {
      findings_.back() = {formatted("... and {} more", found_ - kFindingsMax + 1), {}};
    }
    if (found_ > 0) return Decision::kViolated;
    return gaps_matter && mixed_ ? Decision::kUndecided : Decision::kValid;
  }

 private:
  void found(std::string what, std::vector<std::uint32_t> operations) {
    if (++found_ <= kFindingsMax) findings_.push_back({std::move(what), std::move(operations)});
  }

  /// Checks that ranges do not overlap and reads do not fall inside them. Collects the gaps.
  void check_ranges() {
    std::uint64_t reached = start_;
    const Placed* by = nullptr;
    for (std::size_t at = 0; at < placed_.size(); ++at) {
      const Placed& here = placed_[at];
      if (here.begin < reached) {
        overlap(by, here, reached);
      } else if (here.begin > reached) {
        gaps_.push_back({reached, here.begin, at});
      }
      if (here.end >= reached) {
        reached = here.end;
        by = &here;
      }
    }
  }

  void overlap(const Placed* before, const Placed& here, std::uint64_t reached) {
    if (before == nullptr) {
      found(formatted("the sequence starts at {}", start_), {here.operation});
    } else if (before->read()) {
      found("a read returned a number from inside a range that was issued atomically",
            {before->operation, here.operation});
    } else {
      found(numbers(std::max(here.begin, before->begin), reached) + " issued twice",
            {before->operation, here.operation});
    }
  }

  /// Checks that numbers follow real time: if request A returned before request B was invoked, A
  /// must not have higher numbers than B.
  void check_real_time_order() {
    const Placed* latest = nullptr;
    for (const Placed& here : placed_) {
      if (latest != nullptr && latest->invoked_ns > here.returned_ns) {
        found("request A returned before request B began, but B got a lower number",
              {latest->operation, here.operation});
      }
      if (latest == nullptr || here.invoked_ns > latest->invoked_ns) latest = &here;
    }
  }

  /// Checks that the requests of unknown outcome can fill the gaps. Requires that these requests
  /// all have the same size.
  void fill_gaps() {
    if (unknown_.empty()) {
      for (const Gap& gap : gaps_) {
        found(numbers(gap.begin, gap.end) + " skipped", {placed_[gap.above].operation});
      }
      return;
    }
    std::uint64_t units = 0;
    for (const Gap& gap : gaps_) {
      const std::uint64_t missing = gap.end - gap.begin;
      if (missing % unknown_count_ != 0) {
        found(formatted("{} skipped, and unanswered requests cannot fill this gap: each request "
                        "takes {} numbers, and the gap is not a multiple of that",
                        numbers(gap.begin, gap.end), unknown_count_),
              {placed_[gap.above].operation});
      }
      units += missing / unknown_count_;  // cannot overflow, because gaps do not overlap
    }
    if (units > unknown_.size()) {
      found(formatted("too many numbers were skipped (first gap: {}). Filling the gaps needs {} "
                      "unanswered requests of size {}, but the history has only {}",
                      numbers(gaps_.front().begin, gaps_.front().end), units, unknown_count_,
                      unknown_.size()),
            {placed_[gaps_.front().above].operation});
    }
    if (found_ == 0) assign_units();
  }

  /// Splits the gaps into units, each the size of one unknown request, and assigns the k-th unit to
  /// the k-th unknown request. Requires at least as many unknown requests as units.
  void assign_units() {
    std::sort(unknown_.begin(), unknown_.end(),
              [](const Unknown& a, const Unknown& b) { return a.invoked_ns < b.invoked_ns; });
    // earliest[i] is the index of the request in placed_[i..] that returned first.
    std::vector<std::uint32_t> earliest(placed_.size());
    for (std::size_t at = placed_.size(), least = at - 1; at-- > 0;) {
      if (placed_[at].returned_ns < placed_[least].returned_ns) least = at;
      earliest[at] = static_cast<std::uint32_t>(least);
    }
    std::size_t next = 0;
    for (const Gap& gap : gaps_) {
      const Placed& first_above = placed_[earliest[gap.above]];
      for (std::uint64_t unit = gap.begin; unit < gap.end; unit += unknown_count_, ++next) {
        if (unknown_[next].invoked_ns <= first_above.returned_ns) continue;
        found(numbers(unit, unit + unknown_count_) +
                  " skipped, and no unanswered request can fill this gap: all remaining requests"
                  " were invoked after a higher number was returned",
              {unknown_[next].operation, first_above.operation});
        return;
      }
    }
  }

  std::vector<Finding>& findings_;
  std::uint64_t start_;
  std::uint64_t found_ = 0;
  std::vector<Placed> placed_;
  std::vector<Unknown> unknown_;
  std::uint32_t unknown_count_ = 0;
  bool mixed_ = false;
  std::vector<Gap> gaps_;
};

}  // namespace

Decision fast_check(const SequenceRequests& sequence, std::vector<Finding>& findings) {
  return Check(sequence, findings).run(/*allows_gaps=*/false);
}

void check_order(const SequenceRequests& sequence, std::vector<Finding>& findings) {
  Check(sequence, findings).run(/*allows_gaps=*/true);
}

}  // namespace ticketd::jepsen
