"""Sends the operations of support/models to a node over HTTP, the Redis protocol or the command
line, and compares the replies and the node's request counters with what the models predict."""

import json
import re
from collections import Counter, namedtuple
from urllib.parse import parse_qsl, quote, urlencode

from support import http_client, redis_client
from support.models import DONE, FORBIDDEN, INVALID, QUEUED, REFUSED, REPLAYED
from support.redis_client import ReplyError

SCRIPT = "return redis.call(unpack(ARGV))"  # runs its arguments as a command


class Step(namedtuple("Step", "request arguments operation_label outcome replies")):
    """A request with its arguments, and the model's prediction for it."""

    def expected_reply(self):
        return self.replies[self.request.expect]

    def wants_json(self):
        return self.request.expect.endswith("json")

    def is_left_out(self, template):
        return any(self.arguments[name] is None for name in re.findall(r"\{(\w+)\}", template))

    def words(self):
        """Returns the words of a Redis or Cli request."""
        template = re.sub(r"\[(.*?)\]", lambda part: "" if self.is_left_out(part[1]) else part[1],
                          self.request.template)
        return [word.format(**self.arguments) for word in template.split()]

    def parameters(self, template):
        """Returns the names and values for a template such as "a={a}&b={b}"."""
        return [(name, value.format(**self.arguments)) for name, value in parse_qsl(template)
                if not self.is_left_out(value)]


def _check(step, expected, actual, reply=""):
    assert expected == actual, (f"{step.request} with {step.arguments}:\n"
                                f"  expected {expected!r}\n  but got  {actual!r}\n{reply}")


def _decoded(reply):
    """Converts a Redis reply for comparison. An error becomes its first word, such as "-ERR"."""
    if isinstance(reply, list):
        return list(map(_decoded, reply))
    if isinstance(reply, ReplyError):
        return "-" + str(reply).split()[0]
    return reply.decode() if isinstance(reply, bytes) else reply


def _is_for_lock(step):
    return step.operation_label.startswith("lock")


def _fits_transaction(step):
    return step.outcome in (DONE, REPLAYED) and not step.operation_label.startswith("series")


def _fits_script(step):
    """Scripts may call lock commands, and standard Redis commands for a single counter."""
    is_extension = step.request.template.startswith(("TICKET", "SERIES"))
    return _is_for_lock(step) or not is_extension and step.arguments.get("name2") is None


