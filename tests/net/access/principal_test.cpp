#include "net/access/principal.h"

#include <doctest/doctest.h>

#include "net/access/file.h"
#include "net/access/token.h"

namespace ticketd::access {
namespace {

Rules parsed_rules(const std::string& content) {
  Result<Rules> rules = parse_rules(content, "f");
  REQUIRE(rules.ok());
  return *std::move(rules);
}

/// The user `web` may take and read. Everybody may read sequences that start with `public`.
struct Fixture {
  const std::string token = new_token();
  const std::string file = line_for("web", token) + "\n* - read:public*";
  Guard guard{parsed_rules(file)};
};

std::string answer(const std::optional<Refusal>& refusal) {
  return refusal ? refusal->message : "may";
}

}  // namespace

TEST_CASE("authentication is required if anonymous clients have no permissions") {
  const std::string token = new_token();
  Guard guard{parsed_rules(line_for("web", token))};
  Principal principal(guard, "127.0.0.1");
  CHECK(principal.is_unauthenticated());
  principal.set_token("", new_token());
  CHECK(principal.is_unauthenticated());
  principal.set_token("", token);
  CHECK_FALSE(principal.is_unauthenticated());
  principal.forget();
  guard.install(parsed_rules(line_for("web", token) + "\n* - read:public*"));
  CHECK_FALSE(principal.is_unauthenticated());
  guard.install(Rules::without_file({Permission::kRead}));
  CHECK_FALSE(principal.is_unauthenticated());
}

TEST_CASE_FIXTURE(Fixture, "a token identifies the user") {
  Principal principal(guard, "127.0.0.1");
  CHECK(answer(principal.authorize(Permission::kRead, {"public/a"})) == "may");
  CHECK(answer(principal.authorize(Permission::kTake, {"a b"})) ==
        "a token is required to take a%20b");
  CHECK(answer(principal.authorize(Permission::kRead, {"", true})) ==
        "a token is required to read all sequences (or add prefix=public to the request)");
  principal.set_token("", token);
  CHECK(answer(principal.authorize(Permission::kTake, {"a"})) == "may");
  CHECK(answer(principal.authorize(Permission::kAdvance, {""})) ==
        "user web may not advance the unnamed sequence");
  CHECK(answer(principal.authorize(Permission::kObserve)) == "user web may not observe this node");
  principal.set_token("web", token);
  CHECK(principal.may(Permission::kTake));
  principal.forget();
  CHECK_FALSE(principal.may(Permission::kTake));
  CHECK(guard.denied(Denial::kNoToken) == 2);
  CHECK(guard.denied(Denial::kNoRight) == 2);
  CHECK(guard.denied(Denial::kWrongToken) == 0);
}

TEST_CASE_FIXTURE(Fixture, "authorize_as_client() accepts a caller that has any permission") {
  Principal principal(guard, "127.0.0.1");
  CHECK(answer(principal.authorize_as_client()) == "may");
  guard.install(parsed_rules(line_for("web", token)));
  CHECK(answer(principal.authorize_as_client()) == "a token is required to use this node");
  principal.set_token("", new_token());
  CHECK(answer(principal.authorize_as_client()) == "unknown token");
  principal.set_token("", token);
  CHECK(answer(principal.authorize_as_client()) == "may");
  Guard without_file(Rules::without_file({Permission::kRead}));
  CHECK(answer(Principal(without_file, "127.0.0.1").authorize_as_client()) == "may");
}

TEST_CASE_FIXTURE(
    Fixture,
    "a wrong token is denied even public access, and five wrong tokens count as guessing") {
  Principal principal(guard, "10.0.0.1");
  for (const std::string& wrong : {std::string("password"), new_token()}) {
    principal.set_token("", wrong);
    CHECK(answer(principal.authorize(Permission::kRead, {"public"})) == "unknown token");
  }
  principal.set_token("app", token);
  CHECK(principal.refuse_wrong_token().has_value());
  CHECK_FALSE(principal.has_too_many_wrong_tokens());
  CHECK(principal.refuse_wrong_token().has_value());
  CHECK(principal.refuse_wrong_token().has_value());
  CHECK(principal.has_too_many_wrong_tokens());
  CHECK(guard.denied(Denial::kWrongToken) == 5);
}

TEST_CASE_FIXTURE(Fixture, "a certificate identifies the user, unless there is a token") {
  guard.install(parsed_rules(file + "\nops cert:ops.example observe"));
  Principal principal(guard, "10.0.0.1");
  principal.set_certificate_names({"other.example", "OPS.example"});
  CHECK(principal.may(Permission::kObserve));
  CHECK(answer(principal.authorize(Permission::kTake, {"a"})) == "user ops may not take a");
  principal.set_token("", token);
  CHECK(principal.may(Permission::kTake, {"a"}));
  CHECK_FALSE(principal.may(Permission::kObserve));
  principal.set_token("", new_token());
  CHECK(answer(principal.authorize(Permission::kObserve)) == "unknown token");
  principal.forget();
  CHECK(principal.may(Permission::kObserve));
  guard.install(parsed_rules(file));
  CHECK(answer(principal.authorize(Permission::kObserve)) ==
        "the certificate for other.example matches no user; a token is required to observe this "
        "node");
}

TEST_CASE_FIXTURE(Fixture, "new access rules apply from the next request on") {
  Principal principal(guard, "10.0.0.1");
  principal.set_token("", token);
  CHECK(principal.may(Permission::kTake));
  guard.install(parsed_rules("app" + line_for("web", token).substr(3) + " observe"));
  CHECK(principal.may(Permission::kObserve));
  guard.install(parsed_rules("* - take"));
  CHECK(answer(principal.authorize(Permission::kTake)) == "unknown token");
  guard.install(parsed_rules(file));
  CHECK(principal.may(Permission::kTake));
}

TEST_CASE("without an access file, all clients have the same permissions, and tokens are ignored") {
  Guard guard(Rules::without_file({Permission::kTake}));
  for (const char* address : {"127.0.0.1", "::1", "10.0.0.1"}) {
    Principal client(guard, address);
    client.set_token("", "any");
    CHECK(client.may(Permission::kTake));
    CHECK(answer(client.authorize(Permission::kAdvance, {"a"})) ==
          "nobody may advance a: use `ticketd import`, or start the node with --access or "
          "--open-access to change that. For a series, use `ticketd series continue`, "
          "`reformat`, `close`, `pause` or `resume`");
  }
}

TEST_CASE("a default Guard allows everything, but a Guard with empty rules allows nothing") {
  Guard open;
  CHECK(Principal(open, "10.0.0.1").may(Permission::kAdmin));
  Guard closed{Rules()};
  CHECK_FALSE(Principal(closed, "127.0.0.1").may(Permission::kTake));
}

}  // namespace ticketd::access
