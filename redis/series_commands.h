// SERIES.CREATE, SERIES.TAKE, SERIES.GET and SERIES.VOID. Every node serves them, and none
// redirects.
#pragma once

#include "redis/service_call.h"
#include "services/series/series.h"

namespace ticketd::redis {

/// `series` must outlive the commands.
ServiceCommands series_commands(series::Series& series);

}  // namespace ticketd::redis
