#!/usr/bin/python3
# ctest: sanitizers
"""Commands that root runs for the node of the installed service, which has its own user."""

import grp
import os
import pwd
import shutil
import unittest

from support import isolation
from support.harness import ProcessTest, main
from support.node import TICKETD, Answer, Node, ticketd

# Use a private network, because a restore fails if anything listens at an old member's address.
NO_NAMESPACES = isolation.enter_namespaces(network=True)

# The service's user, or `nobody` if the package is not installed.
ACCOUNT = next((user for user in pwd.getpwall() if user.pw_name == "ticketd"),
               pwd.getpwnam("nobody"))
USER, GROUP = ACCOUNT.pw_uid, grp.getgrgid(ACCOUNT.pw_gid).gr_name
# Runs a command as the service's user. The command is killed when this process dies.
AS_USER = ("setpriv", f"--reuid={USER}", f"--regid={ACCOUNT.pw_gid}", "--clear-groups", "--",
           "setpriv", "--pdeathsig", "KILL", "--")


@unittest.skipUnless(isolation.is_root(), "only root can run commands as another user")
@unittest.skipIf(NO_NAMESPACES, NO_NAMESPACES)
class Service(ProcessTest):
    def setUp(self) -> None:
        self.cluster = self.new_cluster()
        prefix = self.cluster.directory
        prefix.chmod(0o755)
        self.program = prefix / "bin/ticketd"
        self.program.parent.mkdir()
        shutil.copy(TICKETD, self.program)
        unit = prefix / "lib/systemd/system/ticketd.service"
        unit.parent.mkdir(parents=True)
        unit.touch()
        self.directory = prefix / "data"
        self.configuration = prefix / "etc/ticketd/ticketd.conf"
        self.configuration.parent.mkdir(parents=True)
        self.node = self.add_node()

    def add_node(self) -> Node:
        """Configures the next node of the service, with an empty directory."""
        number = len(self.cluster.nodes) + 1
        node = self.cluster.add(number, directory=self.directory, under=AS_USER)
        self.configuration.write_text(
            f"path = {self.directory}\nraft_port = {node.raft_port}\n"
            f"http_port = {node.http_port}\ncluster = {node.peer}\n", "ascii")
        self.directory.mkdir(mode=0o750, exist_ok=True)
        os.chown(self.directory, USER, ACCOUNT.pw_gid)
        return node

    def command(self, *arguments: object, cwd: object = "/", **options) -> Answer:
        """Runs a command as root. Destructive commands (those with --yes) also get --config."""
        if "--yes" in arguments:
            arguments += ("--config", self.configuration)
        return ticketd(*arguments, program=self.program, cwd=cwd, **options)

    def owners(self) -> set[int]:
        return {path.stat().st_uid for path in (self.directory, *self.directory.iterdir())}

    def assert_keeps_the_owner(self, *command: object) -> Answer:
        answer = self.assert_exit(0, self.command(*command))
        self.assertEqual({USER}, self.owners(), command)
        return answer

    def test_commands_find_the_installed_service_and_preserve_file_ownership(self) -> None:
        self.node.start()
        self.assertEqual("1\n", self.assert_exit(0, self.command("next")).out)
        self.assert_exit(0, self.command("status", "--check"))
        backup = self.cluster.directory / "backup"
        self.assert_exit(0, self.command("backup", backup))
        self.assert_exit(1, self.command("drop", "--yes"), "systemctl stop ticketd")
        self.node.stop()

        # Each of the following commands writes to the data directory.
        self.assert_exit(1, self.command("status"), "no member responds")
        self.assertEqual({USER}, self.owners())
        self.assert_keeps_the_owner("verify")
        recovered = self.assert_keeps_the_owner("recover", "--forward", "clock", "--yes")
        self.assertRegex(recovered.err, rf"{self.directory}' \({self.configuration}:1\)")
        self.assertRegex(recovered.err, "(?m)^  systemctl start ticketd$")
        self.node.rejoin()
        self.node.stop()
        self.assert_keeps_the_owner("drop", "--yes")
        self.assertEqual([], list(self.directory.iterdir()))

        restored = self.add_node()
        self.assert_keeps_the_owner("restore", backup, "--id", 2, "--forward", 1000, "--yes")
        restored.rejoin()
        self.assertEqual("1002\n", self.assert_exit(0, self.command("next")).out)

    def test_recover_reads_a_list_and_a_backup_that_only_root_may_read(self) -> None:
        self.node.start()
        self.node.stop()
        stale = shutil.copytree(self.directory, self.cluster.directory / "far" / "stale")
        self.node.rejoin()
        self.assert_exit(0, self.command("next"))
        backup, floors = self.directory.parent / "backup", self.cluster.directory / "floors"
        self.assert_exit(0, self.command("backup", backup))
        self.node.stop()
        shutil.copytree(stale, self.directory, dirs_exist_ok=True)
        floors.write_text("invoices\t7\n", "ascii")
        for path in (backup, floors):
            path.chmod(0o600)
        recovered = self.assert_keeps_the_owner("recover", "--forward", "clock", "--yes",
                                                "--floor", floors)
        self.assertRegex(recovered.err, f"(?s)found in:\n +the backup {backup}.*invoices .* -> 7")

    def test_commands_find_the_service_beside_a_store_that_is_not_a_node(self) -> None:
        self.node.start()
        names = ("store", "store/cart.php", "store/journal", "store/journal/may", "store/data.mdb")
        for number, name in enumerate(names, 1):
            with self.subTest(name):
                project = self.cluster.directory / f"project{number}"
                (project / name).parent.mkdir(parents=True)
                (project / name).write_text("not a file of ticketd\n" * 1000, "ascii")
                before = set(project.rglob("*"))
                answer = self.assert_exit(0, self.command("next", cwd=project))
                self.assertEqual((f"{number}\n", ""), (answer.out, answer.err))
                self.assertEqual(before, set(project.rglob("*")))

    def test_commands_find_the_service_from_a_directory_that_the_user_may_not_enter(self) -> None:
        self.node.start()
        home = self.cluster.directory / "home"
        home.mkdir(mode=0o700)
        answer = self.assert_exit(0, self.command("next", cwd=home, under=AS_USER))
        self.assertEqual(("1\n", ""), (answer.out, answer.err))

    def test_a_node_in_the_working_directory_takes_precedence_over_the_service(self) -> None:
        self.node.start()
        self.assert_exit(0, self.command("next", "--count", 10))
        cluster = self.new_cluster()
        here = cluster.directory
        here.chmod(0o755)
        own = cluster.add(1, directory=here / "store").start()
        self.assertEqual("1\n", self.assert_exit(0, self.command("next", cwd=here)).out)
        own.stop()
        verified = self.assert_exit(0, self.command("verify", cwd=here))
        self.assertIn("'store' is intact", verified.out)
        self.assert_exit(1, self.command("verify", cwd=here, under=AS_USER), "may not .* store")
        # One intact file is enough to recognize a damaged node.
        for lost in (own.directory / "journal", own.directory / "data.mdb"):
            moved = lost.rename(here / "moved")
            self.assert_exit(1, self.command("drop", cwd=here), "destroys the data in 'store'")
            moved.rename(lost)
        self.assert_exit(0, ticketd("drop", "--yes", cwd=here))
        self.assertEqual("11\n", self.assert_exit(0, self.command("next", cwd=here)).out)

    def test_the_config_command_says_how_to_see_the_options_of_the_service(self) -> None:
        shown = self.assert_exit(0, self.command("config")).out
        self.assertRegex(shown, r"(?m)^path = store +# default$")
        suggested = shown.splitlines()[-1].split()[2:]
        shown = self.assert_exit(0, self.command(*suggested)).out
        self.assertIn(f"path = {self.directory} ", shown)

    def test_the_recover_command_makes_the_service_user_the_owner_of_the_data_files(self) -> None:
        self.node.start()
        self.node.stop()
        foreign = self.directory / "notes"
        foreign.touch()
        elsewhere = self.cluster.directory / "elsewhere"
        elsewhere.touch()
        (self.directory / "space.probe").symlink_to(elsewhere)
        for name in ("data.mdb", "journal", "lock"):
            os.chown(self.directory / name, 0, 0)
        self.assert_exit(0, self.command("recover", "--forward", "clock", "--yes"))
        self.assertEqual((0, 0), (foreign.stat().st_uid, elsewhere.stat().st_uid))
        self.node.rejoin()

    def test_a_user_who_cannot_read_the_configuration_is_told_to_use_sudo(self) -> None:
        self.node.start()
        # The command finds the node's address in the configuration.
        self.assertEqual("1\n", self.assert_exit(0, self.command("next", under=AS_USER)).out)
        self.configuration.chmod(0o600)
        refused = self.command("verify", under=AS_USER)
        self.assert_exit(2, refused, f"cannot open '{self.configuration}'.*sudo.*--path")

    def test_destructive_commands_do_not_default_to_the_installed_service(self) -> None:
        self.node.start()
        self.node.stop()
        for command in (("drop", "--yes"), ("leave",), ("recover", "--forward", "clock", "--yes")):
            answer = ticketd(*command, program=self.program, cwd="/")
            self.assert_exit(1, answer, f"'store'.*add --config {self.configuration}")
        self.node.rejoin()

    def test_the_options_that_a_preview_suggests_act_on_the_node_that_it_has_shown(self) -> None:
        def confirm(*command: object) -> None:
            preview = self.assert_exit(1, self.command(*command), "add --yes .*to confirm")
            options = preview.err.rpartition("add ")[2].split()[:-2]
            self.assert_exit(0, ticketd(*command, *options, program=self.program,
                                        cwd=self.cluster.directory))
        self.node.start()
        backup = self.cluster.directory / "backup"
        self.assert_exit(0, self.command("series", "create", "bills"))
        self.assert_exit(0, self.command("series", "take", "bills", "a"))
        self.assert_exit(0, self.command("backup", backup))
        confirm("series", "close", "bills", "--last", 1)
        self.node.stop()
        confirm("recover", "--forward", 9)
        confirm("drop")
        confirm("restore", backup, "--id", 1, "--forward", 1000)
        self.node.rejoin()
        self.assertEqual("1001\n", self.assert_exit(0, self.command("next")).out)

    def test_a_node_started_by_hand_does_not_use_the_data_of_the_service(self) -> None:
        answer = self.command()
        self.assert_exit(1, answer, "No database available.*systemctl start ticketd")

    def test_a_restore_may_overwrite_a_node_that_never_joined_a_cluster(self) -> None:
        self.node.start()
        backup = self.cluster.directory / "backup"
        self.assert_exit(0, self.command("backup", backup))
        self.node.stop()
        restore = ("restore", backup, "--id", 1, "--forward", 1000, "--yes")
        self.assert_exit(1, self.command(*restore), "contains a node.*`ticketd drop ")
        self.assert_exit(0, self.command("drop", "--yes"))

        silent = f"{self.node.peer},127.0.0.1:{isolation.free_port()}"
        self.node.rejoin("--cluster", silent, wait=False)
        self.node.wait_line("waiting for 127.0.0.1.*, which may have data")
        self.assert_exit(1, self.command(*restore), "systemctl stop ticketd")
        self.node.stop()
        self.assert_keeps_the_owner(*restore)
        self.node.rejoin()
        self.assertEqual("1001\n", self.assert_exit(0, self.command("next")).out)

    def test_checking_the_config_as_root_reports_files_that_the_service_cannot_read(self) -> None:
        key = self.cluster.directory / "keys/cluster.key"
        key.parent.mkdir(mode=0o700)
        key.write_text(self.command("key").out, "ascii")
        key.chmod(0o600)
        with self.configuration.open("a", encoding="ascii") as file:
            file.write(f"cluster_key = {key}\n")
        check = ("--check-config", "--config", self.configuration)
        self.assert_exit(2, self.command(*check), f"cannot enter {key.parent}: `chmod a.x ")
        key.parent.chmod(0o711)
        refused = self.assert_exit(2, self.command(*check), f"user {ACCOUNT.pw_name}.* read {key}")
        self.assertIn(f"`chgrp {GROUP} {key}; chmod 640 {key}`", refused.err)
        os.chown(key, USER, 0)
        self.assert_exit(0, self.command(*check))
        (self.directory / "journal").touch(0o600)
        self.assert_exit(2, self.command(*check), "may not .*data/journal")

    def test_commands_without_the_cluster_key_suggest_the_configuration_file(self) -> None:
        key = self.cluster.directory / "cluster.key"
        key.write_text(self.command("key").out, "ascii")
        self.node.security = ["--cluster-key", key]
        self.node.start()
        contact = ("next", "--peer", self.node.peer)
        self.assert_exit(1, self.command(*contact), f"add --config {self.configuration}")
        with self.configuration.open("a", encoding="ascii") as file:
            file.write(f"cluster_key = {key}\n")
        self.assert_exit(0, self.command(*contact, "--config", self.configuration))


if __name__ == "__main__":
    main()
