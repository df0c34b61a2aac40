"""Bugs in `ticketd lock`."""

from .bug import Bug, Edit

RENEWAL_TEST = "tests/process/lock_renewal_test.py"
SIGNALS_TEST = "tests/process/signal_phases_test.py"

BUGS = (
    Bug("waiter-with-long-ttl-loses-its-place",
        "a waiter with a long time to live renews its place too seldom", (
            Edit("cli/lock/commands_lock.cpp",
                 "answer->sent + lease_.interval()));",
                 "answer->sent + lease_.ttl / 6));"),),
        test=RENEWAL_TEST),
    Bug("first-deadlines-count-from-the-reply",
        "the job's first deadlines count from a late reply", (
            Edit("cli/lock/commands_lock.cpp",
                 "lease_.deadlines(held.sent));",
                 "lease_.deadlines(BootClock::now()));"),),
        test=RENEWAL_TEST),
    Bug("ended-job-gives-up-its-hold",
        "a job that is ended as lost gives up its --hold", (
            Edit("cli/lock/commands_lock.cpp",
                 "!report.has_run || BootClock::now() >= hold_end",
                 "true"),),
        test=SIGNALS_TEST),
    Bug("holder-stops-learning-members",
        "`ticketd lock` learns of no new members while its job runs", (
            Edit("cli/lock/commands_lock.cpp", "(sent));\n      client_.learn_members();",
                 "(sent));"),),
        test=RENEWAL_TEST),
    Bug("renewal-gives-up-early",
        "a renewal is repeated only until one interval before SIGTERM", (
            Edit("cli/lock/commands_lock.cpp", "deadlines.terminate, pause);",
                 "deadlines.terminate - lease_.interval(), pause);"),),
        test=RENEWAL_TEST),
    Bug("one-unrelated-address-counts-as-all",
        "one address of an unrelated cluster counts as all", (
            Edit("cli/lock/lock_client.cpp",
                 "is_foreign ? foreign_calls_ + 1 : 0;",
                 "foreign_calls_ + (is_foreign ? 1 : 0);"),),
        test=RENEWAL_TEST),
    Bug("patience-of-lock-never-shrinks",
        "after one slow reply, `ticketd lock` always waits long for a lost one", (
            Edit("cli/lock/lock_client.cpp",
                 "patience_ = std::max(patience_min_, 2 * taken);",
                 "patience_ = std::max(patience_, 2 * taken);"),),
        test=RENEWAL_TEST),
    Bug("no-signals-for-a-job-that-is-ending",
        "signals are not forwarded between SIGTERM and SIGKILL", (
            Edit("cli/lock/job.cpp",
                 "signal != SIGCHLD) ::sigqueue(",
                 "signal != SIGCHLD && !has_fired()) ::sigqueue("),),
        test=SIGNALS_TEST),
)
