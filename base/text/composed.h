// Recognizes Unicode's usual way to write accents.
#pragma once

#include <string_view>

namespace ticketd {

/// Returns true if the text is UTF-8 in the normalization form NFC.
bool is_composed(std::string_view text);

}  // namespace ticketd
