#!/usr/bin/python3
"""Installs the libraries outside the checkout, with the commands of docs/reference/libraries.md.
The new programs in Go and Java then work through a failover."""

import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from support import isolation
from support.harness import ProcessTest, main
from support.http_client import curl
from support.libraries import NODE_MODULES, environment, output_of, require_node_modules
from support.node import ROOT
from support.offline import offline, require_package_managers
from support.packages import newest, require
from support.tiers import tier

PAGE = (ROOT / "docs/reference/libraries.md").read_text("utf-8")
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

INSTALL = PAGE.partition("\n### Install for Go and Java\n")[2]
GO_DOWNLOAD, GO_GIT, MAVEN_DOWNLOAD, MAVEN_GIT, DEPENDENCY, GRADLE = re.findall(
    r"(?s)```(?:sh|xml|kotlin)\n(.*?)```", INSTALL.partition("\n##")[0])
# For each line of their input, both programs print an id, their lock's number, and if they hold it.
GO_FILES = {"go.mod": "module example.com/shop\n\ngo 1.19\n", "main.go": """
    package main

    import ("bufio"; "context"; "fmt"; "os"; "time"; "example.com/shop/ticketd")

    func must[T any](value T, err error) T {
        if err != nil { panic(err) }
        return value
    }

    func main() {
        ctx, cluster := context.Background(), must(ticketd.New(ticketd.Config{}))
        orders := cluster.Sequence("orders", 0)
        lock := must(cluster.Lock(ctx, "report", time.Minute))
        defer lock.Release()
        for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
            fmt.Println(must(orders.Next(ctx)), lock.Number, lock.Held())
        }
    }"""}
MAVEN_FILES = {"pom.xml": f"""<project>
    <modelVersion>4.0.0</modelVersion>
    <groupId>shop</groupId><artifactId>shop</artifactId><version>1</version>
    <properties>
      <maven.compiler.source>17</maven.compiler.source>
      <maven.compiler.target>17</maven.compiler.target>
    </properties>
    <dependencies>{DEPENDENCY}</dependencies>
    </project>""", "src/main/java/Shop.java": """
    import java.time.Duration;
    import java.util.Scanner;
    import ticketd.*;

    public class Shop {
      public static void main(String[] args) throws Exception {
        var cluster = new Cluster();
        var orders = new Sequence(cluster, "orders", 0);
        try (var lock = Lock.acquire(cluster, "report", Duration.ofMinutes(1))) {
          for (var lines = new Scanner(System.in); lines.hasNextLine(); lines.nextLine()) {
            System.out.println(orders.next() + " " + lock.number() + " " + lock.isHeld());
          }
        }
      }
    }"""}


class Shop(ProcessTest):
    """Has a new user with an empty folder `shop`, and a repository with the libraries."""

    size = 1

    def setUp(self):
        require_package_managers()
        self.cluster = self.new_cluster(self.size)
        self.repository, self.shop = (self.cluster.directory / it for it in ("repository", "shop"))
        self.variables = {
            **offline(self.cluster.directory), "URL": self.repository.as_uri(),
            "TICKETD_NODES": ",".join(node.url for node in self.cluster.nodes.values())}
        self.shop.mkdir()
        shutil.copytree(ROOT / "clients", self.repository / "clients")
        for name in ("package.json", "go.work", ".gitignore", "CMakeLists.txt", "LICENSE"):
            shutil.copy(ROOT / name, self.repository)
        self.shell("cd ../repository; git init -b main; git add .; "
                   "git -c user.name=test -c user.email=test@example.com commit -m Begin")

    def shell(self, script):
        return output_of("sh", "-ec", script, cwd=self.shop, **self.variables)


