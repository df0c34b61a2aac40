#include "net/access/file.h"

#include <doctest/doctest.h>

#include "base/digest.h"
#include "net/access/token.h"

namespace ticketd::access {
namespace {

const std::string kOne = "sha256:" + std::string(64, '1');
const std::string kTwo = "sha256:" + std::string(64, '2');

Rules rules_of(const std::string& content) {
  Result<Rules> rules = parse_rules(content, "f");
  REQUIRE_MESSAGE(rules.ok(), (rules.ok() ? "" : rules.error().message));
  return *std::move(rules);
}

std::string fault_of(const std::string& content) {
  CAPTURE(content);
  const Result<Rules> rules = parse_rules(content, "f");
  REQUIRE_FALSE(rules.ok());
  return rules.error().message;
}

const Grants& may(const Rules& rules, char digit) {
  const User* user = rules.find(*from_hexadecimal(std::string(64, digit)));
  REQUIRE(user != nullptr);
  return user->may;
}

}  // namespace

TEST_CASE("a user has exactly the permissions listed for it in the access file") {
  const Rules rules =
      rules_of("# name tokens grants\n\n  web\t" + kOne + "," + kTwo +
               "  take:orders*,invoices,\"\" read observe # more\r\n* - read:a%2A%2c*");
  CHECK(rules.users.size() == 1);
  CHECK(&may(rules, '1') == &may(rules, '2'));
  const Grants& web = may(rules, '1');
  for (const char* name : {"orders", "orders2", "invoices", ""}) {
    CHECK(web.allow(Permission::kTake, {name}));
    CHECK(web.allow(Permission::kRead, {name}));
    CHECK_FALSE(web.allow(Permission::kAdvance, {name}));
  }
  CHECK_FALSE(web.allow(Permission::kTake, {"order"}));
  CHECK_FALSE(web.allow(Permission::kTake, {"invoices2"}));
  CHECK(web.allow(Permission::kTake, {"orders/", true}));
  CHECK_FALSE(web.allow(Permission::kTake, {"invoices", true}));
  CHECK_FALSE(web.allow(Permission::kTake, {"", true}));
  CHECK(web.allow(Permission::kRead, {"", true}));
  CHECK(web.allow(Permission::kObserve, {}));
  CHECK_FALSE(web.allow(Permission::kTree, {}));
  CHECK(rules.everybody.allow(Permission::kRead, {"a*,b"}));
  CHECK_FALSE(rules.everybody.allow(Permission::kRead, {"a"}));
  CHECK(rules.find("") == nullptr);
  CHECK(rules_of("\xef\xbb\xbf# users\rops " + kOne + " admin\r").users.size() == 1);
}

TEST_CASE("a user can be identified by a token or by a name in a certificate") {
  const Rules rules = rules_of("ops cert:Ops.example," + kOne + ",cert:10.0.0.7 admin");
  REQUIRE(rules.users.size() == 1);
  for (const char* name : {"ops.example", "10.0.0.7"}) {
    CHECK(rules.find_by_certificate(name) == &rules.users.front());
  }
  CHECK(&may(rules, '1') == &rules.users.front().may);
  CHECK(rules.find_by_certificate("example") == nullptr);
}

TEST_CASE("the admin permission includes all others") {
  const Rules rules = rules_of("ops " + kOne + " admin");
  for (std::size_t permission = 0; permission < kPermissions; ++permission) {
    CHECK(may(rules, '1').allow(static_cast<Permission>(permission), {"any"}));
    CHECK(permission_named(name_of(static_cast<Permission>(permission))) ==
          static_cast<Permission>(permission));
  }
}

TEST_CASE("an error names the line and the column") {
  const std::string good = "web " + kOne + " take\n";
  CHECK(fault_of("").starts_with("f: the file has no entries"));
  CHECK(fault_of("# web\n").starts_with("f: the file has no entries"));
  CHECK(fault_of(good + "we:b " + kTwo + " take")
            .starts_with("f:2:1: a name must be 1 to 64 characters"));
  CHECK(fault_of(good + " web " + kTwo + " take").starts_with("f:2:2: web is already on line 1"));
  CHECK(fault_of("web " + kOne).starts_with("f:1:1: expected NAME HASH PERMISSIONS"));
  CHECK(fault_of("web - take").starts_with("f:1:5: expected sha256:"));
  CHECK(fault_of("* " + kOne + " take").starts_with("f:1:3: * stands for clients without a token"));
  CHECK(fault_of("web " + kOne + ",x take").starts_with("f:1:77: expected sha256:"));
  CHECK(fault_of("web " + kOne + ", take").starts_with("f:1:77: expected sha256:"));
  CHECK(fault_of("web " + kOne + "1 take").starts_with("f:1:5: expected sha256:"));
  CHECK(fault_of("web cert: take").starts_with("f:1:10: expected a host name or address"));
  CHECK(fault_of("web cert:*.example take").starts_with("f:1:10: expected a host name or address"));
  CHECK(fault_of("web cert:a take\napp cert:A take")
            .starts_with("f:2:10: this certificate already belongs to web"));
  CHECK(fault_of(good + "app " + kOne + " take")
            .starts_with("f:2:5: this token already belongs to web"));
  CHECK(fault_of("* - tke").starts_with("f:1:5: unknown permission"));
  CHECK(fault_of("* - take observe:a").starts_with("f:1:18: observe cannot be limited"));
  CHECK(fault_of("* - take:").starts_with("f:1:10: a name is missing"));
  CHECK(fault_of("* - take:a,").starts_with("f:1:12: a name is missing"));
  CHECK(fault_of("* - take:a*b").starts_with("f:1:11: * is only allowed at the end"));
  CHECK(fault_of("* - take:a%2") ==
        "f:1:10: the name contains a % that is not followed by two hexadecimal digits");
}

TEST_CASE("marks that would silently become part of a name are refused") {
  const std::pair<const char*, const char*> cases[] = {
      {"* - take:a\u00a0read", "f:1:11: found a no-break space"},
      {"*\u00a0- take", "f:1:2: found a no-break space"},
      {"* - take\n\ufeffweb cert:a take", "f:2:1: found a no-break space or another invisible"},
      {"* - take:\"a\"", "f:1:10: write names without quotes"},
      {"* - take:a,'b'", "f:1:12: write names without quotes"},
      {"* - take:\u201c\u201d", "f:1:10: write names without quotes"},
      {"* - take:a;b", "f:1:10: separate names with commas"},
      {"* - take:a;", "f:1:10: separate names with commas"},
      {"* - take:a, b", "f:1:12: a name is missing; put no space after"},
      {"* - take // all", "f:1:10: a comment must begin with #"},
      {"; users", "f:1:1: a comment must begin with #"}};
  for (const auto& [content, fault] : cases) CHECK(fault_of(content).starts_with(fault));
  const Rules rules = rules_of("* - take:%22a%3B%C2%A0,it's # \u00a0; \"");
  CHECK(rules.everybody.allow(Permission::kTake, {"\"a;\u00a0"}));
  CHECK(rules.everybody.allow(Permission::kTake, {"it's"}));
}

TEST_CASE("an error never shows text that may be a token") {
  const std::string token = new_token();
  const std::string lines[] = {"web " + token + " take", token + " " + kOne + " take",
                               "web " + kOne + " " + token, "web " + token, token};
  for (const std::string& line : lines) {
    CHECK(!fault_of(line).contains(token));
  }
}

TEST_CASE("line_for() returns a valid line of an access file") {
  const std::string token = new_token();
  const Rules rules = rules_of(line_for("web", token));
  const User* web = rules.find(*digest_of(token));
  REQUIRE(web != nullptr);
  CHECK(web->name == "web");
  CHECK(web->may.allow(Permission::kTake, {"any"}));
  CHECK_FALSE(web->may.allow(Permission::kAdvance, {"any"}));
}

TEST_CASE("files with different content have different fingerprints") {
  CHECK(rules_of("* - take").fingerprint == hexadecimal(sha256("* - take")).substr(0, 8));
  CHECK(rules_of("* - take").fingerprint != rules_of("* - read").fingerprint);
}

}  // namespace ticketd::access
