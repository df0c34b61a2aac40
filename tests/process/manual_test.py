#!/usr/bin/python3
# ctest: usual slow
"""Runs the transcripts of the README and the manual: each command must print what the page shows.

    manual_test.py Pages.test_docs_invoices_resume     runs one page

The test has a private network, where the ports of the examples are free.
"""

import re
import tempfile
import unittest
from pathlib import Path

from support import isolation
from support.harness import ProcessTest, main
from support.manual import OTHER_TESTS, case_name
from support.node import ROOT, TICKETD
from support.packages import require
from support.tiers import tier
from support.transcripts import Shell, Step, listings, matches, on_screen, other_prompts, steps

NO_PRIVATE_NETWORK = isolation.enter_namespaces(network=True)

PAGES = {str(page.relative_to(ROOT)): page.read_text("utf-8")
         for pattern in ("*.md", "docs/**/*.md", "examples/**/*.md")
         for page in sorted(ROOT.glob(pattern))}
PAGES_IN_THE_CLONE = ("README.md", "examples/README.md")
EMPTY_NODE = Step("ticketd start --id 1 -P practice --redis-port 7000 --pid-file node.pid -d")
PACKAGES = {"http": "httpie", "jq": "jq", "node": "nodejs", "php": "php-redis",
            "sqlite3": "sqlite3"}


def commands_without_a_test(name, text):
    for page, _, part, types in OTHER_TESTS:
        if page == name:
            for found in re.finditer(part, text, re.DOTALL):
                text = text.replace(found[0], re.sub(f"```({types})", "```console", found[0]))
    return other_prompts(text)


class Coverage(unittest.TestCase):
    def test_a_transcript_that_no_test_runs_is_found(self):
        for text in ("    $ ls", "```sh\n$ ls\n```", "```pycon\n>>> 1\n```", "```console\n$ ls",
                     "    127.0.0.1:7000(TX)> EXEC", "    shop=# SELECT 1;",
                     "> ```console\n> $ ls\n> ```", "## Next\n```shell-session\n$ ls\n```"):
            page = f"## An invoicing program\n```shell-session\n$ tested\n```\n{text}\n## Next"
            self.assertEqual(1, len(commands_without_a_test("examples/README.md", page)), text)

    def test_every_transcript_has_a_test(self):
        found = [f"{name}: {command}" for name, text in PAGES.items()
                 for command in commands_without_a_test(name, text)]
        self.assertFalse(found, "put these into console blocks")


def named_tests(text):
    """Returns the file of each indented command that runs a test or a script, and its -k."""
    return re.findall(r"(?m)^    ((?:tests|scripts)/\S+)(?: -k (\w+)$)?", text)


def missing_tests(text):
    return [(file, case) for file, case in named_tests(text) if not (ROOT / file).is_file()
            or case and f"def test_{case}(" not in (ROOT / file).read_text("utf-8")]


class NamedTests(unittest.TestCase):
    def test_a_missing_file_or_case_is_found(self):
        for command in ("scripts/gone", "tests/gone.py", "tests/process/manual_test.py -k gone"):
            self.assertEqual(1, len(missing_tests(f"    {command}\n")), command)

    def test_every_named_test_exists(self):
        self.assertEqual([], missing_tests("\n".join(PAGES.values())))

    def test_every_guarantee_names_a_test(self):
        for section in PAGES["docs/guarantees.md"].split("\n## ")[1:]:
            self.assertTrue(named_tests(section), section)


