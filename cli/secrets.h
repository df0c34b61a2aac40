// Keeps cluster keys and tokens out of messages.
#pragma once

#include <span>

namespace ticketd::cli {

/// Overwrites each cluster key and token with asterisks, except for its prefix. Many errors quote
/// their input, and any input may be a secret or its file, given in the wrong place.
void hide_secrets(std::span<char> text);

}  // namespace ticketd::cli
