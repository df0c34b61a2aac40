"""Sends the operations of support/models to a node over HTTP, the Redis protocol or the command
line, compares the replies with the model's, and predicts the node's counts of requests."""

import json
import re
from collections import Counter, namedtuple
from urllib.parse import quote, urlencode

from support import http_client, redis_client
from support.models import DONE, FORBIDDEN, INVALID, QUEUED, REPLAYED
from support.redis_client import ReplyError

HTTP, REDIS, COMMAND = "http", "redis", "command"
SCRIPT = "return redis.call(unpack(ARGV))"

# One operation, with the result that its model predicts. `part` is a key of `result`.
Step = namedtuple("Step", "counted template part arguments verdict result")


def door_of(template):
    if template[0].islower():
        return COMMAND
    return HTTP if template.split()[1].startswith("/") else REDIS


def _words(step):
    """Returns the name and the value of each word. Only options have a name."""
    for word in step.template.split():
        name, _, value = word.rpartition("=")
        if re.fullmatch(r"\{\w+\}", value):
            value = step.arguments[value[1:-1]]
        if value is not None:
            yield name, str(value)


def _check(step, expected, actual):
    assert expected == actual, (f"`{step.template}` with {step.arguments}:\n"
                                f"  expected {expected!r}\n  but got  {actual!r}")


def _decoded(reply):
    if isinstance(reply, list):
        return list(map(_decoded, reply))
    if isinstance(reply, ReplyError):
        return "-" + str(reply).split()[0]
    return reply.decode() if isinstance(reply, bytes) else reply


