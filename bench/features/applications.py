"""The rows for the Python library and for Django, on SQLite. PYTHONPATH may name another copy of
the library."""

import os
import subprocess
import sys
from pathlib import Path

from features.clients import expect
from features.rows import Job, Stage
from features.run import Run
from servers import Failed

BENCH = Path(__file__).resolve().parents[1]


def in_shop(name: str) -> Job:
    """Returns a job of shop/__main__.py."""
    def job(run: Run) -> None:
        paths = [os.environ.get("PYTHONPATH"), str(BENCH), str(BENCH.parent / "clients/python")]
        shop = run.enter_context(subprocess.Popen(  # pylint: disable=consider-using-with
            [sys.executable, "-B", "-m", "features.shop", run.cluster.directory / "shop.db", name,
             str(run.size)],
            env={**os.environ, "PYTHONPATH": os.pathsep.join(filter(None, paths)),
                 "TICKETD_NODES": f"http://{run.relayed(run.cluster.http)}"},
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))

        def read_count() -> int:
            assert shop.stdout
            if not (line := shop.stdout.readline()).strip().isdigit():
                raise Failed((line + shop.communicate()[0])[-200:])
            return int(line)

        items = read_count()
        run.programs.append(shop.pid)
        with run.timed(items):
            print(file=shop.stdin, flush=True)
            expect(items, read_count(), "items")
    return job


# Python costs more than a node, so a plain take is no yardstick here.
SHOP = Stage(100_000, "invoices", lambda run, _: in_shop("fill")(run))
SHOP.row("invoices: export", "Django", None)(in_shop("export"))
SHOP.row("register: read", "Python", None)(in_shop("register"))
SHOP.row("invoices: issue, default format", "Django", None)(in_shop("issue"))
SHOP.row("invoices: the job finishes pending ones", "Django", None)(in_shop("finish"))
SHOP.row("series: batch", "Python", None, size=(10_000, "takes"))(in_shop("take_many"))

STAGES = [SHOP]
