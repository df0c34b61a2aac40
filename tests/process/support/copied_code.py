"""Builds programs from copies of examples/go and examples/java, as docs/go-and-java.md says.

A driver reads TICKETD_NODES and TOKEN from its environment. Given a seed, it is a worker like
drivers/trial_worker.py, with the commands `keep` and `share`. Otherwise it answers each of these
lines, whose words are separated by tabs, with a result, "ok", "refused ..." or "failed ...":

    sequence NAME HIGHEST    next
    lock NAME TTL_S WAIT_S   held    release
    lost                     waits for the signal of the loss
    spin                     says "spinning", and later the last time at which the lock was held
"""

import collections
import re
import shutil
import tempfile
import unittest
from pathlib import Path

from support.libraries import output_of
from support.node import ROOT
from support.packages import require

DRIVERS = ROOT / "tests/process/drivers"
# `page` runs the page's code, and prints the id and the fencing number.
Commands = collections.namedtuple("Commands", "driver page")
GO_PAGE = """package main
import ("context"; "fmt"; "os"; "time"; "shop/ticketd")
var ctx, stop = context.WithCancel(context.Background())
func insertOrder(id int64) { fmt.Println(id) }
func runJob(_ context.Context, number int64) { fmt.Println(number); stop() }
func run(largestID int64) error { %s; return nil }
func main() { if err := run(0); err != nil { panic(err) } }
"""
JAVA_PAGE = """import java.time.*; import java.util.*; import javax.net.ssl.*; import ticketd.*;
class Page {
  static long largestId = 0;
  static void insertOrder(long id) { System.out.println(id); }
  static void runJob(long number) { throw new IllegalStateException("" + number); }
  public static void main(String[] arguments) throws Exception {
    try { %s } catch (IllegalStateException e) { System.out.println(e.getMessage()); }
  }
}
"""


def _project(language):
    directory = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
    unittest.addModuleCleanup(shutil.rmtree, directory)
    shutil.copytree(ROOT / "examples" / language, directory / "ticketd")
    return directory


def _code_of_page(language, getenv):
    page = (ROOT / "docs/go-and-java.md").read_text("utf-8")
    code = "".join(re.findall(f"```{language}\n(.*?)```", page, re.DOTALL))
    code, count = re.subn(r'"http://.*?"', f'{getenv}("TICKETD_NODES")', code)
    assert count == 1, code
    return code


def build_go():
    require("go", "golang-go")
    built = _project("go")
    assert not output_of("gofmt", "-l", built), "run gofmt on examples/go"
    # The client for series must fit into the same package.
    series = (ROOT / "examples/take.go").read_text("utf-8").partition("func main(")[0]
    for name, text in {"go.mod": "module shop\ngo 1.19\n",
                       "ticketd/take.go": series.replace("package main", "package ticketd"),
                       "driver/main.go": (DRIVERS / "ids_and_locks.go").read_text("utf-8"),
                       "page/main.go": GO_PAGE % _code_of_page("go", "os.Getenv")}.items():
        (built / name).parent.mkdir(exist_ok=True)
        (built / name).write_text(text, "utf-8")
    output_of("go", "build", "-buildvcs=false", "-ldflags=-w", "-o", "bin/", "./driver", "./page",
              cwd=built, GOCACHE=built / "cache", GOPATH=built / "go")
    return Commands([built / "bin/driver"], [built / "bin/page"])


def build_java():
    require("javac", "default-jdk-headless")
    built = _project("java")
    (built / "Page.java").write_text(JAVA_PAGE % _code_of_page("java", "System.getenv"), "utf-8")
    output_of("javac", "-J-XX:TieredStopAtLevel=1", "-Xlint", "-Werror", "-d", built,
              *built.rglob("*.java"), DRIVERS / "IdsAndLocks.java")
    # With fewer than three processors, the JDK bypasses its common pool of threads.
    java = ["java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-XX:ActiveProcessorCount=4",
            "-cp", built]
    return Commands([*java, "IdsAndLocks"], [*java, "Page"])
