#include "redis/refusals.h"

#include <algorithm>

namespace ticketd::redis {

std::string error_text(Verdict verdict, std::string_view message) {
  return std::string(row_of(verdict).redis_prefix) + " " + std::string(message) + " [" +
         std::string(name_of(verdict)) + "]";
}

std::string_view name_in(std::string_view error) {
  using services::VerdictRow;
  if (error.starts_with('-')) error.remove_prefix(1);
  const std::string_view ending = error.substr(error.rfind('[') + 1);
  const auto rows = services::refusal_rows();
  const auto row = std::ranges::find(rows, ending.substr(0, ending.find(']')), &VerdictRow::name);
  if (row != rows.end()) return row->name;
  return name_of(error.starts_with("CLUSTERDOWN ") ? Verdict::kNoLeader
                 : error.starts_with("CONFLICT ")  ? Verdict::kConflict
                                                   : Verdict::kInvalidRequest);
}

}  // namespace ticketd::redis
