// The globals of scripts.
#pragma once

#include <string_view>

namespace ticketd::redis {

/// Lua code that builds the sandbox. It gets redis.call, redis.pcall, and a function that ends the
/// script with an error that pcall cannot catch. It returns the read-only environment for scripts,
/// and the table of globals that the environment wraps.
///
/// The timer cannot interrupt a C function. So scripts may call only C functions whose running time
/// is linear in their memory use. unpack and table.insert are written in Lua, because the originals
/// overflow or loop with extreme indexes. Without rawset, setmetatable and getfenv, scripts cannot
/// get around read_only().
///
/// Each function behaves as in Redis 7.0, or calls refuse().
inline constexpr std::string_view kSandbox = R"lua(
local call, protected_call, refuse = ...

local function read_only(prefix, fields)
  setmetatable(fields, {__index = function(_, name)
    refuse(prefix .. tostring(name) .. " is not available in scripts")
  end})
  return setmetatable({}, {__index = fields, __newindex = function(_, name)
    refuse("scripts cannot set " .. prefix .. tostring(name) .. ": use a local variable")
  end})
end

local function as_table(value)
  if type(value) ~= "table" then error("table expected, got " .. type(value), 3) end
  return value
end

-- A library looks empty from the outside, so it cannot be listed.
local function as_listable(value)
  if getmetatable(as_table(value)) then refuse("scripts cannot list a library") end
  return value
end

-- Converts like Lua's C functions: accepts a string, and drops the fraction.
local function as_integer(value, default)
  if value == nil and default then return default end
  local number = tonumber(value)
  if not number then error("number expected, got " .. type(value), 3) end
  if not (number >= -2^31 and number < 2^31) then refuse("an index is out of range") end
  return number < 0 and math.ceil(number) or math.floor(number)
end

local function elements(list, first, last)
  if first <= last then return list[first], elements(list, first + 1, last) end
end

local function unpack(list, first, last)
  return elements(as_table(list), as_integer(first, 1), as_integer(last, #list))
end

local function insert(list, ...)
  local count, size, at, value = select("#", ...), #as_table(list), ...
  if count == 1 then
    at, value = size + 1, at
  elseif count == 2 then
    at = as_integer(at)
  else
    error("wrong number of arguments to 'insert'", 2)
  end
  for i = size, at, -1 do list[i + 1] = list[i] end
  list[at] = value
end

-- Redis's pcall returns the text of an error reply instead of its table.
local function with_error_text(ok, ...)
  local raised = ...
  if ok or type(raised) ~= "table" then return ok, ... end
  local text = raised.err
  if type(text) == "string" or type(text) == "number" then return false, text end
  return false, raised, text
end

-- Returns nil unless there is exactly one argument, and it is a string.
local function only_string(...)
  if select("#", ...) == 1 and type(...) == "string" then return ... end
end

local function wrong_arguments() return {err = "ERR wrong number or type of arguments"} end

-- The first word of an error is its code, so a single word gets the code ERR.
local function error_reply(...)
  local text = only_string(...)
  if not text then return wrong_arguments() end
  if string.find(text, "[%z\r\n]") then refuse("an error reply must be a single line") end
  if string.sub(text, 1, 1) == "-" then text = string.sub(text, 2) end
  return {err = string.find(text, " ", 1, true) and text or "ERR " .. text}
end

local function status_reply(...)
  return only_string(...) and {ok = ...} or wrong_arguments()
end

local globals = {
  assert = assert, error = error, ipairs = ipairs, select = select, tonumber = tonumber,
  tostring = tostring, type = type, unpack = unpack,
  next = function(list, key) return next(as_listable(list), key) end,
  pairs = function(list) return pairs(as_listable(list)) end,
  pcall = function(...) return with_error_text(pcall(...)) end,
  math = read_only("math.", {
    abs = math.abs, ceil = math.ceil, floor = math.floor, max = math.max, min = math.min}),
  string = read_only("string.", {
    len = string.len, lower = string.lower, sub = string.sub, upper = string.upper}),
  table = read_only("table.", {insert = insert}),
  redis = read_only("redis.", {
    call = call, pcall = protected_call, error_reply = error_reply, status_reply = status_reply}),
}
getmetatable("").__index = globals.string
return read_only("", globals), globals
)lua";

}  // namespace ticketd::redis
