"""The state and the outcomes that the operations of series share."""

from support.models import INVALID, Outcome

NO_SERIES = Outcome(404, redis_error="NOSERIES", label="refused")
NO_NUMBER = Outcome(404, redis_error="NONUMBER", label="refused")
CONFLICT = Outcome(409, redis_error="CONFLICT", label="refused")
VOID = Outcome(410, redis_error="VOID", label="refused")
OTHER_DOCUMENT = Outcome(422, redis_error="CONFLICT", label="refused")
PAUSED = Outcome(503, redis_error="PAUSED", label="not_done")


def defined(outcome, series):
    return outcome, {"json": series.summary(), "okay": "OK"}


class AllSeries:  # pylint: disable=too-few-public-methods
    def __init__(self, download):
        """`download` returns the CSV of a series' period from a node."""
        self.all, self.download = {}, download
        self.closed_files = {}  # by name and period
        self.behind = set()  # the names of series that have refused a take for its `highest`

    def refusal(self, name, period):
        if name not in self.all:
            return NO_SERIES, {}
        return None if self.all[name].fits(period) else (INVALID, {})
