"""Tells the child of a fork from its parent, whose ids and locks it must not use.

With gevent, other threads outlive a fork. So any call that waits may return in both processes.
"""

import collections
import os

Process = tuple[int, int]

_forks: collections.Counter[str] = collections.Counter()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=lambda: _forks.update(all=1),
                        after_in_child=lambda: _forks.update(ancestors=1))


def this_process() -> Process:
    """Needs both parts: a child may get the id of a dead ancestor, and servers such as uWSGI fork
    without telling Python."""
    return os.getpid(), _forks["ancestors"]


def fork_count() -> int:
    """Grows with each fork, in the parent too."""
    return _forks["all"]
