"""Bugs in the tree service and its front end."""

from .bug import Bug, Edit

BUGS = (
    Bug("signs-through-followers-ignored",
        "the leader ignores signs of life of clients at other nodes", (
        Edit("services/tree/tree_leader.cpp",
             "    case kReport:\n      on_activity_report(rest);\n",
             "    case kReport:\n"),)),
    Bug("contact-before-signs",
        "a node relies on its contact with the leader before the leader knows its clients", (
        Edit("services/tree/tree_leader.cpp", "if (confirmed) note_contact(now);",
             "if (confirmed || true) note_contact(now);"),)),
    Bug("earlier-attachment-writes", "a connection that has lost its session can still write", (
        Edit("services/tree/execution.cpp",
             "  if (found->epoch != epoch) return Outcome::Fate::kFenced;\n",
             "  if (found->epoch > epoch) return std::nullopt;\n"),)),
    Bug("writes-overtake", "a session's write is executed although an earlier one is missing", (
        Edit("services/tree/execution.cpp",
             "  if (ordinal > found->ordinal + 1) return Outcome::Fate::kAhead;\n", ""),)),
    Bug("deletions-not-watched", "a watch does not fire when its node is deleted", (
        Edit("services/tree/execution.cpp",
             "  outcome.events.push_back({Event::Kind::kDeleted, path, "
             "readers_of(removed.acl)});\n",
             ""),)),
)

# The simulator does not run front ends. scripts/jepsen-planted finds these.
FRONT_END_BUGS = (
    Bug("another-session-in-place", "a client that reconnects gets a new session", (
        Edit("zookeeper/connection.cpp",
             "  if (is_unused_) return tree.open(*this, timeout_ms);\n",
             "  return tree.open(*this, timeout_ms);\n"),)),
    Bug("missed-changes-not-told", "a client that reconnects is not notified of missed changes", (
        Edit("zookeeper/connection_reads.cpp",
             "          if (node && node->modified > since) missed = Kind::kDataChanged;\n", ""),)),
)
