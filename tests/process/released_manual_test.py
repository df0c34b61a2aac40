#!/usr/bin/python3
# ctest: slow
"""A program that follows the manual of the last release keeps working, after the steps of
released/upgrade.toml. See "The last release's manual" in README.md.

    released_manual_test.py -k guides_restore      runs one page
"""

import unittest
from collections.abc import Callable

import releases
from support.harness import main
from support.help_text import has_only_grown
from support.manual import CODE_TESTS, OTHER_TESTS, Reader
from support.node import ROOT
from support.released_manual import ReleasedManual, files_of

CHANGES = (ROOT / "tests/process/released/upgrade.toml").read_text("utf-8")
MANUAL = ReleasedManual(files_of(releases.NAMES[-1]), CHANGES, OTHER_TESTS + CODE_TESTS)


class LastRelease(unittest.TestCase):
    """Also has one test for each case that reads a page."""

    def test_each_edit_applies_and_has_its_step_in_the_changelog(self):
        self.assertEqual([], MANUAL.wrong_entries((ROOT / "CHANGELOG.md").read_text("utf-8")))

    def test_each_edit_is_needed(self):
        self.assertEqual([], [edit for edit in MANUAL.edits if not MANUAL.is_needed(edit)])

    def test_no_transcript_has_lost_its_test(self):
        self.assert_passes("manual.Coverage.test_every_transcript_has_a_test")

    def assert_passes(self, case):
        if failure := MANUAL.failure_of(case):
            self.fail("the released manual does not work. Fix the product, or add the upgrade step "
                      f"to CHANGELOG.md and tests/process/released/upgrade.toml\n{failure}")


def case_for(reader: Reader) -> Callable[[LastRelease], None]:
    return lambda self: self.assert_passes(reader.case)


for each in MANUAL.readers:
    setattr(LastRelease, "test_" + each.case.replace(".test_", "_").replace(".", "_"),
            case_for(each))

CHANGELOG = """# Changelog
## Changes in 3.0.0
### Before you upgrade
- **Use the new
  option.** The old one is gone.
- **Use a token.**
### Locks
- **Locks are faster.**
## Changes in 2.0.0
### Before you upgrade
- **Stop all nodes.**
"""
HELP = """Usage:
  ticketd next [KEY]  take a ticket

Options:
  -c, --count N       take 1 to 1000 numbers [1]
      --durability LEVEL
                      high or low
      --force         do not ask

Exit codes: 0 ok, 1 error."""


def made_up(transcript, changes="", readers=()):
    """Returns a release with one page, which starts no node."""
    page = f"```console\n$ : ticketd start\n{transcript}\n```\n"
    return ReleasedManual({"page.md": page.encode()}, changes, readers)


def step(old, new="", changelog="Use the new option.", file="page.md"):
    return f"[[step]]\nchangelog = '{changelog}'\nedit.'{file}'.'{old}' = '{new}'\n"


