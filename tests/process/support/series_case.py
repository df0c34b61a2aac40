"""The base of tests that use one series."""

import shutil
from urllib.parse import quote, urlencode

from support import redis_client
from support.harness import ProcessTest, seeded_uuid
from support.http_client import Connection, curl
from support.node import ticketd
from support.pace import wait_until


class SeriesTest(ProcessTest):
    """Each test uses a series that is named after it."""

    def setUp(self):
        self.name = self.id().rpartition(".")[2]

    def ask(self, method, node, *words, **parameters):
        """Repeats the request as a client should, unless the series is paused. `words` are the
        rest of the path, and then options of curl."""
        path, *options = words or ("",)

        def attempt():
            response = curl("-X", method, *options,
                            f"{node.url}series/{self.name}{path}?{urlencode(parameters)}")
            return (response.status not in (503, 504) or "paused" in response.text) and response
        return wait_until(attempt, f"an answer to {method} {path}")

    def take(self, node, reference, *options, **parameters):
        return self.ask("PUT", node, f"/refs/{quote(reference, '')}", *options, **parameters)

    def take_all(self, node, references):
        """Takes numbers in pipelines, in the order of the references."""
        with Connection(node.http_endpoint) as connection:
            lines = [f"PUT /series/{self.name}/refs/{each}" for each in references]
            self.assertLessEqual(connection.statuses(lines), {200})

    def redis_takes(self, count):
        return b"".join(
            redis_client.request("SERIES.TAKE", self.name, seeded_uuid()) for _ in range(count))

    def series(self, node, action, *arguments):
        return node.ticketd("series", action, self.name, *arguments)

    def write(self, node, text):
        file = node.directory.parent / f"{self.name}.csv"
        file.write_text(text, "utf-8")
        return file

    def restore(self, cluster, backup):
        """Destroys node 1, and returns a node that is restored from the backup."""
        cluster[1].stop()
        shutil.rmtree(cluster[1].directory)
        node = cluster.add(2)
        self.assert_exit(0, ticketd(*node.command_line("restore", backup, "--id", 2, "--forward", 9,
                                                       "--yes")))
        node.rejoin()
        wait_until(lambda: node.ticketd("next").code == 0, "the restored node to serve")
        return node

    def assert_answer(self, status, pattern, response):
        self.assertEqual(status, response.status, response)
        self.assertRegex(response.text, pattern)
