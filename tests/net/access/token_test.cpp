#include "net/access/token.h"

#include <doctest/doctest.h>

#include "base/digest.h"

namespace ticketd::access {
namespace {

TEST_CASE("every token is different, and is identified by its hash") {
  const std::string token = new_token();
  CHECK(token != new_token());
  CHECK(token.starts_with("tkt_"));
  CHECK(token.size() == 47);
  CHECK(digest_of(token) == sha256(token));
}

TEST_CASE("digest_of() refuses text that is not a well-formed token") {
  const std::string token = new_token();
  for (const std::string& wrong :
       {std::string(), std::string("password"), token + "a", token.substr(1), "x" + token.substr(1),
        token.substr(0, 46) + "+", token.substr(0, 46) + " "}) {
    CAPTURE(wrong);
    CHECK_FALSE(digest_of(wrong).has_value());
  }
}

}  // namespace
}  // namespace ticketd::access