class Transcripts(unittest.TestCase):
    def test_console_blocks_are_split_into_commands_and_output(self):
        text = ("```console\n$ one\na\n$ two \\\n  three\n```\n```sh\n$ no\n```\n"
                "1. x\n   ```console\n   $ cat <<'END'\n   it's\n   END\n   b\n   ```\n")
        self.assertEqual([Step("one", ["a"]), Step("two \\\n  three"),
                          Step("cat <<'END'\nit's\nEND", ["b"])], steps(text))

    def test_only_an_open_quote_continues_a_command(self):
        self.assertEqual([Step('a "it\'s"', ["b"]), Step('c "d\ne"')],
                         steps('```console\n$ a "it\'s"\nb\n$ c "d\ne"\n```'))

    def test_output_may_be_wrapped_or_shortened_and_may_have_other_times(self):
        for shown, printed in (("a\nb", "a b"), ('{"a":1,\n "b":2}', '{"a":1,"b":2}'),
                               ("a\n...\nd", "a\nb\nc\nd"),
                               ("at 2026-03-31T09:00:00Z", "at 2031-01-01T00:00:01Z"),
                               ("Server: ticketd/0.1.0", "Server: ticketd/0.2.0+15.g47ce03f")):
            self.assertTrue(matches(Step("curl", shown.split("\n")), printed.split("\n")), shown)

    def test_any_other_difference_is_found(self):
        for shown, printed in (("1", "2"), ("", "error"), ("a", ""), ("a", "a b"), ("a b", "ab"),
                               ("a ... c", "a b d"), ("2026-03-31", "2026-03-30"),
                               ("31.03.2026", "30.03.2026"), ("127.0.0.1", "127.0.0.2"),
                               ("See a.md", "See b.md")):
            self.assertFalse(matches(Step("curl", [shown]), [printed]), shown)

    def test_the_status_may_have_another_leader_but_not_other_voters(self):
        self.assertTrue(matches(Step("ticketd status", ["1 leader 0 ms"]), ["2 follower 31 ms"]))
        self.assertFalse(matches(Step("ticketd status", ["1 voter"]), ["1 learner"]))

    def test_colors_links_and_progress_are_not_output(self):
        self.assertEqual("Location: x", on_screen(
            "5 of 9\r\x1b[K\x1b[1mLocation\x1b[0m: \x1b]8;;http://x/\x1b\\x\x1b]8;;\x1b\\\r"))


def retries_without_a_key(text):
    """Returns the curl commands in the text that repeat a POST without an Idempotency-Key."""
    # Joins lines that are continued in a shell, or as C++ string literals.
    joined = re.sub(r'\\\n|"\n\s*"', " ", text)
    return [command for command in re.findall(r"\bcurl [^`\n]*", joined)
            if "--retry" in command and re.search(r"POST| -[a-zA-Z]*d\b|--data|--json", command)
            and "idempotency-key:" not in command.lower()]


class Retries(unittest.TestCase):
    def test_a_command_that_repeats_a_post_without_a_key_is_found(self):
        for text in ("$ curl -d '' --retry 9 URL", "curl --retry 2 \\\n  -X POST URL",
                     'say("curl -sd x "\n    "--retry 2 URL");'):
            self.assertEqual(1, len(retries_without_a_key(text)), text)
        for text in ("curl -d '' URL", "curl --retry 9 URL/readyz",
                     "curl --retry 9 -d '' \\\n  -H 'Idempotency-Key: a' URL"):
            self.assertEqual([], retries_without_a_key(text), text)

    def test_no_page_script_or_message_repeats_a_post_without_a_key(self):
        files = [*ROOT.glob("*.md"), *(file for folder in ROOT.iterdir()
                                       if folder.name not in ("build", "tests", ".git")
                                       for file in folder.rglob("*") if file.is_file())]
        self.assertIn(ROOT / "docs/operating/cluster.md", files)
        self.assertEqual([], [(file, command) for file in files for command in
                              retries_without_a_key(file.read_text("utf-8", "replace"))])


