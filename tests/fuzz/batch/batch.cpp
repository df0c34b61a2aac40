// libFuzzer target for batches of takes. Reads the input as the JSON body of an HTTP request, and
// as the packed list that members send each other.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "http/routes/series_batch.h"
#include "services/series/checks.h"
#include "services/series/encoding.h"
#include "tests/fuzz/input.h"

namespace ticketd::series {
namespace {

/// The leader must accept a valid batch, and its texts must have no other packed form.
void check_batch(const TakeMany& batch) {
  if (!check(batch)) return;
  ENSURE(decode_request(encode(batch)).has_value());
  for (const PackedTake& each : batch.takes.read()) {
    const Take take = single_take(batch, each);
    ENSURE(check(take).ok());
    ENSURE(packed(take.reference) == each.reference);
    ENSURE(PackedFingerprint::of(take.fingerprint).bytes == each.fingerprint);
  }
}

}  // namespace
}  // namespace ticketd::series

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ticketd;
  const std::string_view input = as_text(data, size);
  series::TakeMany batch{"s"};
  if (!http::series_handlers::read_batch(input, batch)) series::check_batch(batch);
  if (const auto takes = series::TakeList::decode(input)) series::check_batch({"s", *takes});
  return 0;
}
