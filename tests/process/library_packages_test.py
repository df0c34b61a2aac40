#!/usr/bin/python3
"""Installs both libraries from a git URL, as docs/clients.md says, and makes an ESM bundle."""

import importlib.util
import json
import re
import shutil
import sys

from support.harness import ProcessTest, absent, main
from support.libraries import NODE_MODULES, output_of, require_node_modules
from support.node import ROOT

PAGE = (ROOT / "docs/clients.md").read_text("utf-8")
PIP, NPM = re.findall(r"^    (.* install \"git\+.*)", PAGE, re.MULTILINE)
APPLICATION = """
    import { Client, errors } from "ticketd";
    import * as claims from "ticketd/claims";
    const client = new Client();
    await (await client.lock("report")).release();
    const refusal = await claims.take(async () => [{ result: null }], client.series("s"))
      .catch((error) => error);
    console.log(await client.sequence("ids").next(), refusal instanceof errors.TicketdError,
                await client.series("s").take("a").catch((error) => error.name));"""


class Packages(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(1)
        self.repository, self.shop = (self.cluster.directory / it for it in ("repository", "shop"))
        self.shop.mkdir()
        shutil.copytree(ROOT / "clients", self.repository / "clients")
        for name in ("package.json", ".gitignore", "CMakeLists.txt"):
            shutil.copy(ROOT / name, self.repository)
        self.shell("cd ../repository; git init; git add .; "
                   "git -c user.name=test -c user.email=test@example.com commit -m Begin")

    def shell(self, script):
        return output_of("sh", "-ec", script, cwd=self.shop, HOME=self.cluster.directory,
                         URL=self.repository.as_uri(), TICKETD_NODES=self.cluster[1].url,
                         PIP_NO_INDEX=1, PIP_NO_BUILD_ISOLATION=0, npm_config_offline="true",
                         npm_config_audit="false", npm_config_update_notifier="false")

    def test_pip_installs_from_a_git_url(self):
        if not all(map(importlib.util.find_spec, ("flit_core", "pip"))):
            self.skipTest(absent("flit", "python3-pip"))
        self.shell(f"{sys.executable} -m venv --system-site-packages --without-pip .;"
                   f". bin/activate; {PIP}")
        shutil.rmtree(self.repository)
        self.assertIn("ticketd.claims", self.shell("bin/ticketd-claims sql"))
        self.assertEqual("1\n", self.shell(
            "bin/python -c 'import ticketd; print(ticketd.Client().sequence(\"ids\").next())'"))

    def check_application(self, install):
        require_node_modules("esbuild")
        (self.shop / "application.mjs").write_text(APPLICATION, "utf-8")
        self.shell(f"echo {{}} > package.json; {install}")
        shutil.rmtree(self.repository)
        self.assertEqual([], [*self.shop.rglob("*.py"), *self.shop.rglob("CMakeLists.txt")])
        self.assertEqual("1n true NoSeries\n2n true NoSeries\n", self.shell(f"""
            node -e 'require("ticketd/testing").throwaway().then((it) => it.stop())'
            node application.mjs
            '{NODE_MODULES}/.bin/esbuild' --bundle --format=esm --platform=node application.mjs \\
                --outfile=bundle.mjs
            rm -r node_modules
            node bundle.mjs"""))

    def test_the_package_from_a_git_url_can_be_required_imported_and_bundled(self):
        self.check_application(f"{NPM}; node -p 'require.resolve(\"ticketd/guard.sql\")'")

    def test_the_package_from_a_clone_can_be_required_imported_and_bundled(self):
        self.check_application('npm install "./$(npm pack --silent ../repository/clients/node)"')

    def test_what_is_listed_twice_agrees(self):
        library = ROOT / "clients/node"
        outer, inner = (json.loads((it / "package.json").read_text("utf-8").replace(
            "clients/node/", "")) for it in (ROOT, library))
        self.assertLessEqual(inner["exports"].items(), outer["exports"].items())
        for key in inner.keys() - {"exports", "files", "type"}:
            self.assertEqual(inner[key], outer[key])
        self.assertEqual(*(re.findall(r'(\w+)(?:: require\(| } from )"(node:.*)"',
                                      (library / name).read_text("utf-8"))
                           for name in ("builtins.js", "builtins.mjs")))


if __name__ == "__main__":
    main()
