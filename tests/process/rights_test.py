#!/usr/bin/python3
# ctest: sanitizers
"""Checks which permission each route and command requires, with a user for each permission."""

import itertools
import json
import re

from support import markdown, redis_client
from support.harness import Cluster, ProcessTest, close_cleanly, main
from support.http_client import Connection, curl
from support.node import ROOT
from support.redis_client import ReplyError
from support.users import PERMISSIONS, Users
from support.zookeeper_wire import ERRORS, buf, i32
from support.zookeeper_wire import Client as ZookeeperClient

# These tables list the permission that each request requires. None means that it requires none, and
# ANY means that any permission will do. The test fails if a route or a command is missing.
ANY = "any"
ROUTES = {
    "POST /": "take", "PUT /": "advance", "POST /timestamp": "take",
    "POST /seq/{key}": "take", "GET /seq/{key}": "read", "HEAD /seq/{key}": "read",
    "PUT /seq/{key}": "advance", "DELETE /seq/{key}": "delete",
    "GET /seq/": "read", "HEAD /seq/": "read", "POST /seq/": "read",
    "GET /seq": "read", "HEAD /seq": "read",
    "POST /lock/{key}": "lock", "PUT /lock/{key}": "lock", "DELETE /lock/{key}": "lock",
    "GET /lock/{key}": "lock", "HEAD /lock/{key}": "lock",
    "GET /lock": "lock", "HEAD /lock": "lock",
    "PUT /series/{name}": "take", "DELETE /series/{name}": "delete",
    "PUT /series/{name}/refs/{reference}": "take", "POST /series/{name}/takes": "take",
    "PUT /series/{name}/refs/{reference}/void": "take",
    "PUT /series/{name}/numbers/{number}/void": "take",
    "PUT /series/{name}/periods/{period}": "advance", "PUT /series/{name}/format": "advance",
    "PUT /series/{name}/periods/{period}/close": "advance", "PUT /series/{name}/close": "advance",
    "PUT /series/{name}/pause": "advance", "DELETE /series/{name}/pause": "advance",
    **{f"{method} /series{path}": "read" for method in ("GET", "HEAD")
       for path in ("", "/{name}", "/{name}/numbers", "/{name}/numbers/{number}",
                    "/{name}/refs/{reference}")},
    "GET /openapi.json": None, "HEAD /openapi.json": None,
    "GET /metrics": "observe", "HEAD /metrics": "observe",
    "GET /status": "observe", "HEAD /status": "observe",
    "GET /livez": None, "HEAD /livez": None, "GET /readyz": None, "HEAD /readyz": None,
}
COMMANDS = {
    "TICKET": "take", "TICKET a": "take", "TICKET.GET a": "read", "TICKET.MGET a b": "read",
    "TICKET.TIMESTAMP": "take",
    "SERIES.CREATE a": "take", "SERIES.TAKE a b": "take", "SERIES.GET a b": "read",
    "SERIES.VOID a b c": "take", "SERIES.GETNUMBER a 1": "read", "SERIES.VOIDNUMBER a 1 c": "take",
    "SERIES.REFORMAT a FORMAT A{number}": "advance", "SERIES.CLOSE a LAST 9": "advance",
    "SERIES.PAUSE a": "advance", "SERIES.RESUME a": "advance", "SERIES.MTAKE a REF b": "take",
    "SET a b": "lock", "SETNX a b": "lock", "GET a": "lock", "EXISTS a": "lock", "DEL a": "lock",
    "PEXPIRE a 1": "lock", "EXPIRE a 1": "lock", "PTTL a": "lock", "TTL a": "lock",
    "LOCK.NUMBER a b": "lock", "SREM a b": "lock", "EVAL return 1 a": "lock",
    "EVALSHA x 1 a": "lock", "EVAL redis.call('get','a') 0": "lock", "SCRIPT LOAD return": ANY,
    "SCRIPT EXISTS x": ANY,
    "UNLINK a": "lock", "SETEX a 1 b": "lock", "PSETEX a 1 b": "lock", "GETSET a b": "lock",
    "MSET a b": "lock", "MSETNX a b": "lock", "MGET a": "lock", "GETRANGE a 0 1": "lock",
    "PERSIST a": "lock", "EXPIREAT a 1": "lock", "PEXPIREAT a 1": "lock",
    # The key n is a counter.
    "INCR n": "take", "INCRBY n 2": "take", "SET n 0 NX": "take", "SETNX n 0": "take",
    "EXPIRE n 1": "take", "PEXPIRE n 1": "take", "PERSIST n": "take",
    "EXPIREAT n 1": "take", "PEXPIREAT n 1": "take",
    "SET n 0": "advance", "SET n 1 NX": "advance", "SETNX n 1": "advance", "SETEX n 1 0": "advance",
    "PSETEX n 1 0": "advance", "GET n": "read", "MGET n": "read", "EXISTS n": "read",
    "TTL n": "read", "PTTL n": "read", "DEL n": "delete", "UNLINK n": "delete",
    "EVAL redis.call('incr',KEYS[1]) 1 n": "take", "EVAL redis.call('exists','n') 0": "read",
    "EVAL redis.call('set','n',1) 0": "advance",
    "MULTI": None, "EXEC": None, "DISCARD": None, "WATCH a": "lock", "UNWATCH": None,
    "PING": None, "ECHO a": None, "QUIT": None, "RESET": None, "HELLO": ANY, "AUTH a": None,
    "INFO": None, "ROLE": "observe", "DBSIZE": "observe", "LATENCY LATEST": "observe",
    "SLOWLOG LEN": "observe", "COMMAND COUNT": None, "CLIENT ID": ANY, "CLIENT LIST": "observe",
    "CLIENT INFO": ANY, "CLIENT SETNAME a": None, "CLIENT GETNAME": None,
    "CLIENT SETINFO lib-name a": None,
    "CONFIG GET save": ANY, "SELECT 0": None, "READONLY": None, "READWRITE": None, "TIME": ANY,
    "CLUSTER SLOTS": ANY, "CLUSTER SHARDS": ANY, "CLUSTER KEYSLOT a": None,
    "CLUSTER NODES": ANY, "CLUSTER INFO": ANY, "CLUSTER MYID": "observe",
    "RAFT.LEADER": "observe", "RAFT.STATS": "observe", "RAFT.LASTCONTACT": "observe",
    "RAFT.CONFIGURATION": "observe", "RAFT.ADDVOTER 9 127.0.0.1:1": "admin",
    "RAFT.REMOVESERVER 9": "admin", "RAFT.SNAPSHOT": "admin",
}
# Actions of `ticketd series`, with all permissions that each needs. The series has issued the
# number 1 to "a". api_model_test.py checks the permissions of the other actions.
SERIES_ACTIONS = {
    "import NAME adding.csv": {"read", "advance"},
    "import NAME voiding.csv": {"read", "take"},
    "close NAME --last 1": {"read", "advance"},
    "close NAME register.csv --last 1": {"read", "admin"},
    "resume NAME register.csv": {"read", "admin"},
}
TREE = {
    "Create": "tree", "Delete": "tree", "Exists": "tree", "GetData": "tree", "SetData": "tree",
    "GetAcl": "tree", "SetAcl": "tree", "GetChildren": "tree", "Sync": "tree", "Ping": None,
    "GetChildren2": "tree", "Check": "tree", "Multi": "tree", "Create2": "tree", "Reconfig": None,
    "CheckWatches": "tree", "RemoveWatches": "tree", "CreateContainer": "tree", "CreateTtl": "tree",
    "MultiRead": "tree", "Auth": None, "SetWatches": "tree", "Sasl": None, "GetEphemerals": "tree",
    "CountDescendants": "tree", "SetWatches2": "tree", "AddWatch": "tree", "WhoAmI": None,
    "Advance": "tree", "Close": None, "Error": "tree",
}
WORDS = {"ruok": None, "isro": None, "srvr": "observe", "stat": "observe", "mntr": "observe",
         "envi": "observe", "conf": "observe", "cons": "observe", "wchs": "observe",
         "wchc": "observe", "wchp": "observe", "dump": "observe", "srst": "observe",
         "crst": "observe", "reqs": "observe"}


