#include "cli/series/comparison.h"

#include <tuple>

#include "base/escaped.h"
#include "base/times.h"
#include "services/series/words.h"

namespace ticketd::cli {

std::string Difference::text(const series::Format& format) const {
  using series::in_single_quotes;
  if (kind == Kind::kUnused) {
    return "issued but unused: " + document->text + " went to " +
           in_single_quotes(document->reference) + " at " + utc(document->recorded.time_s);
  }
  const std::string used = format.text(listed->place.period, listed->place.number) + " of " +
                           in_single_quotes(listed->reference) + " (line " +
                           std::to_string(listed->line) + ")";
  if (kind == Kind::kOtherReference) {
    return "used for another reference: " + used + " went to " +
           in_single_quotes(document->reference);
  }
  if (kind == Kind::kVoidButUsed) {
    return "void but used: " + used + " is void: " + escaped(document->reason);
  }
  return "used but unknown: " + used +
         (document == nullptr ? " is not in the register" : " is recorded as lost");
}

const Listed& RegisterComparison::take_listed() {
  const Listed& first = rest_.front();
  rest_ = rest_.subspan(1);
  return first;
}

void RegisterComparison::add(const series::Document& document) {
  using enum Difference::Kind;
  using series::State;
  bool is_listed = false;
  while (!rest_.empty() && std::tie(rest_.front().place.period, rest_.front().place.number) <=
                               std::tie(document.period, *document.number)) {
    const Listed& listed = take_listed();
    const bool is_in_period = listed.place.period == document.period;
    if (is_in_period && document.state == State::kBefore && listed.place.number >= start_) {
      ++from_before_;
    } else if (!is_in_period || listed.place.number != document.number) {
      report_({kUnknown, &listed});
    } else if (!listed.reference.empty()) {
      is_listed = true;
      if (document.state == State::kLost) {
        report_({kUnknown, &listed, &document});
      } else if (listed.reference != document.reference) {
        report_({kOtherReference, &listed, &document});
      } else if (document.state == State::kVoid) {
        report_({kVoidButUsed, &listed, &document});
      }
    }
  }
  if (!is_listed && document.state == State::kIssued) report_({kUnused, nullptr, &document});
}

void RegisterComparison::finish() {
  while (!rest_.empty()) report_({Difference::Kind::kUnknown, &take_listed()});
}

}  // namespace ticketd::cli
