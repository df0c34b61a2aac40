"""Completes the options of a client from the environment."""

import contextlib
import os
from collections.abc import Sequence

from ticketd.cluster import DEFAULT_URL, Cluster, Node


def cluster_of(nodes: str | Sequence[str] | None, token: str | None, ca_file: str | None,
               retry_seconds: float | None, timeout: float) -> Cluster:
    source = ""
    if throwaway := os.environ.get("TICKETD_THROWAWAY"):  # also set in a test's child processes
        nodes, token = throwaway, ""
    elif nodes is None:
        nodes, source = _default_nodes()
    token = (os.environ.get("TICKETD_TOKEN", "") if token is None else token).strip()
    ca_file = ca_file or os.environ.get("TICKETD_TLS_CA")
    urls = nodes.split(",") if isinstance(nodes, str) else nodes
    return Cluster([Node(url, token, ca_file, source) for url in urls],
                   _retry_seconds() if retry_seconds is None else retry_seconds, timeout)


def _default_nodes() -> tuple[str, str]:
    """Returns the URLs, and a note on their source for messages."""
    if urls := os.environ.get("TICKETD_NODES"):
        return urls, " (the nodes come from TICKETD_NODES)"
    return DEFAULT_URL, " (TICKETD_NODES is not set)"


def _retry_seconds() -> float:
    text = os.environ.get("TICKETD_RETRY_SECONDS")
    with contextlib.suppress(ValueError):
        if (seconds := float(text or 15)) >= 0:
            return seconds
    raise ValueError(f"TICKETD_RETRY_SECONDS must be a number of seconds, but is {text!r}")
