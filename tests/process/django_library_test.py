#!/usr/bin/python3
"""The code of docs/invoices/django.md works in a new project, and so do the cases in
django_programs/.

To add a state of a document, add a row to django_programs/states.py."""

import re
import shlex

from support.django_project import PROGRAMS, DjangoProject
from support.harness import main
from support.node import ROOT

PAGE = (ROOT / "docs/invoices/django.md").read_text("utf-8")
MORE_SETTINGS = """
DATABASES["second"] = {"ENGINE": "django.db.backends.postgresql", "NAME": "second"}
DATABASES["small"] = {"ENGINE": "django.db.backends.sqlite3", "NAME": "small"}
DATABASE_ROUTERS = ["shop.models.Router"]
MIGRATION_MODULES = {"shop": None}
"""
TYPE_THE_SESSION = """
import doctest
assert not doctest.testfile("session", module_relative=False).failed
from shop.models import Invoice, Receipt
for model in (Invoice, Receipt):  # drafts must not disturb `check`
    model.objects.create(cents=1)
    model.objects.create(cents=1).cancel()
"""


def blocks(language):
    return re.findall(rf"^```{language}\n(.*?)^```$", PAGE, re.M | re.S)


class Project(DjangoProject):
    def setUp(self):
        super().setUp()
        for block in blocks("python"):
            self.append(block.split()[1], block)

    def assert_prints(self, command, expected):
        self.assertEqual(expected, self.shell(command).stdout)

    def test_the_page_works_and_the_projects_tests_take_no_real_number(self):
        session = "".join(blocks("shell-session")).replace("10.0.0.1:9000", self.node.peer)
        *migrations, job, nightly_job, check = re.findall(r"^\$ (.*)\n((?:[^$].*\n)*)", session,
                                                          re.M)
        for step in migrations:
            self.assert_prints(*step)
        self.node.start()
        self.assert_prints(*job)
        self.append("session", "\n".join(blocks("pycon")))
        self.shell(f"python3 manage.py shell -c {shlex.quote(TYPE_THE_SESSION)}")
        self.assert_prints(*nightly_job)
        without_runner = "! python3 manage.py test --testrunner django.test.runner.DiscoverRunner"
        self.assertIn("Set TEST_RUNNER", self.shell(without_runner).stderr)

        self.append("settings.py", MORE_SETTINGS)
        self.append("shop/models.py", (PROGRAMS / "more_models.py").read_text("utf-8"))
        for name in ("cases.py", "states.py"):
            self.append(f"shop/test_{name}", (PROGRAMS / name).read_text("utf-8"))
        self.assertRegex(self.shell("python3 manage.py test").stderr, r"Ran \d\d tests")
        self.shell("python3 manage.py migrate --run-syncdb")
        for series in ("invoices", "receipts"):
            self.assert_prints(check[0].replace("invoices", series), check[1])


if __name__ == "__main__":
    main()
