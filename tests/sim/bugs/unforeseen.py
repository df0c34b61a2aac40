"""Bugs that were chosen without knowledge of the checks."""

from .bug import Bug, Edit
from .states import LOW_SPACE, SHORT

LOCKS = (*SHORT, "--lock-clients", "3")
WITH_LEARNER = ("--faults", "upgrades,stops,crashes", "--nodes", "2", "--learners", "1",
                "--operations", "300")
PHASES = "tests/process/phases_test.py"
LIMITS = "tests/process/limits_test.py"

BUGS = (
    Bug("locks-do-not-expire-while-space-is-low",
        "locks do not expire while space is low", (
            Edit("services/lock/locks_leader.cpp",
                 "closed() || full(1, false)) {",
                 "closed() || full(1)) {"),),
        LOW_SPACE),
    Bug("at-least-not-woken-behind-other-sequence",
        "a wait for a number is not woken if its entry changes another sequence first", (
            Edit("services/ticket/queries.cpp",
                 "first->first.first != operation.sequence) continue;",
                 "first->first.first != operation.sequence) return;"),)),
    Bug("waiter-is-checked-for-disconnect-only-once",
        "a waiter's connection is checked only once", (
            Edit("services/lock/waits.cpp",
                 "      schedule(now, held);\n",
                 "      held->second.check = by_time_.emplace(held->second.wait.until, held);\n"),),
        LOCKS),
    Bug("tree-contact-counts-from-the-reply",
        "a member dates its contact with the leader from the reply", (
            Edit("services/tree/tree_leader.cpp",
                 "if (confirmed) note_contact(now);",
                 "if (confirmed) note_contact(host_->now());"),),
        (*SHORT, "--tree-clients", "2")),
    Bug("series-totals-stale-after-snapshot",
        "a snapshot leaves the totals of series in memory unchanged", (
            Edit("services/series/series.cpp",
                 "  LeaderService::replaced(index);\n  load_totals();\n",
                 "  LeaderService::replaced(index);\n"),),
        (*SHORT, "--series-clients", "2")),
    Bug("minute-of-releases-does-not-start-again",
        "a later release does not restart the minute of remembering", (
            Edit("services/lock/state_machine.cpp",
                 "lock.released_us = now_us_;",
                 "if (lock.releases.size() == 1) lock.released_us = now_us_;"),),
        ("--lock-clients", "4")),
    Bug("upgrade-ignores-learners",
        "a log format is activated that a learner cannot read", (
            Edit("replica/members/membership.cpp",
                 "continue;\n    const std::string node = ",
                 "continue;\n    if (!member.voter) continue;\n    const std::string node = "),),
        WITH_LEARNER),
    Bug("refused-repetition-counts-as-not-done",
        "a take is reported as not done because its repetition was refused", (
            Edit("replica/tickets/forwarder.cpp",
                 "if (!may_be_done || net::is_verdict(reply)) {",
                 "if (!may_be_done || net::is_verdict(reply) ||\n"
                 "    std::get<net::ErrorReply>(reply).code != Reason::kUnknown) {"),),
        ("--faults", "give-ups,breaks,transfers,stops,tiny-limits,crashes", "--nodes", "3",
         "--operations", "300")),
    Bug("lock-read-has-the-time-of-the-last-entry",
        "a read of a lock computes the time that is left from the last entry", (
            Edit("services/lock/locks_leader.cpp",
                 "outcome.time_us = host().time_us();",
                 "outcome.time_us = host().state().position().time_us;"),),
        LOCKS),
    Bug("ticket-overtakes-incr",
        "a take is merged with an earlier one, although an increment lies between them", (
            Edit("services/ticket/batching.cpp",
                 "    open_.erase(open);\n",
                 "    if (!takes_numbers(request.kind) || !request.key.empty()) "
                 "open_.erase(open);\n"),)),
    Bug("stale-expiry-passes-read-check",
        "the leader checks the numbers that a transaction has read, but not the expiries", (
            Edit("services/lock/locks_leader.cpp",
                 "view.number == step.number && view.expires_us == step.expires_us;",
                 "view.number == step.number;"),),
        LOCKS),
    Bug("second-reign-keeps-old-clock",
        "the time without a leader counts if the next leader has led before", (
            Edit("replica/replica_host.cpp",
                 "if (lead_term_ != node_.current_term() ||",
                 "if (lead_term_ == raft::Term() ||"),)),
    Bug("retake-after-recovery-keeps-expiry",
        "a holder that takes its lock again after a recovery gets no new time to live", (
            Edit("services/lock/state_machine.cpp",
                 "lock.holder->expires_us);\n      extend(",
                 "lock.holder->expires_us);\n      else extend("),),
        ("--faults", "crashes", "--lock-clients", "4")),
)

