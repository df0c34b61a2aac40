// Checks what clients send, before it reaches the log. The messages are for users.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "services/series/request.h"

namespace ticketd::series {

Status check_reference(std::string_view reference);
/// An empty label fails, although requests use it to say that they have no period.
Status check_period(std::string_view label);
Status check_fingerprint(std::string_view fingerprint);
/// Checks all that does not depend on the state.
Status check(const Request& request);

/// Checks a take and appends it. An empty fingerprint or period stands for none. Returns false if
/// the list is full.
Result<bool> add_take(TakeList& takes, std::string_view reference, Date date = {},
                      std::string_view fingerprint = {}, std::string_view period = {});
/// Returns the error for a batch that does not end with this full list.
Error too_large(const TakeList& takes);

/// Returns the value of LogEntry::uncomposed_periods.
std::vector<std::string> uncomposed_periods(const std::vector<Request>& requests);

/// The parts of a definition that a client has named, as it wrote them.
struct NamedParts {
  std::optional<std::string> format{};
  std::optional<std::uint64_t> start{};
  std::optional<std::uint64_t> max{};
  std::optional<std::string> restart{};
  std::optional<std::string> dates{};
};

/// Both fail if a part is an unknown word. The request must still pass check().
Result<Declare> declaration(std::string name, const NamedParts& parts);
Result<Reformat> reformatting(std::string name, const NamedParts& parts);

}  // namespace ticketd::series
