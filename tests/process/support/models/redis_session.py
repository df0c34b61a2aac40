"""A model of a Redis connection that runs one command at a time, written from
docs/reference/redis.md. pipelines_test.py uses it. An error is its first word, such as "-ERR". A
tuple lists several correct replies."""

from binascii import crc_hqx
from collections import defaultdict
from dataclasses import dataclass, field

from support.redis_client import NULL

WRONG_TOKENS_MAX = 5
SCRIPT = "return redis.call(unpack(ARGV))"
SEQUENCE, COUNTER, LOCK = "sequence", "counter", "lock"


@dataclass
class SharedState:
    """The state that all connections share."""
    secrets: dict
    leader: str  # its Redis address
    suffix_for_ann: str = "a"  # root may use all keys, and ann those that end in this
    numbers: dict = field(default_factory=dict)  # the last number of each sequence
    replies: dict = field(default_factory=dict)  # by user and idempotency token
    locks: dict = field(default_factory=dict)  # every holder must have a new token
    references: dict = field(default_factory=lambda: defaultdict(list))  # by series


def kind_of(command, *keys):
    """Returns the kind of key that a command uses. The names of counters begin with n."""
    if command.startswith("TICKET"):
        return SEQUENCE
    if command in ("INCR", "INCRBY", "GET", "GETSET", "SETNX", "DEL"):
        return COUNTER if keys[0].startswith("n") else LOCK
    return None


