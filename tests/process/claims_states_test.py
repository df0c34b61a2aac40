#!/usr/bin/python3
"""Claims in each state, with each operation, and with failures at each step. Everything happens
twice, and in two series whose numbers have the same texts.

To add a state, add a row to STATES and to TRANSITIONS."""

import contextlib
import itertools
import logging
from typing import NamedTuple
from unittest import mock

from support import claiming
from support.claiming import DATE, Job, claims, ticketd
from support.harness import Cluster, ProcessTest, close_cleanly, main
from support.postgres import Postgres


class State(NamedTuple):
    """What the database and the register show of a number, and the steps that lead there."""
    steps: str
    claim: str | None = None
    is_unsettled: bool = False
    in_register: str = "issued"

    def shown(self):
        return self.claim, self.is_unsettled, self.in_register


STATES = {"open": State(""),
          "slow": State("wait", is_unsettled=True),
          "used": State("commit", claim="used"),
          "late": State("wait commit", claim="used", is_unsettled=True),
          "unread": State("rollback"),
          "waiting": State("rollback wait", is_unsettled=True),
          "doubtful": State("rollback restart wait", claim="doubtful", is_unsettled=True),
          "unsent": State("rollback fail", claim="void", is_unsettled=True),
          "void": State("rollback settle", claim="void", in_register="void")}
# `wait` is a run of the job that still waits for another attempt. A dash is a refusal.
TRANSITIONS = """
              wait      settle    keep  void  restart+settle
    open      slow      slow      -     -     slow
    slow      slow      slow      -     -     slow
    used      used      used      -     -     used
    late      used      used      -     -     used
    unread    waiting   void      -     -     doubtful
    waiting   waiting   void      -     -     doubtful
    doubtful  doubtful  doubtful  used  void  doubtful
    unsent    void      void      used  void  void
    void      void      void      -     -     void"""
# A place is one of the two series, and a period.
PLACES = list(itertools.product((0, 1), "xy"))
# How the transaction of a take ends.
USED, UNCLAIMED = "commit", "rollback"
DOWN = ticketd.Unavailable("down")


