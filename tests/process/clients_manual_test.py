#!/usr/bin/python3
"""Installs both libraries outside the repository, and runs the manual's code on them."""

import importlib.util
import json
import os
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

from support.harness import ProcessTest, absent, main
from support.libraries import NODE_MODULES, output_of, require_node_modules
from support.markdown import joined
from support.node import ROOT, TICKETD
from support.postgres import PROGRAMS, Postgres

PAGES = joined("docs/reference/libraries.md", "docs/locks/rules.md", "docs/invoices/libraries.md",
               "docs/invoices/recipe.md", "docs/invoices/claims.md", "docs/invoices/testing.md")
(PIP, NPM), (INSTALL_CLAIMS, CREATE_TS, CREATE_PY) = (
    block.splitlines() for words in ("../ticketd/clients/python", "inside.invoices.create()")
    for block in re.findall(r"```sh\n(.*?)```", PAGES, re.DOTALL) if words in block)
FILES = dict(re.findall(r"```\w+\n(?:#|//|--) (\S+)\n(.*?)```", PAGES, re.DOTALL))
GUARD = (ROOT / "clients/python/ticketd/guard.sql").read_text("utf-8")
# The recipes replace the invoice of an earlier run, roll back drafts 3 and 4, and post draft 3.
RESET = "TRUNCATE invoices; INSERT INTO invoices (id) VALUES (3), (4)"
MORE_FILES = {
    "recipes.py": f"""if True:
        import inside
        inside.database.cursor().execute("{RESET}")
        inside.database.commit()
        for draft, end in ((3, "rollback"), (4, "rollback"), (3, "commit")):
            inside.post(inside.database.cursor(), draft, "2020-01-02")
            getattr(inside.database, end)()""",
    "recipes.ts": """
        import { pool, post } from "./inside.js";
        await pool.query("RESET");
        const db = await pool.connect();
        for (const [draft, end] of [[3, "ROLLBACK"], [4, "ROLLBACK"], [3, "COMMIT"]] as const) {
          await db.query("BEGIN");
          await post(db, draft, "2020-01-02");
          await db.query(end);
        }
        process.exit();""".replace("RESET", RESET),
    "caller.ts": """
        import { bill, cancel, pool } from "./after.js";
        const { id } = await bill("2020-01-02");
        await bill("2020-01-02");
        await cancel(id);
        await pool.end();""",
    "test_plugin.py": """if True:
        import ticketd
        def test_the_node_is_empty():
            assert ticketd.Client().series("receipts", start=7).take("a").text == '7'""",
    "required.cts": """
        import { Client, errors, type Document, type Series } from "ticketd";
        import { takeMany, type Connection } from "ticketd/claims";
        import { throwaway } from "ticketd/testing";
        export async function typed(series: Series, db: Connection, signal: AbortSignal) {
          const all: Document[] = [await series.void("a", "why", { fingerprint: null, signal })];
          for await (const line of series.register({ after: 1n })) all.push(line);
          // @ts-expect-error
          await series.take("a", { date: new Date() });
          // @ts-expect-error
          all.push(await series.lookup("a"));
          await takeMany((text) => db.query(text), series, []);
          // @ts-expect-error
          await takeMany((text) => { db.query(text); }, series, []);
          return (await takeMany(db, series, [{ draft: 1 }]))[0].text;
        }
        export async function numbers(client: Client, signal: AbortSignal): Promise<bigint[]> {
          const ids = client.sequence("a", { highest: async () => "7", cache: 10, max: 2n ** 63n });
          for await (const it of client.watch("a", { signal })) if (it) return [it.number];
          // @ts-expect-error
          client.timestamps({ cache: 10 });
          const timestamps = client.timestamps({ highest: async () => 7 });
          return [await ids.next({ signal }), ...await ids.take(2),
                  await timestamps.next({ signal }), ...await timestamps.take(2)];
        }
        import("ticketd").then((it) => console.log(it.errors === errors, Client.name,
                                                   takeMany.name, throwaway.name));"""}


