"""Bugs in the lock service."""

from .bug import Bug, Edit

# Only a quarter of the seeds have clients of locks.
CLIENTS = ("--lock-clients", "4")

BUGS = (
    Bug("lock-queue-served-backward", "the last waiter gets a lock first", (
        Edit("services/lock/state_machine.cpp", "      lock.queue.push_back(std::move(waiter));\n",
             "      lock.queue.insert(lock.queue.begin(), std::move(waiter));\n"),), CLIENTS),
    Bug("lock-wait-ended-by-old-state",
        "a lagging member tells a waiter about a lock that the same owner held earlier", (
        Edit("services/lock/waits.cpp", "index <= applied && is_own", "is_own"),), CLIENTS),
    Bug("lock-abandoned-after-its-answer",
        "a member abandons a wait that it has answered, which releases the lock", (
        Edit("services/lock/locks.cpp", "    if (wait.has_left()) {\n      end_wait(",
             "    if (!wait.owner.empty()) {\n"
             "      ask(Abandon{wait.name, wait.owner, wait.index}, [](const Answer&) {});\n"
             "    }\n"
             "    if (wait.has_left()) {\n      end_wait("),), CLIENTS),
    Bug("lock-retry-reported-as-not-done",
        "the refusal of a retry hides that the first attempt may have been carried out", (
        Edit("services/leader_service.h", "(call->may_be_done && (outcome", "(false && (outcome"),),
        CLIENTS),
    Bug("lock-table-kept-over-snapshot", "a snapshot does not remove old locks from the table", (
        Edit("services/lock/locks.cpp", "  table_ = {};\n", ""),), CLIENTS),
    Bug("lock-read-unconfirmed", "a deposed leader answers reads of locks", (
        Edit("services/leader_service.h", "host().confirm_read([",
             "[](auto read) { read(true); }(["),), CLIENTS),
    Bug("locks-never-swept", "a lock expires only when a request names it", (
        Edit("services/lock/locks_leader.cpp", "  sweep();\n", ""),), CLIENTS),
    Bug("lock-entries-before-upgrade", "locks are written in a log format of older releases", (
        Edit("services/leader_service.h", "this->machine().obstacle(host().log_format())", "{}"),
        Edit("replica/replica_host.cpp", "machines_.obstacle(command, log_format())", "{}")),
        CLIENTS),
    Bug("lock-numbers-reused-after-recovery",
        "a recovered cluster continues after the last lock number that it knows", (
        Edit("services/lock/state_machine.cpp", "  write(Resume{});\n", ""),), CLIENTS),
)
