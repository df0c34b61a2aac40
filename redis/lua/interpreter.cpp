// Lua raises errors with longjmp, which skips destructors. While a script runs, every Lua function
// that allocates may raise one. So the functions that Lua calls keep such objects in Running.
#include "redis/lua/interpreter.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <lua.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text/format.h"
#include "redis/limits.h"
#include "redis/lock_commands.h"
#include "redis/lua/sandbox.h"
#include "redis/lua/script_timer.h"
#include "redis/refusals.h"

namespace ticketd::redis {

namespace {

/// Stack indexes of the two values that kSandbox returns. The values stay on the Lua stack.
constexpr int kEnvironmentAt = 1;
constexpr int kGlobalsAt = 2;
/// Garbage is collected between scripts, once this many bytes have accumulated.
constexpr std::size_t kGarbageBytesMax = std::size_t{256} * 1024;
/// Longer error messages of scripts are truncated.
constexpr std::size_t kScriptErrorBytesMax = 512;
/// A script sees Redis's name for it in the errors that it catches. Error replies omit the prefix.
constexpr const char* kChunkName = "=user_script";
constexpr std::string_view kChunkPrefix = "user_";

/// Requires a string or a number. The result is valid while that value is on the stack.
std::string_view string_at(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* bytes = lua_tolstring(lua, index, &size);
  return {bytes, size};
}

void push_string(lua_State* lua, std::string_view text) {
  lua_pushlstring(lua, text.empty() ? "" : text.data(), text.size());
}

/// Pushes {ok = text} or {err = text}.
void push_tagged(lua_State* lua, const char* tag, std::string_view text) {
  lua_createtable(lua, 0, 1);
  push_string(lua, text);
  lua_setfield(lua, -2, tag);
}

void push_value(lua_State* lua, const Value& reply) {
  if (const auto* strings = std::get_if<Strings>(&reply)) {
    lua_newtable(lua);
    int index = 0;
    for (const std::optional<std::string>& each : *strings) {
      each ? push_string(lua, *each) : lua_pushboolean(lua, 0);
      lua_rawseti(lua, -2, ++index);
    }
    return;
  }
  if (const auto* integer = std::get_if<std::int64_t>(&reply)) {
    return lua_pushnumber(lua, static_cast<lua_Number>(*integer));
  }
  if (const auto* bytes = std::get_if<std::string>(&reply)) return push_string(lua, *bytes);
  std::holds_alternative<Okay>(reply) ? push_tagged(lua, "ok", "OK") : lua_pushboolean(lua, 0);
}

/// If the top of the stack is a table of the form {tag = text}, returns the text.
std::optional<std::string> tagged_text(lua_State* lua, const char* tag) {
  if (lua_type(lua, -1) != LUA_TTABLE) return std::nullopt;
  lua_pushstring(lua, tag);
  lua_rawget(lua, -2);
  std::optional<std::string> text;
  if (lua_type(lua, -1) == LUA_TSTRING) text = string_at(lua, -1);
  lua_pop(lua, 1);
  return text;
}

/// Returns true if the table at the top of the stack is one of Redis's forms for the types of
/// RESP3.
bool has_resp3_tag(lua_State* lua) {
  return std::ranges::any_of(std::array{"double", "big_number", "verbatim_string", "map", "set"},
                             [lua](const char* tag) {
                               lua_pushstring(lua, tag);
                               lua_rawget(lua, -2);
                               const bool has_tag = !lua_isnil(lua, -1);
                               lua_pop(lua, 1);
                               return has_tag;
                             });
}

Error script_error(std::string_view message) {
  if (message.starts_with(kChunkName + 1)) message.remove_prefix(kChunkPrefix.size());
  return {"ERR " + std::string(message.substr(0, kScriptErrorBytesMax))};
}

/// Returns the error reply for the error value at the top of the stack.
Error raised_error(lua_State* lua) {
  if (const auto text = tagged_text(lua, "err")) return {text->substr(0, kScriptErrorBytesMax)};
  if (lua_isstring(lua, -1) == 0) return {"ERR the script raised an error without a message"};
  return script_error(string_at(lua, -1));
}

/// Converts a script's result into a reply, by the rules of Redis. Never runs Lua code.
class ResultWriter {
 public:
  ResultWriter(lua_State* lua, Protocol protocol) : lua_(lua), writer_(bytes_, protocol) {}

