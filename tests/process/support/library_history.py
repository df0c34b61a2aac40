"""Translates what the libraries told their callers into histories for `ticketd-jepsen check`."""

import collections
import re
import subprocess
import tempfile

from support.node import TICKETD, Answer

CHECKER = TICKETD.with_name("ticketd-jepsen")
ID_KINDS = ("ordered", "cached", "reserve")

# A call of one of ID_KINDS has returned the ids from `first` to `last`. For "holds", `first` is the
# fencing number of a lock that was requested at `began`, and was not lost at `ended`. Times are
# nanoseconds of the machine's monotonic clock.
Record = collections.namedtuple("Record", "kind pid began ended first last")


def check_ids(records):
    """All calls share one sequence. A cached id may have been fetched at any earlier time, so its
    call counts as begun at time 0. Each cache is also a sequence of its own, with real times."""
    sequences = collections.defaultdict(dict)
    for index, call in enumerate(records):
        if call.kind == "ordered":
            sequences["all"][index] = call
        elif call.kind in ID_KINDS:
            sequences["all"][index] = call._replace(began=0)
            sequences[f"{call.kind} {call.pid}"][len(records) + index] = call
    verdict = _check("", [event for each in sequences.items() for event in _takes(*each)])
    # Show the real ids instead of their ranks.
    verdict.out = re.sub(r"numbers? \d[-\d]*", "ids", verdict.out)
    verdict.out = re.sub(r"process (\d+) took.*",
                         lambda found: str(records[int(found[1]) % len(records)]), verdict.out)
    return verdict


def _takes(sequence, calls):
    """The libraries may leave gaps, which the checker rejects. So each id is replaced by its rank,
    which keeps duplicates and order."""
    ids = {each for call in calls.values() for each in range(call.first, call.last + 1)}
    ranks = {each: rank for rank, each in enumerate(sorted(ids))}
    for process, call in calls.items():
        take = f':f :take, :value ["{sequence}" {{:count {call.last - call.first + 1}'
        result = f":first {ranks[call.first]}, :last {ranks[call.last]}"
        yield call.began, process, "invoke", f"{take}}}]"
        yield call.ended, process, "ok", f"{take}, {result}}}]"


def check_lock(records):
    """Each time that `lost` was not set counts as a successful renewal. The last time of a turn
    also counts as a release with an unknown outcome, since nobody relied on the lock afterwards."""
    turns = collections.defaultdict(list)
    for record in records:
        if record.kind == "holds":
            turns[record.pid, record.began, record.first].append(record.ended)
    events = []
    for (pid, began, number), times in turns.items():
        steps = [("take", began, min(times), "ok"),
                 *(("renew", time, time, "ok") for time in times),
                 ("release", max(times), max(times), "info")]
        for function, invoked, returned, outcome in steps:
            step = f':f :{function}, :path "leader", :number {number}'
            events += [(invoked, pid, "invoke", step), (returned, pid, outcome, step)]
    return _check("; what clients of the locks did\n", events)


def _check(title, events):
    with tempfile.NamedTemporaryFile("w", encoding="ascii", suffix=".edn") as file:
        file.write(title)
        for time, process, event_type, fields in sorted(events, key=lambda event: event[0]):
            file.write(f"{{:process {process}, :type :{event_type}, {fields}, :time {time}}}\n")
        file.flush()
        done = subprocess.run([CHECKER, "check", file.name], capture_output=True, text=True,
                              check=False)
    return Answer(done.returncode, done.stdout, done.stderr)
