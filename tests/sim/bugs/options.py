"""Options of ticketd-sim that several bugs need."""

# Only some of the seeds have these clients and faults.
LOCK_CLIENTS = ("--lock-clients", "4")
SERIES_CLIENTS = ("--series-clients", "4")
TREE_CLIENTS = ("--tree-clients", "4")
MEMBERSHIP_CHANGES = ("--faults", "membership", "--operations", "100")
SHORT = ("--operations", "100", "--nodes", "3")
SHORT_WITH_LOCKS = (*SHORT, "--lock-clients", "3")
LOW_SPACE = (*SHORT, "--faults", "full-disk", "--lock-clients", "2", "--series-clients", "2")
ONE_BAD_MACHINE = ("--faults", "wipes,slow-disk,hung-disk,full-disk,crashes", "--nodes", "3",
                   "--operations", "100")

# Faults for mix().
TRUNCATIONS = "usurpers,partitions,crashes,slow-disk,tiny-limits"
SNAPSHOTS = "compaction,usurpers,partitions,slow-disk,cold-state,tiny-limits"
LOST_REPLIES = "give-ups,breaks,transfers,loss,reorder,tiny-limits"
LATE_MESSAGES = "crashes,delay,reorder,duplicates,loss,transfers,tiny-limits"
CHANGING_MEMBERS = "membership,usurpers,partitions,upgrades"
BAD_JOURNALS = "crashes,io-errors,bit-rot,tiny-limits"


def mix(faults: str, **counts: int) -> tuple[str, ...]:
    """Returns the options for runs with only these faults, by default with only ticket clients."""
    counts = {"nodes": 3, "tree_clients": 0, "lock_clients": 0, "series_clients": 0,
              "timestamp_clients": 0} | counts
    options = ["--faults", faults]
    for name, count in counts.items():
        options += ["--" + name.replace("_", "-"), str(count)]
    return tuple(options)
