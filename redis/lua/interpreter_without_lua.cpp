// Replaces interpreter.cpp if CMake does not find Lua 5.1.
#include "base/check.h"
#include "redis/lua/interpreter.h"

namespace ticketd::redis {

class Interpreter::State {};

Interpreter::Interpreter(const ScriptClocks& /*clocks*/) {}
Interpreter::~Interpreter() = default;

Result<std::string> Interpreter::compile(std::string_view /*source*/) {
  return Error{
      "ERR this ticketd was built without Lua and cannot run scripts: install the "
      "headers of Lua 5.1, and build it again"};
}

Result<std::string> Interpreter::run(std::string_view /*bytecode*/, Arguments /*keys*/,
                                     Arguments /*values*/, const Call& /*call*/,
                                     Protocol /*protocol*/) {
  UNREACHABLE("compile() never returns bytecode");
}

}  // namespace ticketd::redis
