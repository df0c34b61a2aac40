#include "services/series/text/written_take.h"

#include <string>

#include "base/text/format.h"
#include "services/series/checks.h"
#include "services/series/open_series.h"

namespace ticketd::series {

Result<bool> add_written(TakeList& takes, const WrittenTake& take) {
  if (!take.reference) return Error{"reference is missing"};
  if (take.fingerprint && take.fingerprint->empty()) return check_fingerprint("").error();
  if (take.period && take.period->empty()) return check_period("").error();
  const Result<Date> date = take.date ? Date::parse(*take.date) : Date{};
  if (!date) return date.error();
  return add_take(takes, *take.reference, *date, take.fingerprint.value_or(""),
                  take.period.value_or(""));
}

Outcome refuse_written(const WrittenTake& take, std::size_t index, const Error& why) {
  Outcome refusal{Verdict::kInvalidRequest, why.message};
  if (take.reference && check_reference(*take.reference)) {
    return refuse_batch(refusal, index, *take.reference);
  }
  refusal.message = formatted("nothing was taken, because of take {}: {}", index + 1, why.message);
  refusal.details.push_back({"index", std::to_string(index)});
  return refusal;
}

}  // namespace ticketd::series
