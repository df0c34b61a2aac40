#include "services/verdict.h"

#include <algorithm>
#include <array>

namespace ticketd::services {
namespace {

constexpr auto kVerdictRows = [] {
  using enum Verdict;
  constexpr bool kRetry = true, kFinal = false;
  return std::to_array<VerdictRow>({
      {kDone, "done", 200, "", kFinal},
      {kRepeated, "repeated", 200, "", kFinal},
      {kNoSeries, "no-series", 404, "NOSERIES", kFinal},
      {kInvalidRequest, "invalid-request", 400, "ERR", kFinal},
      {kOtherDocument, "other-document", 422, "CONFLICT", kFinal},
      {kVoid, "void", 410, "VOID", kFinal},
      {kPaused, "paused", 503, "PAUSED", kRetry},
      {kConflict, "conflict", 409, "CONFLICT", kFinal},
      {kForbidden, "forbidden", 403, "NOPERM", kFinal},
      {kNoNumber, "no-number", 404, "NONUMBER", kFinal},
      {kNoToken, "no-token", 401, "NOAUTH", kFinal},
      {kWrongToken, "wrong-token", 401, "NOAUTH", kFinal},
      {kCrossSite, "cross-site", 403, "", kFinal},
      {kNoRoute, "no-route", 404, "", kFinal},
      {kWrongMethod, "wrong-method", 405, "", kFinal},
      {kNoLeader, "no-leader", 503, "CLUSTERDOWN", kRetry},
      {kBusy, "busy", 503, "TRYAGAIN", kRetry},
      {kTooManyConnections, "too-many-connections", 503, "", kRetry},
      {kNoSpace, "no-space", 507, "NOSPACE", kRetry},
      {kOldLogFormat, "old-log-format", 503, "TRYAGAIN", kRetry},
      {kOutcomeUnknown, "outcome-unknown", 504, "UNKNOWN", kRetry},
      {kNoSequence, "no-sequence", 404, "", kFinal},
      {kSequenceUsedUp, "sequence-used-up", 409, "ERR", kFinal},
      {kSequenceAhead, "sequence-ahead", 409, "ERR", kFinal},
      {kKeyReused, "key-reused", 422, "ERR", kFinal},
      {kKeysFull, "keys-full", 503, "TRYAGAIN", kRetry},
      {kDeleteDisabled, "delete-disabled", 403, "ERR", kFinal},
      {kLockHeld, "lock-held", 409, "ERR", kRetry},
      {kLockFree, "lock-free", 404, "", kFinal},
      {kNotLockHolder, "not-lock-holder", 409, "", kFinal},
      {kFencingNumberMissing, "fencing-number-missing", 409, "", kFinal},
      {kLockQueueFull, "lock-queue-full", 503, "", kRetry},
      {kNoReference, "no-reference", 404, "", kFinal},
      {kInvalidPeriod, "invalid-period", 400, "ERR", kFinal},
      {kDateMissing, "date-missing", 400, "ERR", kFinal},
      {kDateInFuture, "date-in-future", 400, "ERR", kFinal},
      {kDateOutOfOrder, "date-out-of-order", 409, "CONFLICT", kFinal},
      {kPeriodClosed, "period-closed", 409, "CONFLICT", kFinal},
      {kSeriesClosed, "series-closed", 409, "CONFLICT", kFinal},
      {kMaxReached, "max-reached", 409, "CONFLICT", kFinal},
      {kOtherDefinition, "other-definition", 409, "CONFLICT", kFinal},
      {kUnfitFormat, "unfit-format", 409, "CONFLICT", kFinal},
      {kSeriesInUse, "series-in-use", 409, "CONFLICT", kFinal},
      {kPeriodInUse, "period-in-use", 409, "CONFLICT", kFinal},
      {kWrongLastNumber, "wrong-last-number", 409, "CONFLICT", kFinal},
      {kNumberAsReference, "number-as-reference", 409, "CONFLICT", kFinal},
      {kNoDocument, "no-document", 409, "CONFLICT", kFinal},
      {kListRequired, "list-required", 409, "CONFLICT", kFinal},
      {kRegisterBehind, "register-behind", 409, "CONFLICT", kFinal},
      {kPeriodBeforeMigration, "period-before-migration", 409, "CONFLICT", kFinal},
      {kDateClosed, "date-closed", 409, "CONFLICT", kFinal},
      {kSequenceBehind, "sequence-behind", 409, "CONFLICT", kFinal},
  });
}();
static_assert(std::ranges::all_of(kVerdictRows, [](const VerdictRow& row) {
  return &row == &kVerdictRows[static_cast<std::size_t>(row.verdict)];
}));

}  // namespace

const VerdictRow& row_of(Verdict verdict) {
  return kVerdictRows.at(static_cast<std::size_t>(verdict));
}

std::span<const VerdictRow> refusal_rows() { return std::span(kVerdictRows).subspan(2); }

Verdict general(Verdict verdict) {
  if (verdict <= Verdict::kNoNumber) return verdict;
  return std::ranges::find(kVerdictRows, row_of(verdict).http_status, &VerdictRow::http_status)
      ->verdict;
}

Verdict verdict_of(const Refusal& refusal) {
  switch (refusal.why) {
    case Reason::kNotLeader:
    case Reason::kNoLeader:
      return Verdict::kNoLeader;
    case Reason::kNoSpace:
      return Verdict::kNoSpace;
    case Reason::kOverflow:
      return Verdict::kSequenceUsedUp;
    case Reason::kBehind:
      return Verdict::kSequenceAhead;
    case Reason::kSequenceBehind:
      return Verdict::kSequenceBehind;
    case Reason::kKeyReused:
      return Verdict::kKeyReused;
    case Reason::kKeysFull:
      return Verdict::kKeysFull;
    case Reason::kForbidden:  // front ends check permissions before they ask a service
      return Verdict::kDeleteDisabled;
    case Reason::kBusy:
    case Reason::kRefused:
    case Reason::kUnknown:
      break;
  }
  // A leader marks this refusal only by its text.
  return refusal.message == kNeedsNewerFormat ? Verdict::kOldLogFormat : Verdict::kBusy;
}

}  // namespace ticketd::services
