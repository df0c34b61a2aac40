"""How a row of the table is defined."""

from typing import Any, Callable, NamedTuple

from features.clients import PIPELINE, Client, Http, expect
from features.run import Run

Job = Callable[[Run], None]
# Returns the request with this index.
Maker = Callable[[Run, int], Any]

COMMAND = "command"
# The repetitions of a job whose input is the stored data: requests, and commands or pages.
REQUESTS, CALLS = 200, 5


def repeated(run: Run, count: int) -> range:
    """Limits repetitions to the size, which keeps a run with tiny inputs short. The limit is even,
    because every second request may undo the one before."""
    return range(min(count, run.size + run.size % 2))


def plain_takes(run: Run) -> None:
    client = run.connect(Http)
    with run.timed():
        numbers = client.ask_all(["POST /seq/plain"] * run.size, pipeline=1)
    expect(run.size, len(set(numbers)), "different numbers")


def plain_commands(run: Run) -> None:
    with run.timed(CALLS):
        numbers = {run.command("next", "plain") for _ in range(CALLS)}
    expect(CALLS, len(numbers), "different numbers")


class Yardstick(NamedTuple):
    """What an item of a row should cost at most: an item of another job."""

    label: str
    # If unset, the row's own job runs on redis-server.
    job: Job | None = None
    # The field of Measured to compare.
    field: str = "cpu_us"


TAKE = Yardstick("a plain take", plain_takes)
NEXT = Yardstick("`ticketd next`", plain_commands)
REDIS = Yardstick("redis-server")


class Row(NamedTuple):
    feature: str
    interface: str
    # The large size, and what it counts.
    size: int
    unit: str
    job: Job
    yardstick: Yardstick | None

    def __str__(self) -> str:
        return f"{self.feature} ({self.interface})"


class Stage:
    """Rows that share a cluster, and by default a size.

    `fill` adds the stored data with the given indexes, first up to the small size, and then up to
    the large one. The nodes are `round_trip_s` apart."""

    def __init__(self, size: int, unit: str, fill: Callable[[Run, range], None] | None = None,
                 round_trip_s: float = 0) -> None:
        self.size, self.unit, self.fill, self.round_trip_s = size, unit, fill, round_trip_s
        self.rows: list[Row] = []

    def row(self, feature: str, interface: str, yardstick: Yardstick | None = TAKE,
            size: tuple[int, str] | None = None) -> Callable[[Job], Job]:
        """Returns a decorator that adds its job as a row."""
        def add(job: Job) -> Job:
            self.rows.append(
                Row(feature, interface, *(size or (self.size, self.unit)), job, yardstick))
            return job
        return add

    def requests(self, feature: str, kind: type[Client], make: Maker, **options: Any) -> None:
        """Adds a row in which one client waits for each reply. An item is a request."""
        self.row(feature, kind.interface)(
            lambda run: ask(run, kind, make, repeated(run, REQUESTS), pipeline=1, **options))

    def pipeline(self, feature: str, kind: type[Client], make: Maker,
                 yardstick: Yardstick = TAKE, **options: Any) -> None:
        """Adds a row whose size is the number of pipelined requests."""
        self.row(feature, kind.interface, yardstick)(
            lambda run: ask(run, kind, make, range(run.size), **options))

    def command(self, feature: str, make: Maker, shows: str = "") -> None:
        """Adds a row that repeats a command, whose output must contain `shows`."""
        @self.row(feature, COMMAND, NEXT)
        def _(run: Run) -> None:
            lines = [make(run, index).split() for index in repeated(run, CALLS)]
            with run.timed(len(lines)):
                outputs = [run.command(*words) for words in lines]
            expect(True, all(shows in output for output in outputs), f"{shows!r} in the output")

    def page(self, feature: str, target: str, shows: str) -> None:
        """Adds a row that loads a page as a browser does. The page must contain `shows`."""
        @self.row(feature, Http.interface, None)
        def _(run: Run) -> None:
            client = run.connect(Http)
            with run.timed(CALLS):
                pages = client.ask_all([f"GET {target}\nAccept: text/html"] * CALLS, pipeline=1)
            expect(True, all(shows in page for page in pages), f"{shows!r} on the page")


def ask(run: Run, kind: type[Client], make: Maker, indexes: range, **options: Any) -> None:
    """Measures requests. The options are:

    pipeline     how many requests are sent together
    before       makes requests with the same indexes, which are sent before the measurement
    distinct     True if all replies must differ
    at_follower  True if the client uses a follower"""
    client = run.connect(kind, options.get("at_follower", False))
    if before := options.get("before"):
        client.ask_all([before(run, index) for index in indexes])
    requests = [make(run, index) for index in indexes]
    with run.timed(len(requests)):
        replies = client.ask_all(requests, options.get("pipeline", PIPELINE))
    if options.get("distinct"):
        expect(len(requests), len(set(map(str, replies))), "different replies")
