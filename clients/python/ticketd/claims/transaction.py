"""The steps of a take in the application's transaction: reserve, take, claim.

The claim comes last, so a failed take has nothing to undo. A savepoint could not undo it safely:
it would also undo all that the application has sent meanwhile. The steps are written once, as a
coroutine that never suspends with a blocking driver.
"""

# pylint: disable=too-few-public-methods

import asyncio
import contextlib
import json
import uuid
from collections.abc import AsyncIterable, Callable, Mapping
from typing import Any, NamedTuple

from ticketd import errors
from ticketd.claims import statements
from ticketd.client import Date, Document, Take

Send = Callable[[list[Take]], list[Document]]

_NO_TRANSACTION = ("a claim needs a transaction. Begin one, or turn autocommit off. "
                   "Use its connection, and not a pool")
_NOT_INSTALLED = ("3F000", "42883")  # PostgreSQL's codes for a missing schema and function


class Draft(NamedTuple):
    """One document of a batch. See take()."""

    draft: object = None
    date: Date | None = None
    period: str | None = None


class Transaction:
    """Carries out one take, through a blocking function that runs a statement."""

    def __init__(self, execute: Callable[[str], Any]) -> None:
        if not callable(execute):
            raise TypeError("pass a function that runs one statement in your transaction, and not "
                            "a connection or a pool. Blocking calls also accept a cursor")
        self._execute = execute
        self._id = f"ticketd_{uuid.uuid4().hex}"
        self._numbers: dict[str, str] = {}  # by reserved reference; empty if it has none to use
        self._reserved: dict[str, Any] = {}  # the first result of statements.reserve()

    async def take(self, series: str, drafts: list[Draft], send: Send) -> list[Document]:
        takes = dict(enumerate(await self._reserve(series, drafts)))
        transaction = self._reserved["transaction"]
        claimed: set[str] = set()
        may_have_claims = False
        try:
            while True:
                try:
                    documents = await self._send(send, list(takes.values()))
                except errors.Void as void:  # a person has voided the number of an earlier attempt
                    lost = [int(void.details.get("index", 0))]
                else:
                    self._numbers.update((each.reference, each.text) for each in documents)
                    may_have_claims = True
                    claimed.update(await self._result(statements.claim(
                        transaction, series, self._numbers, self._reserved["has_numbers"])))
                    may_have_claims = bool(claimed)
                    # The job, or another take for the same draft, may have been faster.
                    lost = [index for index in takes if takes[index].reference not in claimed]
                    if not lost:
                        return documents
                takes.update(zip(lost, await self._reserve(series, [drafts[n] for n in lost])))
        except BaseException:
            if may_have_claims:  # the caller could catch the error, and commit them
                await self._clean_up(statements.abort_if_claimed(transaction, list(self._numbers)))
            raise

    async def _reserve(self, series: str, drafts: list[Draft]) -> list[Take]:
        # A take with another period needs another reference, so the period is part of the key.
        keys = [(None if each.draft is None else json.dumps([str(each.draft), each.period]),
                 None if each.date is None else str(each.date)) for each in drafts]
        await self._run(statements.reserve(self._id, series, keys, list(self._numbers)))
        result = await self._result(statements.fetch(self._id))
        if result.get("code") in _NOT_INSTALLED:
            raise errors.Error("this database has no schema ticketd with claims. "
                               "Run: ticketd-claims install")
        if "code" in result:
            await self._fail(result["code"], result["message"])
        self._reserved = self._reserved or result
        self._numbers.update(dict.fromkeys(result["references"], ""))
        return [Take(reference, each.date, period=each.period)
                for reference, each in zip(result["references"], drafts)]

    async def _result(self, statement: str) -> Any:
        rows = await self._run(statement)
        if isinstance(rows, AsyncIterable):
            rows = [row async for row in rows]
        try:
            [row] = rows
            text = row["result"] if isinstance(row, Mapping) else row[0]
        except (TypeError, ValueError) as error:
            raise TypeError(f"the function must return the rows of its statement, not {rows!r}. "
                            "If it is asynchronous, use take_async()") from error
        if text is None:
            raise errors.Error(_NO_TRANSACTION)
        return json.loads(text)

    async def _run(self, statement: str) -> Any:
        return self._execute(statement)

    async def _send(self, send: Send, takes: list[Take]) -> list[Document]:
        return send(takes)

    async def _clean_up(self, statement: str) -> None:
        with contextlib.suppress(Exception):
            await self._run(statement)

    async def _fail(self, code: str, message: str) -> None:
        raise errors.Error(f"PostgreSQL has refused the claim: {message} ({code})")


class CursorTransaction(Transaction):
    def __init__(self, cursor: Any) -> None:
        def execute(statement: str) -> Any:
            cursor.execute(statement)
            return None if statement.startswith(("DO", "ROLLBACK")) else cursor.fetchall()
        super().__init__(execute)

    async def _fail(self, code: str, message: str) -> None:
        """Callers with a cursor expect the driver's own error, and a transaction that goes on."""
        try:
            await self._run(f"SAVEPOINT {self._id}; {statements.fail(code, message)}")
        finally:
            await self._clean_up(f"ROLLBACK TO {self._id}; RELEASE {self._id}")


class AsyncTransaction(Transaction):
    async def _run(self, statement: str) -> Any:
        return await self._execute(statement)

    async def _send(self, send: Send, takes: list[Take]) -> list[Document]:
        return await asyncio.to_thread(send, takes)

    async def _clean_up(self, statement: str) -> None:
        """Puts off a cancellation until the statement has ended."""
        task = asyncio.create_task(super()._clean_up(statement))
        cancellation = None
        while not task.done():
            try:
                await asyncio.wait([task])
            except asyncio.CancelledError as error:
                cancellation = error
        if cancellation:
            raise cancellation


def take_blocking(cursor: Any, series: str, drafts: list[Draft], send: Send) -> list[Document]:
    transaction = CursorTransaction(cursor) if hasattr(cursor, "fetchall") else Transaction(cursor)
    try:
        transaction.take(series, drafts, send).send(None)
    except StopIteration as end:
        return list(end.value)
    raise TypeError("the function is asynchronous: use take_async()")
