"""Clients, series and documents."""

import datetime
import json
import os
import re
import threading
import uuid
import weakref
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, ClassVar, NamedTuple
from urllib.parse import quote, urlencode

from ticketd import errors, locks, sequences
from ticketd.closing import Closing
from ticketd.cluster import Cluster, Reply, Request
from ticketd.settings import cluster_of
from ticketd.texts import continues, predates

PAGE_SIZE = 1000
Reference = str | uuid.UUID
Date = datetime.date | str
# How programs print a value that was never set, including the nil UUID.
UNSET = re.compile(r"[0-]{24,}|None|null|NULL|undefined|<nil>|\[object \w+]")

# Guards the newest numbers of all series. A fork must not copy it while another thread holds it.
_lock = threading.Lock()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_lock.acquire, after_in_parent=_lock.release,
                        after_in_child=_lock.release)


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


class _Newest(NamedTuple):
    document: Document
    # A number that the application had stored before the document was issued, or "".
    stored: str


class Client:
    """Talks to one cluster. Create it once: threads can share it, and it connects on first use.
    Arguments default to $TICKETD_NODES, $TICKETD_TOKEN, $TICKETD_TLS_CA and $TICKETD_RETRY_SECONDS.
    `timeout` is how many seconds one node may take to answer."""

    # While ticketd.testing runs a node, all clients use that one.
    replacement: ClassVar[Cluster | None] = None

    def __init__(self, nodes: str | Sequence[str] | None = None, *, token: str | None = None,
                 ca_file: str | None = None, retry_seconds: float | None = None,
                 timeout: float = 3) -> None:
        self._cluster = cluster_of(nodes, token, ca_file, retry_seconds, timeout)
        self._closing = Closing()
        weakref.finalize(self, self._cluster.close)  # only the idle connections: a lock may go on

    @property
    def cluster(self) -> Cluster:
        self._closing.raise_if_closed()
        return Client.replacement or self._cluster

    def sequence(self, name: str, *, highest: sequences.Highest = None, cache: int = 0,
                 max: int = sequences.MAX_ID  # pylint: disable=redefined-builtin
                 ) -> sequences.Sequence:
        """Returns a sequence, without a request. `highest` is the largest id that you have stored,
        or a function that finds it. With `cache`, that many ids are fetched ahead, and ids are
        ordered only within this object. An id above `max` raises SequenceUsedUp."""
        return sequences.Sequence(lambda: self.cluster, name, highest=highest, cache=cache,
                                  maximum=max)

    def timestamps(self, *, highest: sequences.Highest = None) -> sequences.Timestamps:
        """Returns a source of timestamps, without a request. `highest` is the largest one that you
        have stored, or a function that finds it."""
        return sequences.Timestamps(lambda: self.cluster, highest)

    def lock(self, name: str, *, ttl: float = 30, wait: float | None = None, text: str = "",
             hold: float = 0) -> locks.Lock:
        """Returns a lock for one `with`, which waits up to `wait` seconds for it, or without limit.
        The lock expires `ttl` seconds after its last renewal. Others can read `text`. It stays
        taken for `hold` seconds, even after a release or a crash."""
        return locks.Lock(self.cluster, self._closing, name, ttl=ttl, wait=wait, text=text,
                          hold=hold)

    def holder(self, name: str) -> locks.Holder | None:
        """Returns the holder of a lock, or None if it is free."""
        return locks.holder_of(self.cluster, self._closing, name)

    def watch(self, name: str) -> Iterator[locks.Holder | None]:
        """Yields the holder of a lock now, and after each change. Waits through outages."""
        return locks.holders_of(self.cluster, self._closing, name)

    def series(self, name: str, *, highest: str | Callable[[], str | None] | None = None,
               **definition: str | int) -> "Series":
        """Returns a series, without a request. `highest` is the newest number that you have stored,
        or a function that finds it before each take. With a definition, such as `format`, a take
        creates the series if it is missing."""
        return Series(self, name, highest, definition)

    def close(self) -> None:
        """Ends all waits for locks, stops renewing, and sets each holder's `lost`. It releases no
        lock, because a job may still run, so `release` goes on working. All other calls raise
        Closed. A signal handler may call this."""
        self._closing.close()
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
        if name in (None, ""):
            raise ValueError(f"a series needs a name, not {name!r}")
        self.name = name
        self._client = client
        self._definition = definition
        self._stored = highest
        self._voids_may_call = False  # Django sets this, because its function needs no pool
        # By cluster, because each throwaway node begins empty.
        self._newest: weakref.WeakKeyDictionary[Cluster, _Newest] = weakref.WeakKeyDictionary()

    def create(self) -> None:
        """Creates the series. Raises OtherDefinition if it has issued numbers of another kind."""
        self._client.cluster.ask(self._creation())

    def take(self, reference: Reference, *, date: Date | None = None,
             fingerprint: str | None = None, period: str | None = None,
             highest: str | None = None) -> Document:
        """Gives the reference the next number, or returns the one that it has. `highest` replaces
        the remembered number for this take, unless it is empty."""
        reference = _checked(reference)
        _refuse_unset(reference=reference, period=period)
        is_issued = _has(reference=reference, state="issued")
        cluster = self._client.cluster
        before = self._highest(cluster, highest)
        reply = self._change(cluster, Request(
            "PUT", self._path(["refs", reference], date=date, fingerprint=fingerprint,
                              period=period, highest=before.document.text or None),
            lambda it: is_issued(it) and bool(it.get("text"))))
        document = _document_of(reply.json)
        self._remember(cluster, before, document, reply.is_replayed)
        return document

    def take_many(self, takes: Iterable[Take], *, highest: str | None = None) -> list[str]:
        """Takes up to 10,000 numbers, all or none. Returns their texts in the same order."""
        listed = [_given({**take._asdict(), "reference": _checked(take.reference)})
                  for take in takes]
        for take in listed:
            _refuse_unset(reference=take["reference"], period=take.get("period"))
        if not listed:
            return []
        cluster = self._client.cluster
        before = self._highest(cluster, highest)
        reply = self._change(cluster, self._batch(listed, before.document.text))
        texts: list[str] = reply.json["numbers"]
        self._remember(cluster, before, Document(max(texts, key=_order)), reply.is_replayed)
        return texts

    def void(self, reference: Reference, reason: str, *, fingerprint: str | None = None,
             number: str | None = None, highest: str | None = None) -> Document:
        """Voids the reference and its number. Repeat the fingerprint of its take. Pass the `number`
        that you have stored for it, if any: a register that has lost it raises RegisterBehind.
        A void that finds no number checks `highest`, or else the remembered number."""
        reference, number = _checked(reference), str(number or "")
        _refuse_unset(reference=reference)
        cluster = self._client.cluster
        target = self._path(["refs", reference, "void"], reason=reason, fingerprint=fingerprint)
        request = Request("PUT", target, _has(reference=reference, state="void"))
        if not number:
            document = _document_of(self._change(cluster, request).json)
            if not document.text:  # an empty cluster says that of every reference
                self._confirm(self._known_highest(cluster, highest), highest)
            return document
        self._confirm(number, highest, reference)
        document = _document_of(cluster.ask(request).json)
        if document.text not in ("", number):
            raise self._behind(number, f"its reference has the number {document.text}")
        return document._replace(text=number)

    def lookup(self, reference: Reference) -> Document | None:
        """Returns the document of the reference, which may be void, or None."""
        reference = _checked(reference)
        return self._find(["refs", reference], reference=reference)

    def lookup_number(self, text: str) -> Document | None:
        """Returns the line of the register that has this number, or None."""
        return self._find(["numbers", text], text=text)

    def periods(self) -> dict[str, int]:
        """Returns the last counter of each period. A series without periods has one, named ""."""
        return {each["period"] or "": int(each["last"] or 0) for each in self._pages([], "periods")}

    def register(self, period: str | None = None, *,
                 after: int | None = None) -> Iterator[Document]:
        """Yields the lines of one period, or of all, whose counter is above `after`."""
        for each in self.periods() if period is None else [period]:
            yield from map(_document_of,
                           self._pages(["numbers"], "numbers", period=each or None, after=after))

    def _highest(self, cluster: Cluster, given: str | None) -> _Newest:
        """Another process may have stored a newer number. Texts do not always show which of two is
        newer, so the stored one counts unless the remembered one is known to follow it."""
        known = self._newest.get(cluster)
        if given:
            return _Newest(Document(str(given)), known.stored if known else "")
        if known and not callable(self._stored):
            return known
        stored = str((self._stored() if callable(self._stored) else self._stored) or "")
        if known and (stored in ("", known.stored) or continues(known.document.text, stored)):
            return _Newest(known.document, stored)
        return _Newest(Document(stored), stored)

    def _known_highest(self, cluster: Cluster, given: str | None) -> str:
        """Avoids the function for `highest` if the caller may hold its connection."""
        if given or self._voids_may_call or not callable(self._stored):
            return self._highest(cluster, given).document.text
        return self._newest[cluster].document.text if cluster in self._newest else ""

    def _remember(self, cluster: Cluster, before: _Newest, document: Document,
                  is_replayed: bool) -> None:
        """A new number is later than those that were known before its request. Other cases need a
        comparison: replies overtake each other, and a repeated take may return an old number."""
        with _lock:
            known = self._newest.get(cluster, before).document
            is_next = known.text == before.document.text and not is_replayed
            if is_next or _is_later(document, known):
                self._newest[cluster] = _Newest(document, "" if is_replayed else before.stored)

    def _confirm(self, number: str, highest: str | None, reference: str = "") -> None:
        """Raises if the register has lost a stored number."""
        if not number:
            return
        try:
            line = self.lookup_number(number)
            if not line and not predates(number, self._shown()):
                raise self._behind(number, "the register lacks that number")
            if line and reference and line.reference not in ("", reference) and not line.imported:
                raise self._behind(number, f"that number belongs to {line.reference!r}")
        except (errors.Forbidden, errors.NoToken):
            self._check_without_reading(highest)

    def _check_without_reading(self, highest: str | None) -> None:
        """A batch with two fingerprints for one reference takes nothing, but checks `highest`.
        It is not repeated, because a void must not wait for the end of a pause."""
        cluster = self._client.cluster
        if not (highest := self._known_highest(cluster, highest)):
            return
        take = {"reference": uuid.uuid4(), "date": datetime.date.today()}
        for period in (None, "any"):  # the format decides whether a take needs one
            takes = [_given({**take, "period": period, "fingerprint": each}) for each in "ab"]
            try:
                cluster.ask(self._batch(takes, highest), retry_seconds=0)
            except errors.Error as error:
                if isinstance(error, errors.RegisterBehind):
                    raise

    def _batch(self, takes: list[dict[str, str]], highest: str) -> Request:
        return Request(
            "POST", self._path(["takes"]),
            lambda it: isinstance(it.get("numbers"), list) and len(it["numbers"]) == len(takes),
            json.dumps({"takes": takes, "highest": highest or None}).encode())

    def _shown(self) -> dict[str, Any]:
        request = Request("GET", self._path([], limit=1), _has(name=self.name))
        return self._client.cluster.ask(request).json

    def _behind(self, number: str, finding: str) -> errors.Refusal:
        return errors.conflict(
            "register-behind", f"the register of series {self.name!r} is behind the application, "
            f"which has {number!r}: {finding}", highest=number)

    def _creation(self) -> Request:
        return Request("PUT", self._path([], **self._definition), _has(name=self.name))

    def _change(self, cluster: Cluster, request: Request) -> Reply:
        try:
            return cluster.ask(request)
        except errors.NoSeries:
            if not self._definition:
                raise
        cluster.ask(self._creation())
        return cluster.ask(request)

    def _find(self, segments: list[str], **expected: str) -> Document | None:
        request = Request("GET", self._path(segments), _has(**expected))
        try:
            return _document_of(self._client.cluster.ask(request).json)
        except errors.Void as void:
            return _document_of(void.details["document"])
        except (errors.NoReference, errors.NoNumber):
            return None

    def _pages(self, segments: list[str], field: str, **parameters: object) -> Iterator[Any]:
        while True:
            target = self._path(segments, limit=PAGE_SIZE, **parameters)
            request = Request("GET", target, lambda it: field in it and "next" in it)
            page = self._client.cluster.ask(request).json
            yield from page[field]
            if page["next"] is None:
                return
            parameters["after"] = page["next"]

    def _path(self, segments: Sequence[object], /, **parameters: object) -> str:
        path = "".join("/" + quote(str(each), safe="") for each in ("series", self.name, *segments))
        return f"{path}?{urlencode(_given(parameters))}".removesuffix("?")


