"""Connects `ticketd-claims` to the application's database. No error shows a password."""

import contextlib
import importlib
import re
import urllib.parse
from typing import Any

from ticketd.errors import Error

# Options of Prisma and SQLAlchemy that libpq would refuse, and that the job does not need.
_IGNORED = ("schema", "pgbouncer", "connection_limit", "pool_timeout", "socket_timeout",
            "statement_cache_size", "max_connection_lifetime", "max_idle_connection_lifetime",
            "prepared_statement_cache_size", "async_fallback")
_EXPECTED = ("Expected postgresql://USER:PASSWORD@HOST:PORT/NAME, with options that psql knows. "
             "In a password, write @ as %40, / as %2F, and % as %25")


def find_driver() -> Any:
    for name in ("psycopg", "psycopg2"):
        with contextlib.suppress(ImportError):
            return importlib.import_module(name)
    raise Error("a driver for PostgreSQL is missing. Run: pip install 'psycopg[binary]'")


def connect(driver: Any, url: str) -> Any:
    is_psycopg2 = driver.__name__ == "psycopg2"
    parse = driver.extensions.parse_dsn if is_psycopg2 else driver.conninfo.conninfo_to_dict
    try:
        settings = parse(for_libpq(url))
    except (driver.Error, ValueError):  # its text quotes the URL
        raise Error(f"cannot read the URL of the database. {_EXPECTED}") from None
    try:
        connection = driver.connect("", **settings)
    except (driver.Error, ValueError):
        if all(_is_plain(name, value) for name, value in settings.items()):
            raise
        raise Error("cannot connect to the database. The reason may quote the password, so try "
                    f"psql to see it. {_EXPECTED}") from None
    connection.autocommit = True  # so that a frozen job holds no lock
    if not is_psycopg2:
        connection.prepare_threshold = None  # behind PgBouncer, clients share the statements' names
    return connection


def for_libpq(url: str) -> str:
    """Translates a URL of Prisma or SQLAlchemy. Any that libpq accepts keeps its meaning."""
    # SQLAlchemy names its driver, and allows / and % in a password.
    if parts := re.fullmatch(r"postgres(?:ql)?\+\w+://(?:([^:/]*:[^@]*)@)?(.*)", url):
        login = urllib.parse.quote(urllib.parse.unquote(parts[1] or ""), safe=":")
        url = f"postgresql://{login and login + '@'}{parts[2]}"
    if not (parts := re.fullmatch(r"(postgres(?:ql)?://(?:[^@/]*@)?[^?]*)\??(.*)", url)):
        return url
    options = {name: value for name, _, value in (each.partition("=")
                                                  for each in parts[2].split("&") if each)
               if name not in _IGNORED or "@" in value}  # with @, it may be part of a password
    if options.get("ssl", "true") != "true":  # of asyncpg
        options["sslmode"] = options.pop("ssl")
    if accept := options.pop("sslaccept", None):  # of Prisma, whose sslcert is the authority
        if "sslcert" in options:
            options["sslrootcert"] = options.pop("sslcert")
        if accept != "accept_invalid_certs":
            options["sslmode"] = "verify-full"
    return parts[1] + "?" + "&".join(f"{name}={value}" for name, value in options.items())


def _is_plain(name: str, value: str) -> bool:
    """Errors quote settings. A typo can move the password into one, along with a separator."""
    return name.endswith("password") or bool(
        re.fullmatch(r"[\d,]*" if name == "port" else r"[\w.,/-]*", value))
