"""Bugs in the tree service, ZooKeeper's protocol and `ticketd copy-tree`."""

from .bug import Bug, Edit
from .options import LOST_REPLIES, SHORT, TREE_CLIENTS, mix

ISOLATION_TEST = "tests/process/client_isolation_test.py"
TIMEOUTS_TEST = "tests/process/timeouts_test.py"

BUGS = (
    Bug("signs-through-followers-ignored",
        "the leader ignores signs of life of clients at other nodes", (
        Edit("services/tree/tree_leader.cpp", "      on_activity_report(rest);\n", ""),),
        harness=("--nemesis", "cut-clients", "--workload", "tree-sessions")),
    Bug("contact-before-signs",
        "a node relies on its contact with the leader before the leader knows its clients", (
        Edit("services/tree/tree_leader.cpp", "if (confirmed) note_contact(now);",
             "if (confirmed || true) note_contact(now);"),),
        mix("partitions", operations=100, tree_clients=4)),
    Bug("isolated-member-keeps-clients", "a member without a leader never disconnects a client", (
        Edit("services/tree/tree_leader.cpp", "  if (!is_serving()) {\n",
             "  if (!contact_at_) {\n"),), TREE_CLIENTS),
    Bug("sweep-stops-after-a-page", "only the first page of unused nodes is deleted", (
        Edit("services/tree/tree_leader.cpp", "records.size() == range.limit) sweep(",
             "paths.size() == range.limit) sweep("),), mix("none", nodes=1, tree_clients=4)),
    Bug("tree-contact-counts-from-the-reply",
        "a member dates its contact with the leader from the reply", (
            Edit("services/tree/tree_leader.cpp",
                 "if (confirmed) note_contact(now);",
                 "if (confirmed) note_contact(host_->now());"),),
        (*SHORT, "--tree-clients", "2")),
    Bug("earlier-attachment-writes", "a connection that has lost its session can still write", (
        Edit("services/tree/execution.cpp",
             "  if (found->epoch != epoch) return Outcome::Fate::kFenced;\n",
             "  if (found->epoch > epoch) return std::nullopt;\n"),),
        mix(LOST_REPLIES, tree_clients=4),
        harness=("--nemesis", "partition", "--workload", "tree-order")),
    Bug("writes-overtake", "a session's write is executed although an earlier one is missing", (
        Edit("services/tree/execution.cpp",
             "  if (ordinal > found->ordinal + 1) return Outcome::Fate::kAhead;\n", ""),),
        mix(LOST_REPLIES, tree_clients=4)),
    Bug("deletions-not-watched", "a watch does not fire when its node is deleted", (
        Edit("services/tree/execution.cpp",
             "  outcome.events.push_back({Event::Kind::kDeleted, path, "
             "readers_of(removed.acl)});\n",
             ""),)),
    Bug("session-quota-not-returned", "a deleted ephemeral node still counts for its session", (
        Edit("services/tree/execution.cpp", "  owner.ephemeral_bytes -= removed_path.size();\n",
             ""),), mix(LOST_REPLIES, tree_clients=4)),
    Bug("listing-cache-never-shrinks", "the size of cached lists includes deleted children", (
        Edit("services/tree/listings.cpp", "  bytes_ -= kNameBytes + name.size();\n", ""),)),
    Bug("listing-stops-after-a-page", "a list expects more records than it has asked for", (
        Edit("services/tree/listings.cpp", "if (records.size() == range.limit) {",
             "if (records.size() > range.limit) {"),), mix("none", nodes=1, tree_clients=4)),
    Bug("session-checked-a-timeout-later", "a session may last almost twice its timeout", (
        Edit("services/tree/expiry.cpp", "awake_ + kAgain : end);",
             "awake_ + kAgain : awake_ + lease.timeout);"),)),
    Bug("count-stops-after-a-page", "a count takes a full page for the last one", (
        Edit("services/tree/reader.cpp", "is_last = records.size() < range.limit;",
             "is_last = records.size() <= range.limit;"),), mix("none", nodes=1, tree_clients=4)),
    Bug("expired-sessions-ended-at-once", "one entry deletes the nodes of all expired sessions", (
        Edit("services/tree/tree_leader.cpp", "    nodes += std::min(", "    nodes = std::min("),),
        test="test_tree"),
    Bug("write-to-parent-does-not-restart-its-time-to-live",
        "setData does not restart the time to live of a znode with children", (
            Edit("services/tree/execution.cpp",
                 "if (found->kind == Node::Kind::kTtl) found->used_us",
                 "if (found->kind == Node::Kind::kTtl && found->children == 0) found->used_us"),),
        test="test_tree"),
    Bug("deleted-data-kept", "long data stays in the state when its node is deleted", (
        Edit("services/tree/execution.cpp",
             "  if (removed.external_data_bytes > 0) draft_.put(data_key(path), std::nullopt);\n",
             ""),),
        test="test_tree"),
    Bug("another-session-in-place", "a client that reconnects gets a new session", (
        Edit("zookeeper/connection.cpp",
             "  if (is_unused_) return tree.open(*this, timeout_ms);\n",
             "  return tree.open(*this, timeout_ms);\n"),),
        harness=("--nemesis", "cut-clients", "--workload", "tree-sessions"),
        simulated=False),
    Bug("zookeeper-requests-not-noted", "only the connect request restarts the timeouts", (
        Edit("zookeeper/connection.cpp", "  connection_.note_request();",
             "  if (stage_ == Stage::kNew) connection_.note_request();"),), test=TIMEOUTS_TEST),
    Bug("only-pings-keep-a-session", "other requests are no sign of life", (
        Edit("zookeeper/connection.cpp", "  owner_.tree().heard(*this);",
             "  if (frame.size() == 8) owner_.tree().heard(*this);"),), test=TIMEOUTS_TEST),
    Bug("missed-changes-not-told", "a client that reconnects is not notified of missed changes", (
        Edit("zookeeper/connection_reads.cpp",
             "          if (node && node->modified > since) missed = Kind::kDataChanged;\n", ""),),
        harness=("--nemesis", "cut-clients", "--workload", "tree-watches"),
        simulated=False),
    Bug("removal-uncounts-recursive-watch-of-another",
        "removing any kind of watch lowers the count of recursive ones", (
            Edit("services/tree/watches.cpp",
                 "  if (watcher.kinds == 0) erase(own, watcher.place);",
                 "  recursive_ -= count(kinds & ~watcher.kinds & kRecursiveWatch);\n"
                 "  if (watcher.kinds == 0) erase(own, watcher.place);"),),
        test="test_tree"),
    Bug("recursive-watches-taken-for-a-flag",
        "a client that leaves with a recursive watch turns off those of all others", (
            Edit("services/tree/watches.cpp", "recursive_ -= own.recursive;",
                 "if (own.recursive != 0) recursive_ = 0;"),), test=ISOLATION_TEST),
    Bug("recovery-skips-a-session", "the session that does not fit into an entry lives on", (
        Edit("services/tree/state_machine.cpp", "kOperationsPerEntry) write();",
             "kOperationsPerEntry) { write(); continue; }"),), test="test_tree"),
    Bug("copy-advances-one-batch", "only the first 5,000 counters are advanced", (
        Edit("cli/copy/passes.cpp", "std::min(begin + kAtOnce, behind.size());",
             "std::min(kAtOnce, behind.size());"),), test="test_copy"),
    Bug("one-read-too-many", "a request may have one read more than the limit", (
        Edit("zookeeper/requests.cpp", "reads.size() == kReadsMax", "reads.size() > kReadsMax"),),
        test="tests/process/zookeeper_exact_limits_test.py"),
    Bug("end-of-session-fires-no-watch", "a session's ephemeral nodes are deleted without events", (
        Edit("services/tree/execution.cpp", "  if (left > 0) {\n",
             "  outcome.events.clear();\n  if (left > 0) {\n"),),
        test="tests/process/zookeeper_model_test.py"),
)