  Result<std::string> write_top() {
    if (tagged_text(lua_, "err")) return raised_error(lua_);
    // Reserve one stack slot for each level of nested arrays, plus one for reading an ok or err
    // tag.
    ENSURE(lua_checkstack(lua_, kScriptReplyDepthMax + 2) != 0);
    if (auto written = write(0); !written) return written.error();
    return std::move(bytes_);
  }

 private:
  Status write(int depth) {
    const int type = lua_type(lua_, -1);
    if (type == LUA_TNUMBER) {
      const lua_Number value = lua_tonumber(lua_, -1);
      if (!(std::abs(value) < 0x1p63))
        return Error{"ERR the script returned a number out of range"};
      writer_.integer(static_cast<std::int64_t>(value));
    } else if (type == LUA_TSTRING) {
      writer_.bulk(string_at(lua_, -1));
    } else if (type != LUA_TTABLE) {
      type == LUA_TBOOLEAN&& lua_toboolean(lua_, -1) != 0 ? writer_.integer(1) : writer_.null();
    } else if (const auto error = tagged_text(lua_, "err")) {
      writer_.error(*error);
    } else if (const auto status = tagged_text(lua_, "ok")) {
      // Redis replaces only line breaks.
      const auto is_replaced = [](char c) {
        return std::iscntrl(static_cast<unsigned char>(c)) != 0 && c != '\r' && c != '\n';
      };
      if (std::ranges::any_of(*status, is_replaced)) {
        return Error{"ERR the script returned a status with a control character"};
      }
      writer_.simple(*status);
    } else if (has_resp3_tag(lua_)) {
      return Error{"ERR scripts cannot return the types of RESP3: return an array or a string"};
    } else if (auto written = write_array(depth + 1); !written) {
      return written;
    }
    if (bytes_.size() <= kScriptReplyBytesMax) return {};
    return Error{formatted("ERR the reply of the script is too long (limit: {} bytes)",
                           kScriptReplyBytesMax)};
  }

  /// Writes a Lua table as an array, stopping at the first nil element.
  Status write_array(int depth) {
    if (depth > kScriptReplyDepthMax) {
      return Error{formatted("ERR the reply of the script has too many nested arrays (limit: {})",
                             kScriptReplyDepthMax)};
    }
    int size = 0;
    while (has_element(size + 1)) ++size;
    writer_.array(static_cast<std::size_t>(size));
    for (int i = 1; i <= size; ++i) {
      lua_rawgeti(lua_, -1, i);
      if (auto written = write(depth); !written) return written;
      lua_pop(lua_, 1);
    }
    return {};
  }

  bool has_element(int index) {
    lua_rawgeti(lua_, -1, index);
    const bool found = lua_type(lua_, -1) != LUA_TNIL;
    lua_pop(lua_, 1);
    return found;
  }

  lua_State* const lua_;
  std::string bytes_;
  ReplyWriter writer_;
};

}  // namespace

class Interpreter::State {
 public:
  explicit State(const ScriptClocks& clocks) : timer_(clocks), lua_(lua_newstate(allocate, this)) {
    ENSURE(lua_ != nullptr);
    for (const lua_CFunction open : {luaopen_base, luaopen_math, luaopen_string}) {
      lua_pushcfunction(lua_, open);
      lua_call(lua_, 0, 0);
    }
    ENSURE_EQ(luaL_loadbuffer(lua_, kSandbox.data(), kSandbox.size(), "=sandbox"), 0);
    lua_pushcfunction(lua_, redis_call<true>);
    lua_pushcfunction(lua_, redis_call<false>);
    lua_pushcfunction(lua_, refuse);
    lua_call(lua_, 3, 2);
    // Check the limits before every instruction, because even a single one can be slow, such as a
    // comparison of long strings.
    lua_sethook(lua_, before_instruction, LUA_MASKCOUNT, 1);
    collect();
  }
  ~State() { lua_close(lua_); }
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  Result<std::string> compile(std::string_view source) {
    clean_up();
    if (luaL_loadbuffer(lua_, source.data(), source.size(), kChunkName) != 0) {
      return raised_error(lua_);
    }
    const auto append = [](lua_State*, const void* bytes, std::size_t size, void* out) {
      static_cast<std::string*>(out)->append(static_cast<const char*>(bytes), size);
      return 0;
    };
    std::string bytecode;
    lua_dump(lua_, append, &bytecode);
    return bytecode;
  }

