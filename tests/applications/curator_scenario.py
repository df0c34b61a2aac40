"""Runs the Curator recipes in tests/process/curator over TLS."""

# pylint: disable=import-error  # tests/process is in PYTHONPATH
import subprocess

from ensemble import running
from support.node import ROOT

JARS = ":".join(f"/usr/share/java/{name}.jar" for name in (
    "curator-client", "curator-framework", "curator-recipes", "guava", "netty-codec",
    "netty-resolver", "netty-transport-native-unix-common", "slf4j-api", "slf4j-nop", "zookeeper",
    "zookeeper-jute"))
# These options save processor time in a short run.
JVM_OPTIONS = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")


def check(ensemble):
    classes = ensemble.cluster.directory
    subprocess.run(["javac", *(f"-J{option}" for option in JVM_OPTIONS), "-nowarn", "-cp", JARS,
                    "-d", classes, ROOT / "tests/process/curator/Recipes.java"], check=True)
    with running("java", *JVM_OPTIONS, "-cp", f"{JARS}:{classes}",
                 "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
                 "-Dzookeeper.client.secure=true",
                 f"-Dzookeeper.ssl.trustStore.location={ensemble.certificate.file}",
                 "Recipes", ",".join(ensemble.addresses)) as recipes:
        # Run these two recipes before killing any node, because they fail on a lost reply even with
        # a real ZooKeeper. This also gives the JVM time to start.
        for recipe in "barriers", "transactions":
            recipes.send(recipe)
            yield recipes.expect(f"^{recipe}$")[0]
        for recipe in "locks", "latches", "counters", "caches", "members":
            recipes.send(recipe)
            ensemble.kill_leader()
            yield recipes.expect(f"^{recipe}$")[0]