class RedisSession:  # pylint: disable=too-many-instance-attributes,too-many-public-methods
    """A connection to the node at `address`. The method `do_x` carries out the command X."""

    def __init__(self, shared, address, forwards):
        self.shared, self.address, self.forwards = shared, address, forwards
        self.wrong_tokens, self.is_closed = 0, False
        self.user, self.protocol, self.name, self.library = None, 2, "", ""
        self.queued, self.transaction_has_failed = None, False  # `queued` is a list after MULTI
        self.watched, self.watched_has_changed = None, False  # the token of each lock at its WATCH

    def ask(self, command, *arguments):
        """Returns the reply to a command."""
        if refusal := self.refusal(command, *arguments):
            if command == "WATCH" and self.queued is None:
                self.watched, self.watched_has_changed = self.watched or {}, True
            self.transaction_has_failed = True
            return refusal
        kind = kind_of(command, *arguments)
        self.forwards |= kind == COUNTER
        if self.queued is not None and command not in ("EXEC", "DISCARD", "RESET", "QUIT"):
            return self.queue(kind, command, arguments)
        return self.redirect(command, *arguments) or self.run(command, arguments)

    def redirect(self, command, *keys):
        is_served = self.forwards or self.address == self.shared.leader
        if is_served or kind_of(command, *keys) != SEQUENCE:
            return None
        return f"-MOVED {crc_hqx(keys[0].encode(), 0) % 16384} {self.shared.leader}"

    def refusal(self, command, *arguments):
        if command == "NONSENSE":
            return "-ERR"
        has_key = kind_of(command, *arguments) or command in ("WATCH", "SERIES.TAKE")
        if not self.user and (has_key or command == "EVAL" or arguments == ("INFO",)):
            return "-NOAUTH"
        if has_key and self.user == "ann" and not arguments[0].endswith(self.shared.suffix_for_ann):
            return "-NOPERM"
        return None

    def run(self, command, arguments):
        reply = getattr(self, "do_" + command.lower().replace(".", "_"))(*arguments)
        return NULL if reply is None and self.protocol == 3 else reply

    # --- The connection ---------------------------------------------------------------------------

    def do_auth(self, *words):
        user = {token: name for name, token in self.shared.secrets.items()}.get(words[-1])
        self.user = user if words[0] in (user, "default", words[-1]) else None
        self.wrong_tokens += not self.user
        self.is_closed = self.wrong_tokens == WRONG_TOKENS_MAX
        return "OK" if self.user else "-WRONGPASS"

    def do_hello(self, *words):
        version, *options = words or [self.protocol]
        if version == "4":
            return "-NOPROTO"
        if "AUTH" in options and self.do_auth(*options[1:3]) != "OK":
            return "-WRONGPASS"
        if not self.user:
            return "-NOAUTH"
        self.protocol = int(version)
        self.name = options[-1] if "SETNAME" in options else self.name
        return f"hello in RESP{self.protocol}"

    def do_client(self, subcommand, *words):
        if subcommand == "GETNAME":
            return self.name.encode() or None
        if subcommand == "INFO":
            return f"name={self.name} flags=N resp={self.protocol} lib-name={self.library}"
        setattr(self, "name" if subcommand == "SETNAME" else "library", words[-1])
        return "OK"

    def do_reset(self):
        self.user, self.protocol, self.name, self.library = None, 2, "", ""
        self.queued = None
        self.do_unwatch()
        return "RESET"

    def do_quit(self):
        self.is_closed = True
        return "OK"

    def do_select(self, database):
        return "OK" if database == "0" else "-ERR"

    def do_readonly(self):
        return "OK"

    def do_echo(self, text):
        return text.encode()

    # --- Transactions -----------------------------------------------------------------------------

    def do_multi(self):
        self.queued, self.transaction_has_failed = [], False
        return "OK"

    def queue(self, kind, command, arguments):
        kinds = {kind_of(each, *words) for each, words in self.queued}
        uses_locks = LOCK in kinds or self.watched is not None
        self.queued.append((command, arguments))
        reply = self.redirect(command, *arguments) or "QUEUED"
        # A transaction may use either locks or numbers, but not both.
        is_mixed = kinds & {SEQUENCE, COUNTER} if kind == LOCK else kind and uses_locks
        if is_mixed:
            reply = ("-ERR", reply) if self.transaction_has_failed else "-ERR"
        elif not kind and command not in ("ECHO", "UNWATCH"):
            reply = "-ERR"
        self.transaction_has_failed |= reply != "QUEUED"
        return reply

    def do_exec(self):
        if self.queued is None:
            return "-ERR"
        for key in self.watched or ():
            self.read_lock(key)
        queued, watched_has_changed = self.queued, self.watched_has_changed
        self.do_discard()
        if self.transaction_has_failed:
            return "-EXECABORT"
        if watched_has_changed:
            return None
        # Permissions and the leader may have changed since the commands were queued.
        for command, arguments in queued:
            if refusal := self.refusal(command, *arguments):
                return "-EXECABORT" if kind_of(command, *arguments) == LOCK else refusal
        redirects = (self.redirect(command, *arguments) for command, arguments in queued)
        return next(filter(None, redirects), None) or [self.run(*each) for each in queued]

    def do_discard(self):
        if self.queued is None:
            return "-ERR"
        self.queued = None
        return self.do_unwatch()

    def do_watch(self, key):
        self.watched = {key: self.read_lock(key)} | (self.watched or {})
        return "OK"

    def do_unwatch(self):
        self.watched, self.watched_has_changed = None, False
        return "OK"

    def read_lock(self, key):
        """Returns the token of a lock, and notes whether a watched lock has changed."""
        token = self.shared.locks.get(key)
        self.watched_has_changed |= (self.watched or {}).get(key, token) != token
        return token

    # --- Keys -------------------------------------------------------------------------------------

    def do_ticket(self, key, option=None, value=None):
        if option == "IDEMPOTENT":
            if (self.user, value) not in self.shared.replies:
                self.shared.replies[self.user, value] = self.do_ticket(key)
            return self.shared.replies[self.user, value]
        first = self.do_ticket_get(key) + 1
        self.shared.numbers[key] = first + int(value or 1) - 1
        return [first, self.shared.numbers[key]] if option == "COUNT" else first

    def do_ticket_get(self, key):
        return self.shared.numbers.get(key, -1)

    def do_incr(self, key):
        return self.do_incrby(key, 1)

    def do_incrby(self, key, count):
        self.shared.numbers[key] = self.shared.numbers.get(key, 0) + int(count)
        return self.shared.numbers[key]

    def do_get(self, key):
        if kind_of("GET", key) == LOCK:
            return self.read_lock(key)
        return b"%d" % self.shared.numbers[key] if key in self.shared.numbers else None

    def do_getset(self, key, token):
        before = self.read_lock(key)
        self.shared.locks[key] = token and token.encode()
        self.read_lock(key)
        return before

    def do_setnx(self, key, token):
        return int(not self.read_lock(key) and not self.do_getset(key, token))

    def do_del(self, key):
        return int(bool(self.do_getset(key, None)))

    def do_eval(self, _script, _keys, command, *arguments):
        return self.refusal(command, *arguments) or self.run(command, arguments)

    def do_series_take(self, key, reference):
        references = self.shared.references[key]
        if reference not in references:
            references.append(reference)
        return b"%d" % (references.index(reference) + 1)
