#!/usr/bin/python3
"""Passes by name the arguments of the libraries that other tests pass by position, or through the
environment. Programs depend on these names too."""

import inspect

from support.certificates import Authority
from support.harness import TICKETD, ProcessTest, main
from support.libraries import output_of, python_library
from support.node import ROOT
from support.packages import require
from support.tiers import tier

ticketd = python_library()


class Arguments(ProcessTest):
    def node_with_tls(self):
        """Returns the URL of a new node, and the file of its authority."""
        cluster = self.new_cluster()
        authority = Authority(cluster.directory, "authority")
        certificate, key = authority.issue("node")
        node = cluster.add(1, "--tls-cert", certificate, "--tls-key", key).start()
        return f"https://{node.http}", str(authority.file)

    def test_python_takes_each_argument_by_name(self):
        url, authority = self.node_with_tls()
        with ticketd.Client(nodes=url, ca_file=authority) as client:
            series = client.series(name="s", format="{period}-{number}")
            self.assertEqual("p-1", series.take(reference="a", period="p").text)
            take = ticketd.Take(reference="b", date="2024-01-02", fingerprint="f", period="p")
            self.assertEqual(["p-2"], series.take_many(takes=[take], highest="p-1"))
            void = series.void(reference="b", reason="late", fingerprint="f")
            self.assertEqual(("p-2", "late"), (void.text, void.reason))
            self.assertEqual("p-2", series.lookup(reference="b").text)
            self.assertEqual("b", series.lookup_number(text="p-2").reference)
            self.assertEqual(["p-2"], [line.text for line in series.register(period="p", after=1)])
        with python_library("testing").throwaway(program=str(TICKETD)) as url:
            self.assertEqual("7", ticketd.Client(url).series("s", start=7).take("a").text)

    def test_claims_accept_each_argument_by_name(self):
        claims = python_library("claims")
        for call, names in ((claims.take, "cursor series draft date period highest"),
                            (claims.take_many, "cursor series drafts highest"),
                            (claims.Draft, "draft date period")):
            inspect.signature(call).bind(**dict.fromkeys(names.split()))

    @tier("gate")
    def test_node_js_trusts_the_authority_in_its_options(self):
        require("node", "nodejs")
        program = """
            import { Client } from "ticketd";
            const client = new Client({ nodes: process.argv[1], caFile: process.argv[2] });
            console.log((await client.series("s", { start: 7 }).take("a")).text);"""
        self.assertEqual("7\n", output_of("node", "--input-type=module", "-e", program,
                                          *self.node_with_tls(), cwd=ROOT / "clients/node"))


if __name__ == "__main__":
    main()