class GoAndJava(Shop):
    size = 3

    @classmethod
    def setUpClass(cls):
        require("go", "golang-go")
        require_package_managers()
        # pylint: disable-next=consider-using-with
        home = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="ticketd-test-")))
        cls.downloads = home / "dist"
        output_of(ROOT / "scripts/release", "libraries", TICKETD_DIST=cls.downloads,
                  **offline(home))

    def build(self, files, script):
        for name, text in files.items():
            (self.shop / name).parent.mkdir(parents=True, exist_ok=True)
            (self.shop / name).write_text(text, "utf-8")
        self.shell(script)
        shutil.rmtree(self.repository)

    def check_go(self, install):
        self.build(GO_FILES, f"{install} go mod tidy; go mod verify; go build")
        self.check_failover("./shop")

    def check_java(self, install):
        self.build(MAVEN_FILES, f"{install} mvn --quiet compile")
        jar = min(self.cluster.directory.glob(".m2/repository/ticketd/ticketd/*/*[0-9].jar"))
        self.check_failover("java", "-cp", f"target/classes:{jar}", "Shop")

    def check_failover(self, *command):
        program = self.enterContext(subprocess.Popen(  # pylint: disable=consider-using-with
            ["setpriv", "--pdeathsig", "KILL", *command], cwd=self.shop, text=True,
            env=environment(**self.variables), stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        isolation.started.add(program.pid)
        self.addCleanup(program.kill)

        def take():
            print(file=program.stdin, flush=True)
            order, *lock = program.stdout.readline().split()
            return int(order), lock

        self.cluster.lead(self.cluster[1])  # the node that the program asks first
        first, lock = take()
        self.assertEqual((1, "true"), (first, lock[1]))
        self.cluster[1].kill()
        second, same_lock = take()
        self.assertGreater(second, first)
        self.assertEqual(lock, same_lock)
        url = self.cluster.leader().url + "lock/report"
        self.assertIn(lock[0], curl(url).text)
        program.stdin.close()
        self.assertEqual(0, program.wait(60))
        self.assertEqual(404, curl(url).status)

    def test_go_works_from_the_download(self):
        shutil.copytree(self.downloads, self.shop, dirs_exist_ok=True)
        self.check_go(GO_DOWNLOAD)

    def test_go_works_from_a_git_url(self):
        self.check_go(GO_GIT)

    def test_go_can_import_the_short_path_from_a_folder_or_from_a_git_url(self):
        # Go accepts no file URL. Git replaces the host, and may use no other protocol than `file`.
        for scheme in ("https", "git"):
            self.shell(f'git config --global --add "url.$URL.insteadOf" '
                       f"{scheme}://git.example/ticketd")
        files = {name: text.replace("example.com/shop/", "") for name, text in GO_FILES.items()}
        self.build(files, """
            for source in ../repository/clients/go git.example/ticketd.git/clients/go@main; do
              go mod edit -replace ticketd=$source; GOPRIVATE=git.example go mod tidy; go build
            done""")
        self.check_failover("./shop")

    def test_java_works_from_the_download(self):
        shutil.copytree(self.downloads, self.shop, dirs_exist_ok=True)
        self.check_java(MAVEN_DOWNLOAD)

    def test_java_works_from_a_git_url(self):
        self.check_java(MAVEN_GIT)

    @tier("long")
    def test_java_works_with_gradle_in_both_of_its_languages(self):
        shutil.copytree(self.downloads, self.shop, dirs_exist_ok=True)
        gradle = f"'{newest('gradle')}' --offline --no-daemon --quiet -g ../gradle clean classes"
        self.build({**MAVEN_FILES, "build.gradle": f'plugins {{ id("java") }}\n{GRADLE}'}, gradle)
        self.shell(f"mv build.gradle build.gradle.kts; {gradle}")
        jar = min(self.shop.glob("*[0-9].jar"))
        self.check_failover("java", "-cp", f"build/classes/java/main:{jar}", "Shop")


class PythonAndNode(Shop):
    def test_pip_installs_from_a_git_url(self):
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


if __name__ == "__main__":
    main()
