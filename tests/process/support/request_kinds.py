"""The kinds of requests in request_table.py: how each is sent, and what its reply means."""

import contextlib
import dataclasses
import enum
import itertools
import re
from urllib.parse import urlsplit

from support import http_client, redis_client
from support.node import ticketd
from support.pace import wait_until
from support.redis_client import ReplyError
from support.zookeeper_requests import Op, encode
from support.zookeeper_wire import ERRORS, Client, Closed

SERVED, NO_SPACE, PAUSED, UNAVAILABLE = "served", "no space", "paused", "unavailable"
KEYS_FULL = "no room for keys"


class Need(enum.Flag):
    """What a request needs from the cluster."""
    NOTHING = 0
    LEADER = enum.auto()
    SPACE = enum.auto()  # on the disks of all voters
    ROOM_FOR_KEY = enum.auto()  # in the table of idempotency keys
    UNPAUSED_SERIES = enum.auto()


REFUSAL_WITHOUT = {Need.LEADER: UNAVAILABLE, Need.SPACE: NO_SPACE, Need.ROOM_FOR_KEY: KEYS_FULL,
                   Need.UNPAUSED_SERIES: PAUSED}

_new_names = (f"w{number}" for number in itertools.count())


def _refusal_in(text, refusals_by_pattern, otherwise):
    return next((refusal for pattern, refusal in refusals_by_pattern.items()
                 if re.search(pattern, text)), otherwise)


@dataclasses.dataclass(frozen=True)
class Request:
    """A subclass has send(node, expected), which returns SERVED, one of the refusals above, or else
    the reply. `expected` is the result that the caller expects."""
    text: str
    needs: Need = Need.NOTHING

    def expected_result(self, missing):
        return REFUSAL_WITHOUT[missing] if missing & self.needs else SERVED

    def fill(self, placeholder, value):
        """Returns a copy in which `value` replaces `placeholder`."""
        return dataclasses.replace(self, **{name: text.replace(placeholder, value) for name, text
                                            in vars(self).items() if isinstance(text, str)})

    def with_new_name(self):
        return self.fill("<new>", next(_new_names)) if "<new>" in repr(self) else self


@dataclasses.dataclass(frozen=True)
class Http(Request):
    """A method and a target. It counts as served if the response has `status`."""
    header: str = ""
    body: str = ""
    status: int = 200

    def send(self, node, _expected):
        method, target = self.text.split()
        headers, endpoint = [self.header] if self.header else [], node.http_endpoint
        for _ in range(3):
            with http_client.Connection(endpoint) as connection:
                response = connection.request(method, target, headers, self.body.encode())
            # By default, only requests for the unnamed sequence are redirected.
            if target != "/" or response.status // 100 != 3:
                break
            location = urlsplit(response.headers["location"])
            endpoint = (location.hostname, location.port)
        if response.status == 503:
            return _refusal_in(response.text, {"paused": PAUSED, "idempotency keys": KEYS_FULL,
                                               "^$|leader": UNAVAILABLE}, response)
        return {self.status: SERVED, 507: NO_SPACE}.get(response.status, response)

    def read(self, node):
        with http_client.Connection(node.http_endpoint) as connection:
            return connection.request(*self.text.split()).text


class Redis(Request):
    """A command, or a pipeline of commands between semicolons. The last reply is the result."""

    def commands(self):
        return [command.split() for command in self.text.split(";")]

    def send(self, node, expected, endpoint=None):
        with redis_client.Connection(endpoint or (node.host, node.redis_port)) as connection:
            connection.send(b"".join(redis_client.request(*words) for words in self.commands()))
            replies = [connection.reply() for _ in self.commands()]
        reply = replies[-1]
        if reply is None and self.text.startswith("WATCH"):  # a refused WATCH cancels EXEC
            reply = replies[0]
        if not isinstance(reply, ReplyError):
            return SERVED
        moved = re.match(r"MOVED \d+ (.*):(\d+)", str(reply))
        if moved and "TICKET" in self.text:  # every node serves the other commands
            return self.send(node, expected, (moved[1], int(moved[2])))
        if str(reply).startswith("EXECABORT"):
            reply = next(each for each in replies if isinstance(each, ReplyError))
        return _refusal_in(str(reply), {"^NOSPACE ": NO_SPACE,
                                        "^PAUSED |^CONFLICT .*paused": PAUSED,
                                        "^CLUSTERDOWN ": UNAVAILABLE,
                                        "^TRYAGAIN .*idempotency keys": KEYS_FULL}, reply)


class Cli(Request):
    """The arguments of a `ticketd` command."""

    def send(self, node, expected):
        # A command retries until its timeout, so that is short if the command should fail.
        timeout_ms = {SERVED: 10_000, UNAVAILABLE: 300}.get(expected, 1000)
        words, _, job = self.text.partition(" -- ")
        answer = ticketd(*words.split(), "--peer", node.peer, "--request-timeout", timeout_ms,
                         *(["--", job] if job else []))
        if answer.code == 0:
            return SERVED
        return _refusal_in(answer.err, {"space": NO_SPACE, "paused": PAUSED,
                                        "idempotency keys": KEYS_FULL, "leader": UNAVAILABLE},
                           answer)


class ZooKeeper(Request):
    """A request in the words of ZooKeeper's shell, such as "set /path data"."""

    @staticmethod
    def _connect(node):
        return contextlib.closing(Client((node.host, node.zookeeper_port), timeout=4000))

    def send(self, node, _expected):
        command, *arguments = self.text.split()
        operation = {"create": Op.CREATE, "set": Op.SET_DATA, "setAcl": Op.SET_ACL,
                     "delete": Op.DELETE, "get": Op.GET_DATA, "sync": Op.SYNC}[command]
        try:
            with self._connect(node) as client:
                client.ask(*encode(operation(*arguments)))
                code = client.reply().error
        except Closed:
            return UNAVAILABLE
        if ERRORS[code] in ("ok", {"create": "NodeExists", "delete": "NoNode"}.get(command)):
            return SERVED
        return NO_SPACE if ERRORS[code] == "SystemError" else ERRORS[code]

    def read(self, node):
        """Returns the current data of the znode, or the name of the error."""
        _, path = self.text.split()
        with self._connect(node) as client:
            client.ask(*encode(Op.SYNC(path)))
            client.ask(*encode(Op.GET_DATA(path)))
            client.reply()
            _, _, code, body = client.reply()
        return body.text() if ERRORS[code] == "ok" else ERRORS[code]


class OneTimeChange:
    """A request that changes a record only the first time, with a new record to try it on."""

    def __init__(self, record, request, pattern):
        name = next(_new_names)
        self._create = [each.fill("<name>", name) for each in record.create]
        self._read = record.read.fill("<name>", name)
        self.request, self._pattern = request.fill("<name>", name), pattern

    def create_record(self, node):
        for each in self._create:
            wait_until(lambda each=each: each.send(node, SERVED) == SERVED, each.text)
        if "<its-number>" in self.request.text:
            number = re.search(r"number (\d+)", self._read.read(node))[1]
            self.request = self.request.fill("<its-number>", number)

    def has_taken_effect(self, node):
        return bool(re.search(self._pattern, self._read.read(node)))
