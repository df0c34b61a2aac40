#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

#include "base/text/format.h"
#include "redis/replies/replies.h"
#include "redis/server.h"

namespace ticketd::redis {

namespace {

/// Maximum length of the name of a client or its library.
constexpr std::size_t kNameBytesMax = 255;
/// Maximum length of quoted input in an error message.
constexpr std::size_t kShownBytesMax = 128;

std::string quoted(std::string_view name) {
  return "'" + std::string(name.substr(0, kShownBytesMax)) + "'";
}

/// Returns true if the name is short enough and has only visible ASCII characters. Spaces are not
/// allowed because they separate the fields of CLIENT LIST.
bool is_client_name(std::string_view name) {
  return name.size() <= kNameBytesMax &&
         std::all_of(name.begin(), name.end(), [](char c) { return c > ' ' && c <= '~'; });
}

std::string bad_client_name(const std::string& what) {
  return formatted(
      "ERR {} cannot contain spaces, newlines or special characters, and is limited to {} bytes.",
      what, kNameBytesMax);
}

/// The user name that clients send if they only have a password.
constexpr std::string_view kAnyUser = "default";

/// Authenticates the caller. Returns nullopt on success, and the error reply otherwise. Without an
/// access file, any password is accepted for the default user.
std::optional<std::string_view> fault_of(std::string_view user, std::string_view password,
                                         access::Principal& principal) {
  constexpr std::string_view kWrong =
      "WRONGPASS invalid username-password pair or user is disabled.";
  if (!principal.has_access_file()) {
    if (user != kAnyUser) return kWrong;
    principal.set_token("", password);  // kept in case an access file is added later
    return std::nullopt;
  }
  principal.set_token(user == kAnyUser ? "" : user, password);
  if (!principal.refuse_wrong_token() && principal.user() != nullptr) return std::nullopt;
  principal.forget();
  return kWrong;
}

/// The arguments of HELLO.
struct HelloArguments {
  Protocol protocol = Protocol::kResp2;
  std::optional<std::string> name;
  /// The arguments of AUTH: user and password.
  std::optional<Arguments> auth;
};

/// Parses the arguments of HELLO. On error, the message is the complete error reply.
Result<HelloArguments> parse_hello(Arguments arguments, Protocol protocol) {
  HelloArguments hello{protocol, std::nullopt, std::nullopt};
  if (arguments.size() > 1) {
    const std::string_view version = arguments[1];
    if (version.empty() || version.find_first_not_of("0123456789") != std::string_view::npos) {
      return Error{"ERR Protocol version is not an integer or out of range"};
    }
    if (version != "2" && version != "3") {
      return Error{"NOPROTO unsupported protocol version"};
    }
    hello.protocol = version == "3" ? Protocol::kResp3 : Protocol::kResp2;
  }
  for (std::size_t at = 2; at < arguments.size();) {
    const std::size_t behind = arguments.size() - at - 1;
    if (equals_ignoring_case(arguments[at], "AUTH") && behind >= 2) {
      hello.auth = arguments.subspan(at, 3);
      at += 3;
    } else if (equals_ignoring_case(arguments[at], "SETNAME") && behind >= 1) {
      if (!is_client_name(arguments[at + 1])) return Error{bad_client_name("Client names")};
      hello.name = arguments[at + 1];
      at += 2;
    } else {
      return Error{"ERR Syntax error in HELLO option " + quoted(arguments[at])};
    }
  }
  return hello;
}

void set_info(Arguments arguments, Session& session, ReplyWriter& reply) {
  const bool version = equals_ignoring_case(arguments[2], "LIB-VER");
  if (!version && !equals_ignoring_case(arguments[2], "LIB-NAME")) {
    return reply.error("ERR Unrecognized option " + quoted(arguments[2]));
  }
  if (!is_client_name(arguments[3])) {
    return reply.error(bad_client_name(version ? "lib-ver" : "lib-name"));
  }
  (version ? session.library_version : session.library) = arguments[3];
  reply.ok();
}

void set_name(std::string_view name, Session& session, ReplyWriter& reply) {
  if (!is_client_name(name)) {
    return reply.error(bad_client_name("Client names"));
  }
  session.name = name;
  reply.ok();
}

}  // namespace

std::string unknown_command(std::string_view name) {
  const std::string_view advice = advice_for_unknown(name);
  return formatted("ERR unknown command {}{}{}", quoted(name), advice.empty() ? "" : ": ", advice);
}

std::string unknown_subcommand(std::string_view name) {
  return "ERR unknown subcommand " + quoted(name);
}

void reply_ping(Arguments arguments, ReplyWriter& reply) {
  arguments.size() == 1 ? reply.simple("PONG") : reply.bulk(arguments[1]);
}

std::string denied(const access::Refusal& refusal) {
  using access::Denial;
  if (refusal.why == Denial::kNoRight) return error_text(Verdict::kForbidden, refusal.message);
  if (refusal.why == Denial::kWrongToken) return error_text(Verdict::kWrongToken, refusal.message);
  return error_text(Verdict::kNoToken, refusal.message + ": send it with AUTH");
}

void reply_auth(Arguments arguments, access::Principal& principal, ReplyWriter& reply) {
  if (arguments.size() == 2 && !principal.has_access_file()) {
    return reply.error(
        "ERR AUTH <password> called without any password configured for the default user. Are you "
        "sure your configuration is correct?");
  }
  const auto fault =
      fault_of(arguments.size() == 2 ? kAnyUser : arguments[1], arguments.back(), principal);
  fault ? reply.error(*fault) : reply.ok();
}

void reply_hello(Arguments arguments, const Server& server, access::Principal& principal,
                 Session& session, std::string& out) {
  auto hello = parse_hello(arguments, session.protocol);
  if (!hello) {
    return ReplyWriter(out, session.protocol).error(hello.error().message);
  }
  if (hello->auth) {
    const auto fault = fault_of((*hello->auth)[1], (*hello->auth)[2], principal);
    if (fault) return ReplyWriter(out, session.protocol).error(*fault);
  }
  // Like Redis, refuse HELLO if the client has no permissions, because the reply reveals this
  // node's role.
  if (const auto refusal = principal.authorize_as_client()) {
    return ReplyWriter(out, session.protocol).error(denied(*refusal));
  }
  session.protocol = hello->protocol;
  if (hello->name) {
    session.name = std::move(*hello->name);
  }
  const NodeView view = server.operations().view();
  ReplyWriter reply(out, session.protocol);
  reply.map(7);
  reply.bulk("server");
  reply.bulk("ticketd");
  reply.bulk("version");
  reply.bulk(server.options().version);
  reply.bulk("proto");
  reply.integer(session.protocol == Protocol::kResp3 ? 3 : 2);
  reply.bulk("id");
  reply.number(session.id);
  reply.bulk("mode");
  reply.bulk("cluster");
  reply.bulk("role");
  reply.bulk(view.leader == view.self ? "master" : "replica");
  reply.bulk("modules");
  reply.array(0);
}

void reply_client(Arguments arguments, const Clients& clients, Session& session,
                  ReplyWriter& reply) {
  struct Subcommand {
    std::string_view name;
    std::size_t arguments;
  };
  static constexpr Subcommand kSubcommands[] = {{"SETNAME", 3}, {"SETINFO", 4}, {"GETNAME", 2},
                                                {"ID", 2},      {"INFO", 2},    {"LIST", 2}};
  const auto found = std::find_if(
      std::begin(kSubcommands), std::end(kSubcommands),
      [&](const Subcommand& known) { return equals_ignoring_case(arguments[1], known.name); });
  if (found == std::end(kSubcommands)) {
    return reply.error(unknown_subcommand(arguments[1]));
  }
  if (arguments.size() != found->arguments) {
    return reply.error(kWrongArguments);
  }
  if (found->name == "SETNAME") {
    return set_name(arguments[2], session, reply);
  }
  if (found->name == "SETINFO") {
    return set_info(arguments, session, reply);
  }
  if (found->name == "ID") {
    return reply.number(session.id);
  }
  if (found->name == "INFO" || found->name == "LIST") {
    return reply.text(found->name == "INFO" ? clients.own_line() : clients.all_lines());
  }
  session.name.empty() ? reply.null() : reply.bulk(session.name);
}

void reply_select(Arguments arguments, ReplyWriter& reply) {
  const std::string_view index = arguments[1];
  if (index.empty() || index.find_first_not_of("0123456789") != std::string_view::npos) {
    return reply.error("ERR value is not an integer or out of range");
  }
  if (index == "0") {
    return reply.ok();
  }
  reply.error(
      "ERR DB index is out of range: configure the client to use database 0, for example with a "
      "URL that ends in /0");
}

void reply_time(std::uint64_t wall_clock_ms, ReplyWriter& reply) {
  std::chrono::microseconds now = std::chrono::milliseconds(wall_clock_ms);
  // Unless the machine's clock is outvoted, it has the same time with microseconds.
  const auto own = std::chrono::duration_cast<std::chrono::microseconds>(
      std::chrono::system_clock::now().time_since_epoch());
  if (std::chrono::abs(own - now) < std::chrono::seconds(1)) now = own;
  reply.array(2);
  reply.bulk(std::to_string(now.count() / 1'000'000));
  reply.bulk(std::to_string(now.count() % 1'000'000));
}

}  // namespace ticketd::redis