@unittest.skipIf(NO_PRIVATE_NETWORK, NO_PRIVATE_NETWORK)
class Pages(ProcessTest):
    """Has one test for each page with a transcript."""

    def follow(self, text, is_in_clone=False):
        transcript = steps(text)
        for program in further_programs(transcript):
            require(program, PACKAGES[program])
        if not any("ticketd start" in step.command for step in transcript):
            transcript.insert(0, EMPTY_NODE)
        directory = self.working_directory(listings(text), is_in_clone)
        # A reader may type any page into a clone, where the default data directory has sources.
        source = directory / "store/source.cpp"
        source.parent.mkdir()
        source.touch()
        shell = Shell(directory)
        self.addCleanup(shell.close)
        shell.type(Step("export HOME=${PWD%/*}; PATH=~/ticketd/build/release:$PATH"))
        wrong = []
        for step, following in zip(transcript, [*transcript[1:], Step("")]):
            printed = type_step(shell, directory, step)
            is_outcome_shown = "".join(step.output).strip(". ") or "$?" in following.command
            if shell.exit_code and not is_outcome_shown:
                wrong += [f"\n$ {step.command}", *printed, "--- fails, but the page has no error"]
            elif not matches(step, printed):
                wrong += [f"\n$ {step.command}", *printed, "--- but the page has:", *step.output]
        if list(directory.glob("store/*")) != [source]:
            wrong.append("store/ holds sources, but the page has changed it")
        if wrong:
            for log in sorted(directory.glob("*/ticketd.log")):
                print(f"----- {log}", log.read_text("utf-8", "replace"), sep="\n", flush=True)
            self.fail("\n".join(wrong))

    def working_directory(self, files, is_in_clone):
        """Creates a home with what looks like a built clone. Puts the files into the clone or into
        a new directory beside it, and returns that directory."""
        # pylint: disable-next=consider-using-with
        home = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="ticketd-test-")))
        isolation.adopt_daemons()
        self.addCleanup(isolation.kill_daemons)
        clone = home / "ticketd"
        (clone / "build/release").mkdir(parents=True)
        (clone / "build/release/ticketd").symlink_to(TICKETD)
        for folder in ("clients", "examples"):
            (clone / folder).symlink_to(ROOT / folder)
        directory = clone if is_in_clone else home / "new"
        directory.mkdir(exist_ok=True)
        for name, content in files.items():
            (directory / name).write_text(content, "utf-8")
        return directory

    def test_a_page_with_a_wrong_reply_an_unexpected_question_or_a_hidden_error_fails(self):
        for transcript in ("$ echo 1\n2", "$ false\n$ echo $?\n0", "$ read -p 'Sure? [y/N] '",
                           "$ false", "$ ls missing\n..."):
            with self.assertRaisesRegex(AssertionError, "but the page has"):
                self.follow(f"```console\n$ : ticketd start\n{transcript}\n```")

    def test_a_page_that_changes_sources_or_needs_to_be_in_the_clone_fails(self):
        for command in ("touch store/lock", "mv store old", "test -d clients"):
            with self.assertRaisesRegex(AssertionError, "but the page has"):
                self.follow(f"```console\n$ : ticketd start\n$ {command}\n```")


def type_step(shell, directory, step):
    # A page presents an input file by printing it.
    shown = re.fullmatch(r"cat ([\w.-]+)", step.command)
    if shown and not (directory / shown[1]).exists():
        (directory / shown[1]).write_text("\n".join(step.output) + "\n", "utf-8")
    killed = [int((directory / file).read_text("ascii"))
              for file in re.findall(r"cat ([\w.]+)", step.command) if "kill" in step.command]
    printed = shell.type(step)
    for pid in killed:  # the next command expects the process to be gone
        isolation.wait_daemon(pid)
    return printed


def further_programs(transcript):
    return [program for program in PACKAGES
            if any(re.search(rf"(^|[\s(]){program} ", step.command) for step in transcript)]


def case_for(text, is_in_clone):
    def case(self):
        self.follow(text, is_in_clone)
    return tier("gate")(case) if further_programs(steps(text)) else case


for path, page_text in PAGES.items():
    if steps(page_text):
        setattr(Pages, case_name(path), case_for(page_text, path in PAGES_IN_THE_CLONE))

if __name__ == "__main__":
    main()
