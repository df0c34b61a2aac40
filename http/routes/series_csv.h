// Sends the register of a period as a CSV file of any size.
#pragma once

#include <cstddef>
#include <string>

#include "http/exchange.h"
#include "http/routes/parameters.h"
#include "services/series/series.h"

namespace ticketd::http {

/// Released versions send files up to this size with a Content-Length.
inline constexpr std::size_t kWholeCsvBytesMax = 8 << 20;

struct CsvFile {
  series::Numbers numbers;
  /// If false, the file goes on to the period's last number.
  bool is_one_page = false;
  char separator = ',';
  /// True if browsers should save the file under a name that tells it from other variants.
  bool is_named = false;
  /// A larger file is sent in parts, each when the client has taken the previous one.
  std::size_t whole_bytes_max = kWholeCsvBytesMax;
};

/// Reads the parameter `separator`.
char separator_in(Parameters& parameters);
/// Answers the request. `file.numbers` must have passed series::check().
void send_csv(const Exchange& exchange, series::Series& service, CsvFile file);

}  // namespace ticketd::http
