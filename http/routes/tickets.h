// The routes of the ticket service.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "base/metrics/requests.h"
#include "base/permission.h"
#include "http/options.h"
#include "http/router.h"
#include "http/routes/ticket_requests.h"
#include "services/ticket/api.h"

namespace ticketd::http {

/// One row of kTicketRoutes.
struct TicketRoute {
  std::string_view path;
  Method method;
  ParseRequest* parse;
  /// The permission that is needed for all sequences in the request.
  access::Permission needs;
  const metrics::Operation* counted;
  /// The names that `parse` reads from the query.
  std::span<const std::string_view> parameters{};
};

inline constexpr std::string_view kTakeParameters[] = {"count", "highest"};
inline constexpr std::string_view kReadParameters[] = {"consistency", "at_least"};
inline constexpr std::string_view kLookupParameters[] = {"key", "consistency", "numbers"};
inline constexpr std::string_view kListParameters[] = {"prefix", "after", "limit", "consistency"};

inline constexpr TicketRoute kTicketRoutes[] = {
    {"/", Method::kPost, take_numbers, access::Permission::kTake, &metrics::kTake, kTakeParameters},
    {"/", Method::kPut, advance_sequence, access::Permission::kAdvance, &metrics::kAdvance},
    {"/seq/{key}", Method::kPost, take_numbers, access::Permission::kTake, &metrics::kTake,
     kTakeParameters},
    {"/seq/{key}", Method::kGet, read_sequence, access::Permission::kRead, &metrics::kRead,
     kReadParameters},
    {"/seq/{key}", Method::kPut, advance_sequence, access::Permission::kAdvance,
     &metrics::kAdvance},
    {"/seq/{key}", Method::kDelete, remove_sequence, access::Permission::kDelete,
     &metrics::kDelete},
    {"/seq/", Method::kGet, look_up_sequences, access::Permission::kRead, &metrics::kRead,
     kLookupParameters},
    {"/seq/", Method::kPost, look_up_sequences, access::Permission::kRead, &metrics::kRead,
     kLookupParameters},
    {"/seq", Method::kGet, list_sequences, access::Permission::kRead, &metrics::kList,
     kListParameters},
};

/// Returns the routes in the order of kTicketRoutes. `service` must outlive them.
std::vector<Route> ticket_routes(ticket::Api& service, const Options& options);

/// Returns the status for redirects to the leader. GET always gets 307, which clients do not cache.
/// 301 is used only for POST, because after a 301 some clients would turn a PUT or DELETE into a
/// GET.
Status redirect_status(Method method, RedirectMode mode);

}  // namespace ticketd::http
