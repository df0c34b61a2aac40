#include "base/text/composed.h"

#include <utf8proc.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <string>

namespace ticketd {

bool is_composed(std::string_view text) {
  if (std::ranges::all_of(text, [](unsigned char byte) { return byte < 0x80; })) return true;
  const std::string given(text);
  const std::unique_ptr<void, void (*)(void*)> composed(
      utf8proc_NFC(reinterpret_cast<const utf8proc_uint8_t*>(given.c_str())), std::free);
  return composed != nullptr && text == static_cast<const char*>(composed.get());
}

}  // namespace ticketd
