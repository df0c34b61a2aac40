// What each permission allows on the peer port.
#include "server/security/peer_permissions.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "net/access/file.h"
#include "net/access/token.h"
#include "services/call_encoding.h"
#include "services/lock/encoding.h"
#include "services/series/encoding.h"
#include "services/ticket/command.h"
#include "services/ticket/import.h"
#include "services/timestamp/state_machine.h"

namespace ticketd::server {
namespace {

using access::Permission;

/// A user with the permissions `grants`, and its connection.
struct User {
  explicit User(const std::string& grants, bool by_tls = true) {
    const std::string token = access::new_token();
    const std::string line = access::line_for("web", token);
    guard->install(*access::parse_rules(line.substr(0, line.find("take")) + grants, "access"));
    rights = *peer_permissions(guard)({"127.0.0.1", token, by_tls});
  }

  std::string ask(net::Call call) const {
    const auto refusal = rights->refuse(call);
    return refusal ? refusal->message : "may";
  }

  std::shared_ptr<access::Guard> guard = std::make_shared<access::Guard>();
  std::unique_ptr<net::CallerRights> rights;
};

net::Call change(ticket::Kind kind, const std::string& name = "a") {
  return net::ChangeCall{kind, name, 1, "", 0};
}

net::Call import_of(const std::vector<ticket::Move>& moves) {
  return net::ServiceCall{ticket::kCommandType, ticket::encode_import(moves), 0};
}

net::Call call_of(const lock::Request& request) {
  return net::ServiceCall{lock::kServiceNumber, lock::encode(request), 0};
}

net::Call of_series(const series::Request& request) {
  return net::ServiceCall{series::kServiceNumber, series::encode(request), 0};
}

net::Call of_timestamps() {
  return net::ServiceCall{timestamp::kServiceNumber, timestamp::encode_number(1), 0};
}

const std::vector<std::pair<Permission, net::Call>>& calls() {
  static const std::vector<std::pair<Permission, net::Call>> kCalls{
      {Permission::kTake, of_series(series::Take{"a", "b"})},
      {Permission::kTake, of_series(series::Void{"a", "b", "c"})},
      {Permission::kAdvance, of_series(series::Continue{"a", "", 1})},
      {Permission::kDelete, of_series(series::Delete{"a"})},
      {Permission::kRead, of_series(series::Find{"a", {"b"}})},
      {Permission::kRead, of_series(series::Numbers{"a"})},
      {Permission::kRead, of_series(series::Show{"a"})},
      {Permission::kRead, of_series(series::List{})},
      {Permission::kRead, of_series(series::FindNumber{"a", "1"})},
      {Permission::kTake, of_series(series::VoidNumber{"a", "1", "c"})},
      {Permission::kAdvance, of_series(series::Reformat{"a", "A{number}"})},
      {Permission::kAdvance, of_series(series::SetOperatorPause{"a"})},
      {Permission::kAdvance, of_series(series::Close{"a"})},
      {Permission::kAdvance, of_series(series::EndReplacement{"a", 1})},
      {Permission::kAdvance, of_series(series::Insert{"a", "", series::Source::kImport, {}})},
      {Permission::kAdmin, of_series(series::Insert{"a", "", series::Source::kList, {}})},
      {Permission::kAdmin, of_series(series::Insert{"a", "", series::Source::kRegister, {}})},
      {Permission::kAdmin, of_series(series::Close{.series = "a", .is_restored = true})},
      {Permission::kAdmin, of_series(series::LegacyInsert{"a", "", {}})},
      {Permission::kAdmin, of_series(series::EndRecoveryPause{"a"})},
      {Permission::kAdmin, of_series(series::EndAllRecoveryPauses{})},
      {Permission::kAdmin, of_series(series::BeginRecoveryPause{})},
      {Permission::kAdmin, of_series(series::AwaitNumbers{"a"})},
      {Permission::kTake, change(ticket::Kind::kTake)},
      {Permission::kTake, of_timestamps()},
      {Permission::kAdvance, change(ticket::Kind::kAdvance)},
      {Permission::kAdvance, import_of({{"a", 7}, {"b", 8}})},
      {Permission::kDelete, change(ticket::Kind::kRemove)},
      {Permission::kRead, net::QueryCall{ticket::Lookup{{"a", ""}}, false, 0}},
      {Permission::kRead, net::QueryCall{ticket::Listing{"", "", 1}, true, 0}},
      {Permission::kLock, call_of(lock::Take{"a", "me", 1})},
      {Permission::kLock, call_of(lock::Commit{})},
      {Permission::kAdmin, call_of(lock::Revoke{{"a"}})},
      {Permission::kAdmin, net::ServiceCall{lock::kServiceNumber, "no request", 0}},
      {Permission::kObserve, net::StatusCall{}},
      {Permission::kObserve, net::OverviewCall{}},
      {Permission::kAdmin, net::MembersCall{}},
      {Permission::kAdmin, net::JoinCall{}},
      {Permission::kAdmin, net::RemoveCall{}},
      {Permission::kAdmin, net::TransferCall{}},
      {Permission::kAdmin, net::LeaveCall{}},
      {Permission::kAdmin, net::UpgradeCall{}},
      {Permission::kAdmin, net::ForwardCall{}},
      {Permission::kAdmin, net::ServiceCall{2, "any", 0}},
      {Permission::kAdmin, net::ServiceCall{ticket::kCommandType, "no import", 0}},
      {Permission::kAdmin, net::BackupCall{}}};
  return kCalls;
}

TEST_CASE("a call for timestamps needs take for all names") {
  CHECK(User("take:orders*").ask(of_timestamps()) ==
        "user web may not take timestamps, which need `take` without names: see the nodes' "
        "--access file");
}

TEST_CASE("each call requires exactly one permission") {
  std::array<bool, std::variant_size_v<net::Call>> known{};
  for (const auto& [needed, call] : calls()) known[call.index()] = true;
  CHECK(std::count(known.begin(), known.end(), false) == 0);
  for (std::size_t i = 0; i < access::kPermissions; ++i) {
    const auto permission = static_cast<Permission>(i);
    const User user{std::string(name_of(permission))};
    for (const auto& [needed, call] : calls()) {
      CAPTURE(name_of(permission));
      const std::size_t index = call.index();
      CAPTURE(index);
      CHECK((user.ask(call) == "may") ==
            (permission == needed || permission == Permission::kAdmin));
    }
  }
}

TEST_CASE("a permission applies only to the sequences that it names") {
  const User user("take:a* advance:a read:a");
  CHECK(user.ask(change(ticket::Kind::kTake, "ab")) == "may");
  CHECK(user.ask(change(ticket::Kind::kTake, "b")) ==
        "user web may not take b: see the nodes' --access file");
  CHECK(user.ask(import_of({{"a", 7}})) == "may");
  CHECK(user.ask(import_of({{"a", 7}, {"b", 8}})) != "may");
  CHECK(user.ask(net::QueryCall{ticket::Lookup{{"a", "b"}}, false, 0}) != "may");
}

TEST_CASE("a lock permission applies only to locks that match its patterns") {
  const User user("lock:a*,b");
  for (const std::string name : {"ab", "c"}) {
    for (const lock::Request& request : std::vector<lock::Request>{
             lock::Take{name, "me", 1}, lock::Renew{name, "me", 1, 1}, lock::Release{name, "me", 1},
             lock::Leave{name, "me"}, lock::Abandon{name, "me"}, lock::Show{name},
             lock::List{name, ""}, lock::Commit{{{"b"}, {name}}}}) {
      CAPTURE(request.index());
      CHECK((user.ask(call_of(request)) == "may") == (name == "ab"));
    }
  }
  CHECK(user.ask(call_of(lock::Show{"b"})) == "may");
  CHECK(user.ask(call_of(lock::List{"b", ""})) != "may");
}

TEST_CASE("a caller cannot claim another user or further permissions in a call to series") {
  const User user("take");
  const auto passed_on = [&user](const series::Request& claimed) {
    net::Call call = of_series(claimed);
    CHECK_FALSE(user.rights->refuse(call));
    return series::decode_request(std::get<net::ServiceCall>(call).request).value();
  };
  CHECK(std::get<series::Take>(passed_on(series::Take{"a", "b", "", "boss"})).user == "web");
  CHECK_FALSE(std::get<series::Declare>(passed_on(series::Declare{"a"})).may_advance);
  CHECK(User("read").ask(of_series(series::Declare{"a"})) != "may");
}

TEST_CASE("replacing an import needs the permissions to delete and to advance") {
  const net::Call call = of_series(series::BeginReplacement{"a"});
  CHECK(User("delete").ask(call) != "may");
  CHECK(User("advance").ask(call) != "may");
  CHECK(User("advance delete").ask(call) == "may");
}

TEST_CASE("not even an administrator can claim other users in a group of takes") {
  const services::Codec<series::Request> codec{series::encode, series::decode_request};
  const std::vector<series::Request> takes(2, series::Take{"a", "b", "", "boss"});
  net::Call call = net::ServiceCall{series::kServiceNumber, encode_requests(takes, codec), 0};
  const std::string& request = std::get<net::ServiceCall>(call).request;
  REQUIRE(decode_requests(request, codec).size() == 2);
  CHECK_FALSE(User("admin").rights->refuse(call));
  CHECK(decode_requests(request, codec).empty());
}

TEST_CASE("a TLS caller needs a token that the current access rules accept") {
  const User user("observe");
  for (const std::string& token : {std::string(), access::new_token()}) {
    CHECK_FALSE(peer_permissions(user.guard)({"127.0.0.1", token, true}).ok());
  }
  user.guard->install(*access::parse_rules("* - take", "access"));
  CHECK(user.ask(net::StatusCall{}) ==
        "unknown token: check that the token's hash is in the nodes' --access file");
}

TEST_CASE(
    "without an access file, callers without TLS are allowed and callers with TLS are refused") {
  const auto guard =
      std::make_shared<access::Guard>(access::Rules::without_file({Permission::kTake}));
  const auto here = peer_permissions(guard)({"127.0.0.1", access::new_token(), false});
  REQUIRE(here.ok());
  net::Call leave = net::LeaveCall{};
  CHECK_FALSE((*here)->refuse(leave));
  CHECK_FALSE(peer_permissions(guard)({"127.0.0.1", access::new_token(), true}).ok());
}

}  // namespace
}  // namespace ticketd::server
