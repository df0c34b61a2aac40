#include "services/ticket/troubles.h"

#include "base/bytes.h"
#include "services/behind_watch.h"
#include "services/ticket/change.h"

namespace ticketd::ticket {

std::string encode(const Troubles& troubles) {
  if (troubles == Troubles{}) return {};
  ByteWriter out;
  out.u8(troubles.are_keys_full ? 1 : 0);
  for (const std::string& name : troubles.behind) out.string(name);
  return out.take();
}

Troubles decode_troubles(std::string_view bytes) {
  ByteReader in(bytes);
  Troubles troubles{.are_keys_full = in.u8() == 1};
  while (in.ok() && !in.at_end() && troubles.behind.size() < services::BehindWatch::kNamesMax) {
    troubles.behind.emplace_back(in.string(kMaxNameBytes));
  }
  return in.at_end() ? troubles : Troubles{};
}

}  // namespace ticketd::ticket
