// The routes of the ticket service.
#pragma once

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
  const Signature* signature;
};

namespace ticket_parameters {

inline constexpr std::string_view kHeaders[] = {"Idempotency-Key"};
inline constexpr std::string_view kOfTake[] = {"count", "highest"};
inline constexpr std::string_view kOfRead[] = {"consistency", "at_least"};
inline constexpr std::string_view kOfLookup[] = {"key", "consistency", "numbers"};
inline constexpr std::string_view kOfList[] = {"prefix", "after", "limit", "consistency"};

/// Clients of other ticket servers send any body, so a take does not read it.
inline constexpr Signature kTake{.names = kOfTake, .headers = kHeaders, .is_strict = true};
inline constexpr Signature kAdvance{.headers = kHeaders, .is_strict = true};
inline constexpr Signature kDelete{.is_strict = true};
inline constexpr Signature kRead{.names = kOfRead, .is_strict = true};
inline constexpr Signature kLookup{
    .names = kOfLookup, .repeatable = "key", .reads_body = true, .is_strict = true};
inline constexpr Signature kList{.names = kOfList, .is_strict = true};

}  // namespace ticket_parameters

inline constexpr TicketRoute kTicketRoutes[] = {
    {"/", Method::kPost, take_numbers, access::Permission::kTake, &metrics::kTake,
     &ticket_parameters::kTake},
    {"/", Method::kPut, advance_sequence, access::Permission::kAdvance, &metrics::kAdvance,
     &ticket_parameters::kAdvance},
    {"/seq/{key}", Method::kPost, take_numbers, access::Permission::kTake, &metrics::kTake,
     &ticket_parameters::kTake},
    {"/seq/{key}", Method::kGet, read_sequence, access::Permission::kRead, &metrics::kRead,
     &ticket_parameters::kRead},
    {"/seq/{key}", Method::kPut, advance_sequence, access::Permission::kAdvance, &metrics::kAdvance,
     &ticket_parameters::kAdvance},
    {"/seq/{key}", Method::kDelete, remove_sequence, access::Permission::kDelete, &metrics::kDelete,
     &ticket_parameters::kDelete},
    {"/seq/", Method::kGet, look_up_sequences, access::Permission::kRead, &metrics::kRead,
     &ticket_parameters::kLookup},
    {"/seq/", Method::kPost, look_up_sequences, access::Permission::kRead, &metrics::kRead,
     &ticket_parameters::kLookup},
    {"/seq", Method::kGet, list_sequences, access::Permission::kRead, &metrics::kList,
     &ticket_parameters::kList},
};

/// Returns the routes in the order of kTicketRoutes. `service` must outlive them.
std::vector<Route> ticket_routes(ticket::Api& service, const Options& options);

/// Returns the status for redirects to the leader. GET always gets 307, which clients do not cache.
/// 301 is used only for POST, because after a 301 some clients would turn a PUT or DELETE into a
/// GET.
Status redirect_status(Method method, RedirectMode mode);

}  // namespace ticketd::http
