"""The steps of a take in the application's transaction: reserve, take, confirm.

The claim comes last, so a failed take has nothing to undo. A savepoint could not undo it safely:
it would also undo all that the application has sent meanwhile. The steps are written once, as a
coroutine that never suspends with a blocking driver.
"""

# pylint: disable=too-few-public-methods

import asyncio
import contextlib
import functools
import json
from collections.abc import AsyncIterable, Callable
from typing import Any, NamedTuple

from ticketd import _rows, errors
from ticketd.client import Date, Document, Take

Send = Callable[[list[Take]], list[Document]]

_NO_TRANSACTION = ("a claim needs a transaction. Begin one, or turn autocommit off. "
                   "Use its connection, and not a pool")
_TOO_OLD = ("the claims of this database are missing or too old, or this role may not use them. "
            "Run: ticketd-claims install, and grant the rights that docs/invoices/claims.md lists")

# The transaction's id, and whether the role can use format 2. A restored dump of format 1 leaves
# the functions, but takes away the fifth column, taken_as.
_INSPECT = """SELECT json_build_array(pg_current_xact_id()::text,
    has_function_privilege(to_regprocedure('ticketd.reserve(jsonb)'), 'EXECUTE') AND
    has_column_privilege(to_regclass('ticketd.claims'), int2 '5', 'INSERT'))::text AS result"""


class Draft(NamedTuple):
    """One document of a batch. See take()."""

    draft: object = None
    date: Date | None = None
    period: str | None = None


def _key_and_date(draft: Draft) -> tuple[str | None, str | None]:
    """A take with another period needs another reference, so the period is part of the key."""
    return (None if draft.draft is None else json.dumps([str(draft.draft), draft.period]),
            None if draft.date is None else str(draft.date))


def _call(function: str, **argument: object) -> str:
    """Placeholders differ between drivers. Hexadecimal digits mean the same to all of them."""
    digits = json.dumps(argument).encode().hex()
    return (f"SELECT ticketd.{function}(convert_from(decode('{digits}', 'hex'), 'UTF8')::jsonb)"
            "::text AS result")


class Transaction:
    """Carries out one take, through a blocking function that runs a statement."""

    def __init__(self, execute: Callable[[str], Any]) -> None:
        if not callable(execute):
            raise TypeError("pass a function that runs one statement in your transaction, and not "
                            "a connection or a pool. Blocking calls also accept a cursor")
        self._execute = execute

    async def take(self, series: str, drafts: list[Draft], send: Send) -> list[Document]:
        transaction, has_format_2 = await self._result(_INSPECT)
        if not has_format_2:
            raise errors.Error(_TOO_OLD)
        numbers: dict[str, str] = {}  # by reserved reference; empty if it has none to use
        step = functools.partial(_call, transaction=transaction, series=series, numbers=numbers)

        async def reserve(wanted: list[Draft]) -> list[Take]:
            result = await self._result(step("reserve", drafts=list(map(_key_and_date, wanted))))
            if "code" in result:
                await self._fail(result)
            numbers.update(dict.fromkeys(result["references"], ""))
            return [Take(reference, each.date, period=each.period)
                    for reference, each in zip(result["references"], wanted)]

        takes = dict(enumerate(await reserve(drafts)))
        claimed: set[str] = set()
        may_have_claims = False
        try:
            while True:
                try:
                    documents = await self._send(send, list(takes.values()))
                except errors.Void as void:  # a person has voided the number of an earlier attempt
                    lost = [int(void.details.get("index", 0))]
                else:
                    numbers.update((each.reference, each.text) for each in documents)
                    may_have_claims = True
                    claimed.update(await self._result(step("confirm")))
                    may_have_claims = bool(claimed)
                    # Another take for the same draft may have been faster.
                    lost = [index for index in takes if takes[index].reference not in claimed]
                    if not lost:
                        return documents
                takes.update(zip(lost, await reserve([drafts[index] for index in lost])))
        except BaseException:
            if may_have_claims:  # the caller could catch the error, and commit them
                await self._clean_up(step("abort_if_claimed"))
            raise

    async def _result(self, statement: str) -> Any:
        rows = await self._run(statement)
        try:
            with _rows.without_factory(rows):
                [row] = [row async for row in rows] if isinstance(rows, AsyncIterable) else rows
            text, *_ = _rows.as_tuple(row)
            if text is not None:
                return json.loads(text)
        except (TypeError, ValueError) as error:
            raise TypeError(f"the function must return the rows of its statement, not {rows!r}. "
                            "If it is asynchronous, use take_async()") from error
        raise errors.Error(_NO_TRANSACTION)

    async def _run(self, statement: str) -> Any:
        return self._execute(statement)

    async def _send(self, send: Send, takes: list[Take]) -> list[Document]:
        return send(takes)

    async def _clean_up(self, statement: str) -> None:
        with contextlib.suppress(Exception):
            await self._run(statement)

    async def _fail(self, error: dict[str, str]) -> None:
        if error["code"].startswith("40"):  # only the driver's own error makes an ORM try again
            await self._run(_call("fail", **error))
        raise errors.Error(f"PostgreSQL has refused the claim: {error['message']} "
                           f"({error['code']}) {error['hint']}".strip())


class CursorTransaction(Transaction):
    """Callers with a cursor expect the driver's own errors."""

    def __init__(self, cursor: Any) -> None:
        super().__init__(cursor.execute)
        self._cursor = cursor

    async def _run(self, statement: str) -> Any:
        self._cursor.execute(statement)
        return _rows.fetch(self._cursor)

    async def _fail(self, error: dict[str, str]) -> None:
        self._cursor.execute("SAVEPOINT ticketd")
        try:
            self._cursor.execute(_call("fail", **error))
        finally:
            with contextlib.suppress(Exception):  # the transaction cannot commit if this fails
                self._cursor.execute("ROLLBACK TO ticketd; RELEASE ticketd")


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
