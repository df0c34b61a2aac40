#include "net/access/principal.h"

#include "base/text/ascii.h"
#include "base/text/format.h"
#include "base/text/percent.h"
#include "net/access/file.h"
#include "net/access/token.h"

namespace ticketd::access {

namespace {

/// Only a request for timestamps needs `take` for all names.
bool is_for_timestamps(Permission permission, const Subject& subject) {
  return permission == Permission::kTake && subject.is_prefix;
}

/// Returns the action that a permission allows, such as "observe this node", for error messages.
std::string in_words(Permission permission, const Subject& subject) {
  switch (permission) {
    case Permission::kObserve:
      return "observe this node";
    case Permission::kTree:
      return "use the tree";
    case Permission::kAdmin:
      return "administer the cluster";
    default:
      break;
  }
  if (is_for_timestamps(permission, subject)) {
    return "take timestamps, which need `take` without names";
  }
  const std::string does(name_of(permission));
  const std::string name = percent_encoded(subject.name);
  if (subject.is_prefix) {
    const std::string all =
        permission == Permission::kLock ? "list all locks" : does + " all sequences";
    return name.empty() ? all : formatted("{} that start with {}", all, name);
  }
  return does + " " + (name.empty() ? "the unnamed sequence" : name);
}

}  // namespace

Principal::Principal(Guard& guard, std::string address)
    : guard_(guard), address_(std::move(address)) {}

void Principal::set_token(std::string_view name, std::string_view token) {
  has_token_ = !token.empty();
  digest_ = digest_of(token).value_or("");
  name_ = name;
  user_ = nullptr;
  generation_ = guard_.generation() - 1;
}

void Principal::set_certificate_names(std::vector<std::string> names) {
  certificate_names_ = std::move(names);
  for (std::string& name : certificate_names_) name = in_lower_case(name);
  generation_ = guard_.generation() - 1;
}

const User* Principal::user() {
  if (generation_ != guard_.generation()) {
    generation_ = guard_.generation();
    user_ = find();
  }
  return user_;
}

const User* Principal::find() const {
  const Rules& rules = guard_.rules();
  if (has_token_) {
    const User* user = digest_.empty() ? nullptr : rules.find(digest_);
    return user == nullptr || name_.empty() || name_ == user->name ? user : nullptr;
  }
  for (const std::string& name : certificate_names_) {
    if (const User* user = rules.find_by_certificate(name)) return user;
  }
  return nullptr;
}

std::optional<Refusal> Principal::refuse_wrong_token() {
  if (!is_wrong()) return std::nullopt;
  ++wrong_tokens_;
  guard_.count_wrong_token(address_);
  const bool is_known = guard_.rules().find(digest_) != nullptr;
  return Refusal{
      Denial::kWrongToken,
      is_known ? "the token does not belong to user " + percent_encoded(name_) : "unknown token"};
}

bool Principal::may(Permission permission, const Subject& subject) {
  const Rules& rules = guard_.rules();
  if (is_wrong()) return false;
  if (rules.everybody.allow(permission, subject)) return true;
  return user() != nullptr && user()->may.allow(permission, subject);
}

bool Principal::may_for_some_name(Permission permission) {
  const Rules& rules = guard_.rules();
  if (is_wrong()) return false;
  return rules.everybody.allow_for_some_name(permission) ||
         (user() != nullptr && user()->may.allow_for_some_name(permission));
}

std::optional<Refusal> Principal::authorize(Permission permission, const Subject& subject) {
  if (may(permission, subject)) return std::nullopt;
  if (auto refusal = refuse_wrong_token()) return refusal;
  return deny(reason(permission, subject));
}

bool Principal::has_any_permission() {
  const Rules& rules = guard_.rules();
  return rules.everybody.allow_anything() || (user() != nullptr && user()->may.allow_anything());
}

std::optional<Refusal> Principal::authorize_as_client() {
  if (auto refusal = refuse_wrong_token()) return refusal;
  if (has_any_permission()) return std::nullopt;
  return deny(user() == nullptr ? "a token is required to use this node"
                                : formatted("user {} has no permissions", user()->name));
}

Refusal Principal::deny(std::string message) {
  const bool is_nobody = has_access_file() && user() == nullptr;
  const Denial why = is_nobody ? Denial::kNoToken : Denial::kNoRight;
  guard_.count(why);
  return {why, std::move(message)};
}

std::string Principal::reason(Permission permission, const Subject& subject) {
  const std::string action = in_words(permission, subject);
  if (!has_access_file()) {
    // Commands use the peer port, so they work without a restart.
    const char* command = permission == Permission::kAdvance ? "use `ticketd import`, or "
                          : permission == Permission::kAdmin ? "use the `ticketd` command, or "
                                                             : "";
    return formatted(
        "nobody may {}: {}start the node with --access or --open-access to change that{}", action,
        command,
        permission == Permission::kAdvance ? ". For a series, use `ticketd series continue`, "
                                             "`reformat`, `close`, `pause` or `resume`"
                                           : "");
  }
  const User* known = user();
  const Grants& may = known == nullptr ? guard_.rules().everybody : known->may;
  const bool lists = subject.is_prefix && !is_for_timestamps(permission, subject);
  const auto narrower = lists ? may.of(permission).narrower(subject.name) : std::nullopt;
  const std::string prefix = narrower ? "prefix=" + query_encoded(*narrower) : "";
  // A request must not have two prefixes.
  const bool has_prefix = !subject.name.empty();
  const std::string advice = has_prefix ? formatted("use {} instead", prefix) : "add " + prefix;
  if (known != nullptr) {
    return formatted("user {} may not {}{}", known->name, action, narrower ? ": " + advice : "");
  }
  const std::string certificate =
      certificate_names_.empty()
          ? ""
          : formatted("the certificate for {} matches no user; ", certificate_names_.front());
  return formatted(
      "{}a token is required to {}{}", certificate, action,
      narrower ? formatted(" (or {}{})", advice, has_prefix ? "" : " to the request") : "");
}

}  // namespace ticketd::access
