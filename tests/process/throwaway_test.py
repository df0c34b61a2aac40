#!/usr/bin/python3
"""The throwaway nodes of Go and Java, as docs/invoices/testing.md starts them. libraries_test.py
has those of Python and Node.js."""

import re
import subprocess
from pathlib import Path

from support import isolation
from support.compiled import go_program, java_program
from support.harness import ProcessTest, main
from support.libraries import environment
from support.node import ROOT
from support.scripted_server import ScriptedServer, response

PAGE = (ROOT / "docs/invoices/testing.md").read_text("utf-8")
# Both programs run the page's test twice. Each run takes an id with a cluster that is older than
# the node, and with a new one. Then it prints them, and waits for a line of input.
GO = """package main
import ("context"; "fmt"; "testing"; "ticketd"; "ticketd/ticketdtest")
var older = ticketd.NewCluster(nil, "", nil)
func checkReceipts(t *testing.T) {
    first, _ := older.Sequence("a", 0).Next(context.Background())
    second, _ := ticketd.NewCluster(nil, "", nil).Sequence("a", 0).Next(context.Background())
    fmt.Println(first, second)
    fmt.Scanln()
}
%s
func main() {
    test := testing.InternalTest{Name: "TestReceipts", F: TestReceipts}
    testing.Main(nil, []testing.InternalTest{test, test}, nil, nil)
}
"""
JAVA = """import ticketd.*;
class Receipts {
  static final Cluster older = new Cluster();
  static void checkReceipts(Cluster own) throws Exception {
    long first = new Sequence(older, "a", 0).next();
    long second = new Sequence(new Cluster(), "a", 0).next();
    if (new Sequence(own, "a", 0).next() != second + 1) throw new AssertionError();
    System.out.println(first + " " + second);
    System.in.read();
  }
  public static void main(String[] arguments) throws Exception {
    for (int run = 0; run < 2; run++) { %s }
  }
}
"""


def example(language: str) -> str:
    [code] = re.findall(f"(?s)```{language}\n(.*?)```", PAGE)
    return code


class Throwaway(ProcessTest):
    def write(self, name: str, text: str) -> Path:
        file = self.new_cluster().directory / name
        file.write_text(text, "utf-8")
        return file

    def start(self, command: list[str], **variables: object) -> subprocess.Popen[str]:
        tests = self.enterContext(subprocess.Popen(  # pylint: disable=consider-using-with
            command, env=environment(**variables), text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        isolation.started.add(tests.pid)
        self.addCleanup(tests.kill)
        return tests

    def check(self, command: list[str]) -> None:
        temporary, production = self.new_cluster().directory, ScriptedServer(self, [response(403)])
        tests = self.start(command, TICKETD_NODES=production.url, TMPDIR=temporary,
                           TICKETD_CONFIG="/missing")
        self.assertEqual("1 2\n", tests.stdout.readline())
        [first] = temporary.iterdir()
        print(file=tests.stdin, flush=True)
        self.assertEqual("1 2\n", tests.stdout.readline())
        [second] = temporary.iterdir()
        self.assertNotEqual(first, second)
        tests.kill()
        tests.wait()
        while orphans := isolation.daemons():
            isolation.wait_daemon(orphans[0], 60)
        self.assertEqual(([], 0), ([*temporary.iterdir()], production.connections))
        failing = self.start(command, TICKETD_NODES=production.url, TICKETD="/missing")
        self.assertRegex(failing.communicate("")[0], "(?s)did not start.*/missing")
        self.assertEqual((1, 0), (failing.returncode, production.connections))

    def test_go_gives_each_test_an_empty_node_and_leaves_nothing(self) -> None:
        self.check(go_program(self.write("receipts.go", GO % example("go"))))

    def test_java_gives_each_test_an_empty_node_and_leaves_nothing(self) -> None:
        self.check(java_program("Receipts", self.write("Receipts.java", JAVA % example("java"))))


if __name__ == "__main__":
    main()
