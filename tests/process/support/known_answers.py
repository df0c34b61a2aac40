"""An application that stores data in every service, and knows the answer to each of its requests.
All requests can be repeated, so it sends each one until the node has answered it."""

import contextlib
import time
import uuid

from support import zookeeper_wire
from support.http_client import Connection, NoAnswer, NotConnected, request_bytes
from support.pace import SLOWDOWN
from support.zookeeper_requests import Op, decode, encode

PIPELINE = 100
RETRY_S = 0.03
NOT_SERVED = {301, 307, 503, 504, 507}


def _over_http(node, requests):
    """Yields (status, body) for requests such as "PUT /a", which may end with an idempotency key.
    The body of a 409 is left out, because it tells the time."""
    with Connection(node.http_endpoint) as connection:
        connection.send(b"".join(
            request_bytes(method, target, [f"Idempotency-Key: {key}" for key in keys])
            for method, target, *keys in map(str.split, requests)))
        for _ in requests:
            response = connection.response()
            if response.status in NOT_SERVED:
                raise NoAnswer(response)
            yield response.status, "" if response.status == 409 else response.text


def _over_zookeeper(node, requests):
    """Yields (error, fields) for requests that are an operation with its fields."""
    with contextlib.closing(zookeeper_wire.Client((node.host, node.zookeeper_port))) as client:
        for operation, *fields in requests:
            client.ask(*encode(operation(*fields)))
        for operation, *_ in requests:
            reply = client.reply()
            error = zookeeper_wire.ERRORS[reply.error]
            yield error, decode(operation, reply.reader) if error == "ok" else None


def _answers(node, requests):
    """Yields the node's answers to requests of one protocol."""
    send = _over_http if isinstance(requests[0], str) else _over_zookeeper
    done, deadline = 0, time.monotonic() + 40 * SLOWDOWN
    while done < len(requests):
        assert node.running, f"node {node.id} has exited: {node.log.lines[-1]}"
        try:
            for answer in send(node, requests[done:done + PIPELINE]):
                done += 1
                yield answer
        except (NotConnected, NoAnswer, zookeeper_wire.Closed, ConnectionError) as error:
            assert time.monotonic() < deadline, f"{requests[done]!s:.100} got no answer: {error}"
            time.sleep(RETRY_S)


def ask(node, requests):
    return list(_answers(node, requests))


class Application:
    def __init__(self, node, random):
        self.random = random
        self.known = {service: {} for service in ("series", "sequences", "locks", "tree")}
        self.wrong_answers = []
        self.documents, self.last_lock, self.sequences = 0, 0, {}
        ask(node, ["PUT /series/invoices"])

    def _new_name(self):
        return str(uuid.UUID(int=self.random.getrandbits(128), version=4))

    def _check(self, is_right, request, answer):
        if not is_right:
            self.wrong_answers.append(f"{request!s:.100} got {answer!s:.200}")

    def _expect(self, node, expected):
        for (request, right), answer in zip(expected.items(), _answers(node, list(expected))):
            self._check(answer == right, request, answer)

    def repeat_everything(self, node):
        for expected in self.random.sample(list(self.known.values()), len(self.known)):
            self._expect(node, expected)

    def add_to_every_service(self, node, count):
        self.add_documents(node, 4 * count)
        self._take_numbers(node, count)
        self._take_locks(node, count // 2)
        self.add_nodes(node, count // 2, 100)

    def add_documents(self, node, count):
        """Takes numbers for new references, and voids every tenth."""
        known, first = self.known["series"], self.documents
        takes = [f"PUT /series/invoices/refs/{self._new_name()}" for _ in range(count)]
        answers = ask(node, takes)
        self.documents += count
        due = {(200, str(number + 1)) for number in range(first, self.documents)}
        self._check(set(answers) == due, "new references", set(answers) - due)
        known.update(zip(takes, answers))
        ask(node, [f"{take}/void?reason=canceled" for take in takes[::10]])
        # The texts of voids and the times in the register are known from their first reading.
        reads = [*takes[::10], f"GET /series/invoices/numbers?after={first}&limit={count}"]
        known.update(zip(reads, ask(node, reads)))

    def _take_numbers(self, node, count):
        """Takes from new and old sequences, with idempotency keys."""
        old = self.random.sample(list(self.sequences), min(len(self.sequences), count // 4))
        expected = {}
        for name in old + [self._new_name() for _ in range(count)]:
            first = self.sequences.get(name, -1) + 1
            last = self.sequences[name] = first + self.random.randrange(1000)
            take = f"POST /seq/{name}?count={last - first + 1} {self._new_name()}"
            expected[take] = 200, f"{first}-{last}"
            self.known["sequences"][f"GET /seq/{name}"] = 200, str(last)
        self._expect(node, expected)
        self.known["sequences"].update(expected)

    def _take_locks(self, node, count):
        locks = [f"POST /lock/{self._new_name()}?ttl_ms=86400000" for _ in range(count)]
        last = self.last_lock
        for lock, answer in zip(locks, ask(node, [f"{lock}&owner=holder" for lock in locks])):
            number = int(answer[1]) if answer[0] == 200 else 0
            self._check(number > last, lock, answer)
            self.last_lock = max(self.last_lock, number)
            self.known["locks"] |= {f"{lock}&owner=other": (409, ""),
                                    f"{lock}&owner=holder": answer}

    def add_nodes(self, node, count, size):
        nodes = {f"/{self._new_name()}": self.random.randbytes(size) for _ in range(count)}
        creations = [(Op.CREATE, path, data) for path, data in nodes.items()]
        for creation, answer in zip(creations, ask(node, creations)):
            self._check(answer[0] in ("ok", "NodeExists"), creation, answer)
        reads = [(Op.GET_DATA, path) for path in nodes]
        for read, data, answer in zip(reads, nodes.values(), ask(node, reads)):
            self._check(answer[0] == "ok" and answer[1][0] == data, read, answer)
            self.known["tree"][read] = answer
