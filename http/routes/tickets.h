// The routes of the ticket service.
#pragma once

#include <string_view>
#include <vector>

#include "base/metrics/requests.h"
#include "http/options.h"
#include "http/router.h"
#include "http/routes/ticket_requests.h"
#include "net/access/permission.h"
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
};

inline constexpr TicketRoute kTicketRoutes[] = {
    {"/", Method::kPost, take_numbers, access::Permission::kTake, &metrics::kTake},
    {"/", Method::kPut, advance_sequence, access::Permission::kAdvance, &metrics::kAdvance},
    {"/seq/{key}", Method::kPost, take_numbers, access::Permission::kTake, &metrics::kTake},
    {"/seq/{key}", Method::kGet, read_sequence, access::Permission::kRead, &metrics::kRead},
    {"/seq/{key}", Method::kPut, advance_sequence, access::Permission::kAdvance,
     &metrics::kAdvance},
    {"/seq/{key}", Method::kDelete, remove_sequence, access::Permission::kDelete,
     &metrics::kDelete},
    {"/seq/", Method::kGet, look_up_sequences, access::Permission::kRead, &metrics::kRead},
    {"/seq/", Method::kPost, look_up_sequences, access::Permission::kRead, &metrics::kRead},
    {"/seq", Method::kGet, list_sequences, access::Permission::kRead, &metrics::kList},
};

/// Returns the routes in the order of kTicketRoutes. `service` must outlive them.
std::vector<Route> ticket_routes(ticket::Api& service, const Options& options);

/// Returns the status for redirects to the leader. GET always gets 307, which clients do not cache.
/// 301 is used only for POST, because after a 301 some clients would turn a PUT or DELETE into a
/// GET.
Status redirect_status(Method method, RedirectMode mode);

}  // namespace ticketd::http
