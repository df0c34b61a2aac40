"""Runs two sessions of cli_mt, the shell that comes with ZooKeeper's C client."""

import contextlib

from ensemble import running

CONNECTED = r"SESSION_EVENT state = CONNECTED_STATE"


@contextlib.contextmanager
def shell(address):
    with running("/usr/lib/zookeeper/bin/cli_mt", "-h", address, under=("stdbuf", "-oL")) as user:
        user.expect(CONNECTED)
        yield user


def ask(user, command, reply):
    user.send(command)
    return user.expect(reply)


def check(ensemble):
    # Give each shell one address, so that it cannot move to the node that is killed next.
    with shell(ensemble.addresses[0]) as owner, shell(ensemble.addresses[1]) as watcher:
        session = ask(owner, "myid", r"session Id = (\w+)")[1]
        for path in "/changed", "/alive":
            ask(owner, f"create +e {path}", rf"name = {path}")
        ask(owner, "create +s /job-", r"name = /job-0000000002")
        yield "ephemeral and sequential nodes are created"

        ask(watcher, "sync /", r"name = /$")
        for path in "/changed", "/alive":  # `get` also sets a watch
            ask(watcher, f"get {path}", rf"ephemeralOwner = {session}$")
        yield "another node shows them"

        for user in owner, watcher:
            user.skip_output()
        ensemble.kill_each_as_leader()
        for user in owner, watcher:
            user.expect(CONNECTED)
        ask(owner, "myid", rf"session Id = {session}$")
        yield "sessions survive the leaders"

        ask(owner, "set /changed new", r"version=1\b")
        watcher.expect(r"CHANGED_EVENT .* for path /changed")
        yield "a watch survives the leaders"

        owner.send("quit")
        watcher.expect(r"DELETED_EVENT .* for path /alive")
        yield "ephemeral nodes end with their session"