  Result<std::string> run(std::string_view bytecode, Arguments keys, Arguments values,
                          const Call& call, Protocol protocol) {
    clean_up();
    set_list("KEYS", keys);
    set_list("ARGV", values);
    if (luaL_loadbuffer(lua_, bytecode.data(), bytecode.size(), kChunkName) != 0) {
      return raised_error(lua_);
    }
    lua_pushvalue(lua_, kEnvironmentAt);
    lua_setfenv(lua_, -2);

    running_.emplace(Running{call, used_bytes_ + kScriptMemoryBytesMax});
    timer_.start();
    const int status = lua_pcall(lua_, 0, 1, 0);
    std::optional<Error> fatal = std::move(running_->fatal);
    running_.reset();

    if (fatal) return *std::move(fatal);
    if (status != 0) return raised_error(lua_);
    return ResultWriter(lua_, protocol).write_top();
  }

 private:
  struct Running {
    const Call& call;
    /// Maximum value that used_bytes_ may reach during this run.
    std::size_t bytes_max;
    /// Set when the script exceeds a limit, or needs something that only Redis has. Every later
    /// instruction then fails, so the script cannot recover with pcall.
    std::optional<Error> fatal{};
    /// The arguments and the reply of the latest redis.call().
    std::vector<std::string_view> arguments{};
    std::optional<Result<Value>> reply{};
  };

  static State& of(lua_State* lua) {
    void* state = nullptr;
    lua_getallocf(lua, &state);
    return *static_cast<State*>(state);
  }

  /// Lua's allocator. Enforces the memory limit only while a script runs, because at other times
  /// Lua could not report a failed allocation.
  static void* allocate(void* state, void* block, std::size_t old_size, std::size_t size) {
    State& self = *static_cast<State*>(state);
    const std::size_t used_bytes = self.used_bytes_ - old_size + size;
    if (self.running_ && size > old_size && used_bytes > self.running_->bytes_max) {
      self.running_->fatal = {formatted("ERR the script used too much memory (limit: {} bytes)",
                                        kScriptMemoryBytesMax)};
      return nullptr;
    }
    self.used_bytes_ = used_bytes;
    if (size == 0) {
      std::free(block);
      return nullptr;
    }
    void* resized = std::realloc(block, size);
    ENSURE_MSG(resized != nullptr, "out of memory");
    return resized;
  }

  static void before_instruction(lua_State* lua, lua_Debug* /*where*/) {
    State& self = of(lua);
    std::optional<Error>& fatal = self.running_->fatal;
    if (!fatal) {
      const ScriptTimer::Verdict verdict = self.timer_.check();
      if (verdict == ScriptTimer::Verdict::kGoOn) return;
      fatal = {verdict == ScriptTimer::Verdict::kScriptTooSlow
                   ? formatted("ERR the script ran too long (limit: {} ms)", kScriptTimeMax.count())
                   : error_text(Verdict::kBusy,
                                "slow scripts have recently used too much time on this node")};
    }
    lua_pushnil(lua);
    lua_error(lua);
  }

  /// Ends the script with the given message, after the innermost line of the script.
  static int refuse(lua_State* lua) {
    lua_Debug caller{};
    for (int level = 1; lua_getstack(lua, level, &caller) != 0; ++level) {
      lua_getinfo(lua, "S", &caller);
      if (std::string_view(caller.source) != kChunkName) continue;
      luaL_where(lua, level);
      lua_insert(lua, 1);
      lua_concat(lua, 2);
      break;
    }
    of(lua).running_->fatal = script_error(string_at(lua, 1));
    return lua_error(lua);
  }

