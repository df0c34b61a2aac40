#include "services/series/state_machine.h"

#include "services/series/format.h"
#include "services/series/reads.h"

namespace ticketd::series {

void BatchCommand::missing(const services::StateStore& state,
                           std::vector<std::string>& keys) const {
  add_missing(state, batch_.requests, keys);
}

Result<std::unique_ptr<services::Command>> StateMachine::decode(std::string_view entry) const {
  auto batch = decode_batch(entry);
  if (!batch) return batch.error();
  return std::unique_ptr<services::Command>(std::make_unique<BatchCommand>(*std::move(batch)));
}

bool StateMachine::accepts(std::string_view key, std::string_view value) const {
  if (key == kTotalsKey) return decode_record<Totals>(value).has_value();
  if (key.size() < 2) return false;
  switch (key.front()) {
    case kSeriesTag: {
      const auto series = decode_record<StoredSeries>(value);
      return series && Format::parse(series->definition.format);
    }
    case kPeriodTag:
      return decode_record<StoredPeriod>(value).has_value();
    case kLinkTag:
      return decode_record<Link>(value).has_value();
    case kLineTag:
      return decode_record<Line>(value).has_value();
    default:
      return false;
  }
}

std::vector<std::string> StateMachine::recovery(const std::vector<services::Record>& /*records*/,
                                                const services::Resumed& at) const {
  return {
      encode(Batch{at.time_us, at.wall_clock_ms / 1'000, {Pause{}}, version_in(at.log_format)})};
}

}  // namespace ticketd::series
