#!/usr/bin/python3
"""Runs the manual's code for Go and Java, and the commands of their examples.
library_packages_test.py runs the commands that install the libraries."""

import re
import shutil
import subprocess
import unittest
from pathlib import Path

from support.compiled import QUICK_JVM, go_program, java_program
from support.harness import ProcessTest, absent, main
from support.http_client import curl
from support.libraries import environment, output_of
from support.markdown import joined, names, rows
from support.node import ROOT
from support.packages import require

PAGES = joined("docs/reference/libraries.md", "docs/ids/README.md", "docs/invoices/libraries.md",
               "docs/locks/rules.md")
# What the programs print when the page calls a function of the reader.
PRINTED = {"insertOrder": r"1\n", "storeNumber": r"INV-2026-00001\n", "runJob": r"\d{16}\n"}
GO = """package main
import ("context"; "errors"; "fmt"; "os"; "os/signal"; "syscall"; "time"; "ticketd")
var _, _ = errors.Is, signal.Notify
var ctx, stop = context.WithCancel(context.Background())
const largestID, newestNumber, reference, address = 0, "", "a", "east"
func insertOrder(id int64) { fmt.Println(id) }
func storeNumber(number string) { fmt.Println(number) }
func runJob(job context.Context, number int64) {
    fmt.Println(number)
    if os.Getenv("SIGTERM") == "" { stop(); return }
    syscall.Kill(os.Getpid(), syscall.SIGTERM)
    <-job.Done()
}
func run() error { %s; return nil }
func main() { if err := run(); err != nil { fmt.Println(err); os.Exit(1) } }
"""
JAVA = """import java.time.*; import java.util.*; import javax.net.ssl.*; import ticketd.*;
class Page {
  static Cluster client;
  static long largestId = 0;
  static String newestNumber = "", reference = "a", address = "east";
  static void insertOrder(long id) { System.out.println(id); }
  static void storeNumber(String number) { System.out.println(number); }
  static void runJob(long number) throws Exception {
    if (System.getenv("SIGTERM").isEmpty()) throw new ArithmeticException("" + number);
    System.out.println(number);
    new ProcessBuilder("sh", "-c", "kill $PPID").start();
    try {
      while (true) Lock.holder(client, "none");
    } catch (Cluster.Closed e) {
      Thread.sleep(200); // The JVM must wait for the end of the job.
    }
  }
  public static void main(String[] arguments) throws Exception {
    try { %s } catch (ArithmeticException e) { System.out.println(e.getMessage()); }
  }
}
"""
JPA_JARS = [Path(f"/usr/share/java/{name}.jar")
            for name in ("eclipselink", "eclipselink-jpa-2.1-spec", "h2")]
PERSISTENCE = """<persistence xmlns="http://xmlns.jcp.org/xml/ns/persistence" version="2.1">
  <persistence-unit name="shop"><class>Purchase</class><properties>
    <property name="javax.persistence.jdbc.url" value="jdbc:h2:mem:shop"/>
    <property name="javax.persistence.schema-generation.database.action" value="create"/>
    <property name="eclipselink.logging.level" value="OFF"/>
  </properties></persistence-unit>
</persistence>"""
SHOP = """import javax.persistence.*; import ticketd.*;
class Shop {
  public static void main(String[] arguments) {
    var database = Persistence.createEntityManagerFactory("shop").createEntityManager();
    Purchase.ids = new Sequence(new Cluster(), "purchases", Long.parseLong(arguments[0]));
    database.getTransaction().begin();
    try {
      for (String customer : new String[] {"Ada", "Charles"}) {
        var purchase = new Purchase();
        purchase.customer = customer;
        database.persist(purchase);
      }
    } catch (PersistenceException e) {
      System.out.println(((TicketdException) e.getCause()).name());
      return;
    }
    database.getTransaction().commit();
    var query = database.createNativeQuery("SELECT id || customer FROM purchase ORDER BY id");
    System.out.println(query.getResultList());
  }
}
"""


def blocks(language):
    return re.findall(f"```{language}\n(.*?)```", PAGES, re.DOTALL)


