"""Completes the options of a client from the environment."""

import contextlib
import os
from collections.abc import Sequence

from ticketd.cluster import DEFAULT_URL, Cluster, Node


def cluster_of(nodes: str | Sequence[str] | None, token: str | None, ca_file: str | None,
               retry_seconds: float | None, timeout: float) -> Cluster:
    source = ""
    if throwaway := os.environ.get("THROWAWAY_TICKETD"):  # also set in a test's child processes
        nodes, token = throwaway, ""
    elif nodes is None:
        name, text = _variable("NODES")
        nodes = text or DEFAULT_URL
        source = f" (the nodes come from {name})" if text else " (TICKETD_NODES is not set)"
    token = (os.environ.get("TICKETD_TOKEN", "") if token is None else token).strip()
    ca_file = ca_file or os.environ.get("TICKETD_TLS_CA")
    urls = nodes.split(",") if isinstance(nodes, str) else nodes
    return Cluster([Node(url, token, ca_file, source) for url in urls],
                   _retry_seconds() if retry_seconds is None else retry_seconds, timeout)


def _retry_seconds() -> float:
    name, text = _variable("RETRY_SECONDS")
    with contextlib.suppress(ValueError):
        if (seconds := float(text or 15)) >= 0:
            return seconds
    raise ValueError(f"{name} must be a number of seconds, but is {text!r}")


def _variable(name: str) -> tuple[str, str]:
    """Returns the name that counts, and its value. Other programs use the short name too."""
    if os.environ.get(f"TICKETD_{name}"):
        name = f"TICKETD_{name}"
    return name, os.environ.get(name, "")
