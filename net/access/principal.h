// The authenticated identity and the permissions of a client connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/access/guard.h"

namespace ticketd::access {

/// A connection must be closed after this many wrong tokens.
inline constexpr std::size_t kWrongTokensMax = 5;

struct Refusal {
  Denial why = Denial::kNoRight;
  /// A message for the client, without a period.
  std::string message;
};

/// The identity and permissions of the client on one connection, as established by its token
/// or certificate. Owned by the connection. Use only on the event loop's thread.
class Principal {
 public:
  /// `address` is the client's IP address, without a port.
  Principal(Guard& guard, std::string address);

  /// Returns true if there is an access file. Without one, tokens are ignored.
  bool has_access_file() const { return guard_.rules().has_file; }
  /// Sets the client's token, or removes it if `token` is empty. The token must belong to the user
  /// `name`, unless `name` is empty.
  void set_token(std::string_view name, std::string_view token);
  void forget() { set_token({}, {}); }
  /// Sets the names in the client's verified certificate. They are ignored if the client sends a
  /// token.
  void set_certificate_names(std::vector<std::string> names);
  /// If the client's token is wrong, counts the attempt and returns a refusal. Otherwise returns
  /// nullopt.
  std::optional<Refusal> refuse_wrong_token();
  /// Returns true after too many wrong tokens. The caller must close the connection in that case.
  bool has_too_many_wrong_tokens() const { return wrong_tokens_ >= kWrongTokensMax; }

  bool may(Permission permission, const Subject& subject = {});
  bool may_for_some_name(Permission permission);
  /// Returns nullopt if the client has the permission. Otherwise returns a refusal, and counts it.
  std::optional<Refusal> authorize(Permission permission, const Subject& subject = {});

  /// Like authorize(), but any permission is enough. Use this for cluster discovery requests, which
  /// every client needs.
  std::optional<Refusal> authorize_as_client();

  /// Returns true if the client must authenticate before it may do anything.
  bool is_unauthenticated() { return user() == nullptr && !has_any_permission(); }

  /// Returns the authenticated user, or null if there is none.
  const User* user();
  /// Returns the name of the authenticated user, or an empty string.
  std::string user_name() { return user() == nullptr ? "" : user()->name; }

 private:
  bool is_wrong() { return has_access_file() && has_token_ && user() == nullptr; }
  const User* find() const;
  bool has_any_permission();
  /// Creates a refusal, and counts it.
  Refusal deny(std::string message);
  std::string reason(Permission permission, const Subject& subject);

  Guard& guard_;
  const std::string address_;
  bool has_token_ = false;
  /// Digest of the token. Empty if the token's format is invalid.
  std::string digest_;
  std::string name_;
  /// Names in the client's certificate, in lower case.
  std::vector<std::string> certificate_names_;
  std::size_t wrong_tokens_ = 0;
  /// Cached result of find(). Valid while the guard's generation is still `generation_`.
  const User* user_ = nullptr;
  std::uint64_t generation_ = 0;
};

}  // namespace ticketd::access
