#include "cli/rpc/credentials.h"

#include <algorithm>
#include <utility>

#include "base/text/text_decoder.h"
#include "base/text/text_file.h"
#include "cli/options/option_sources.h"
#include "net/access/token.h"
#include "net/tls/context.h"
#include "server/security/peer_security.h"

namespace ticketd::cli {

namespace {

/// Returns the first word. A token file may hold the whole output of `ticketd token`, in which the
/// token is followed by a line for the access file.
std::string first_word(const std::string& text) {
  constexpr const char* kBlank = " \t\n";
  const std::size_t begin = std::min(text.find_first_not_of(kBlank), text.size());
  return text.substr(begin, text.find_first_of(kBlank, begin) - begin);
}

/// Returns an empty string if there is no token. Errors name the source of the token, but never
/// contain the token.
Result<std::string> read_token(const TokenOptions& options) {
  if (options.file.empty() && options.text.empty()) return std::string();
  const Result<std::string> read =
      options.file.empty() ? options.text : read_text_file(options.file);
  if (!read) return read.error();
  const Result<std::string> text = plain_text(*read);
  if (!text) return Error{options.file + ": " + text.error().message};
  std::string token = first_word(*text);
  if (access::digest_of(token)) return token;
  return Error{(options.file.empty() ? std::string(kTokenVariable) : options.file) +
               " does not contain a token: create one with `ticketd token NAME`"};
}

}  // namespace

Result<net::Security> read_security(const server::SecurityOptions& options,
                                    const TokenOptions& given) {
  if (given.file.empty()) {
    Result<net::Security> keyed = server::read_peer_security(options);
    if (given.text.empty() || (keyed && keyed->context != nullptr)) return keyed;
  }
  Result<std::string> token = read_token(given);
  if (!token) return token.error();
  net::Security security;
  const tls::Context::Made context = tls::Context::for_callers(given.authorities);
  if (!context) return context.error();
  security.mode = tls::Mode::kRequire;
  security.context = *context;
  security.token = *std::move(token);
  return security;
}

Result<BenchCommand> with_credentials(const BenchCommand& command, const TokenOptions& options) {
  BenchCommand proven = command;
  // Do not send the token from the environment to servers that may not be ticketd.
  if (command.load.work.takes_tickets() || !options.file.empty()) {
    Result<std::string> token = read_token(options);
    if (!token) return token.error();
    proven.load.work.token = *std::move(token);
  }
  if (command.tls) {
    const tls::Context::Made context = tls::Context::for_load(options.authorities);
    if (!context) return context.error();
    proven.load.tls = *context;
  }
  return proven;
}

}  // namespace ticketd::cli
