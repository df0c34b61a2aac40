#include "services/new_records.h"

#include <utility>

#include "base/hash.h"
#include "services/records.h"

namespace ticketd::services {

std::uint64_t NewRecords::digest() const {
  std::uint64_t sum = 0;
  for (std::size_t begin = 0; const Place& place : places_) {
    sum += hash64(between(std::exchange(begin, place.end), place.end));
  }
  return sum;
}

void Records::put_all(const NewRecords& records) {
  for (const NewRecords::Place& place : records.places()) {
    put(records.key(place), records.value(place));
  }
}

}  // namespace ticketd::services
