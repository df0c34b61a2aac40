"""Bugs in the Redis front end."""

from .bug import Bug, Edit

LIMITS_TEST = "tests/process/documented_limits_test.py"
ISOLATION_TEST = "tests/process/client_isolation_test.py"

BUGS = (
    Bug("counter-transaction-not-forwarded",
        "a follower redirects a transaction of counters", (
            Edit("redis/dispatcher.cpp",
                 "CommandId::kOfCounters) connection_.always",
                 "CommandId::kOfCounters && !is_queued(*command)) connection_.always"),),
        test="tests/process/degraded_cluster_test.py"),
    Bug("reset-redirects-pending-counters",
        "RESET ends forwarding, also for earlier commands that still wait", (
            Edit("redis/connection.cpp", "    dispatcher_.dispatch(*arguments, input);\n",
                 '    if ((*arguments)[0] == "RESET" && !server_.options().forward) {\n'
                 "      if_follower_ = ticket::IfFollower::kRefuse;\n    }\n"
                 "    dispatcher_.dispatch(*arguments, input);\n"),),
        test="tests/process/pipelines_test.py"),
    Bug("watch-ignores-what-scripts-saw",
        "WATCH ignores what a script has read", (
            Edit("redis/dispatcher.cpp", "script_call({principal_, watches_}",
                 "script_call({principal_, nullptr}"),),
        test="tests/process/redis_comparison_test.py"),
    Bug("script-pays-for-earlier-garbage",
        "a script's memory includes the garbage of other scripts", (
            Edit("redis/lua/interpreter.cpp", "Running{call, used_bytes_ +",
                 "Running{call, live_bytes_ +"),),
        test=LIMITS_TEST),
    Bug("keys-of-the-last-script-kept", "a script without keys sees those of another client", (
        Edit("redis/lua/interpreter.cpp", "void set_list(const char* name, Arguments items) {",
             """void set_list(const char* name, Arguments items) {
                lua_pushstring(lua_, name);
                lua_rawget(lua_, kGlobalsAt);
                const bool exists = lua_istable(lua_, -1);
                lua_pop(lua_, 1);
                if (exists && items.empty()) return;"""),), test=ISOLATION_TEST),
    Bug("tryagain-after-counter-command",
        "a script that is stopped after its counter command may be tried again", (
            Edit("redis/calls/lock_calls.cpp", "if (!reply && counter_.has_result() &&",
                 "if (false &&"),),
        test=LIMITS_TEST),
    Bug("unanswered-watch-is-forgotten",
        "a WATCH that the cluster has refused does not stop the next EXEC", (
            Edit("redis/calls/lock_calls.cpp", "if (is_watch_) reply ?",
                 "if (is_watch_ && std::holds_alternative<lock::Outcome>(answer)) reply ?"),),
        test="tests/process/degraded_cluster_test.py"),
    Bug("exists-of-a-second-counter",
        "a script's EXISTS of a second counter gets the answer for the first", (
            Edit("redis/counters/script_counter.cpp", "(!is_used() || name_ == arguments[1])",
                 "(!is_used() || command.name == \"EXISTS\" || name_ == arguments[1])"),),
        test="tests/process/redis_comparison_test.py"),
    Bug("script-ignores-a-lost-race",
        "a script goes on although another client has created its counter after EXISTS", (
            Edit("redis/counters/script_counter.cpp", "(exists_ == false && count == 0)",
                 "(false)"),), test="tests/process/redis_comparison_test.py"),
)
