#include "server/security/peer_permissions.h"

#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "net/access/principal.h"
#include "services/lock/encoding.h"
#include "services/series/encoding.h"
#include "services/ticket/command.h"
#include "services/ticket/import.h"
#include "services/timestamp/state_machine.h"

namespace ticketd::server {

namespace {

using access::Denial;
using access::Permission;
using Refused = std::optional<access::Refusal>;

Permission permission_of(ticket::Kind kind) {
  switch (kind) {
    case ticket::Kind::kTake:
    case ticket::Kind::kIncrement:
      return Permission::kTake;
    case ticket::Kind::kAdvance:
    case ticket::Kind::kExceed:
    case ticket::Kind::kInitialize:
      return Permission::kAdvance;
    case ticket::Kind::kRead:
      return Permission::kRead;
    case ticket::Kind::kRemove:
      return Permission::kDelete;
    case ticket::Kind::kRaiseBeginning:
    case ticket::Kind::kCreate:
      break;
  }
  return Permission::kAdmin;
}

/// Returns the message for a refusal, with advice for the operator.
std::string in_words(const access::Refusal& refusal) {
  switch (refusal.why) {
    case Denial::kWrongToken:
      return refusal.message + ": check that the token's hash is in the nodes' --access file";
    case Denial::kNoRight:
      return refusal.message + ": see the nodes' --access file";
    default:
      return refusal.message;
  }
}

class PrincipalRights final : public net::CallerRights {
 public:
  PrincipalRights(std::shared_ptr<access::Guard> guard, const net::ClientCredentials& credentials)
      : guard_(std::move(guard)),
        principal_(*guard_, credentials.address),
        by_tls_(credentials.by_tls) {
    principal_.set_token("", credentials.token);
  }

  /// Returns the reason to refuse all requests of this caller, or nullopt.
  Refused objection() {
    if (auto wrong = principal_.refuse_wrong_token()) return wrong;
    if (!by_tls_ || principal_.user() != nullptr) return std::nullopt;
    guard_->count(Denial::kNoToken);
    return access::Refusal{Denial::kNoToken, "a token or the cluster key is required"};
  }

  std::optional<net::ErrorReply> refuse(net::Call& call) override {
    const Refused refusal = std::visit([this](auto& each) { return authorize(each); }, call);
    if (!refusal) return std::nullopt;
    return net::ErrorReply{services::Reason::kForbidden, in_words(*refusal), ""};
  }

 private:
  /// Without an access file, callers on plain-text connections have all permissions, and their
  /// tokens are ignored.
  bool has_all_permissions() const { return !by_tls_ && !principal_.has_access_file(); }

  Refused needs(Permission permission, const access::Subject& subject = {}) {
    if (has_all_permissions()) return std::nullopt;
    if (auto refusal = objection()) return refusal;  // the rules may have changed meanwhile
    return principal_.authorize(permission, subject);
  }

  Refused authorize(net::ChangeCall& call) {
    call.user = ticket::user_number(principal_.user_name());
    return needs(permission_of(call.kind), {call.sequence});
  }
  Refused authorize(const net::QueryCall& call) {
    if (const auto* listing = std::get_if<ticket::Listing>(&call.query)) {
      return needs(Permission::kRead, {listing->prefix, true});
    }
    const std::vector<std::string>& names = std::get<ticket::Lookup>(call.query).sequences;
    if (names.empty()) return needs(Permission::kRead);
    for (const std::string& name : names) {
      if (auto refusal = needs(Permission::kRead, {name})) return refusal;
    }
    return std::nullopt;
  }
  /// A ServiceCall to the ticket service is always an import, and requires the permission for
  /// each of its changes. Calls to services other than tickets, timestamps, locks and series
  /// require the admin permission.
  Refused authorize(net::ServiceCall& call) {
    if (call.service == timestamp::kServiceNumber) {
      return needs(Permission::kTake, {.name = "", .is_prefix = true});
    }
    if (call.service == series::kServiceNumber) {
      auto request = series::decode_request(call.request);
      if (!request) {
        call.request.clear();  // it may be a group, whose users would not be replaced
        return needs(Permission::kAdmin);
      }
      Refused refusal = authorize_series(*request);
      call.request = series::encode(*request);
      return refusal;
    }
    if (call.service == lock::kServiceNumber) {
      const auto request = lock::decode_request(call.request);
      if (!request) return needs(Permission::kAdmin);
      return std::visit([this](const auto& each) { return authorize_lock(each); }, *request);
    }
    const auto moves = call.service == ticket::kCommandType
                           ? ticket::decode_import(call.request)
                           : Result<std::vector<ticket::Request>>(Error{"the import was rejected"});
    if (!moves) return needs(Permission::kAdmin);
    for (const ticket::Request& move : *moves) {
      if (auto refusal = needs(permission_of(move.kind), {move.sequence})) return refusal;
    }
    return std::nullopt;
  }
  Refused authorize(const net::StatusCall&) { return needs(Permission::kObserve); }
  Refused authorize(const net::OverviewCall&) { return needs(Permission::kObserve); }
  /// All other calls require the admin permission. That includes backups, which expose the whole
  /// state and not just the sequences.
  template <class Other>
  Refused authorize(const Other&) {
    return needs(Permission::kAdmin);
  }

  Refused authorize_lock(const lock::List& list) {
    return needs(Permission::kLock, {list.prefix, true});
  }
  Refused authorize_lock(const lock::Commit& commit) {
    if (commit.steps.empty()) return needs(Permission::kLock);
    for (const lock::Step& step : commit.steps) {
      if (auto refusal = needs(Permission::kLock, {step.name})) return refusal;
    }
    return std::nullopt;
  }
  /// Handles all other lock requests. Requests with a lock name come from clients. Requests without
  /// one are internal to the cluster, and require the admin permission.
  template <class Request>
  Refused authorize_lock(const Request& request) {
    if constexpr (requires { request.name; }) {
      return needs(Permission::kLock, {request.name});
    } else {
      return needs(Permission::kAdmin);
    }
  }

  /// Also replaces what the request claims about its sender.
  Refused authorize_series(series::Request& request) {
    const std::string name = series_of(request);
    const auto set_user = [this](auto& typed) {
      if constexpr (requires { typed.user; }) typed.user = principal_.user_name();
    };
    std::visit(set_user, request);
    if (auto* declare = std::get_if<series::Declare>(&request)) {
      declare->may_take = has_all_permissions() || principal_.may(Permission::kTake, {name});
      declare->may_advance = has_all_permissions() || principal_.may(Permission::kAdvance, {name});
    }
    // A user who cannot finish a replacement must not begin one.
    if (series::is_one_of<series::BeginReplacement>(request)) {
      if (auto refusal = needs(Permission::kAdvance, {name})) return refusal;
    }
    const Permission permission = describe(request).permission;
    const auto* list = std::get_if<series::List>(&request);
    if (list != nullptr) return needs(permission, {list->prefix, true});
    return takes_names(permission) ? needs(permission, {name}) : needs(permission);
  }

  const std::shared_ptr<access::Guard> guard_;
  access::Principal principal_;
  const bool by_tls_;
};

}  // namespace

net::CallerRightsOf peer_permissions(std::shared_ptr<access::Guard> guard) {
  return
      [guard = std::move(guard)](
          const net::ClientCredentials& credentials) -> Result<std::unique_ptr<net::CallerRights>> {
        auto rights = std::make_unique<PrincipalRights>(guard, credentials);
        if (const auto objection = rights->objection()) return Error{in_words(*objection)};
        return std::unique_ptr<net::CallerRights>(std::move(rights));
      };
}

}  // namespace ticketd::server
