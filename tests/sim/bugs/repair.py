"""Bugs in the repair of a damaged node."""

from .bug import Bug, Edit

STEPS = "tests/process/repair_steps_test.py"

BUGS = (
    Bug("interrupted-repair-is-not-counted",
        "a repair is counted on disk only when the node is a member again", (
            Edit("server/join/repair.cpp", "return file_.write(path_);", "return Status();"),
        ), test=STEPS),
    Bug("repairs-of-a-week-count-for-a-day",
        "three repairs in a week prevent the next one", (
            Edit("server/join/repair.cpp", "within(kDayS, file_", "within(kShownS, file_"),
        ), test=STEPS),
    Bug("repair-forgets-earlier-days",
        "a repair removes those of earlier days from the status", (
            Edit("server/join/repair.cpp", "file_.repaired_s = within(kShownS,",
                 "file_.repaired_s = within(kDayS,"),
        ), test=STEPS),
    Bug("repair-in-the-future-counts",
        "a repair at a time when the clock was far ahead counts toward the limit", (
            Edit("server/join/repair.cpp", "time_s >= now + span_s", "false"),
        ), test=STEPS),
    Bug("repair-trusts-another-cluster",
        "a node gives up its data if another cluster serves at the addresses of its members", (
            Edit("server/join/repair.cpp", "if (member->is_admitted()) client",
                 "if (false) client"),
        ), test=STEPS),
    Bug("damaged-files-deleted-early",
        "a node deletes its damaged files before it has caught up", (
            Edit("server/join/repair.cpp",
                 "file_.identity = std::move(identity);\n  write_later(disk);",
                 "file_.identity = std::move(identity);\n  finish(disk);\n  write_later(disk);"),
        ), test=STEPS),
)
