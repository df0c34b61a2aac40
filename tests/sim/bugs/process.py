"""Bugs that the simulator cannot find. Each names the test that must find it."""

from .bug import Bug, Edit

BYSTANDERS = "tests/process/bystanders_test.py"
TIMEOUTS = "tests/process/timeouts_test.py"
OPERATORS = "tests/process/operators_test.py"
WRITEBACK = "tests/process/writeback_test.py"

BUGS = (
    # One client harms another.
    Bug("recursive-watches-taken-for-a-flag",
        "a client that leaves with a recursive watch turns off those of all others", (
            Edit("services/tree/watches.cpp", "recursive_ -= count(kinds & kRecursiveWatch);",
                 "if ((kinds & kRecursiveWatch) != 0) recursive_ = 0;"),), test=BYSTANDERS),
    Bug("keys-of-the-last-script-kept", "a script without keys sees those of another client", (
        Edit("redis/lua/interpreter.cpp", "void set_list(const char* name, Arguments items) {",
             """void set_list(const char* name, Arguments items) {
                lua_pushstring(lua_, name);
                lua_rawget(lua_, kGlobalsAt);
                const bool exists = lua_istable(lua_, -1);
                lua_pop(lua_, 1);
                if (exists && items.empty()) return;"""),), test=BYSTANDERS),
    Bug("readers-dropped-with-one-that-left",
        "a blocked read whose client has left hides a lock's new holder from later reads", (
            Edit("services/lock/locks.cpp", "      end_wait(std::move(wait));\n",
                 "      return end_wait(std::move(wait));\n"),), test=BYSTANDERS),

    # Totals.
    Bug("deleted-data-kept", "long data stays in the state when its node is deleted", (
        Edit("services/tree/execution.cpp",
             "  if (removed.external_data_bytes > 0) draft_.put(data_key(path), std::nullopt);\n",
             ""),),
        test="test_tree"),

    # Second pages.
    Bug("expired-sessions-ended-at-once", "one entry deletes the nodes of all expired sessions", (
        Edit("services/tree/tree_leader.cpp", "    nodes += std::min(", "    nodes = std::min("),),
        test="test_tree"),
    Bug("recovery-skips-a-session", "the session that does not fit into an entry lives on", (
        Edit("services/tree/state_machine.cpp", "kOperationsPerEntry) write();",
             "kOperationsPerEntry) { write(); continue; }"),), test="test_tree"),
    Bug("sweep-of-locks-too-long", "a sweep names more locks than members can decode", (
        Edit("services/lock/table.cpp", "now_us || sweep.names.size() == kPageMax)", "now_us)"),),
        test="test_lock"),
    Bug("restore-stops-after-a-transaction", "only the first 8 MiB of a backup are loaded", (
        Edit("store/restoration.cpp", "    count += records.size();\n",
             "    return records.size();\n"),), test="test_replica_recovery"),
    Bug("copy-advances-one-batch", "only the first 5,000 counters are advanced", (
        Edit("cli/copy/passes.cpp", "std::min(begin + kAtOnce, behind.size());",
             "std::min(kAtOnce, behind.size());"),), test="test_copy"),

    # Streams.
    Bug("one-deadline-for-a-pipeline",
        "the time for a request runs on if the next one begins in the same packet", (
            Edit("net/serve/connection.cpp", "  idle_since_.reset();\n  request_began_.reset();",
                 "  idle_since_.reset();"),), test=TIMEOUTS),
    Bug("slow-reader-taken-for-stalled", "only an empty send buffer counts as progress", (
        Edit("net/serve/socket.cpp", "  full_since_ = now;\n", ""),), test=TIMEOUTS),
    Bug("zookeeper-requests-not-noted", "only the connect request restarts the timeouts", (
        Edit("zookeeper/connection.cpp", "  connection_.note_request();",
             "  if (stage_ == Stage::kNew) connection_.note_request();"),), test=TIMEOUTS),

    # Things that are done twice, or in combination.
    Bug("new-key-locks-out-tokens", "a new cluster key drops the certificate for commands", (
        Edit("server/security/peer_security.cpp", "    security.callers = now_.callers;\n", ""),),
        test=OPERATORS),
    Bug("transport-keeps-old-certificate",
        "the peer port ignores new settings unless the members' keys have changed", (
            Edit("net/transport_renewal.cpp", "  security_ = std::move(security);",
                 "  if (security.context == security_.context) return;\n"
                 "  security_ = std::move(security);"),), test=OPERATORS),
    Bug("moved-file-watched-at-old-place", "a reload keeps the files that it was to replace", (
        Edit("server/security/reloads.cpp",
             "groups_[group] = {std::move(files), std::move(load), {}, {}};",
             "groups_.try_emplace(group, Group{std::move(files), std::move(load), {}, {}});"),),
        test=OPERATORS),
    Bug("failed-lookup-never-repeated", "a name that once did not resolve is not tried again", (
        Edit("net/peer_link.cpp", "self->resolving_ = false;", "self->resolving_ = !found;"),),
        test=OPERATORS),

    # Kernels that forget.
    Bug("failed-flush-repeated", "a flush that fails is tried once more", (
        Edit("store/files/file.cpp", "return ::fdatasync(descriptor_) == 0 ? 0 : errno;",
             "return ::fdatasync(descriptor_) == 0 || ::fdatasync(descriptor_) == 0 ? 0 : errno;"),
    ), test=WRITEBACK),
    Bug("failed-flush-at-start-forgotten", "only the first start knows that its flush failed", (
        Edit("store/open.cpp",
             "    journal.note_intact(false);\n    (void)File::open(failed, File::Mode::kCreate);",
             ""),), test=WRITEBACK),
    Bug("failed-flush-not-recorded", "a failed flush ends the node, but leaves no mark", (
        Edit("store/journaling/journal_file.cpp", 'lost(system_error("sync", name(), error));',
             'Status(system_error("sync", name(), error));'),), test=WRITEBACK),

    # Spells of trouble.
    Bug("wrong-list-never-forgiven", "the time for a wrong list runs on while it is right", (
        Edit("server/join/list_entry.cpp",
             "    if (verdict.act != replica::Verdict::Act::kRefuse) wrong_since_.reset();\n",
             ""),),
        test=TIMEOUTS),
    Bug("stalled-reader-kept", "a client that reads nothing counts as reading", (
        Edit("net/serve/socket.cpp", "if (unacknowledged_ >= before) return false;",
             "if (unacknowledged_ > before) return false;"),), test=TIMEOUTS),
    Bug("only-pings-keep-a-session", "other requests are no sign of life", (
        Edit("zookeeper/connection.cpp", "  owner_.tree().heard(*this);",
             "  if (frame.size() == 8) owner_.tree().heard(*this);"),), test=TIMEOUTS),
    Bug("leader-of-closed-cluster-not-noted", "the time without a leader counts from the start", (
        Edit("server/join/list_watch.cpp", "  if (led) leader_seen_at_ = replica_.now();\n", ""),),
        test="test_server"),
    Bug("silent-leader-still-reported", "a learner stays ready although its leader is silent", (
        Edit("replica/members/peers.cpp", "context_.self() || !fresh)", "context_.self())"),
        Edit("raft/election.cpp", "std::nullopt);\n    arm_next_attempt();",
             "leader);\n    arm_next_attempt();")),
        test="test_server"),
    Bug("each-byte-extends-a-handshake", "only the last pause of a TLS handshake counts", (
        Edit("net/serve/secure_socket.cpp", "return tls_->waited + (", "return ("),),
        test=TIMEOUTS),
    Bug("each-byte-extends-a-hello", "only the last pause of a peer's handshake counts", (
        Edit("net/session.cpp", "now - accepted_at_ >=", "now - connection_->last_heard() >="),),
        test=TIMEOUTS),
    Bug("busy-client-need-not-authenticate", "a partial request suspends the time to log in", (
        Edit("net/serve/connection.cpp", "} else if (!full_since && protocol_",
             "} else if (!request_began_ && !full_since && protocol_"),), test=TIMEOUTS),
    Bug("wrong-tokens-never-logged-again", "each wrong token postpones the next line in the log", (
        Edit("net/access/guard.cpp", "  if (now < wrong.next_line) return;",
             "  if (now < std::exchange(wrong.next_line, now + kBetweenLines)) return;"),),
        test="test_access"),

    # First changes, careless operators, and advice.
    Bug("first-void-taken-for-a-repetition",
        "while space is low, the void of an issued number succeeds, but changes nothing", (
            Edit("services/series/reads.cpp", "if (!known || known->state != State::kVoid)",
                 "if (!known)"),), test="tests/process/states_test.py"),
    Bug("second-pause-spares-resumed-series",
        "a recovery during a pause does not pause the series that were resumed", (
            Edit("services/series/changes.cpp", "++totals_.pauses;",
                 "if (!totals_.is_paused) ++totals_.pauses;"),),
        test="tests/process/disaster_test.py"),
    Bug("advice-forgets-the-path", "`drop` suggests a `leave` for another directory", (
        Edit("cli/commands/commands_drop_verify.cpp",
             'directory.commands.with_options("ticketd leave")', '"ticketd leave"'),),
        test="tests/process/advice_test.py"),
)
