"""The errors of the client. Each refusal has a class: `period-closed` raises PeriodClosed."""

from typing import Any

# For a proxy's refusal, which does not say whether a retry can help.
_TEMPORARY_STATUSES = (408, 429, 502, 503, 504, 507)


class Error(Exception):
    """The base of all errors. If `retry` is true, the same call may succeed later, and this one
    may have taken effect."""

    retry = False


class Unavailable(Error):
    """No node has answered in time."""

    retry = True


class Closed(Error):
    """The client was closed before the call had ended."""


class Refusal(Error):
    """ticketd or a proxy has refused the request. `details` has the problem details."""

    def __init__(self, details: dict[str, Any]) -> None:
        super().__init__(details)
        self.details = details
        self.status: int = details["status"]
        self.name: str | None = details.get("name")
        # After a 504 the server warns that a retry may skip ids, which this library accepts.
        self.retry = (self.status == 504
                      or details.get("retry", self.status in _TEMPORARY_STATUSES) is True)

    @property
    def is_from_cluster(self) -> bool:
        """True if each node would say the same. Other refusals may come from one node's access
        file, disk, version or proxy."""
        return self.status in (409, 410, 422) or (
            self.status in (400, 404, 413) and self.name not in (None, "no-route"))

    def __str__(self) -> str:
        see = f" (see {self.details['manual']})" if "manual" in self.details else ""
        return f"{self.status} {self.details.get('detail', '')}{see}"


def refusal_of(details: dict[str, Any]) -> Refusal:
    """Returns a plain Refusal if the name is newer than this library."""
    name = str(details.get("name")).title().replace("-", "")
    return _CLASSES.get(name, Refusal)(details)


def conflict(name: str, detail: str, **values: str) -> Refusal:
    """Returns a refusal that the library has found by itself."""
    return refusal_of({"status": 409, "name": name, "detail": detail,
                       "manual": f"docs/errors.md#{name}", **values})


class InvalidRequest(Refusal):
    """The request is malformed, or beyond a limit."""


class NoToken(Refusal):
    """The cluster needs a token."""


class WrongToken(Refusal):
    """The cluster does not know this token."""


class Forbidden(Refusal):
    """The user lacks the permission."""


class NoRoute(Refusal):
    """The path is unknown. Check the URL of the node."""


class NoLeader(Refusal):
    """No node reaches a leader."""


class Busy(Refusal):
    """The cluster has too many requests."""


class TooManyConnections(Refusal):
    """The nodes accept no more connections."""


class NoSpace(Refusal):
    """The cluster is short of disk space."""


class OldLogFormat(Refusal):
    """The cluster must be upgraded first."""


class OutcomeUnknown(Refusal):
    """The request may still take effect."""


class NoSeries(Refusal):
    """The series does not exist."""


class NoReference(Refusal):
    """The reference has no number."""


class NoNumber(Refusal):
    """No number has this text."""


class Void(Refusal):
    """The reference is void. See details["document"]."""


class OtherDocument(Refusal):
    """The reference has a number for other data. See details["differs"]."""


class Paused(Refusal):
    """An operator or a recovery has paused the series."""


class InvalidPeriod(Refusal):
    """The period is missing, unexpected or impossible."""


class DateMissing(Refusal):
    """The series needs the document's date."""


class DateInFuture(Refusal):
    """The date is too far ahead."""


class DateOutOfOrder(Refusal):
    """The period has a later date. See details["earliest_date"]."""


class RegisterBehind(Refusal):
    """The series has not reached your newest number, and would repeat numbers."""


class PeriodBeforeMigration(Refusal):
    """Your old system may have used this period."""


class DateClosed(Refusal):
    """The series is closed up to a date. See details["earliest_date"]."""


class PeriodClosed(Refusal):
    """The period is closed."""


class SeriesClosed(Refusal):
    """The series is closed."""


class MaxReached(Refusal):
    """The period has no numbers left."""


class OtherDefinition(Refusal):
    """The series has another definition."""


class NumberAsReference(Refusal):
    """A void has a number in place of a reference."""


class SequenceBehind(Refusal):
    """The sequence has not reached your largest id, and would repeat ids."""


class SequenceUsedUp(Refusal):
    """The sequence has passed your `max`, or has no ids left."""


class LockHeld(Refusal):
    """Another owner holds the lock. See details["lock"]."""


class LockFree(Refusal):
    """Nobody holds the lock."""


class NotLockHolder(Refusal):
    """The lock is no longer yours."""


class FencingNumberMissing(Refusal):
    """The holder of a lock needs its number to release it."""


_CLASSES = {each.__name__: each for each in Refusal.__subclasses__()}
