"""The base of the tests of claims: each gets a node, and a database with the schema ticketd."""

import unittest

from support import claiming
from support.claiming import SERIES, Job, claims, ticketd
from support.harness import ProcessTest
from support.postgres import Postgres


class Claims(ProcessTest):
    server: Postgres

    @classmethod
    def setUpClass(cls):
        if not hasattr(Claims, "server"):
            Claims.server = unittest.enterModuleContext(Postgres())

    def setUp(self):
        self.cluster = self.new_cluster(1)
        self.client = self.enterContext(ticketd.Client(self.cluster[1].url))
        self.series = self.client.series(SERIES, format="{number}")
        self.server.sql("postgres", "CREATE DATABASE shop")
        self.addCleanup(self.server.sql, "postgres", "DROP DATABASE shop WITH (FORCE)")
        self.sql(claims.schema())
        self.environment = claiming.environment_for(self.cluster, self.server.url("shop"))

    def sql(self, statements):
        return self.server.sql("shop", statements)

    def begin(self, database="shop", driver="psycopg2"):
        return self.enterContext(claiming.connect(self.server.url(database), driver)).cursor()

    def take(self, cursor, **arguments):
        return claims.take(cursor, self.series, **arguments).number

    def post(self, outcome, database="shop", **arguments):
        with claiming.connect(self.server.url(database)) as connection:
            number = self.take(connection.cursor(), **arguments)
            connection.cursor().execute(outcome)
        return number

    def command(self, code, *arguments, error=None):
        return self.assert_exit(code, claiming.command(self.environment, *arguments), error)

    def assert_settles(self, voided=(), doubtful=(), waiting=0, sign="None", **options):
        with claiming.connect(self.server.url("shop")) as connection:
            report = Job(connection, self.client).settle([SERIES], **{"wait_seconds": 0, **options})
        self.assertEqual((list(voided), list(doubtful), waiting, []),
                         ([each.number for _, each in report.voided],
                          [each.number for _, each in report.doubtful],
                          report.waiting, report.refusals))
        self.assertRegex(str(report.sign_of_restore), sign)