class ModelClient:
    """Has the connections to one node. Create a new one after the node restarts."""

    def __init__(self, node, users, random):
        self.node, self.users, self.random = node, users, random
        self.http = http_client.Connection(node.http_endpoint)
        self.redis = {user: redis_client.Connection((node.host, node.redis_port))
                      for user in users.secrets}
        for user, connection in self.redis.items():
            assert connection.ask("AUTH", user, users.secrets[user]) == "OK"
        self.waiting = {}  # by connection: the Step of each request that waits for a lock
        self.counts = self.read_counts()  # the expected values of ticketd_requests_total

    def close(self):
        for connection in (self.http, *self.redis.values(), *self.waiting):
            connection.__exit__()

    def get(self, target):
        return self.http.request("GET", target, self._headers("root")).text

    def _headers(self, user):
        return self.users.bearer(user)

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
        request = step.request
        method, target = request.template.split()
        path, _, query = target.partition("?")
        path = path.format(**{name: quote(str(value), "", errors="surrogateescape")
                              for name, value in step.arguments.items()})
        headers = self._headers(user) + (["Accept: application/json"] if step.wants_json() else [])
        if request.header and not step.is_left_out(request.header):
            headers.append(request.header.format(**step.arguments))
        query, form, body = step.parameters(query), [], request.body.format(**step.arguments)
        for parameter in step.parameters(request.form):
            (query if self.random.random() < 0.4 else form).append(parameter)
        if form and path.startswith(("/series", "/lock")) and self.random.random() < 0.5:
            headers.append("Content-Type: application/json")
            body = json.dumps(dict(form))
        elif request.json:
            body = re.sub(r'"\{(\w+)\}"', lambda name: json.dumps(step.arguments[name[1]]),
                          request.json)
        elif form:
            headers.append("Content-Type: application/x-www-form-urlencoded")
            body = urlencode(form, errors="surrogateescape")
        target = f"{path}?{urlencode(query, errors='surrogateescape')}"
        return http_client.request_bytes(method, target, headers, body.encode())

    def ask_http(self, user, step):
        if step.outcome == QUEUED:
            connection = http_client.Connection(self.node.http_endpoint)
            self.waiting[connection] = step
            connection.send(self._request(user, step))
        else:
            self.http.send(self._request(user, step))
            self._check_response(step, self.http.response())

    def _check_response(self, step, response):
        self.counts["http", step.operation_label, step.outcome.label] += 1
        _check(step, (step.outcome.http_status, step.outcome == REPLAYED),
               (response.status, "idempotency-replayed" in response.headers), response.text)
        if response.status == 200:
            _check(step, step.expected_reply(),
                   json.loads(response.body) if step.wants_json() else response.text)
        elif step.wants_json() and "error_json" in step.replies:
            _check(step, step.replies["error_json"], json.loads(response.body))

    def expects_grant(self):
        return any(step.replies["claim"].number for step in self.waiting.values())

    def check_waiters(self):
        """Checks that a waiter gets its answer when it gets the lock or leaves, and not before."""
        for connection, step in list(self.waiting.items()):
            claim = step.replies["claim"]
            if not claim.number and not claim.has_left:
                assert not connection.is_closed(), f"{claim} was answered: {connection.response()}"
                continue
            del self.waiting[connection]
            with connection:
                answered = step._replace(outcome=REFUSED if claim.has_left else DONE,
                                         replies={"number": claim.number})
                self._check_response(answered, connection.response())

    # --- Redis ------------------------------------------------------------------------------------

    def ask_redis(self, user, steps):
        """Sends one pipeline, in which some commands are inside a script or a transaction."""
        exchanges = []  # the step, the words, and the expected reply
        steps = list(steps)
        while steps:
            step, wrapper = steps.pop(0), self.random.choice((None, "MULTI", "EVAL"))
            if wrapper == "MULTI" and _fits_transaction(step):
                queued = [step]
                # A lock command gets a transaction of its own.
                while (steps and _fits_transaction(steps[0])
                       and not _is_for_lock(step) and not _is_for_lock(steps[0])):
                    queued.append(steps.pop(0))
                exchanges += self._transaction(queued)
                continue
            words, label = step.words(), step.operation_label
            if wrapper == "EVAL" and _fits_script(step):
                # docs/reference/metrics.md counts every script under "lock".
                words, label = ["EVAL", SCRIPT, 0, *words], "lock"
            error = step.outcome.redis_error
            exchanges.append((step, words, f"-{error}" if error else step.expected_reply()))
            self.counts["redis", label, step.outcome.label] += 1
        self.redis[user].send(b"".join(redis_client.request(*words) for _, words, _ in exchanges))
        for step, words, expected in exchanges:
            reply = self.redis[user].reply()
            _check(step, expected, _decoded(reply), f"the reply to {words[0]}: {reply!r}")

    def _transaction(self, steps):
        """Returns the exchanges of a transaction, and counts it as one request."""
        first, only_reads = steps[0], all(step.operation_label == "read" for step in steps)
        label = "lock" if _is_for_lock(first) else "read" if only_reads else "take"
        self.counts["redis", label, "done"] += 1
        return [(first, ["MULTI"], "OK"), *((step, step.words(), "QUEUED") for step in steps),
                (first._replace(request=[step.words() for step in steps]), ["EXEC"],
                 [step.expected_reply() for step in steps])]

    # --- The command line -------------------------------------------------------------------------

    def ask_cli(self, user, step):
        answer = self.users.ticketd(user, self.node, *step.words(),
                                    *(["-o", "json"] if step.wants_json() else []))
        succeeds = step.outcome.http_status == 200
        exit_codes = (0,) if succeeds else (1, 2) if step.outcome == INVALID else (1,)
        is_denied = bool(re.search("may not|needs the permission", answer.err))
        _check(step, (True, step.outcome == FORBIDDEN), (answer.code in exit_codes, is_denied),
               answer)
        if answer.code == 0:
            _check(step, step.expected_reply(),
                   json.loads(answer.out) if step.wants_json() else answer.out.removesuffix("\n"))
