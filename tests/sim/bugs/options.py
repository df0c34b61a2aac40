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
