// The stable names of refusals, for all services and protocols. docs/errors.md explains them.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "services/answer.h"

namespace ticketd::services {

/// How a request has ended. The numbers are part of the peer protocol, so add new ones at the end.
enum class Verdict : std::uint8_t {
  // The general verdicts of series. See general().
  kDone,
  kRepeated,
  kNoSeries,
  kInvalidRequest,
  kOtherDocument,
  kVoid,
  kPaused,
  kConflict,
  kForbidden,
  kNoNumber,
  // Any service.
  kNoToken,
  kWrongToken,
  kCrossSite,
  kNoRoute,
  kWrongMethod,
  kNoLeader,
  kBusy,
  kTooManyConnections,
  kNoSpace,
  kOldLogFormat,
  kOutcomeUnknown,
  // Sequences.
  kNoSequence,
  kSequenceUsedUp,
  kSequenceAhead,
  kKeyReused,
  kKeysFull,
  kDeleteDisabled,
  // Locks.
  kLockHeld,
  kLockFree,
  kNotLockHolder,
  kFencingNumberMissing,
  kLockQueueFull,
  // Series.
  kNoReference,
  kInvalidPeriod,
  kDateMissing,
  kDateInFuture,
  kDateOutOfOrder,
  kPeriodClosed,
  kSeriesClosed,
  kMaxReached,
  kOtherDefinition,
  kUnfitFormat,
  kSeriesInUse,
  kPeriodInUse,
  kWrongLastNumber,
  kNumberAsReference,
  kNoDocument,
  kListRequired,
  kRegisterBehind,
  kPeriodBeforeMigration,
  kDateClosed,
  // Sequences.
  kSequenceBehind,
};

struct VerdictRow {
  Verdict verdict;
  /// Programs depend on it, so it never changes.
  std::string_view name;
  int http_status;
  /// Empty if the Redis protocol has no such reply.
  std::string_view redis_prefix;
  /// True if the same request may succeed later.
  bool may_retry;
};

/// The message of a Refusal for a request that the active log format does not allow.
inline constexpr std::string_view kNeedsNewerFormat =
    "this feature needs a newer log format: upgrade all members, then run `ticketd upgrade`";

const VerdictRow& row_of(Verdict verdict);
inline std::string_view name_of(Verdict verdict) { return row_of(verdict).name; }
/// Omits kDone and kRepeated.
std::span<const VerdictRow> refusal_rows();
/// Returns the first verdict with the same status. An outcome of series carries both.
Verdict general(Verdict verdict);
Verdict verdict_of(const Refusal& refusal);

}  // namespace ticketd::services