class Manual(ProcessTest):
    def setUp(self):
        cluster = self.new_cluster(1)
        self.node, self.directory = cluster[1], cluster.directory

    def write(self, name, text):
        file = self.directory / name
        file.parent.mkdir(exist_ok=True)
        file.write_text(text, "utf-8")
        return file

    def statements(self, language):
        """Joins the blocks that are no files. The job comes last, because it ends the program."""
        parts = [block for block in blocks(language) if not block.startswith("// ")]
        code = "".join(sorted(parts, key=lambda block: "runJob" in block))
        return code.replace("http://127.0.0.1:8000", f"http://{self.node.http}")

    def check(self, command, exit_code=0):
        """The job ends with SIGTERM, unless the page is that of a release without this."""
        has_signal = "SIGTERM" in self.statements("go")
        done = subprocess.run(command, capture_output=True, text=True, timeout=200, check=False,
                              env=environment(TICKETD_NODES=self.node.url,
                                              SIGTERM="yes" * has_signal))
        self.assertEqual((exit_code * has_signal, ""), (done.returncode, done.stderr))
        self.assertRegex(done.stdout,
                         f"^{''.join(line for call, line in PRINTED.items() if call in PAGES)}$")
        self.assertEqual(404, curl(self.node.url + "lock/scheduler").status)

    def test_the_go_code_runs_and_releases_its_lock(self):
        self.check(go_program(self.write("page.go", GO % self.statements("go"))))

    def test_the_java_code_runs_and_releases_its_lock(self):
        code = self.statements("java").replace("= new Cluster()", "= client = new Cluster()")
        self.check(java_program("Page", self.write("Page.java", JAVA % code)), 143)

    def test_both_languages_show_an_id_an_invoice_and_a_lock_that_ends_at_sigterm(self):
        for language in ("go", "java"):
            self.assertEqual([], [it for it in (*PRINTED, "SIGTERM")
                                  if it not in self.statements(language)])

    def test_the_entity_is_stored_with_its_id_or_fails_with_the_refusal(self):
        require("javac", "default-jdk-headless")
        if not all(jar.exists() for jar in JPA_JARS):
            raise unittest.SkipTest(absent("libeclipselink-java", "libh2-java"))
        (entity,) = (block for block in blocks("java") if block.startswith("// "))
        self.write("META-INF/persistence.xml", PERSISTENCE)
        path = ":".join(map(str, (self.directory, ROOT / "clients/java/src/main/java", *JPA_JARS)))
        # Debian's provider has the older name of the package.
        output_of("javac", *(f"-J{option}" for option in QUICK_JVM), "-cp", path, "-d",
                  self.directory, self.write("Shop.java", SHOP),
                  self.write("Purchase.java", entity.replace("jakarta.", "javax.")))
        for highest, printed in (("0", "[1Ada, 2Charles]\n"), ("50", "sequence-behind\n")):
            self.assertEqual(printed, output_of("java", "-XX:TieredStopAtLevel=1", "-cp", path,
                                                "Shop", highest, TICKETD_NODES=self.node.url))

    def test_the_examples_run_in_a_clone(self):
        require("go", "golang-go")
        require("javac", "default-jdk-headless")
        clone = self.directory / "clone"
        for folder in ("clients", "examples"):
            shutil.copytree(ROOT / folder, clone / folder)
        shutil.copy(ROOT / "go.work", clone)
        for command in (("create", "receipts", "--format", "R-{year}-{number:4}"),
                        ("take", "receipts", "first", "--date", "2026-03-31")):
            self.assert_exit(0, self.node.ticketd("series", *command))
        commands = {re.search(r"\w+", language)[0]: names(command)[0]
                    for language, command in rows("examples/README.md", "## Take a number")}
        for language, number in (("Go", "R-2026-0002\n"), ("Java", "R-2026-0003\n")):
            command = f"{commands[language]} receipts {language} 2026-03-31 R-2026-0001"
            self.assertEqual(number, output_of("sh", "-c", command, cwd=clone, HOME=self.directory,
                                               GOPROXY="off", TICKETD_NODES=self.node.url,
                                               JAVA_TOOL_OPTIONS=" ".join(QUICK_JVM)))


if __name__ == "__main__":
    main()