class Check(unittest.TestCase):
    def failure_of(self, manual):
        [reader] = manual.readers
        return manual.failure_of(reader.case)

    def test_a_command_that_the_program_has_lost_fails_until_a_step_replaces_it(self):
        transcript = "$ ticketd --gone\nticketd 2.0.0..."
        self.assertIn("but the page has", self.failure_of(made_up(transcript)))
        manual = made_up(transcript, step("--gone", "--version"))
        self.assertEqual(("", []), (self.failure_of(manual), manual.wrong_entries(CHANGELOG)))
        self.assertTrue(manual.is_needed(*manual.edits))

    def test_an_edit_that_the_page_works_without_is_not_needed(self):
        manual = made_up("$ echo 1\n2", step("echo 1", "echo 2") + step("echo", "/bin/echo"))
        self.assertEqual([True, False], list(map(manual.is_needed, manual.edits)))

    def test_an_edit_needs_one_step_of_the_next_upgrade(self):
        for quote in ("Delete your data.", "Locks are faster.", "Stop all nodes.", "Use", ""):
            manual = made_up("$ true", step("true", changelog=quote))
            self.assertRegex(str(manual.wrong_entries(CHANGELOG)), "no single step", quote)

    def test_an_edit_must_apply(self):
        for changes in (step("false"), step(""), step("true", file="other.md")):
            self.assertRegex(str(made_up("$ true", changes).wrong_entries(CHANGELOG)),
                             "lacks the text", changes)

    def test_only_the_address_of_a_page_may_differ_and_not_that_of_a_refusal(self):
        for printed, shown, is_same in (("See ids/rules.md#gaps.", "See ids.md.", True),
                                        ("Read a.md", "See a.md", False),
                                        ("See nothing", "See a.md", False),
                                        ("docs/errors.md#paused", "docs/errors.md#void", False)):
            manual = made_up(f"$ echo '{printed}'\n{shown}")
            self.assertEqual(is_same, not self.failure_of(manual), printed)

    def test_the_help_may_grow(self):
        for old, new in (("ticket\n", "ticket\n  ticketd get         print it\n"),
                         ("      --force", "      --fast          hurry\n      --force"),
                         ("numbers", f"numbers, or\n{' ' * 22}timestamps"),
                         ("error.", "error,\n2 wrong usage.\n\nSee the manual.")):
            grown = HELP.replace(old, new)
            self.assertTrue(has_only_grown(HELP.split("\n"), grown.split("\n")), grown)
            self.assertFalse(has_only_grown(grown.split("\n"), HELP.split("\n")), grown)

    def test_the_help_may_lose_or_change_nothing(self):
        for old, new in (("--force         do", "--yes           replaces --force: do"),
                         ("--force ", "--force N"), ("--force ", "--forced"), ("-c, ", "    "),
                         ("next [KEY]", "next KEY"), ("1000", "100"), ("[1]", "[2], or 1"),
                         ("high or low", "high"), ("1 error", "2 error")):
            changed = HELP.replace(old, new)
            self.assertFalse(has_only_grown(HELP.split("\n"), changed.split("\n")), changed)

    def test_an_option_that_the_programs_help_has_lost_fails(self):
        for option, is_kept in (("-g, --debug", True), ("    --gone", False)):
            manual = made_up(f"$ ticketd --help-all\n  {option}")
            self.assertEqual(is_kept, not self.failure_of(manual), option)

    def test_a_page_that_a_test_reads_must_be_released_moved_or_new(self):
        reader = Reader("docs/errors.md", "some.Other.test")
        for changes, wrong in (("", "lacks docs/errors.md"), ("new = ['docs/errors.md']", r"^\[]$"),
                               ("moved.'page.md' = ['docs/errors.md']", r"^\[]$"),
                               ("moved.'page.md' = ['nowhere.md']", "has not moved"),
                               ("moved.'page.md#Gone' = ['docs/errors.md']", "has not moved"),
                               ("moved.'page.md' = []", "has not moved")):
            manual = made_up("$ true", changes, [reader])
            self.assertRegex(str(manual.wrong_entries(CHANGELOG)), wrong, changes)

    def test_a_page_that_has_moved_still_runs_with_its_edits(self):
        moved = "moved.'page.md' = ['docs/errors.md']\n"
        self.assertIn("but the page has", self.failure_of(made_up("$ false", moved)))
        self.assertEqual("", self.failure_of(made_up("$ false", moved + step("false", "true"))))

    def test_a_section_can_move_without_the_rest_of_its_page(self):
        first, second = (f"## {name}\n```console\n$ {name}\n```\n" for name in ("true", "false"))
        manual = ReleasedManual({"page.md": f"# Page\n{first}{second}".encode()},
                                "moved.'page.md#false' = ['docs/errors.md']", [])
        self.assertEqual({"page.md": False, "docs/errors.md": True},
                         {each.page: bool(manual.failure_of(each.case)) for each in manual.readers})

    def test_a_case_that_does_not_exist_fails(self):
        self.assertIn("test_gone", made_up("$ true").failure_of("manual.Pages.test_gone"))


if __name__ == "__main__":
    main()
