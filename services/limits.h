// Size limits for the records of all services. The store, its files and the simulated disk support
// every record within these limits. A service may have smaller limits.
#pragma once

#include <cstddef>

namespace ticketd::services {

/// Maximum length of a key in LMDB. Keys are never empty.
inline constexpr std::size_t kMaxKeyBytes = 511;
/// Maximum length of a value: 1 MiB of client data plus the fields that a service adds.
inline constexpr std::size_t kMaxValueBytes = (1 << 20) + (4 << 10);
/// Maximum size of a call or a reply that a service sends to another member. One record of the
/// maximum size fits into a call.
inline constexpr std::size_t kMaxCallBytes = kMaxKeyBytes + kMaxValueBytes + (16 << 10);
/// The records of log entries are loaded in steps of this size, so that each step is short.
inline constexpr std::size_t kLoadedPerStep = 1'024;
/// Maximum size of Service::status().
inline constexpr std::size_t kMaxStatusBytes = 8 << 10;

}  // namespace ticketd::services
