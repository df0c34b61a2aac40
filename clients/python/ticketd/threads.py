"""Runs blocking calls in the background."""

import asyncio
import concurrent.futures
import contextvars
import threading
from collections.abc import Callable


def start(function: Callable[..., object], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


async def in_thread(function: Callable[[], object]) -> None:
    """Unlike asyncio.to_thread(), uses no pool, in which waiters could block a release. The
    function runs even if the task is canceled."""
    def run() -> None:
        try:
            future.set_result(function())
        except BaseException as error:  # pylint: disable=broad-except
            future.set_exception(error)

    future: concurrent.futures.Future[object] = concurrent.futures.Future()
    future.set_running_or_notify_cancel()
    start(contextvars.copy_context().run, run)
    await asyncio.wrap_future(future)
