"""Tells the child of a fork from its parent, whose ids and locks it must not use."""

import os

Process = tuple[int, int]

_ancestors: list[int] = []
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=lambda: _ancestors.append(os.getppid()))


def this_process() -> Process:
    """Needs both parts: a child may get the id of a dead ancestor, and servers such as uWSGI fork
    without telling Python."""
    return os.getpid(), len(_ancestors)
