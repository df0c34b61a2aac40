#!/usr/bin/python3
"""Requests that reach the leader of a new cluster before it has committed anything."""

from concurrent.futures import ThreadPoolExecutor

from support.harness import ProcessTest, main
from support.http_client import curl
from support.shim import Shim

REQUESTS = [("PUT", "series/dated?format={year}-{number}"), ("PUT", "series/plain"),
            ("POST", "lock/job?owner=ann")]


class NewCluster(ProcessTest):
    def test_no_service_asks_for_a_newer_log_format(self):
        node = self.new_cluster().add(1)
        Shim(node).control.sync_delay_us = 100_000
        node.start()
        with ThreadPoolExecutor() as pool:
            responses = pool.map(lambda each: curl("-X", each[0], node.url + each[1]), REQUESTS)
        for response in responses:
            self.assertEqual(200, response.status, response)


if __name__ == "__main__":
    main()