class Doors:
    """The connections to one run of a node."""

    def __init__(self, node, secrets, random):
        self.node, self.secrets, self.random = node, secrets, random
        self.http = http_client.Connection(node.http_endpoint)
        self.redis = {user: redis_client.Connection((node.host, node.redis_port))
                      for user in secrets}
        for user, connection in self.redis.items():
            assert connection.ask("AUTH", user, secrets[user]) == "OK"
        self.waiting = []
        self.counts = self.read_counts()

    def close(self):
        for connection in (self.http, *self.redis.values(), *(each for each, _ in self.waiting)):
            connection.__exit__()

    def get(self, target):
        return self.http.request("GET", target, self._headers("root")).text

    def _headers(self, user):
        return [f"Authorization: Bearer {self.secrets[user]}"]

    def read_counts(self):
        pattern = r'requests_total\{protocol="(\w+)",operation="(\w+)",outcome="(\w+)"\} ([1-9]\d*)'
        return Counter({tuple(labels): int(count)
                        for *labels, count in re.findall(pattern, self.get("/metrics"))})

    def check_counts(self):
        counts = self.read_counts()
        assert counts == self.counts, (f"node {self.node.id} has counted {counts - self.counts} "
                                       f"instead of {self.counts - counts}")

    # --- HTTP -------------------------------------------------------------------------------------

    def _request(self, user, step):
        """Puts the parameters into the query, a form or JSON, as far as the route allows that."""
        (_, method), (_, path), *words = _words(step)
        path = path.format(**{field: quote(str(value), "", errors="surrogateescape")
                              for field, value in step.arguments.items()})
        headers = self._headers(user) + ["Accept: application/json"] * step.part.endswith("json")
        query, form, body = [], [], ""
        for name, value in words:
            if not name:
                body = value
            elif name.endswith(":"):
                headers.append(f"{name} {value}")
            else:
                is_in_query = method == "GET" or name[0] == "?" or self.random.random() < 0.4
                (query if is_in_query else form).append((name.lstrip("?"), value))
        if form and path.startswith("/series") and self.random.random() < 0.5:
            headers.append("Content-Type: application/json")
            body = json.dumps(dict(form))
        elif form:
            headers.append("Content-Type: application/x-www-form-urlencoded")
            body = urlencode(form, errors="surrogateescape")
        target = f"{path}?{urlencode(query, errors='surrogateescape')}"
        return http_client.request_bytes(method, target, headers, body.encode())

    def ask_http(self, user, step):
        if step.verdict == QUEUED:
            self.waiting.append((http_client.Connection(self.node.http_endpoint), step))
            self.waiting[-1][0].send(self._request(user, step))
        else:
            self.http.send(self._request(user, step))
            self._check_response(step, self.http.response())

    def _check_response(self, step, response):
        self.counts[HTTP, step.counted, step.verdict.counted] += 1
        _check(step, (step.verdict.status, step.verdict == REPLAYED, response.text),
               (response.status, "idempotency-replayed" in response.headers, response.text))
        if step.part.endswith("json") and (response.status == 200 or "error_json" in step.result):
            part = step.part if response.status == 200 else "error_json"
            _check(step, step.result[part], json.loads(response.body))
        elif response.status == 200:
            _check(step, step.result[step.part], response.text)

    def has_answers(self):
        return any(step.result["place"].number for _, step in self.waiting)

    def check_waiters(self):
        """Checks that a waiter gets its answer when it gets the lock, and not before."""
        for connection, step in list(self.waiting):
            place = step.result["place"]
            if not place.number:
                assert not connection.is_closed(), f"{place} was answered: {connection.response()}"
                continue
            self.waiting.remove((connection, step))
            with connection:
                self._check_response(step._replace(verdict=DONE, result={"number": place.number}),
                                     connection.response())

    # --- Redis ------------------------------------------------------------------------------------

    def ask_redis(self, user, steps):
        """Sends one pipeline, in which some commands are inside a script or a transaction."""
        exchanges = []  # the step, the words, and the expected reply
        steps = list(steps)
        while steps:
            step, wrapper = steps.pop(0), self.random.choice(("", "MULTI", "EVAL"))
            words, reply = self._command(step)
            is_lock, counted = step.counted.startswith("lock"), step.counted
            if wrapper == "MULTI" and self._fits_transaction(step):
                queued = [step]
                while not is_lock and steps and self._fits_transaction(steps[0], locks=False):
                    queued.append(steps.pop(0))
                commands, replies = zip(*map(self._command, queued))
                exchanges += [(step, ["MULTI"], "OK"),
                              *((step, each, "QUEUED") for each in commands),
                              (step._replace(template=str(commands)), ["EXEC"], list(replies))]
                reads = all(each.counted == "read" for each in queued)
                self.counts[REDIS, "lock" if is_lock else "read" if reads else "take", "done"] += 1
                continue
            if wrapper == "EVAL" and (is_lock or "." not in words[0] and words[0] != "TICKET"
                                      and step.arguments.get("other") is None):
                words, counted = ["EVAL", SCRIPT, 0, *words], "lock"
            exchanges.append((step, words, reply))
            self.counts[REDIS, counted, step.verdict.counted] += 1
        self.redis[user].send(b"".join(redis_client.request(*words) for _, words, _ in exchanges))
        for step, words, expected in exchanges:
            reply = self.redis[user].reply()
            _check(step, (words[0], expected, reply), (words[0], _decoded(reply), reply))

    @staticmethod
    def _command(step):
        words = [word for pair in _words(step) for word in (pair if pair[0] else pair[1:])]
        return words, f"-{step.verdict.error}" if step.verdict.error else step.result[step.part]

    @staticmethod
    def _fits_transaction(step, locks=True):
        return step.verdict in (DONE, REPLAYED) and not step.counted.startswith(
            "series" if locks else ("series", "lock"))

    # --- The command line -------------------------------------------------------------------------

    def ask_command(self, user, step):
        words = [f"{name}={value}" if name else value for name, value in _words(step)]
        is_json = step.part.endswith("json")
        answer = self.node.ticketd(*words, *["-o", "json"] * is_json,
                                   env={"TICKETD_TOKEN": self.secrets[user]})
        codes = (0,) if step.verdict.status == 200 else (1, 2) if step.verdict == INVALID else (1,)
        is_denied = bool(re.search("may not|needs the permission", answer.err))
        _check(step, (True, step.verdict == FORBIDDEN, answer),
               (answer.code in codes, is_denied, answer))
        if answer.code == 0:
            _check(step, step.result[step.part],
                   json.loads(answer.out) if is_json else answer.out.removesuffix("\n"))
