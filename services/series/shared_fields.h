// The fields of the types that are part of both calls and records.
#pragma once

#include <vector>

#include "services/fields.h"
#include "services/series/register.h"

namespace ticketd::series {

using services::decoded;
using services::encoded;
using services::Is;

void optional_number(auto& io, auto& number) {
  if (io.present(number)) io.number(*number);
}

void fields(auto& io, Is<Date> auto& date) {
  io.number(date.packed, 0, Date::of(Date::kYearMax, 12, 31).packed);
}

void fields(auto& io, Is<Restart> auto& restart) { io.choice(restart, Restart::kDaily); }

void fields(auto& io, Is<Definition> auto& definition) {
  io.name(definition.format);
  io.number(definition.start);
  io.number(definition.max);
  io.added(definition.restart, definition.has_ordered_dates);
}

void fields(auto& io, Is<std::vector<Definition>> auto& earlier) {
  io.list(earlier, kReformatsMax);
}

void fields(auto& io, Is<Stamp> auto& stamp) {
  io.number(stamp.time_s);
  io.text(stamp.user);
}

void fields(auto& io, Is<Counts> auto& counts) {
  io.number(counts.issued);
  io.number(counts.voids);
  io.number(counts.lost);
}

void fields(auto& io, Is<LastNumber> auto& last) {
  io.text(last.period, kPeriodBytesMax);
  io.number(last.number);
  io.text(last.text);
}

void fields(auto& io, Is<std::vector<LastNumber>> auto& awaited) {
  io.list(awaited, kAwaitedPeriodsMax);
}

void fields(auto& io, Is<Contents> auto& contents) {
  io.number(contents.imported);
  io.number(contents.gaps);
  io.flag(contents.has_fingerprints);
  io.nested(contents.latest_date);
}

}  // namespace ticketd::series
