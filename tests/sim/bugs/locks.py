"""Bugs in the lock service."""

from .bug import Bug, Edit
from .options import LOCK_CLIENTS, LOW_SPACE, SHORT_WITH_LOCKS, SNAPSHOTS, mix

ISOLATION_TEST = "tests/process/client_isolation_test.py"

BUGS = (
    Bug("lock-queue-served-backward", "the last waiter gets a lock first", (
        Edit("services/lock/state_machine.cpp", "      lock.queue.push_back(std::move(waiter));\n",
             "      lock.queue.insert(lock.queue.begin(), std::move(waiter));\n"),), LOCK_CLIENTS),
    Bug("lock-numbers-reused-after-recovery",
        "a recovered cluster continues after the last lock number that it knows", (
        Edit("services/lock/state_machine.cpp", "if (last) write(Raise{});", ""),),
        LOCK_CLIENTS),
    Bug("minute-of-releases-does-not-start-again",
        "a later release does not restart the minute of remembering", (
            Edit("services/lock/state_machine.cpp",
                 "lock.released_us = now_us_;",
                 "if (lock.releases.size() == 1) lock.released_us = now_us_;"),),
        mix("none", nodes=1, operations=3000, lock_clients=2, clients=1)),
    Bug("retake-after-recovery-keeps-expiry",
        "a holder that takes its lock again after a recovery gets no new time to live", (
            Edit("services/lock/state_machine.cpp",
                 "lock.holder->expires_us);\n      extend(",
                 "lock.holder->expires_us);\n      else extend("),),
        ("--faults", "crashes", "--lock-clients", "4")),
    Bug("lock-wait-ended-by-old-state",
        "a lagging member tells a waiter about a lock that the same owner held earlier", (
        Edit("services/lock/waits.cpp", "wait.index <= applied && may_end", "may_end"),),
        mix(SNAPSHOTS, lock_clients=4, series_clients=2)),
    Bug("waiter-is-checked-for-disconnect-only-once",
        "a waiter's connection is checked only once", (
            Edit("services/lock/waits.cpp",
                 "      schedule(now, held);\n",
                 "      held->second.check = by_time_.emplace(held->second.wait.until, held);\n"),),
        SHORT_WITH_LOCKS),
    Bug("lock-abandoned-after-its-answer",
        "a member abandons a wait that it has answered, which releases the lock", (
        Edit("services/lock/locks.cpp", "    if (wait.has_left() || ",
             "    if (!wait.owner.empty()) {\n"
             "      ask(Abandon{wait.name, wait.owner, wait.index}, [](const Answer&) {});\n"
             "    }\n"
             "    if (wait.has_left() || "),), LOCK_CLIENTS),
    Bug("lock-table-kept-over-snapshot", "a snapshot does not remove old locks from the table", (
        Edit("services/lock/locks.cpp", "  table_ = {};\n", ""),),
        mix(SNAPSHOTS, lock_clients=4, series_clients=2)),
    Bug("abandoned-poll-still-counted", "a long poll with an unknown outcome keeps its slot", (
        Edit("services/lock/locks.cpp", "if (alive) --polls_;",
             "if (alive && !std::holds_alternative<Unknown>(answer)) --polls_;"),),
        ("--operations", "300", "--lock-clients", "4")),
    Bug("lock-handover-not-announced", "a waiter at a follower has to wait for a heartbeat", (
        Edit("services/lock/locks.cpp", "host().announce(place.index);", ""),),
        LOCK_CLIENTS),
    Bug("lock-retry-reported-as-not-done",
        "the refusal of a retry hides that the first attempt may have been carried out", (
        Edit("services/leader_service.h", "(call->may_be_done && (outcome", "(false && (outcome"),),
        LOCK_CLIENTS),
    Bug("lock-read-unconfirmed", "a deposed leader answers reads of locks", (
        Edit("services/leader_service.h", "host().confirm_read([",
             "[](auto read) { read(true); }(["),), LOCK_CLIENTS),
    Bug("locks-never-swept", "a lock expires only when a request names it", (
        Edit("services/lock/locks.cpp", "turn.may_propose ? sweep", "false ? sweep"),),
        LOCK_CLIENTS),
    Bug("queue-grows-without-space", "an owner may join a queue while space is low", (
        Edit("services/lock/locks_leader.cpp", "added != 0 || waits);", "added != 0);"),),
        LOW_SPACE),
    Bug("locks-do-not-expire-while-space-is-low",
        "locks do not expire while space is low", (
            Edit("services/lock/locks_leader.cpp",
                 "closed() || full(1, false))",
                 "closed() || full(1))"),),
        LOW_SPACE),
    Bug("lock-read-has-the-time-of-the-last-entry",
        "a read of a lock computes the time that is left from the last entry", (
            Edit("services/lock/locks_leader.cpp",
                 "outcome.time_us = host().time_us();",
                 "outcome.time_us = host().state().position().time_us;"),),
        SHORT_WITH_LOCKS),
    Bug("stale-expiry-passes-read-check",
        "the leader checks the numbers that a transaction has read, but not the expiries", (
            Edit("services/lock/locks_leader.cpp",
                 "view.number == step.number && view.expires_us == step.expires_us;",
                 "view.number == step.number;"),),
        SHORT_WITH_LOCKS),
    Bug("watcher-misses-release-in-snapshot",
        "a snapshot wakes the long polls only of locks that are held", (
            Edit("services/lock/locks.cpp", "waits_.names()) answer_fulfilled(name);",
                 "waits_.names()) if (table_.find(name)) answer_fulfilled(name);"),),
        test="test_replica_models"),
    Bug("readers-dropped-with-one-that-left",
        "a blocked read whose client has left hides a lock's new holder from later reads", (
            Edit("services/lock/locks.cpp", "      end_wait(std::move(wait));\n",
                 "      return end_wait(std::move(wait));\n"),), test=ISOLATION_TEST),
    Bug("renewal-without-its-time", "a renewal succeeds, but does not extend the lock", (
        Edit("http/routes/locks.cpp", "given.read_ttl(renew);", "renew.ttl_ms = 1;"),),
        harness=("--nemesis", "kill-leader", "--workload", "locks"),
        simulated=False),
    Bug("sweep-of-locks-too-long", "a sweep names more locks than members can decode", (
        Edit("services/lock/table.cpp", "now_us || sweep.names.size() == kPageMax)", "now_us)"),),
        test="test_lock"),
    Bug("lock-name-not-authorized", "over HTTP, the permission for one lock is enough for all", (
        Edit("http/routes/locks.cpp", '.has_names_in_parameters = path == "/lock",',
             ".has_names_in_parameters = true,"),), test="tests/process/api_model_test.py"),
    Bug("older-poll-needs-no-confirmation",
        "a poll reports a lock that the owner's newer poll can still abandon", (
        Edit("services/lock/locks.cpp", "wait.needs_confirmation(table_.find(wait.name))",
             "false"),), SHORT_WITH_LOCKS),
)
