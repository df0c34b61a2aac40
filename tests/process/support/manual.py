"""Says which test runs which part of the manual."""

import re
from typing import NamedTuple


class Reader(NamedTuple):
    """A test case that runs commands or code of a page. If they have prompts, `part` is a pattern
    for the text that it reads, and `types` for the types of the blocks that it runs there."""

    page: str
    case: str  # FILE.CLASS.CASE, where FILE lacks "_test.py"
    part: str = ""
    types: str = "shell-session"


# These run the transcripts outside `console` blocks.
OTHER_TESTS = [
    Reader("docs/invoices/claims.md", "claims.Command.test_the_sessions_of_the_manual_work",
           r"\A.*"),
    Reader("docs/invoices/django.md",
           "django_library.Project.test_the_page_works_and_the_projects_tests_take_no_real_number",
           r"\A.*", "shell-session|pycon"),
    Reader("examples/billing/README.md",
           "django.Django.test_the_session_on_the_examples_page_works",
           r"## (Running|Using) it\n.*?\n(?=###? |\Z)"),
    Reader("examples/README.md",
           "invoices_commands.Commands.test_the_session_on_the_examples_page_works",
           r"## An invoicing program\n.*?\n(## |\Z)"),
    Reader("docs/operating/proxies.md", "proxies.Proxies."
           "test_the_documented_test_of_paths_passes_only_proxies_that_keep_references_apart",
           r"To test any proxy.*?\n```\n"),
]
# These run code and commands that no transcript runs.
CODE_TESTS = [
    Reader("docs/invoices/claims.md",
           "claims_drivers.SqlAlchemy.test_the_example_of_the_manual_stores_an_invoice"),
    Reader("docs/reference/libraries.md", "clients_manual.Manual.test_the_python_code_runs"),
    Reader("docs/reference/libraries.md",
           "clients_manual.Manual.test_the_typescript_code_compiles_and_runs"),
    Reader("docs/reference/libraries.md",
           "go_and_java_manual.Manual.test_the_go_code_runs_and_releases_its_lock"),
    Reader("docs/reference/libraries.md",
           "go_and_java_manual.Manual.test_the_java_code_runs_and_releases_its_lock"),
    Reader("docs/invoices/guard.md",
           "claims_guard.Guard.test_the_manual_enters_an_old_invoice_and_lifts_nothing_else"),
    Reader("docs/invoices/recipe.md", "lost_register.Guide."
           "test_a_cancellation_on_an_empty_cluster_waits_and_keeps_its_number"),
    Reader("docs/operating/kubernetes.md",
           "chart.Chart.test_the_commands_and_values_of_the_manual_work"),
]


def case_name(page: str) -> str:
    """Returns the case of manual_test.Pages that runs the page's `console` blocks."""
    return "test_" + re.sub(r"\W", "_", page.removesuffix(".md").lower())