class EveryRequest(ProcessTest):
    """Sends every request as each user, and without authentication."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.users = Users(cls.cluster.directory / "access", jobs="lock:job*",
                          **{name: name for name in PERMISSIONS},
                          **{f"no-{name}": " ".join(set(PERMISSIONS) - {name, "admin"})
                             for name in PERMISSIONS})
        cls.node = cls.cluster.add(1, *cls.users.node_options(), "--allow-delete",
                                   "--redis-counters", "n", redis=True, zookeeper=True).start()

    def check(self, table, ask):
        """Compares `table` with `ask(request, user)`, which returns True if the request was
        allowed."""
        def may(user, needed):
            return needed is None or user in (PERMISSIONS if needed == ANY else (needed, "admin"))

        wrong = [(request, user) for request, needed in table.items()
                 for user in (None, *PERMISSIONS)
                 if ask(request, user) != may(user, needed)]
        self.assertEqual([], wrong)

    def test_each_http_route_requires_the_right_permission(self):
        document = json.loads(curl(self.node.url + "openapi.json").text)
        described = {f"{method.upper()} {path}" for path, methods in document["paths"].items()
                     for method in methods}
        self.assertEqual(described, set(ROUTES))

        def ask(route, user):
            method, path = re.sub(r"{\w+}", "a", route.replace("{name}", f"of-{user}")).split()
            lock = {"POST": "?owner=ann", "GET": "", "HEAD": ""}.get(method, "?owner=ann&number=1")
            query = {"/seq/": "?key=a", "/lock/a": lock}.get(path, "")
            body = b"7" if method == "PUT" and not path.startswith("/lock") else b""
            if path.startswith("/series"):
                body = {"void": b"reason=a", "format": b"format=A{number}", "close": b"last=9",
                        "takes": b'{"takes":[{"reference":"a"}]}'}.get(
                    path.rpartition("/")[2], b"last=1" if "/periods" in path else b"")
                path = path.replace("/of-", "/unknown-") if "/periods" in path else path
            status = connection.request(method, path + query, self.users.bearer(user), body).status
            self.assertIn(status, (200, 403 if user else 401, 404, 409), (route, user))
            return status not in (401, 403)

        with Connection(self.node.http_endpoint) as connection:
            self.check(ROUTES, ask)

    def test_http_routes_check_the_permission_before_parameters_and_bodies(self):
        with Connection(self.node.http_endpoint) as connection:
            for route, needed in ROUTES.items():
                method, path = re.sub(r"{\w+}", "a", route).split()
                if needed is None:
                    continue
                for user, status in ((None, 401), ("tree", 403)):
                    response = connection.request(method, path + "?count=x&limit=x&at_least=x",
                                                  self.users.bearer(user), b"{not JSON")
                    self.assertEqual(status, response.status, route)

    def test_each_redis_command_requires_the_right_permission(self):
        endpoint = (self.node.host, self.node.redis_port)
        with redis_client.Connection(endpoint) as connection:
            known = {name.decode().upper() for name in connection.ask("COMMAND", "LIST")}
        self.assertEqual(known, {command.split()[0] for command in COMMANDS})
        for name in ("CLIENT", "CLUSTER"):  # their permission depends on the subcommand
            source = (ROOT / f"redis/replies/replies_{name.lower()}.cpp").read_text("utf-8")
            words = re.search(r"kSubcommands\[\] = \{(.*?)\};", source, re.DOTALL)[1]
            self.assertEqual(set(re.findall(r'"(\w+)"', words)),
                             {command.split()[1] for command in COMMANDS
                              if command.startswith(name)})

        documented = dict(markdown.rows("docs/reference/redis.md", "## Permissions"))
        self.assertEqual(set(markdown.names(documented["any of them"])),
                         {" ".join(command.split()[:2]) for command, needed in COMMANDS.items()
                          if needed == ANY})

        def ask(command, user):
            with redis_client.Connection(endpoint) as connection:
                if user:
                    self.assertEqual("OK", connection.ask("AUTH", user, self.users.secrets[user]))
                reply = connection.ask(*command.split())
            word = str(reply).split()[0] if isinstance(reply, ReplyError) else None
            self.assertNotEqual("NOAUTH" if user else "NOPERM", word, (command, user))
            return word not in ("NOAUTH", "NOPERM")

        self.check(COMMANDS, ask)

    def test_redis_commands_and_scripts_need_permission_for_every_lock_that_they_use(self):
        take = "for _, name in ipairs(ARGV) do redis.call('set', name, 'x') end return 1"
        with redis_client.Connection((self.node.host, self.node.redis_port)) as connection:
            self.assertRegex(str(connection.ask("EVAL", "return 1", 0)), "^NOAUTH ")
            connection.ask("AUTH", "jobs", self.users.secrets["jobs"])
            self.assertEqual(1, connection.ask("EVAL", take, 0, "job1"))
            for words in (("DEL", "job1", "other"), ("EVAL", take, 2, "job2", "other", "job2"),
                          ("EVAL", take, 1, "job2", "job2", "other")):
                self.assertEqual("NOPERM user jobs may not lock other [forbidden]",
                                 str(connection.ask(*words)))
            self.assertEqual([b"x", None], [connection.ask("GET", f"job{i}") for i in (1, 2)])

    def test_actions_that_close_or_fill_a_register_change_nothing_without_each_permission(self):
        directory, admin = self.cluster.directory, ("-H", *self.users.bearer("admin"))
        (directory / "adding.csv").write_text("reference,number\nb,2\n", "ascii")
        (directory / "voiding.csv").write_text("reference,number,state\na,1,void\n", "ascii")
        cases = itertools.product(SERIES_ACTIONS.items(), ("take", "read", "advance", "admin", ""))
        for number, ((action, needed), lacking) in enumerate(cases):
            url = f"{self.node.url}series/action-{number}"
            curl(*admin, "-X", "PUT", url, f"{url}/refs/a")
            (directory / "register.csv").write_bytes(curl(*admin, f"{url}/numbers").body)
            before = curl(*admin, url).text
            words = [directory / word if word.endswith(".csv") else word
                     for word in action.replace("NAME", f"action-{number}").split()]
            answer = self.users.ticketd(f"no-{lacking}" if lacking else "admin", self.node,
                                        "series", *words, "--yes")
            with self.noting(f"{action} without {lacking}"):
                if lacking and needed & {lacking, "admin"}:
                    self.assert_exit(1, answer, "may not|permission")
                    self.assertEqual(before, curl(*admin, url).text)
                else:
                    self.assert_exit(0, answer)

    def test_each_zookeeper_request_requires_the_right_permission(self):
        source = (ROOT / "zookeeper/jute/op.h").read_text("utf-8")
        numbers = {name: int(number) for name, number in re.findall(r"k(\w+) = (-?\d+)", source)}
        self.assertEqual(set(numbers), set(TREE))

        def ask(name, user):
            client = ZookeeperClient((self.node.host, self.node.zookeeper_port))
            with client.socket:
                if user:
                    proof = f"{user}:{self.users.secrets[user]}"
                    client.ask(numbers["Auth"], i32(0) + buf("digest") + buf(proof))
                    self.assertEqual("ok", ERRORS[client.reply()[2]])
                # A request without a body always fails, but only a denied one fails with NoAuth.
                client.ask(numbers[name])
                return ERRORS[client.reply()[2]] != "NoAuth"

        self.check(TREE, ask)

    def test_zookeeper_four_letter_commands_are_refused_if_they_need_a_permission(self):
        source = (ROOT / "zookeeper/four_letter_words.cpp").read_text("utf-8")
        known = re.search(r"kWords = \{(.*?)\}", source, re.DOTALL)[1]
        self.assertEqual(set(re.findall(r'"(\w+)"', known)), set(WORDS))
        for word, needed in WORDS.items():
            client = ZookeeperClient((self.node.host, self.node.zookeeper_port), connect=False)
            client.socket.sendall(word.encode())
            with client.socket, client.socket.makefile("rb") as answer:
                self.assertEqual(needed is not None, b"is not executed" in answer.read(), word)


if __name__ == "__main__":
    main()