class TwinSeries(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.url = cls.enterClassContext(Postgres()).url("postgres")
        cls.addClassCleanup(close_cleanly, cluster := Cluster())
        cls.client = cls.enterClassContext(ticketd.Client(cluster.begin(1)[1].url, timeout=60))
        cls.names = (f"s{index:03}" for index in itertools.count())
        logging.getLogger("ticketd").addHandler(logging.NullHandler())

    def setUp(self):
        self.cursor, self.observer = self.connect().cursor(), self.connect().cursor()
        self.observer.connection.autocommit = True
        self.job = Job(self.connect(), self.client)
        self.sql(claims.schema())
        self.begin_again()

    def connect(self):
        return self.enterContext(claiming.connect(self.url))

    def sql(self, statement, *values):
        self.observer.execute(statement, values or None)
        return self.observer.description and self.observer.fetchall()

    def begin_again(self):
        self.cursor.connection.rollback()
        self.sql("""DELETE FROM ticketd.claims WHERE state <> 'marker';
                    DELETE FROM ticketd.progress; DELETE FROM ticketd.unsettled""")
        self.twins = [self.client.series(next(self.names), format="{period}-{number}")
                      for _ in range(2)]
        for series in self.twins:
            series.create()

    def take(self, twin=0, period="x", **options):
        return claims.take(self.cursor, self.twins[twin], period=period, **options)

    def post(self, outcomes, twin=0, period="x"):
        """Takes a number for each outcome, in a transaction of its own."""
        for outcome in outcomes:
            self.take(twin, period)
            self.step(outcome)

    def settle(self, wait_seconds=0, **options):
        return self.job.settle([each.name for each in self.twins], wait_seconds, **options)

    def step(self, name):
        if name in ("commit", "rollback"):
            getattr(self.cursor.connection, name)()
        elif name in ("keep", "void"):
            getattr(self.job, name)(self.twins[1].name, ["x-1"])
        elif name == "restart":
            self.sql("UPDATE ticketd.claims SET state = 'marker' WHERE state = 'marker'")
        elif name == "fail":
            with mock.patch.object(ticketd.Series, "void", side_effect=DOWN):
                self.assertRaises(ticketd.Unavailable, self.settle)
        else:
            self.assertIsNone(self.settle({"wait": 600, "settle": 0}[name]).sign_of_restore)

    def state_of(self, twin):
        line = self.twins[twin].lookup_number("x-1")
        [stored] = self.sql("""SELECT (SELECT state FROM ticketd.claims WHERE reference = %s),
                               EXISTS (SELECT FROM ticketd.unsettled WHERE reference = %s)""",
                            line.reference, line.reference)
        return (*stored, line.state)

    def voids(self):
        return [" ".join(line.text for line in series.register() if line.state == "void")
                for series in self.twins]

    def assert_quiet(self):
        """Nothing is left, and another run neither rewinds nor reads a line again."""
        self.assertEqual([], self.sql("SELECT * FROM ticketd.unsettled"))
        with self.assertNoLogs(), mock.patch.object(ticketd.Series, "register", self.fail):
            self.assertFalse(any(vars(self.settle()).values()))


class Claims(TwinSeries):
    def test_each_operation_leads_from_each_state_to_the_right_one(self):
        operations, *rows = map(str.split, TRANSITIONS.strip().splitlines())
        results = {row[0]: dict(zip(operations, row[1:])) for row in rows}
        for first, operation in itertools.product(STATES, operations):
            with self.noting(f"{operation} of a number that is {first}"):
                self.begin_again()
                self.assertEqual(["x-1", "x-1"], [self.take(twin, draft=1).text for twin in (0, 1)])
                for step in STATES[first].steps.split():
                    self.step(step)
                state = first
                for _ in range(2):
                    if results[state][operation] == "-":
                        self.assertRaisesRegex(Exception, "not a doubtful", self.step, operation)
                    else:
                        state = results[state][operation]
                        for step in operation.split("+"):
                            self.step(step)
                    self.assertEqual(STATES[state].shown(), self.state_of(1))
                if operation in ("keep", "void"):
                    state = "void" if first == "unsent" else first
                self.assertEqual(STATES[state].shown(), self.state_of(0))

    def test_only_the_same_series_draft_date_and_period_get_a_reference_again(self):
        draft = claims.Draft(0, DATE, "x")
        drafts = [draft, *(draft._replace(**change) for change in (
            {"draft": 1}, {"date": "2026-03-30"}, {"date": None}, {"period": "y"}))]
        taken = []
        for twin, each in itertools.product((0, 1), drafts):
            taken.append(self.take(twin, **each._asdict()))
            self.assertEqual(each[1:], (taken[-1].date, taken[-1].period))
            self.step("rollback")
        self.assertEqual([(each.reference, each.text) for each in reversed(taken)],
                         [pair for series in self.twins[::-1]
                          for pair in claims.take_many(self.cursor, series, drafts[::-1])])

    def test_a_batch_gets_past_any_number_of_voids(self):
        drafts = [claims.Draft(key, DATE, period) for key, period in enumerate("xyz")]
        for number in (1, 2, 3):
            taken = claims.take_many(self.cursor, self.twins[0], drafts)
            self.assertEqual([f"x-{number}", "y-1", f"z-{number}"], [text for _, text in taken])
            self.step("rollback")
            for reference, _ in taken[::2]:
                self.assertEqual(DATE, self.twins[0].void(reference, "by a person").date)
        self.assertEqual("z-4", self.take(**drafts[2]._asdict()).text)

    def test_each_failed_take_of_a_transaction_undoes_only_its_own_claim(self):
        used = []
        for error in (DOWN, KeyboardInterrupt(), DOWN):
            used.append((self.take().reference,))
            with mock.patch.object(ticketd.Series, "take", side_effect=error):
                self.assertRaises(type(error), self.take)
        self.assertRaisesRegex(Exception, "type date", self.take, date="soon")
        self.step("commit")
        self.assertCountEqual(used, self.sql("SELECT reference FROM ticketd.claims "
                                             "WHERE state = 'used'"))

    def test_a_batch_that_needs_two_rounds_commits_no_claim_wherever_it_fails(self):
        def take_with_a_failure_at(position):
            """Returns the numbers if the batch has ended before that step."""
            steps, faster = itertools.count(), []

            def step(result):
                if next(steps) == position:
                    raise DOWN
                return result

            def execute(statement):
                self.cursor.execute(statement)
                return step(self.cursor)

            def send(takes, **_):
                if not faster:
                    faster.append(self.take(draft=2).reference)
                return step(ticketd.Series.take_many(self.twins[0], takes))
            self.begin_again()
            drafts = [claims.Draft(key, period="x") for key in (1, 2)]
            with (mock.patch.object(self.twins[0], "take_many", send),
                  contextlib.suppress(type(DOWN))):
                return [text for _, text in claims.take_many(execute, self.twins[0], drafts)]
            self.step("commit")
            self.assertEqual([], self.sql("""SELECT reference FROM ticketd.claims
                WHERE state = 'used' AND reference <> ALL (%s)""", faster), position)
            return None
        for position in itertools.count():
            if numbers := take_with_a_failure_at(position):
                self.assertEqual(["x-2", "x-3"], numbers)
                break

    def test_a_failure_or_another_job_at_any_request_changes_no_result(self):
        ask, other = self.client.cluster.ask, Job(self.connect(), self.client)
        busy = ticketd.errors.Busy({"status": 503})

        def settle_with(trouble, position):
            """Returns false if the job has ended before that request."""
            count = itertools.count()

            def troubled(request):
                reply = ask(request)
                if next(count) == position:
                    trouble()
                return reply
            with (mock.patch.object(self.client.cluster, "ask", troubled),
                  contextlib.suppress(type(busy))):
                self.assertEqual([], self.settle().refusals)
            return next(count) > position
        for trouble in (mock.Mock(side_effect=busy), lambda: other.settle(wait_seconds=0)):
            for position in itertools.count():
                self.begin_again()
                for _ in range(2):
                    self.post([UNCLAIMED, USED], twin=0)
                    self.post([USED, UNCLAIMED], twin=1)
                    has_happened = settle_with(trouble, position)
                self.settle()
                self.assertEqual(["x-1 x-3", "x-2 x-4"], self.voids(), position)
                self.assertEqual([(4,), (4,)], self.sql("SELECT own_numbers FROM ticketd.progress"))
                self.assert_quiet()
                if not has_happened:
                    break

    def test_a_series_or_number_that_is_stuck_holds_up_no_later_one(self):
        self.post([UNCLAIMED])
        self.step("restart")
        claims.take(self.connect().cursor(), self.twins[0], period="x")
        self.post([USED, UNCLAIMED, UNCLAIMED])
        closed = ticketd.errors.PeriodClosed({"status": 409})
        with mock.patch.object(ticketd.Series, "void", side_effect=[closed, "the next"]):
            report = self.job.settle(["missing"], 0)
        self.assertEqual((1, 1, 2, 1), (len(report.doubtful), report.waiting, len(report.refusals),
                                        len(report.voided)))

    def test_unclaimed_numbers_are_in_a_row_only_within_one_period_of_one_series(self):
        """Three unclaimed numbers in a row are a sign of a restore, which makes all doubtful."""
        one, two, three, used = [UNCLAIMED], 2 * [UNCLAIMED], 3 * [UNCLAIMED], [USED]
        # Each case has the outcomes in each of PLACES, and says whether they are such a sign.
        cases = {
            "two in each place": ([two, two, two, two], False),
            "a used number in between": ([two + used + two], False),
            "numbers that continue in the next place":
                ([two, 2 * used + two, 2 * used + two, 4 * used + two], False),
            "three in the last place": ([one, one, one, three], True),
            "three in the first place": ([three, one, one, one], True),
            "three after a used number": ([one + used + three, used + two, used + two], True)}
        for name, (outcomes_by_place, is_sign) in cases.items():
            self.begin_again()
            # The job reads the last number of each place in a later run than the others.
            for place, outcomes in zip(PLACES, outcomes_by_place):
                self.post(outcomes[:-1], *place)
            self.step("wait")
            for place, outcomes in zip(PLACES, outcomes_by_place):
                self.post(outcomes[-1:], *place)
            report = self.settle(in_a_row=3)
            unclaimed = sum(outcomes.count(UNCLAIMED) for outcomes in outcomes_by_place)
            self.assertEqual(0 if is_sign else unclaimed, len(report.voided), name)
            self.assertEqual(unclaimed if is_sign else 0, len(report.doubtful), name)

    def test_a_lost_claim_is_noticed_each_time_and_in_each_place(self):
        for twin, period in PLACES + PLACES[-1:]:
            for place in PLACES:
                self.post([USED], *place)
            lost = self.take(twin, period)
            self.step("commit")
            self.step("settle")
            self.sql("DELETE FROM ticketd.claims WHERE reference = %s", lost.reference)
            report = self.settle()
            self.assertIn(lost.reference, report.sign_of_restore)
            self.assertEqual([(self.twins[twin].name, lost)], report.doubtful)
            self.job.keep(self.twins[twin].name, [lost.text])
            self.assert_quiet()

    def test_a_register_that_differs_in_any_place_or_field_is_read_again(self):
        for place in PLACES:
            self.post([UNCLAIMED, USED], *place)
        self.settle()
        changes = ["last_void = 'unknown'", "last_void = last_line ->> 'reference'",
                   *(f"last_line = last_line || jsonb_build_object('{field}', 'x-9')"
                     for field in ("reference", "time", "text")),
                   """changed_on = -99, last_line = last_line || '{"number": 9, "text": "x-9"}'"""]
        for (twin, period), change in itertools.product(PLACES[::3], changes):
            name = self.twins[twin].name
            self.sql(f"UPDATE ticketd.progress SET {change} WHERE (series, period) = (%s, %s)",
                     name, period)
            with self.noting(change), self.assertLogs(level="WARNING") as logs:
                self.settle()
            self.assertRegex("\n".join(logs.output), f"^.*{name}: the register was restored.*$")
            self.assert_quiet()

    def test_each_period_remembers_its_own_last_void(self):
        expected = {}
        for twin, period in 2 * PLACES:
            expected[self.twins[twin].name + period] = self.take(twin, period).reference
            self.step("rollback")
            self.settle()
            self.assertEqual(expected, dict(self.sql(
                "SELECT series || period, last_void FROM ticketd.progress")))

    def test_a_jump_of_the_clock_in_either_direction_counts_as_one_day(self):
        for hours, days in ((23, 0), (25, 1), (-23, 0), (-25, 1), (9000, 1)):
            [(day,)] = self.sql("""UPDATE ticketd.application
                SET day_began = now() - make_interval(hours => %s) RETURNING day""", hours)
            for _ in range(2):
                self.settle()
                self.assertEqual([(day + days,)], self.sql("SELECT day FROM ticketd.application"))

    def test_a_time_in_the_future_does_not_make_a_number_wait_longer(self):
        self.post([UNCLAIMED])
        lines = [line._replace(time="2999-01-01T00:00:00Z") for line in self.twins[0].register()]
        with mock.patch.object(ticketd.Series, "register", return_value=lines):
            self.assertEqual(1, len(self.settle().voided))

    def test_no_missing_or_single_value_voids_more_than_was_named(self):
        self.post(5 * [UNCLAIMED])
        self.settle(wait_seconds=None)
        self.assertEqual(5, len(self.settle(in_a_row=None).doubtful))
        name = self.twins[0].name
        self.job.void(name, [])
        for arguments in ((None, ["x-1"]), ("", ["x-1"]), (name, [None]), (name, ["x-1", ""])):
            self.assertRaises(self.cursor.connection.DatabaseError, self.job.void, *arguments)
        self.job.keep(name, ["x-1", "x-3"])
        self.assertEqual(["", ""], self.voids())
        self.job.void(name, ["x-2", "x-4"])
        self.job.void(name, "x-5")
        self.assertEqual(["x-2 x-4 x-5", ""], self.voids())


if __name__ == "__main__":
    main()
