// The largest values of the series service. Their texts also grow the most when they are escaped.
#pragma once

#include <string>
#include <vector>

#include "services/series/numbering/format.h"
#include "services/series/request.h"
#include "services/series/text/words.h"

namespace ticketd::series::largest {

inline const std::string kText(kTextBytesMax, '\x01');
inline const std::string kPeriod(kPeriodBytesMax, '"');
inline const std::string kFormat = std::string(kFormatBytesMax - 17, '"') + "{period}-{number}";
inline const std::string kNumber = Format::parse(kFormat).value().text(kPeriod, kNumberMax);
/// The last second of the year 9999.
inline const Stamp kStamp{253'402'300'799, std::string(kUserBytesMax, 'u')};
inline const Counts kCounts{kNumberMax, kNumberMax, kNumberMax};
inline const Definition kDefinition{kFormat, kNumberMax - 1, kNumberMax - 1, Restart::kNever, true};

inline const Document kDocument{.state = State::kVoid,
                                .reference = kText,
                                .period = kPeriod,
                                .number = kNumberMax,
                                .text = kNumber,
                                .recorded = kStamp,
                                .is_recovered = true,
                                .reason = kText,
                                .voided = kStamp,
                                .date = Date::of(Date::kYearMax, 12, 31),
                                .fingerprint = std::string(kFingerprintBytesMax, '\x01'),
                                .is_imported = true};

inline const Summary kSummary{
    .name = kText,
    .definition = kDefinition,
    .counts = kCounts,
    .last_period = kPeriod,
    .last_text = kNumber,
    .earlier = std::vector(kReformatsMax, kDefinition),
    .closed = kStamp,
    .closed_until = kDocument.date,
    .awaited = std::vector(kAwaitedPeriodsMax, LastNumber{kPeriod, kNumberMax, kNumber})};

/// The answer to a take of a void reference.
inline const Outcome kRefusal{
    .verdict = Verdict::kVoid, .message = void_text(kDocument), .documents = {kDocument}};

}  // namespace ticketd::series::largest