def _has(**fields: str) -> Callable[[dict[str, Any]], bool]:
    return lambda reply: fields.items() <= reply.items()


def _is_later(one: Document, other: Document) -> bool:
    """Only the text is known of a batch's number, and of the application's."""
    if not one.time or not other.time:
        return _order(one.text) > _order(other.text)
    return one.number > other.number if one.period == other.period else one.time > other.time


def _order(text: str) -> tuple[int, str]:
    return len(text), text


def _checked(reference: object) -> str:
    """Otherwise all documents whose reference is None would share one number."""
    if not isinstance(reference, (str, uuid.UUID)) or not reference:
        raise ValueError(f"a reference must be a UUID or a text, not {reference!r}")
    return str(reference)


def _refuse_unset(**values: object) -> None:
    for name, value in values.items():
        if value and UNSET.fullmatch(str(value)):
            raise ValueError(f"the {name} {value!r} comes from a variable that was never set")


def _given(values: dict[str, Any]) -> dict[str, str]:
    for name, value in values.items():
        if isinstance(value, datetime.datetime):
            raise TypeError(f"{name} is a datetime, whose day depends on the time zone. "
                            "Pass a date")
        if isinstance(value, bytes):
            raise TypeError(f"{name} must be a text, such as a hexdigest(), and not bytes")
    return {name: str(value) for name, value in values.items() if value is not None}


def _document_of(fields: dict[str, Any]) -> Document:
    known = {name: fields[name] for name in Document._fields if fields.get(name) is not None}
    known["number"] = int(known.get("number", 0))
    return Document(**known)
