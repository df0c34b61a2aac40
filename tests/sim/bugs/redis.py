"""Bugs in the Redis front end."""

from .bug import Bug, Edit

LIMITS_TEST = "tests/process/documented_limits_test.py"
ISOLATION_TEST = "tests/process/client_isolation_test.py"

BUGS = (
    Bug("counter-transaction-not-forwarded",
        "a follower redirects a transaction of counters", (
            Edit("redis/connection.cpp",
                 "CommandId::kOfCounters) if_follower_",
                 "CommandId::kOfCounters && !is_queued(*command)) if_follower_"),),
        test="tests/process/degraded_cluster_test.py"),
    Bug("reset-redirects-pending-counters",
        "RESET ends forwarding, also for earlier commands that still wait", (
            Edit("redis/connection.cpp", "  principal_.forget();\n",
                 "  principal_.forget();\n"
                 "  if (!owner_.options().forward) if_follower_ = ticket::IfFollower::kRefuse;"),),
        test="tests/process/pipelines_test.py"),
    Bug("watch-ignores-what-scripts-saw",
        "WATCH ignores what a script has read", (
            Edit("redis/connection_locks.cpp",
                 ".watches = watches_,",
                 ".watches = nullptr,"),),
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
            Edit("redis/lock_call.cpp", "if (!reply && call.counter.has_result() &&",
                 "if (false &&"),),
        test=LIMITS_TEST),
    Bug("unanswered-watch-is-forgotten",
        "a WATCH that the cluster has refused does not stop the next EXEC", (
            Edit("redis/lock_call.cpp", "if (watches == nullptr) return;",
                 "if (watches == nullptr || !is_confirmed) return;"),),
        test="tests/process/degraded_cluster_test.py"),
    Bug("exists-of-a-second-counter",
        "a script's EXISTS of a second counter gets the answer for the first", (
            Edit("redis/counters/script_counter.cpp", "(!is_used() || name_ == arguments[1])",
                 "(!is_used() || command.name == \"EXISTS\" || name_ == arguments[1])"),),
        test="tests/process/redis_comparison_test.py"),
)
