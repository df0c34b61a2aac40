// Reads registers from the leader, page by page.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "cli/series/pipeline.h"

namespace ticketd::cli {

/// Knows in advance which periods will be read, so that small ones share a round trip. Holds at
/// most one round of pages.
class RegisterReader {
 public:
  /// Prepares to read `period` of each series, or all their periods in `all` if it is empty.
  RegisterReader(SeriesClient& client, std::span<const series::Outcome> all,
                 std::string period = "");
  RegisterReader(const RegisterReader&) = delete;
  RegisterReader& operator=(const RegisterReader&) = delete;

  /// Reads the periods in `shown`, which must be the next ones. Shows progress.
  Status read(const series::Outcome& shown, const SeriesClient::OnPage& on_page,
              bool prints_pages = false);
  /// Like read(), line by line.
  Status read_lines(const series::Outcome& shown,
                    const std::function<void(const series::Document&)>& on_line);

 private:
  struct Part {
    series::Numbers request;
    std::uint64_t lines = 0;
  };

  std::vector<Part> parts_of(const series::Outcome& shown) const;
  Result<series::Outcome> next_first_page();

  SeriesClient& client_;
  const std::string period_;
  Pipeline pipeline_{client_};
  std::deque<Part> unrequested_;
  std::deque<series::Outcome> first_pages_;
};

}  // namespace ticketd::cli
