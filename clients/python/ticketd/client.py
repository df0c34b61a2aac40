"""Clients, series and documents."""

import datetime
import json
import os
import threading
import uuid
import weakref
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, ClassVar, NamedTuple
from urllib.parse import quote, urlencode

from ticketd import errors
from ticketd.cluster import Cluster, Node, Reply, Request

PAGE_SIZE = 1000
Reference = str | uuid.UUID
Date = datetime.date | str


class Take(NamedTuple):
    """One take of a batch."""

    reference: Reference
    date: Date | None = None
    fingerprint: str | None = None
    period: str | None = None


class Document(NamedTuple):
    """A line of the register. `text` is the number as it is printed, and `number` its counter.
    A reference that was voided before its take has the text "" and the number 0."""

    text: str = ""
    number: int = 0
    period: str = ""
    state: str = ""
    reference: str = ""
    date: str | None = None
    fingerprint: str | None = None
    time: str | None = None
    user: str | None = None
    reason: str | None = None
    void_time: str | None = None
    void_user: str | None = None
    imported: bool = False
    recovered: bool = False


class Client:
    """Talks to one cluster. Create it once: threads can share it, and it connects on first use.
    Arguments default to NODES, TICKETD_TOKEN, TICKETD_TLS_CA and RETRY_SECONDS in the environment.
    `timeout` is how many seconds one node may be silent."""

    # While ticketd.testing runs a node, all clients use that one.
    replacement: ClassVar[Cluster | None] = None

    def __init__(self, nodes: str | Sequence[str] | None = None, *, token: str | None = None,
                 ca_file: str | None = None, retry_seconds: float | None = None,
                 timeout: float = 3) -> None:
        nodes = nodes or os.environ.get("NODES") or "http://127.0.0.1:8000"
        token = (os.environ.get("TICKETD_TOKEN", "") if token is None else token).strip()
        ca_file = ca_file or os.environ.get("TICKETD_TLS_CA")
        if retry_seconds is None:
            retry_seconds = float(os.environ.get("RETRY_SECONDS") or 15)
        urls = nodes.split(",") if isinstance(nodes, str) else nodes
        self._cluster = Cluster([Node(url, token, ca_file) for url in urls], retry_seconds, timeout)
        weakref.finalize(self, self._cluster.close)

    @property
    def cluster(self) -> Cluster:
        return Client.replacement or self._cluster

    def series(self, name: str, *, highest: str | Callable[[], str | None] | None = None,
               **definition: str | int) -> "Series":
        """Returns a series, without a request. `highest` is the newest number that you have stored,
        or a function that finds it. With a definition, such as `format`, a take declares the
        series if it is missing."""
        return Series(self, name, highest, definition)

    def close(self) -> None:
        """Closes the idle connections."""
        self._cluster.close()

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Series:
    """A series. Keep it: it remembers the newest number that it got, and sends that with each take,
    so that a register that has fallen behind refuses to repeat numbers."""

    def __init__(self, client: Client, name: str, highest: str | Callable[[], str | None] | None,
                 definition: dict[str, str | int]) -> None:
        self.name = name
        self._client = client
        self._definition = definition
        self._first_highest = highest
        self._newest: dict[Cluster, Document] = {}
        self._lock = threading.Lock()

    def declare(self) -> None:
        """Creates the series, or raises OtherDefinition if it has issued numbers of another kind."""
        self._ask("PUT", [], {"name": self.name}, **self._definition)

    def take(self, reference: Reference, *, date: Date | None = None,
             fingerprint: str | None = None, period: str | None = None,
             highest: str | None = None) -> Document:
        """Gives the reference the next number, or returns the one that it has. `highest` replaces
        the remembered number for this take."""
        reference = _checked(reference)
        reply = self._declaring(lambda: self._ask(
            "PUT", ["refs", reference], {"reference": reference, "state": "issued"}, date=date,
            fingerprint=fingerprint, period=period, highest=self._highest(highest)))
        document = _document_of(reply.json)
        self._remember(document, reply.is_replayed)
        return document

    def take_many(self, takes: Iterable[Take], *, highest: str | None = None) -> list[str]:
        """Takes up to 10,000 numbers, all or none. Returns their texts in the order of the takes."""
        listed = [_given({**take._asdict(), "reference": _checked(take.reference)})
                  for take in takes]
        if not listed:
            return []
        request = Request("POST", self._path(["takes"]),
                          lambda reply: len(reply.get("numbers") or ()) == len(listed),
                          json.dumps({"takes": listed, "highest": self._highest(highest)}).encode())
        reply = self._declaring(lambda: self._client.cluster.ask(request))
        texts: list[str] = reply.json["numbers"]
        self._remember(Document(max(texts, key=lambda text: (len(text), text))), reply.is_replayed)
        return texts

    def void(self, reference: Reference, reason: str, *,
             fingerprint: str | None = None) -> Document:
        """Voids the reference and its number. Repeat the fingerprint of its take."""
        reference = _checked(reference)
        return _document_of(self._declaring(lambda: self._ask(
            "PUT", ["refs", reference, "void"], {"reference": reference, "state": "void"},
            reason=reason, fingerprint=fingerprint)).json)

    def lookup(self, reference: Reference) -> Document | None:
        """Returns the document of the reference, which may be void, or None."""
        reference = _checked(reference)
        return self._find(["refs", reference], {"reference": reference})

    def lookup_number(self, text: str) -> Document | None:
        """Returns the line of the register that has this number, or None."""
        return self._find(["numbers", text], {"text": text})

    def periods(self) -> dict[str, int]:
        """Returns the last counter of each period. A series without periods has one, named ""."""
        return {each["period"] or "": int(each["last"] or 0) for each in self._pages([], "periods")}

    def register(self, period: str | None = None, *,
                 after: int | None = None) -> Iterator[Document]:
        """Yields the lines of one period, or of all, whose counter is above `after`."""
        for each in self.periods() if period is None else [period]:
            yield from map(_document_of,
                           self._pages(["numbers"], "numbers", period=each or None, after=after))

    def _highest(self, given: str | None) -> str | None:
        if given is not None:
            return given or None
        if newest := self._newest.get(self._client.cluster):
            return newest.text
        first = self._first_highest
        return (first() if callable(first) else first) or None

    def _remember(self, document: Document, is_replayed: bool) -> None:
        """Replies overtake each other, and a repeated take may return a very old number."""
        with self._lock:
            known = self._newest.get(self._client.cluster)
            if known and known.state and document.state and known.period == document.period:
                is_newer = document.number > known.number
            else:
                is_newer = not is_replayed or not (known or self._first_highest)
            if is_newer:
                self._newest[self._client.cluster] = document

    def _declaring(self, ask: Callable[[], Reply]) -> Reply:
        try:
            return ask()
        except errors.NoSeries:
            if not self._definition:
                raise
        self.declare()
        return ask()

    def _find(self, segments: list[str], expected: dict[str, str]) -> Document | None:
        try:
            return _document_of(self._ask("GET", segments, expected).json)
        except errors.Void as void:
            return _document_of(void.details["document"])
        except (errors.NoReference, errors.NoNumber):
            return None

    def _pages(self, segments: list[str], field: str, **parameters: object) -> Iterator[Any]:
        while True:
            target = self._path(segments, limit=PAGE_SIZE, **parameters)
            page = self._client.cluster.ask(Request("GET", target, lambda it: field in it)).json
            yield from page[field]
            if page["next"] is None:
                return
            parameters["after"] = page["next"]

    def _ask(self, method: str, segments: Sequence[object], expected: dict[str, Any], /,
             **parameters: object) -> Reply:
        return self._client.cluster.ask(Request(method, self._path(segments, **parameters),
                                                lambda reply: expected.items() <= reply.items()))

    def _path(self, segments: Sequence[object], /, **parameters: object) -> str:
        path = "".join("/" + quote(str(each), safe="") for each in ("series", self.name, *segments))
        return f"{path}?{urlencode(_given(parameters))}".removesuffix("?")


def _checked(reference: object) -> str:
    """Otherwise all documents whose reference is None would share one number."""
    if not isinstance(reference, (str, uuid.UUID)) or not reference:
        raise ValueError(f"a reference must be a UUID or a text, not {reference!r}")
    return str(reference)


def _given(values: dict[str, Any]) -> dict[str, str]:
    return {name: str(value) for name, value in values.items() if value is not None}


def _document_of(fields: dict[str, Any]) -> Document:
    known = {name: fields[name] for name in Document._fields if fields.get(name) is not None}
    return Document(**{**known, "number": int(known.get("number", 0))})
