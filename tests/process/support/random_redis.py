"""Random Redis commands and Lua scripts, including wrong ones."""

import re
import time

LOCKS = ("a", "b", "c")
COUNTERS = ("n1", "n2")
NOW = int(time.time())
# Each placeholder has valid values and then wrong ones. A repeated value is more likely. Times to
# live are whole hours, so that both servers agree on them after rounding.
VALUES = {
    "$lock": LOCKS,
    "$counter": COUNTERS,
    "$token": ("ann", "ann", "ann", "bob", "17"),
    "$number": (0, 1, 5, 40, 1000),
    "$seconds": (3600, 7200, 3600, 0, -1, "x", "1.5"),
    "$millis": (3_600_000, 7_200_000, 3_600_000, 0, -1, ""),
    "$date": (NOW + 3600, NOW + 7200, NOW + 3600, NOW - 1, 3600, 0, -1, "x"),
    "$date_ms": (*((NOW + later) * 1000 for later in (3600, 7200, 3600, -1)), NOW, -2**63, "1.5"),
    "$position": (0, 1, 2, 9, -1, -2, -9, "x")}

# In these templates, each word that begins with $ is replaced with one of its VALUES.
LOCK_COMMANDS = (
    "SET $lock $token", "SET $lock $token NX", "SET $lock $token XX",
    "SET $lock $token NX PX $millis", "set $lock $token ex $seconds", "SET $lock $token NX XX",
    "SETNX $lock $token", "SETEX $lock $seconds $token", "PSETEX $lock $millis $token",
    "GETSET $lock $token", "MSET $lock $token $lock $token", "MSETNX $lock $token $lock $token",
    "MSETNX $lock $token $lock", "GET $lock", "GET", "MGET $lock $lock",
    "GETRANGE $lock $position $position", "EXISTS $lock $lock", "DEL $lock", "UNLINK $lock $lock",
    "EXPIRE $lock $seconds", "PEXPIRE $lock $millis", "EXPIREAT $lock $date",
    "PEXPIREAT $lock $date_ms", "PERSIST $lock", "TTL $lock", "SREM $lock x")
COUNTER_COMMANDS = (
    "INCR $counter", "INCR $counter", "INCRBY $counter $number", "GET $counter",
    "MGET $counter $counter", "EXISTS $counter", "EXISTS $counter $counter", "SET $counter $number",
    "SET $counter $number NX", "SETNX $counter $number", "TTL $counter", "DEL $counter $counter",
    "UNLINK $counter")
WRONG_TIMES = (
    "SET $counter $number EX 0", "SET $counter $number NX PX -1", "SET $counter $number EX 5 PX 7",
    "SETEX $counter 0 $number", f"EXPIREAT $lock {2**63 - 1}", f"EXPIREAT $lock {-2**63}",
    f"PEXPIREAT $lock {2**63}")

ATOMS = ("nil", "true", "false", "0", "1", "2", "3", "-1", "1.5", "-0.5", "2^40", "'2'", "'1.9'",
         "''", "'abc'", "'-NO way'", "'a\\nb'", "'a\\tb'", "ARGV[1]", "KEYS", "{}", "{7, 8, 9}")
# Each $value becomes an atom or another expression, and each $command the words of a command.
# No script ends by raising a table, because that can crash Redis 7.0.
EXPRESSIONS = (
    "{$value}", "{$value, $value, $value}", "{ok = $value}", "{err = $value}", "{double = $value}",
    "{map = $value}", "{set = $value}", "{big_number = $value}", "$value == $value",
    "$value and $value or $value", "not $value", "($value) + ($value)", "($value) % ($value)",
    "#($value)", "($value) .. ($value)", "($value) < ($value)", "type($value)", "tonumber($value)",
    "tonumber($value, $value)", "text($value)", "select($value, 4, 5, 6)", "select('#', $value)",
    "{unpack($value)}", "{unpack({7, 8, 9}, $value)}", "{unpack({7, 8, 9}, $value, $value)}",
    "inserted({7, 8, 9}, $value, $value)", "inserted($value, $value)", "inserted({})",
    "inserted({}, $value, $value, $value)", "next({$value})", "counted(pairs, $value)",
    "counted(ipairs, $value)", "counted(pairs, math)", "math.floor($value)", "math.ceil($value)",
    "math.abs($value)", "math.max($value, $value)", "math.min($value, $value)",
    "string.sub($value, $value, $value)", "string.len($value)", "string.upper($value)",
    "('Ab'):lower()", "assert($value)", "error(text($value))",
    "caught(pcall(function() return $value end))", "caught(pcall(error, $value))",
    "caught(pcall(function() return string.rep('a', 2) end))", "redis.status_reply($value)",
    "{redis.error_reply($value).err}", "redis.error_reply($value)", "hours(redis.call($command))",
    "hours(redis.call($command))", "hours(redis.pcall($command))",
    "caught(pcall(redis.call, $command))", "hours(redis.pcall('getrange', 'a', $value, $value))",
    "hours(redis.pcall('getrange', 'a', '00', 1))", "hours(redis.pcall('expireat', 'a', '01'))",
    "hours(redis.pcall('hset', 'h', 1, 2))")
# These functions hide what may differ: the texts of errors, addresses, and elapsed time.
PRELUDE = """
local function text(v) return type(v) == 'table' and 'table' or tostring(v) end
local function hours(v)
  if type(v) == 'table' and v.err then return 'failed' end
  return type(v) == 'number' and v > 3000 and math.floor(v / 3600 + 0.5) or v
end
local function caught(ok, v) return ok and {hours(v)} or type(v) end
local function inserted(list, ...) table.insert(list, ...) return list end
local function counted(walk, list) local n = 0 for _ in walk(list) do n = n + 1 end return n end
"""


def command(random, templates):
    """Returns the words of a command from one of the templates."""
    return [str(random.choice(VALUES[word])) if word.startswith("$") else word
            for word in random.choice(templates).split()]


def _expression(random, templates, depth):
    if depth == 0 or random.random() < 0.2:
        return random.choice(ATOMS)

    def expand(placeholder):
        if placeholder[0] == "$command":
            return ", ".join(map(repr, command(random, templates)))
        return _expression(random, templates, depth - 1)
    return re.sub(r"\$value|\$command", expand, random.choice(EXPRESSIONS))


def script(random, templates):
    """Returns the words of an EVAL. Its commands come from `templates`."""
    # ticketd cannot tell a wrong option from one that only Redis has, so scripts cannot catch it.
    templates = [each for each in templates if not each.endswith("NX XX")]
    results = ", ".join(_expression(random, templates, random.randint(1, 3))
                        for _ in range(random.randint(1, 2)))
    body = f"return {{{results}}}" if random.random() < 0.7 else f"return {results}"
    keys, arguments = ["a", "b"], ["2"]
    return ["EVAL", PRELUDE + body, len(keys), *keys, *arguments]
