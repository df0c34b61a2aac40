// Credentials of client commands.
#pragma once

#include "base/result.h"
#include "cli/options/options.h"
#include "net/security.h"

namespace ticketd::cli {

/// Returns the credentials for the peer port, from the first of these sources: the token file, the
/// cluster key or certificate, the token from the environment.
Result<net::Security> read_security(const server::SecurityOptions& options,
                                    const TokenOptions& given);

/// Adds the credentials for client ports, and the TLS context if TLS is used.
Result<BenchCommand> with_credentials(const BenchCommand& command, const TokenOptions& options);

}  // namespace ticketd::cli
