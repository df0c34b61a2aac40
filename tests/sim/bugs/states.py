"""Bugs that show only in a degraded state, for one kind of request, or after a long time."""

from .bug import Bug, Edit

SHORT = ("--operations", "100", "--nodes", "3")
LOW_SPACE = (*SHORT, "--faults", "full-disk", "--lock-clients", "2", "--series-clients", "2")

BUGS = (
    Bug("queue-grows-without-space", "an owner may join a queue while space is low", (
        Edit("services/lock/locks_leader.cpp", "added != 0 || waits);", "added != 0);"),),
        LOW_SPACE),
    Bug("repeated-void-needs-space", "a repeated void is refused while space is low", (
        Edit("services/series/series.cpp", "is_one_of<Declare, Take, Void>(change)",
             "is_one_of<Declare, Take>(change)"),), LOW_SPACE),
    Bug("abandoned-poll-still-counted", "a long poll with an unknown outcome keeps its slot", (
        Edit("services/lock/locks.cpp", "if (alive) --polls_;",
             "if (alive && !std::holds_alternative<Unknown>(answer)) --polls_;"),),
        ("--operations", "300", "--lock-clients", "4")),
    Bug("old-member-counts-from-the-first-time", "hearing an old member again has no effect", (
        Edit("replica/members/old_members.cpp", "heard_[address] = {node, now, may_be_ahead};",
             "heard_.insert({address, {node, now, may_be_ahead}});"),), SHORT),
    Bug("upgrade-wait-survives-a-downgrade", "the wait for a new format does not start again", (
        Edit("replica/members/membership.cpp",
             "if (std::exchange(common_format_, common) != common)",
             "if (std::exchange(common_format_, std::max(common_format_, common)) < common)"),),
        ("--faults", "upgrades,stops", "--nodes", "3", "--operations", "1000", "--clients", "1")),
)
