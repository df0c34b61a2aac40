"""Bugs in timeouts, name lookups and credentials of connections."""

from .bug import Bug, Edit

TIMEOUTS_TEST = "tests/process/timeouts_test.py"
CREDENTIALS_TEST = "tests/process/credential_changes_test.py"

BUGS = (
    Bug("late-name-lookup-is-the-last-one",
        "a name is never looked up again after a late lookup", (
            Edit("net/peer_link.cpp",
                 "self->resolving_ = false;",
                 "self->resolving_ = self->state_ != State::kResolving;"),),
        test="test_net_client"),
    Bug("failed-lookup-never-repeated", "a name that once did not resolve is not tried again", (
        Edit("net/peer_link.cpp", "self->resolving_ = false;", "self->resolving_ = !found;"),),
        test=CREDENTIALS_TEST),
    Bug("one-deadline-for-a-pipeline",
        "the time for a request runs on if the next one begins in the same packet", (
            Edit("net/io/connection.cpp", "  idle_since_.reset();\n  request_began_.reset();",
                 "  idle_since_.reset();"),), test=TIMEOUTS_TEST),
    Bug("busy-client-need-not-authenticate", "a partial request suspends the time to log in", (
        Edit("net/io/connection_timeouts.cpp", "} else if (!full_since && protocol_",
             "} else if (!request_began_ && !full_since && protocol_"),), test=TIMEOUTS_TEST),
    Bug("slow-reader-taken-for-stalled", "only an empty send buffer counts as progress", (
        Edit("net/io/socket.cpp", "  full_since_ = now;\n", ""),), test=TIMEOUTS_TEST),
    Bug("stalled-reader-kept", "a client that reads nothing counts as reading", (
        Edit("net/io/socket.cpp", "if (unacknowledged_ >= before) return false;",
             "if (unacknowledged_ > before) return false;"),), test=TIMEOUTS_TEST),
    Bug("new-key-locks-out-tokens", "a new cluster key drops the certificate for commands", (
        Edit("server/security/peer_security.cpp", "    security.callers = now_.callers;\n", ""),),
        test=CREDENTIALS_TEST),
    Bug("transport-keeps-old-certificate",
        "the peer port ignores new settings unless the members' keys have changed", (
            Edit("net/transport_renewal.cpp", "  security_ = std::move(security);",
                 "  if (security.context == security_.context) return;\n"
                 "  security_ = std::move(security);"),), test=CREDENTIALS_TEST),
    Bug("moved-file-watched-at-old-place", "a reload keeps the files that it was to replace", (
        Edit("server/security/reloads.cpp",
             "groups_[group] = {std::move(files), std::move(load), {}, {}};",
             "groups_.try_emplace(group, Group{std::move(files), std::move(load), {}, {}});"),),
        test=CREDENTIALS_TEST),
    Bug("each-byte-extends-a-handshake", "only the last pause of a TLS handshake counts", (
        Edit("net/io/secure_socket.cpp", "return tls_->waited + (", "return ("),),
        test=TIMEOUTS_TEST),
    Bug("each-byte-extends-a-hello", "only the last pause of a peer's handshake counts", (
        Edit("net/session.cpp", "now - accepted_at_ >=", "now - connection_->last_heard() >="),),
        test=TIMEOUTS_TEST),
    Bug("wrong-tokens-never-logged-again", "each wrong token postpones the next line in the log", (
        Edit("net/access/guard.cpp", "  if (now < wrong.next_line) return;",
             "  if (now < std::exchange(wrong.next_line, now + kBetweenLines)) return;"),),
        test="test_access"),
)
