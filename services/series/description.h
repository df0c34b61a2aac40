// Describes each request of series, for the members and all front ends.
#pragma once

#include "base/permission.h"
#include "services/series/request.h"

namespace ticketd::series {

/// What the leader does with a request while space is low.
enum class IfFull { kServed, kServedIfRepeated, kRefused };
/// The content of an outcome that is not a refusal.
enum class Returns { kNothing, kDocument, kSeries, kListOfSeries };

struct Description {
  /// Applies to the name of the series.
  access::Permission permission;
  /// Tells members, clients and the command line whether they may repeat the request.
  services::Effect effect;
  IfFull if_full;
  Returns returns;
};

Description describe(const Request& request);
inline bool is_change(const Request& request) { return !is_read(describe(request).effect); }
/// Returns the sentence that tells a client what to do after an unknown outcome.
std::string_view advice_after_unknown(services::Effect effect);

}  // namespace ticketd::series
