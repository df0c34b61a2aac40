"""Missed wake-ups: a service or a watcher has work, but its turn does not come."""

from .bug import Bug, Edit
from .options import LOCK_CLIENTS, SHORT, TREE_CLIENTS, mix

BUGS = (
    Bug("request-wakes-nobody", "a queued request waits for the next event of its service", (
        Edit("services/proposer.h", "std::move(waiter));\n    wake();", "std::move(waiter));"),
        ), SHORT),
    Bug("read-wakes-nobody", "a read of sequences has no timeout", (
        Edit("services/ticket/queries.cpp", "pending->place == all_.begin()", "false"),), SHORT),
    Bug("lock-wait-wakes-nobody", "a long poll ends only with the next event of the locks", (
        Edit("services/lock/locks.cpp", "answer_dequeued(name);\n        wake();",
             "answer_dequeued(name);"),), LOCK_CLIENTS),
    Bug("sync-wakes-nobody", "a sync of the tree overlooks the entry that it waits for", (
        Edit("services/tree/tree_leader.cpp", "if (!syncs_.empty()) host_->wake(kMachineNumber);",
             ""),), TREE_CLIENTS),
    Bug("paced-timestamp-wakes-nobody", "timestamps that wait for the clock have no alarm", (
        Edit("services/timestamp/issuer.cpp", "if (!takes_.empty()) host_.wake(kServiceNumber);",
             ""),), mix("none", operations=100, timestamp_clients=2)),
    Bug("held-back-service-forgotten", "requests that arrive during a save wait for another one", (
        Edit("replica/agenda.cpp", "item.is_held_back = !may_propose;",
             "item.is_held_back = false;"),), SHORT),
    Bug("retry-wakes-no-watcher", "a call to the leader is repeated only with the next report", (
        Edit("replica/leader_calls.cpp", "retries_.push_back(pending);\n  context_.wake();",
             "retries_.push_back(pending);"),), mix("breaks,crashes,transfers")),
    Bug("watchers-miss-an-election", "a steady member notices a new leader only on its timer", (
        Edit("replica/replica.cpp", "node_.standing() != standing_ || ", ""),),
        mix("transfers")),
    Bug("watchers-rest-on-a-wait", "a change of members is confirmed only with the next report", (
        Edit("replica/replica_watch.cpp", "format() && waits_.holds_nothing()", "format()"),),
        ("--faults", "membership", "--operations", "100")),
    Bug("watchers-sleep-through-a-pause", "after a long pause, a leader serves without a search", (
        Edit("replica/replica.cpp", " || now() >= watch_at_", ""),), test="test_replica"),
)