TESTED_BUGS = (
    Bug("counter-transaction-not-forwarded",
        "a follower redirects a transaction of counters", (
            Edit("redis/connection.cpp",
                 "CommandId::kOfCounters) if_follower_",
                 "CommandId::kOfCounters && !is_queued(*command)) if_follower_"),),
        test="tests/process/states_test.py"),
    Bug("watch-ignores-what-scripts-saw",
        "WATCH ignores what a script has read", (
            Edit("redis/connection_locks.cpp",
                 ".watches = watches_,",
                 ".watches = nullptr,"),),
        test="tests/process/redis_comparison_test.py"),
    Bug("waiter-with-long-ttl-loses-its-place",
        "a waiter with a long time to live renews its place too seldom", (
            Edit("cli/lock/commands_lock.cpp",
                 "answer->sent + lease_.interval()));",
                 "answer->sent + lease_.ttl / 6));"),),
        test=PHASES),
    Bug("first-deadlines-count-from-the-reply",
        "the job's first deadlines count from a late reply", (
            Edit("cli/lock/commands_lock.cpp",
                 "lease_.deadlines(held.sent));",
                 "lease_.deadlines(BootClock::now()));"),),
        test=PHASES),
    Bug("ended-job-gives-up-its-hold",
        "a job that is ended as lost gives up its --hold", (
            Edit("cli/lock/commands_lock.cpp",
                 "!report.has_run || BootClock::now() >= hold_end",
                 "true"),),
        test=PHASES),
    Bug("one-unrelated-address-counts-as-all",
        "one address of an unrelated cluster counts as all", (
            Edit("cli/lock/lock_client.cpp",
                 "is_foreign ? foreign_calls_ + 1 : 0;",
                 "foreign_calls_ + (is_foreign ? 1 : 0);"),),
        test=PHASES),
    Bug("deleting-resumed-series-lowers-paused-count",
        "deleting a resumed series lowers the count of paused ones", (
            Edit("services/series/changes.cpp",
                 "if (series.stored.is_paused(totals_)) --totals_",
                 "if (totals_.is_paused) --totals_"),),
        test="test_series"),
    Bug("late-name-lookup-is-the-last-one",
        "a name is never looked up again after a late lookup", (
            Edit("net/peer_link.cpp",
                 "self->resolving_ = false;",
                 "self->resolving_ = self->state_ != State::kResolving;"),),
        test="test_net_client"),
    Bug("transaction-that-reads-first-ignores-space",
        "a transaction that begins with a read takes numbers while space is low", (
            Edit("services/ticket/issuer.cpp",
                 "checks_space = !has_queued_;",
                 "checks_space = !has_queued_ && requests.front().kind != Kind::kRead;"),),
        test="tests/process/states_test.py"),
    Bug("no-signals-for-a-job-that-is-ending",
        "signals are not forwarded between SIGTERM and SIGKILL", (
            Edit("cli/lock/job.cpp",
                 "signal != SIGCHLD) ::sigqueue(",
                 "signal != SIGCHLD && !has_fired()) ::sigqueue("),),
        test=PHASES),
    Bug("patience-of-lock-never-shrinks",
        "after one slow reply, `ticketd lock` always waits long for a lost one", (
            Edit("cli/lock/lock_client.cpp",
                 "patience_ = std::max(patience_min_, 2 * taken);",
                 "patience_ = std::max(patience_, 2 * taken);"),),
        test=PHASES),
    Bug("write-to-parent-does-not-restart-its-time-to-live",
        "setData does not restart the time to live of a znode with children", (
            Edit("services/tree/execution.cpp",
                 "if (found->kind == Node::Kind::kTtl) found->used_us",
                 "if (found->kind == Node::Kind::kTtl && found->children == 0) found->used_us"),),
        test="test_tree"),
    Bug("removal-uncounts-recursive-watch-of-another",
        "removing any kind of watch lowers the count of recursive ones", (
            Edit("services/tree/watches.cpp",
                 "recursive_ -= count(removed & kRecursiveWatch);",
                 "recursive_ -= count(kinds & kRecursiveWatch);"),),
        test="test_tree"),
    Bug("lists-prefer-older-deferred-changes",
        "a list prefers the runs that are being merged to newer ones", (
            Edit("store/records/deferred_changes.cpp",
                 "(table));\n  merging_.add_walks(range, walks);\n"
                 "  collecting_.add_walks(range, walks);",
                 "(table));\n  collecting_.add_walks(range, walks);\n"
                 "  merging_.add_walks(range, walks);"),),
        test="test_store_formats"),
    Bug("deferred-changes-survive-snapshot",
        "installing a snapshot keeps the deferred changes of the old state", (
            Edit("store/overlay.cpp", "  deferred_ = {};\n", ""),),
        test="test_store_formats"),
    Bug("series-command-forgets-unknown-attempt",
        "`ticketd series` judges a change by its last attempt only", (
            Edit("cli/series/series_client.cpp", "may_be_done = may_be_done || (",
                 "may_be_done = ("),),
        test="tests/process/attempts_test.py"),
    Bug("void-does-not-restart-ignore-last",
        "`series check` dates a void from the take of its number", (
            Edit("cli/series/commands_check.cpp", ": document.voided.time_s;",
                 ": document.recorded.time_s;"),),
        test="tests/process/reports_test.py"),
    Bug("reset-redirects-pending-counters",
        "RESET ends forwarding, also for earlier commands that still wait", (
            Edit("redis/connection.cpp", "  principal_.forget();\n",
                 "  principal_.forget();\n"
                 "  if (!owner_.options().forward) if_follower_ = ticket::IfFollower::kRefuse;"),),
        test="tests/process/pipelines_test.py"),
    Bug("script-pays-for-earlier-garbage",
        "a script's memory includes the garbage of other scripts", (
            Edit("redis/lua/interpreter.cpp", "Running{call, used_bytes_ +",
                 "Running{call, live_bytes_ +"),),
        test=LIMITS),
    Bug("tryagain-after-counter-command",
        "a script that is stopped after its counter command may be tried again", (
            Edit("redis/lock_call.cpp", "if (!reply && call.counter.has_result() &&",
                 "if (false &&"),),
        test=LIMITS),
    Bug("unanswered-watch-is-forgotten",
        "a WATCH that the cluster has refused does not stop the next EXEC", (
            Edit("redis/lock_call.cpp", "if (watches == nullptr) return;",
                 "if (watches == nullptr || !is_confirmed) return;"),),
        test="tests/process/states_test.py"),
    Bug("exists-of-a-second-counter",
        "a script's EXISTS of a second counter gets the answer for the first", (
            Edit("redis/counters/script_counter.cpp", "(!is_used() || name_ == arguments[1])",
                 "(!is_used() || command.name == \"EXISTS\" || name_ == arguments[1])"),),
        test="tests/process/redis_comparison_test.py"),
    Bug("holder-stops-learning-members",
        "`ticketd lock` learns of no new members while its job runs", (
            Edit("cli/lock/commands_lock.cpp", "(sent));\n      client_.learn_members();",
                 "(sent));"),),
        test=PHASES),
    Bug("renewal-gives-up-early",
        "a renewal is repeated only until one interval before SIGTERM", (
            Edit("cli/lock/commands_lock.cpp", "deadlines.terminate, pause);",
                 "deadlines.terminate - lease_.interval(), pause);"),),
        test=PHASES),
    Bug("watcher-misses-release-in-snapshot",
        "a snapshot wakes the long polls only of locks that are held", (
            Edit("services/lock/locks.cpp", "waits_.names()) answer_fulfilled(name);",
                 "waits_.names()) if (table_.find(name)) answer_fulfilled(name);"),),
        test="test_replica_models"),
    Bug("expired-report-hides-low-voter",
        "an expired report of low space hides that of another voter", (
            Edit("replica/members/member_book.cpp", "    if (fresh && report.status.space_low &&",
                 "    if (!fresh && report.status.space_low) break;\n"
                 "    if (report.status.space_low &&"),),
        test="test_replica_models"),
    Bug("run-share-off-by-one",
        "a forwarded take gets a number from beyond the end of its sequence", (
            Edit("replica/tickets/forwarder.cpp", "offset >= done->times",
                 "offset > done->times"),),
        test="test_replica"),
    Bug("read-rounds-add-up-to-a-hang",
        "several slow disk reads for one entry count as one that hangs", (
            Edit("replica/applier.cpp", "  caching_since_ = loop_.now();",
                 "  if (rounds_ == 1) caching_since_ = loop_.now();"),),
        test="test_replica"),
)