class Manual(ProcessTest):
    @classmethod
    def setUpClass(cls):
        if not all(map(importlib.util.find_spec, ("flit_core", "pip", "pytest"))):
            raise unittest.SkipTest(absent("flit", "python3-pip", "python3-pytest"))
        cls.postgres = cls.enterClassContext(Postgres())
        cls.home = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        cls.addClassCleanup(shutil.rmtree, cls.home)
        cls.shop = cls.home / "shop"
        cls.shop.mkdir()
        for name, text in {**FILES, **MORE_FILES}.items():
            (cls.shop / name).write_text(text, "utf-8")
        output_of(sys.executable, "-m", "venv", "--system-site-packages", "--without-pip",
                  cls.home / "venv")
        cls.variables = {"PATH": f"{cls.home}/venv/bin:{PROGRAMS}:{os.environ['PATH']}",
                         "HOME": cls.home, **cls.postgres.environment}
        (cls.home / "venv/bin/ticketd").symlink_to(Path(TICKETD).resolve())
        cls.install(PIP)

    @classmethod
    def install(cls, command):
        """Installs offline from a copy of the repository, which must not change, and is deleted."""
        clone = cls.home / "ticketd"
        shutil.copytree(ROOT / "clients", clone / "clients")

        def contents():
            return {path: path.is_file() and path.read_bytes() for path in clone.rglob("*")
                    if "__pycache__" not in path.parts}  # git ignores that
        before = contents()
        output_of("sh", "-c", command, cwd=cls.shop, PIP_NO_INDEX=1,
                  PIP_NO_BUILD_ISOLATION=0,  # despite the 0, this makes pip use the installed flit
                  npm_config_offline="true", npm_config_audit="false",
                  npm_config_update_notifier="false", **cls.variables)
        assert before == contents()
        shutil.rmtree(clone)

    def setUp(self):
        self.node = self.new_cluster(1)[1]
        self.database = self.id().rpartition(".")[2]
        self.postgres.sql("postgres", f"CREATE DATABASE {self.database}")

    def shell(self, command):
        return output_of("bash", "-o", "pipefail", "-c", command, cwd=self.shop, **self.variables,
                         TICKETD_NODES=self.node.url, PEER=self.node.peer, PGDATABASE=self.database,
                         TZ="Asia/Tokyo")

    def check_programs(self, command, suffix, create):
        for name in ("first", "refused", "batch", "report"):
            shown = re.search(r" (?:#|//) (.*\n)", FILES[name + suffix])[1]
            self.assertEqual(shown, self.shell(command.format(name)))
        self.postgres.sql(self.database, GUARD + FILES["invoices.sql"] +
                          "INSERT INTO invoices (number) VALUES ('INV-2020-00009')")
        self.shell(f"{INSTALL_CLAIMS} && {create} && ticketd-claims settle invoices")
        self.shell(command.format("recipes"))
        self.assertEqual(["3|INV-2020-00001", "4|"], self.postgres.sql(
            self.database, "SELECT id, number FROM invoices ORDER BY id"))
        self.assertRegex(self.shell("ticketd-claims settle invoices --wait 0"),
                         r"^void\tinvoices\tINV-2020-00002\t.*\nvoided: 1, doubtful: 0")

    def check_the_recipe_after_the_commit(self):
        self.node = self.new_cluster(1)[1]
        self.postgres.sql(self.database, "TRUNCATE invoices; SELECT ticketd.guard('invoices')")
        self.shell("node job.js && sh nightly.sh && node caller.js")
        self.postgres.sql(self.database, """INSERT INTO invoices (date, state)
            VALUES ('2020-01-03', 'pending'), (NULL, 'canceled'), (NULL, 'draft')""")
        self.assertIn("differences: 0", self.shell("node job.js && sh nightly.sh"))
        self.assertEqual(["void", "issued", "issued", "void", "draft"],
                         self.postgres.sql(self.database, "SELECT state FROM invoices ORDER BY id"))

    def test_the_python_code_runs(self):
        self.check_programs("python3 {}.py", ".py", CREATE_PY)
        self.shell("python3 -m unittest test_receipts")
        self.assertIn("2 passed", self.shell("python3 -m pytest test_plugin.py test_receipts.py"))

    def test_the_typescript_code_compiles_and_runs(self):
        require_node_modules("pg", "typescript", "@types/pg")
        (self.shop / "package.json").write_text(json.dumps({"type": "module"}), "utf-8")
        self.install(NPM)
        (self.home / "node_modules").symlink_to(NODE_MODULES)
        self.shell("../node_modules/.bin/tsc --strict --module nodenext --types node *.ts *.cts")
        self.check_programs("node {}.js", ".ts", CREATE_TS)
        self.shell("node receipts.test.mjs")
        self.assertEqual("true Client takeMany throwaway\n", self.shell("node required.cjs"))
        for name in ("claims.mjs", "table.mjs"):
            shutil.copy(Path(__file__).parent / "node_library" / name, self.shop)
            self.shell(f"node {name}")
        self.check_the_recipe_after_the_commit()
        for recipe in ("after.ts", "inside.ts"):
            self.assertLessEqual(len(list(filter(None, FILES[recipe].splitlines()))), 15)


if __name__ == "__main__":
    main()
