"""The base of tests that build a Django project with the application `shop`."""

import os
import subprocess
import sys
from pathlib import Path

from support.harness import TICKETD, ProcessTest
from support.node import ROOT
from support.packages import newest, require
from support.postgres import Postgres

PROGRAMS = ROOT / "tests/process/django_programs"
# TICKETD_TEST_DJANGO may name the Python of another Django.
PYTHON = Path(os.environ.get("TICKETD_TEST_DJANGO", sys.executable))
SETTINGS = """
SECRET_KEY = "test"
USE_TZ = True
INSTALLED_APPS = ["shop"]
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}}
"""


class DjangoProject(ProcessTest):
    is_newest = False

    def setUp(self):
        require("django-admin", "python3-django")
        self.python = newest("django-admin").with_name("python") if self.is_newest else PYTHON
        self.postgres = self.enterContext(Postgres(is_newest=self.is_newest))
        cluster = self.new_cluster()
        self.directory = cluster.directory
        self.node = cluster.add(1, directory=self.directory / "store")
        (self.directory / "shop").mkdir()
        self.append("shop/__init__.py", "")
        self.append("manage.py", "from django.core import management\n"
                                 "if __name__ == '__main__':\n"
                                 "    management.execute_from_command_line()\n")
        self.append("settings.py", SETTINGS)
        self.append("settings.py", "TICKETD = {'WORKER_SECONDS': 60}  # the machine may be busy\n")

    def append(self, name, text):
        with (self.directory / name).open("a", encoding="utf-8") as file:
            file.write(text)

    def shell(self, command):
        done = subprocess.run(
            ["bash", "-o", "pipefail", "-c", command], cwd=self.directory, capture_output=True,
            env={**os.environ, **self.postgres.environment, "DJANGO_SETTINGS_MODULE": "settings",
                 "PYTHONPATH": str(ROOT / "clients/python"), "TICKETD": str(TICKETD),
                 "TICKETD_NODES": f"http://{self.node.http}",
                 "PATH": f"{TICKETD.parent}:{self.python.parent}:{os.environ['PATH']}"},
            text=True, check=False)
        self.assertEqual(0, done.returncode, f"{command}\n{done.stdout}{done.stderr}")
        return done
