#include <doctest/doctest.h>

#include "redis/lua/interpreter.h"

namespace ticketd::redis {

TEST_CASE("a build without Lua refuses every script, and says why") {
  const Result<std::string> bytecode = Interpreter().compile("return 1");
  REQUIRE_FALSE(bytecode);
  CHECK(bytecode.error().message.starts_with("ERR this ticketd was built without Lua"));
}

}  // namespace ticketd::redis
