#include "services/series/state_machine.h"

#include "services/series/numbering/numbering.h"
#include "services/series/reads/reads.h"

namespace ticketd::series {

void EntryCommand::missing(const services::StateStore& state,
                           std::vector<std::string>& keys) const {
  ranges_ = add_missing(state, entry_.requests, keys, entry_.version);
}

Result<std::unique_ptr<services::Command>> StateMachine::decode(std::string_view entry) const {
  auto decoded = decode_entry(entry);
  if (!decoded) return decoded.error();
  return std::unique_ptr<services::Command>(std::make_unique<EntryCommand>(*std::move(decoded)));
}

bool StateMachine::accepts(std::string_view key, std::string_view value) const {
  if (key == kTotalsKey) return decode_record<Totals>(value).has_value();
  if (key.size() < 2) return false;
  switch (key.front()) {
    case kSeriesTag: {
      const auto series = decode_record<StoredSeries>(value);
      return series && has_valid_formats(series->definition, series->earlier) &&
             series->last_imprint.format <= series->earlier.size() &&
             !(series->past.is_format_unused && series->earlier.empty());
    }
    case kPeriodTag:
      return decode_record<StoredPeriod>(value).has_value();
    case kLinkTag:
      return decode_record<Link>(value).has_value();
    case kLineTag: {
      const auto line = decode_record<Line>(value);
      return line && line->state != State::kBefore;
    }
    default:
      return false;
  }
}

std::vector<std::string> StateMachine::recovery(const std::vector<services::Record>& /*records*/,
                                                const services::Resumed& at) const {
  return {encode(LogEntry{at.time_us, at.wall_clock_ms / 1'000, {BeginRecoveryPause{}}})};
}

}  // namespace ticketd::series
