"""Random Redis commands and Lua scripts, including wrong ones."""

import time

LOCKS = ("a", "b", "c")
COUNTERS = ("n1", "n2")
TOKENS = ("ann", "ann", "ann", "bob", "17")
# Times to live are whole hours, so that both servers agree on them after rounding.
SECONDS = (3600, 7200, 3600, 0, -1, "x", "1.5")
MILLISECONDS = (3_600_000, 7_200_000, 3_600_000, 0, -1, "")
NOW = int(time.time())
DATES = (NOW + 3600, NOW + 7200, NOW + 3600, NOW - 1, 3600, 0, -1, "x")
DATES_MS = (*((NOW + seconds) * 1000 for seconds in (3600, 7200, 3600, -1)), NOW, -2**63, "1.5")
POSITIONS = (0, 1, 2, 9, -1, -2, -9, "x")

# In these templates, each capital letter after a % is replaced with a random word of its kind.
LOCK_COMMANDS = (
    "SET %L %T", "SET %L %T NX", "SET %L %T XX", "SET %L %T NX PX %M", "set %L %T ex %S",
    "SET %L %T NX XX", "SETNX %L %T", "SETEX %L %S %T", "PSETEX %L %M %T", "GETSET %L %T",
    "MSET %L %T %L %T", "MSETNX %L %T %L %T", "MSETNX %L %T %L", "GET %L", "GET", "MGET %L %L",
    "GETRANGE %L %P %P", "EXISTS %L %L", "DEL %L", "UNLINK %L %L", "EXPIRE %L %S",
    "PEXPIRE %L %M", "EXPIREAT %L %D", "PEXPIREAT %L %F", "PERSIST %L", "TTL %L", "SREM %L x")
COUNTER_COMMANDS = (
    "INCR %C", "INCR %C", "INCRBY %C %N", "GET %C", "MGET %C %C", "EXISTS %C", "EXISTS %C %C",
    "SET %C %N", "SET %C %N NX", "SETNX %C %N", "TTL %C", "DEL %C %C", "UNLINK %C")
WRONG_TIMES = ("SET %C %N EX 0", "SET %C %N NX PX -1", "SET %C %N EX 5 PX 7", "SETEX %C 0 %N",
               f"EXPIREAT %L {2**63 - 1}", f"EXPIREAT %L {-2**63}", f"PEXPIREAT %L {2**63}")
WORDS = {"L": LOCKS, "C": COUNTERS, "T": TOKENS, "S": SECONDS, "M": MILLISECONDS, "P": POSITIONS,
         "D": DATES, "F": DATES_MS, "N": (0, 1, 5, 40, 1000)}

ATOMS = ("nil", "true", "false", "0", "1", "2", "3", "-1", "1.5", "-0.5", "2^40", "'2'", "'1.9'",
         "''", "'abc'", "'-NO way'", "'a\\nb'", "'a\\tb'", "ARGV[1]", "KEYS", "{}", "{7, 8, 9}")
# Each E becomes an expression, and each R the arguments of a random command. No script ends by
# raising a table, because that can crash Redis 7.0.
EXPRESSIONS = (
    "{E}", "{E, E, E}", "{ok = E}", "{err = E}", "{double = E}", "{map = E}", "{set = E}",
    "{big_number = E}", "E == E", "E and E or E", "not E", "(E) + (E)", "(E) % (E)", "#(E)",
    "(E) .. (E)", "(E) < (E)", "type(E)", "tonumber(E)", "tonumber(E, E)", "text(E)",
    "select(E, 4, 5, 6)", "select('#', E)", "{unpack(E)}", "{unpack({7, 8, 9}, E)}",
    "{unpack({7, 8, 9}, E, E)}", "inserted({7, 8, 9}, E, E)", "inserted(E, E)", "inserted({})",
    "inserted({}, E, E, E)", "next({E})", "counted(pairs, E)", "counted(ipairs, E)",
    "counted(pairs, math)", "math.floor(E)", "math.ceil(E)", "math.abs(E)", "math.max(E, E)",
    "math.min(E, E)", "string.sub(E, E, E)", "string.len(E)", "string.upper(E)", "('Ab'):lower()",
    "assert(E)", "error(text(E))", "caught(pcall(function() return E end))",
    "caught(pcall(error, E))",
    "caught(pcall(function() return string.rep('a', 2) end))", "redis.status_reply(E)",
    "{redis.error_reply(E).err}", "redis.error_reply(E)", "hours(redis.call(R))",
    "hours(redis.call(R))", "hours(redis.pcall(R))", "caught(pcall(redis.call, R))",
    "hours(redis.pcall('getrange', 'a', E, E))", "hours(redis.pcall('getrange', 'a', '00', 1))",
    "hours(redis.pcall('expireat', 'a', '01'))", "hours(redis.pcall('hset', 'h', 1, 2))")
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
    return [str(random.choice(WORDS[word[1]])) if word.startswith("%") else word
            for word in random.choice(templates).split()]


def _expression(random, templates, depth):
    if depth == 0 or random.random() < 0.2:
        return random.choice(ATOMS)
    expand = {"E": lambda: _expression(random, templates, depth - 1),
              "R": lambda: ", ".join(map(repr, command(random, templates)))}
    return "".join(expand.get(letter, lambda letter=letter: letter)()
                   for letter in random.choice(EXPRESSIONS))


def script(random, templates):
    """Returns the words of an EVAL. Its commands come from `templates`."""
    # ticketd cannot tell a wrong option from one that only Redis has, so scripts cannot catch it.
    templates = [each for each in templates if not each.endswith("NX XX")]
    results = ", ".join(_expression(random, templates, random.randint(1, 3))
                        for _ in range(random.randint(1, 2)))
    body = f"return {{{results}}}" if random.random() < 0.7 else f"return {results}"
    return ["EVAL", PRELUDE + body, 2, "a", "b", "2"]