  /// Implements redis.call() and redis.pcall(). If the command fails, call() raises the error,
  /// while pcall() returns it.
  template <bool kRaises>
  static int redis_call(lua_State* lua) {
    State& self = of(lua);
    const Result<Value>& reply = self.running_->reply.emplace(self.call_with_stack());
    reply ? push_value(lua, *reply) : push_tagged(lua, "err", reply.error().message);
    return kRaises && !reply ? lua_error(lua) : 1;
  }

  Result<Value> call_with_stack() {
    const int count = lua_gettop(lua_);
    if (count == 0 || count > kScriptCallArgumentsMax) {
      running_->fatal = {
          formatted("ERR redis.call takes 1 to {} arguments", kScriptCallArgumentsMax)};
      return *running_->fatal;
    }
    std::vector<std::string_view>& arguments = running_->arguments;
    arguments.clear();
    arguments.reserve(static_cast<std::size_t>(count));
    for (int i = 1; i <= count; ++i) {
      if (lua_type(lua_, i) == LUA_TNUMBER) {  // Lua's own conversion keeps only 14 digits
        std::array<char, 32> digits{};
        std::snprintf(digits.data(), digits.size(), "%.17g", lua_tonumber(lua_, i));
        lua_pushstring(lua_, digits.data());
        lua_replace(lua_, i);
      } else if (lua_type(lua_, i) != LUA_TSTRING) {
        return Error{"ERR the arguments of redis.call must be strings or numbers"};
      }
      arguments.push_back(string_at(lua_, i));
    }
    Result<Value> value = running_->call(arguments);
    if (!value && !fails_in_redis_too(value.error())) running_->fatal = value.error();
    return value;
  }

  void set_list(const char* name, Arguments items) {
    lua_pushstring(lua_, name);
    lua_createtable(lua_, static_cast<int>(items.size()), 0);
    int index = 0;
    for (const std::string_view item : items) {
      push_string(lua_, item);
      lua_rawseti(lua_, -2, ++index);
    }
    lua_rawset(lua_, kGlobalsAt);
  }

  /// Drops the values that the last call has left on the stack.
  void clean_up() {
    lua_settop(lua_, kGlobalsAt);
    if (used_bytes_ > live_bytes_ + kGarbageBytesMax) collect();
  }

  /// Runs a full garbage collection, then turns automatic collection off, so that a script's
  /// garbage counts toward its memory limit. This also avoids a Lua 5.1 bug, in which a collection
  /// during parsing frees a string that is still in use.
  void collect() {
    lua_gc(lua_, LUA_GCCOLLECT, 0);
    lua_gc(lua_, LUA_GCSTOP, 0);
    live_bytes_ = used_bytes_;
  }

  std::size_t used_bytes_ = 0;
  /// used_bytes_ after the last collection.
  std::size_t live_bytes_ = 0;
  std::optional<Running> running_;
  ScriptTimer timer_;
  /// Declared last, because its allocator uses the other members.
  lua_State* const lua_;
};

Interpreter::Interpreter(const ScriptClocks& clocks) : state_(std::make_unique<State>(clocks)) {}
Interpreter::~Interpreter() = default;

Result<std::string> Interpreter::compile(std::string_view source) {
  if (source.size() > kScriptBytesMax) {
    return Error{
        formatted("ERR the script has {} bytes: the limit is {}", source.size(), kScriptBytesMax)};
  }
  if (source.starts_with(LUA_SIGNATURE[0])) {
    return Error{"ERR bytecode is not accepted: send the source of the script"};
  }
  return state_->compile(source);
}

Result<std::string> Interpreter::run(std::string_view bytecode, Arguments keys, Arguments values,
                                     const Call& call, Protocol protocol) {
  return state_->run(bytecode, keys, values, call, protocol);
}

}  // namespace ticketd::redis
