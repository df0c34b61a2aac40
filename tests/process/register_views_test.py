#!/usr/bin/python3
"""Every view of a register says the same: JSON, each kind of CSV, the digests, and each page.

The data is larger than the steps in which it is read. Its names begin with each other, its periods
have different columns, and each event has a time of its own. For another shape of a period, add a
row to PERIODS."""

import hashlib
import itertools
import json
import re
import time
from collections import Counter, namedtuple
from urllib.parse import quote, urlencode

from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import Connection
from support.register_pages import (facts_of, heading_of, hidden_fields_of, links_of, rows_of,
                                    words_of)
from support.shim import Clock
from support.users import Users

START, MAX = 3, 2**63 - 2
OLD_FORMAT, FORMAT = "A{period}-{number}", "B{period}-{number}"
DATE, FINGERPRINT = {"date": "2020-02-29"}, {"fingerprint": "9f2c"}
# From `first` on, a period has so many imported, then taken, and then recovered numbers. Only its
# last take has the details.
Period = namedtuple("Period", "first imported taken recovered voids details")
PERIODS = {"2": Period(START, 0, 100, 0, 0, {}),
           "26": Period(START, 0, 101, 0, 1, DATE),
           "260": Period(200, 70, 20, 40, 30, FINGERPRINT),
           "3": Period(65_000, 1_100, 900, 0, 3, DATE | FINGERPRINT),
           "4": Period(2**32 - 100, 0, 249, 0, 2, {}),
           "5": Period(START + 1, 0, 250, 0, 2, FINGERPRINT),
           "6": Period(START, 0, 1_002, 0, 1_001, {}),
           "7": Period(START, 980, 0, 20, 0, {}),
           "8": Period(MAX - 4, 0, 5, 0, 1, {}),
           "9": Period(50, 0, 0, 0, 0, {})}
EXPLANATIONS = {"before": "all numbers up to this one are from before ticketd",
                "lost": "lost in a recovery", "gap": "missing among the imported documents"}


def origin_of(line):
    return "imported" if "imported" in line else "added after a recovery" * ("recovered" in line)


def explanation_of(line):
    return line.get("reason") or EXPLANATIONS.get(line["state"]) or origin_of(line)


def card_state_of(line):
    """The register has one line for all numbers from before ticketd, but a card is about one."""
    if line["state"] == "before":
        return "before: this number is from before ticketd, so the register has no document for it"
    return f"{line['state']}: {explanation_of(line)}".removesuffix(": ")


def csv_of(lines, separator=",", part=slice(None)):
    """Returns the exact CSV of a part of the lines. Knows only the marks that this test needs."""
    def cell(text):
        return f'"{text}"' if " " in text else f"'{text}" if re.match(r"\d{16}", text) else text
    fields = set().union(*lines)
    columns = "number text period state reference time user reason void_time void_user".split()
    columns += ["date", "fingerprint"] * bool(fields & {"date", "fingerprint"})
    columns += ["imported"] * ("imported" in fields)
    written = ({**line, "reason": explanation_of(line), "imported": "yes" * ("imported" in line)}
               for line in lines[part])
    rows = [columns, *([cell(line.get(each) or "") for each in columns] for line in written)]
    return "\ufeff" + "".join(separator.join(row) + "\r\n" for row in rows)


def shown(cells):
    """Returns the cells as a page shows them."""
    return {title: f"{value:,}" if isinstance(value, int) else value
            for title, value in cells.items() if value not in (None, "")}


def stamp_of(fields, event=""):
    moment, user = fields.get(event + "time"), fields.get(event + "user")
    return moment and f"{moment[:10]} {moment[11:19]}" + (f" by {user}" if user else "")


def first_text_of(line):
    return re.sub(r"\d+$", str(START), line["text"]) if line["state"] == "before" else line["text"]


def count_before(line):
    return int(line["number"]) - START + 1 if line["state"] == "before" else None


def row_of(run, **stamps):
    """Returns the row for consecutive lines."""
    line, count = run[0], count_before(run[0]) or len(run)
    origin = f" ({origin_of(line)})" if line["state"] == "void" and origin_of(line) else ""
    cells = {"Number": line["text"], "Reference": line["reference"], "Date": line.get("date")}
    if count > 1:
        cells = {"Number": f"{first_text_of(line)} to {run[-1]['text']} ({count:,})"}
    return shown(cells | stamps | {"State": line["state"], "Reason": explanation_of(line) + origin})


def kind_of(line):
    return line["state"], origin_of(line), line["state"] == "void" and line["number"]


def runs_of(lines):
    """Returns the runs of like lines that are not simply issued."""
    return [list(run) for key, run in itertools.groupby(lines, kind_of)
            if key[:2] != ("issued", "")]


def exceptions_of(lines):
    """Returns the rows of each table, for the lines that one page covers."""
    def rows(runs, *titles):
        whole = (row_of(run, Voided=stamp_of(run[0], "void_")) for run in runs)
        return [shown({title: row.get(title) for title in ("Number", "Reason", *titles)})
                for row in whole]
    runs, formats = runs_of(lines), {}
    for line in lines:
        if line["reference"]:
            formats.setdefault(line["text"][0] + FORMAT[1:], []).append(line["text"])
    return {"missing": rows((run for run in runs if run[0]["state"] in ("gap", "lost")), "State"),
            "voids": rows((run for run in runs if run[0]["state"] == "void"),
                          "Reference", "Date", "Voided"),
            "formats": [shown({"Format": each, "First document": texts[0],
                               "Last document": texts[-1], "Documents": len(texts)})
                        for each, texts in formats.items()],
            "origins": rows(runs_of(each for each in lines
                                    if each["state"] in ("issued", "before")), "State")}


def counts_of(lines):
    states = Counter(line["state"] for line in lines)
    return {"First number": first_text_of(lines[0]), "Last number": lines[-1]["text"],
            "Issued": states["issued"], "Void": states["void"], "Lost": states["lost"],
            "Imported": sum("imported" in line for line in lines), "Gaps": states["gap"] or None,
            "Before ticketd": count_before(lines[0])}


class Views(ProcessTest):
    def setUp(self):
        cluster = self.new_cluster(0, "--durability", "low", "--request-timeout", "15s")
        self.users = Users(cluster.directory / "access", ann="admin", bob="admin")
        self.node = cluster.add(1, *self.users.node_options())
        # On a slow clock, no page ends early because the machine is busy.
        self.shim, self.times_s = Clock(self.node), itertools.count(int(time.time()))
        self.http = self.enterContext(Connection(self.node.start().http_endpoint))
        wait_until(lambda: self.http.post("/", self.users.bearer("ann")).status == 200, "a number")

    def put(self, paths, user="ann"):
        self.shim.stop_wall_clock(next(self.times_s))
        self.assertLessEqual(self.http.statuses([f"PUT /series/{path}" for path in paths],
                                                self.users.bearer(user)), {200})

    def write(self, name, text):
        file = self.node.directory.with_name(name)
        file.write_text(text, "utf-8")
        return file

    def series(self, *words):
        self.shim.stop_wall_clock(next(self.times_s))
        return self.assert_exit(0, self.users.ticketd("ann", self.node, "series", *words)).out

    def json(self, *words):
        return json.loads(self.series(*words, "-o", "json"))

    def get(self, url):
        response = self.http.request("GET", url, [*self.users.bearer("ann"), "Accept: text/html"])
        self.assertEqual(200, response.status, url)
        return response

    def link(self, url, label):
        return links_of(url, self.get(url))[label]

    def follow(self, url, label="Next page"):
        """Returns the page, and those that the links with this label lead to."""
        pages = {}
        while url:
            self.assertNotIn(url, list(pages))
            pages[url] = self.get(url)
            url = links_of(url, pages[url]).get(label)
        return list(pages.values())

    def assert_same(self, expected, actual):
        """Names only the first difference, because a diff of long lists takes minutes."""
        for index, pair in enumerate(itertools.zip_longest(expected, actual)):
            self.assertEqual(*pair, f"at {index}")

    def assert_csv(self, expected, actual):
        self.assert_same(expected.split("\n"), actual.split("\n"))

    def all_rows(self, url, table, rows_max=100):
        """Returns the rows of all pages. Each page must say if it is not the whole list."""
        pages, rows = self.follow(url), []
        for index, page in enumerate(pages):
            self.assertEqual(len(pages) > 1, "only a part of the list" in heading_of(page))
            self.assertEqual(url if index else None, links_of(url, page).get("First page"))
            self.assertLessEqual(len(some := rows_of(page, table)), rows_max)
            rows += some
        return rows


class Periods(Views):
    def fill(self, random, label, period):
        """Returns the number, the state and the reference of each line that the period gets."""
        numbers = itertools.count(period.first)
        imported, taken, recovered = (list(itertools.islice(numbers, count))
                                      for count in period[1:4])
        states = dict.fromkeys(imported + taken + recovered, "issued")

        def insert(action, listed, missing_state):
            if not listed:
                return
            holes = random.sample(listed[1:-2], 3)
            states.update(dict.fromkeys([*holes, holes[0] + 1], missing_state))
            text = "".join(f"r{label}-{each},{random.choice('AB')}{label}-{each}\n"
                           for each in listed if states[each] == "issued")
            self.series(action, "inv", self.write("list", text), "--yes")
        insert("import", imported, "gap")
        self.put(f"inv/refs/r{label}-{each}?" +
                 urlencode({"period": label} | (period.details if each == taken[-1] else {}))
                 for each in taken)
        insert("resume", recovered, "lost")
        documents = {each for each, state in states.items() if state == "issued"}
        voids = random.sample(sorted(documents - set(taken[-1:])), period.voids)
        self.put((f"inv/refs/r{label}-{each}/void?reason=why+{each}" for each in voids), "bob")
        states.update(dict.fromkeys(voids, "void"))
        return [(period.first - 1, "before", None)] * (period.first > START) + [
            (each, state, f"r{label}-{each}" if each in documents else None)
            for each, state in states.items()]

    def test_all_views_of_all_periods_agree(self):
        random = seeded_random()
        self.put(f"{name}?format={quote(OLD_FORMAT)}&start={START}&max={MAX}"
                 for name in ("in", "inv", "inv2"))
        self.put(f"{name}/refs/r2-3?period=2" for name in ("in", "inv2"))
        self.put(f"inv/periods/{label}?last={period.first - 1}"
                 for label, period in PERIODS.items() if not period.imported)
        self.put([f"inv/format?format={quote(FORMAT)}"])
        expected = {label: self.fill(random, label, period) for label, period in PERIODS.items()}
        register = self.json("list", "inv")["numbers"]
        self.assert_same(itertools.chain(*expected.values()), [
            (int(line["number"]), line["state"], line["reference"]) for line in register])
        self.assert_csv(csv_of(register), self.series("list", "inv", "--csv"))
        closed, accounts, digests = ("26", "260", "3", "6", "9"), [], []
        for label in PERIODS:
            lines = [line for line in register if line["period"] == label]
            digests.append(hashlib.sha256(csv_of(lines).encode()).hexdigest())
            with self.noting(f"period {label}"):
                closing = self.close(label, lines, digests[-1]) if label in closed else {}
                url = self.link("/register/series?series=inv", label)
                self.check_summary(url, lines, closing)
                self.check_files(url, lines, random.randrange(len(lines)))
                self.check_numbers(url, lines)
                self.check_exceptions(self.link(url, "Exceptions"), lines)
                self.check_documents(url, lines)
            ends = dict.fromkeys(line["text"][0] + FORMAT[1:] for line in (lines[0], lines[-1]))
            accounts.append(shown({"Period": label, "State": "closed" if closing else "open",
                                   "Format": " then ".join(ends), **counts_of(lines)}))
        self.assert_same(accounts, self.all_rows("/register/series?series=inv", "periods"))
        self.assertEqual(digests, [each["sha256"]
                                   for each in self.json("close", "inv", "--yes")["periods"]])
        for label, digest in zip(PERIODS, digests):
            self.assertIn(digest, self.get(f"/register/period?series=inv&period={label}").text)
        self.check_closed_series(counts_of(register))

    def close(self, label, lines, digest):
        words = ("close", "inv", "--period", label, "--last", lines[-1]["number"])
        counts = shown(counts_of(lines))
        lost = f", {counts['Lost']} lost" * (counts["Lost"] != "0")
        self.assertEqual(f"inv {label} is closed: {counts['Issued']} issued, {counts['Void']} void"
                         f"{lost}. SHA-256 of its register: {digest}\n",
                         self.series(*words, "--yes"))
        return self.json(*words)["periods"][0]  # a repetition needs no confirmation

    def check_summary(self, url, lines, closing):
        counts = counts_of(lines)
        renamed = {"Gaps of an import": counts.pop("Gaps"),
                   "From before ticketd": counts.pop("Before ticketd"),
                   "Imported, issued or void": counts.pop("Imported") or None,
                   "Closed": stamp_of(closing, "close_") or "not yet",
                   "SHA-256 of the CSV with commas": closing.get("sha256")}
        page = self.get(url)
        self.assertEqual([shown(counts | renamed)], facts_of(page))
        self.assertEqual({"series": "inv", "period": lines[0]["period"]}, hidden_fields_of(page))

    def check_files(self, url, lines, middle):
        label = lines[0]["period"]
        for separator, name, link, suffix in ((",", "comma", "Download CSV", ""),
                                              (";", "semicolon", "CSV with semicolons",
                                               "-semicolons")):
            download = self.get(self.link(url, link))
            self.assertIn(f'"inv-{label}{suffix}.csv"', download.headers["content-disposition"])
            route = f"/series/inv/numbers?period={label}&separator={name}"
            whole = csv_of(lines, separator)
            for text in (download.text, self.get(route).text, self.series(
                    "list", "inv", "--period", label, "--csv", "--separator", name)):
                self.assert_csv(whole, text)
            for query, part in (("limit=1000", slice(1_000)), ("limit=1", slice(1)),
                                (f"after={lines[middle]['number']}", slice(middle + 1, None))):
                self.assert_csv(csv_of(lines, separator, part), self.get(f"{route}&{query}").text)

    def check_numbers(self, url, lines):
        rows = [row_of([line], Recorded=stamp_of(line)) for line in lines]
        self.assert_same(rows, self.all_rows(url, "numbers"))
        last = links_of(url, self.get(url)).get("Last page", url)
        self.assertEqual(len(rows) > 100, last != url)
        self.assertEqual(rows[-1], rows_of(self.get(last), "numbers")[-1])
        backward = {row["Number"] for page in self.follow(last, "Previous page")
                    for row in rows_of(page, "numbers")}
        self.assertEqual({row["Number"] for row in rows}, backward)
        end = int(lines[-1]["number"])
        self.assertEqual([True, False, False, True],
                         ["is not among" in self.get(f"{url}&number={number}").text
                          for number in (START - 1, START, end, end + 1)])

    def check_exceptions(self, url, lines):
        runs, responses = runs_of(lines), self.follow(url)
        end = lines.index(runs[1_000][0]) if len(runs) > 1_000 else len(lines)
        for page, part in zip(responses, filter(None, (lines[:end], lines[end:])), strict=True):
            for table, rows in exceptions_of(part).items():
                self.assert_same(rows, rows_of(page, table))
        self.assert_same(exceptions_of(lines)["voids"], self.all_rows(url, "voids", 1_000))
        pages = [words_of(page) for page in responses]
        if len(runs) <= 1_000:
            self.assertIn("This list is complete" if runs else "There are no exceptions", pages[0])
            return
        cut = int(lines[end]["number"])
        self.assertEqual([[f"{START} to {cut - 1:,}"], [f"{cut:,} to the last one"]],
                         [re.findall(r"only the numbers from (.*?)\.", page) for page in pages])
        self.assertNotIn("is complete", "".join(pages))

    def check_documents(self, url, lines):
        """Finds the first line and one of each kind, and follows the links to it and back."""
        for line in (lines[0], *{(each["state"], *each): each for each in lines}.values()):
            place = f"inv {line['period']}"
            card = shown({
                "State": card_state_of(line), "In": place,
                "Reference": line["reference"], "Date": line.get("date"),
                "Recorded": stamp_of(line), "Voided": stamp_of(line, "void_"),
                "Fingerprint": line.get("fingerprint"),
                "Imported": "yes" * (line["state"] == "void" and "imported" in line)})
            search = "/register/find?series=inv&document="
            for typed in filter(None, (line["text"], line["reference"])):
                self.assertEqual([card], facts_of(self.get(search + typed)))
            page = self.get(self.link(search + line["text"], place))
            self.assertEqual(row_of([line], Recorded=stamp_of(line)), rows_of(page, "numbers")[0])
            self.assertEqual(["<tbody>"], re.findall('(<[^<]*)<tr class="wanted"', page.text))
            self.assertEqual(line["reference"] and search + line["text"],
                             links_of(url, page).get(line["text"]))

    def check_closed_series(self, counts):
        summary, page = self.json("get", "inv"), self.get(self.link("/register", "inv"))
        self.assertEqual([shown({"Format": FORMAT, "Earlier formats": OLD_FORMAT,
                                 "Starts at": START, "Ends at": MAX, "State": "closed",
                                 "Closed": stamp_of(summary, "close_")})], facts_of(page))
        self.assertEqual({"closed"}, {row["State"] for row in rows_of(page, "periods")})
        self.assertEqual(shown({"Series": "inv", "Format": FORMAT, "State": "closed",
                                "Last number": summary["last_text"],
                                **{each: counts[each] for each in ("Issued", "Void", "Lost")}}),
                         self.all_rows("/register", "all")[1])


class LongLists(Views):
    def test_each_of_many_periods_is_listed_and_closed(self):
        labels = sorted(str(number) for number in range(1_030))
        self.put([f"a?format={quote(FORMAT)}&dates=ordered"])
        dates = {labels[0]: "2021-01-01", labels[-1]: "2019-01-01"}
        self.put(f"a/refs/r{label}?period={label}&date={dates.get(label, '2020-01-01')}"
                 for label in labels)
        url = "/register/series?series=a"
        self.assert_same(labels, [row["Period"] for row in self.all_rows(url, "periods")])
        self.assertIn("in all, from 2019-01-01 to 2021-01-01", self.get(url).text)
        self.assertEqual([{"Format": FORMAT, "Starts at": "1", "Dates": "in order",
                           "State": "open"}], facts_of(self.get(url)))
        lines = self.json("list", "a")["numbers"]
        self.assert_same(labels, [line["period"] for line in lines])
        self.assert_same([hashlib.sha256(csv_of([line]).encode()).hexdigest() for line in lines],
                         [each["sha256"] for each in self.json("close", "a", "--yes")["periods"]])

    def test_each_of_many_voids_without_a_number_is_listed(self):
        references = [f"{number:08x}-5b0d-4c3e-9a41-2d8e7f60b1c9" for number in range(1_030)]
        self.put(["a", "ab", "ab/refs/other/void?reason=r", "a/refs/b", "a/refs/b/void?reason=r"])
        for some in (references[500:], references[:500]):
            self.put((f"a/refs/{each}/void?reason=why" for each in some), "bob")
        self.assertIn('"1 in all', self.get("/register/series?series=a").text)
        url = self.link("/register/series?series=a", "Voids without a number")
        rows = self.all_rows(url, "voids", 1_000)
        self.assert_same(references, sorted(row["Reference"] for row in rows))
        self.assertEqual(references[500], rows[0]["Reference"], "the oldest comes first")
        self.assertEqual([True, False], ["not complete" in page.text for page in self.follow(url)])
        self.assertEqual([{"State": "void: why", "In": "a", "Reference": references[500],
                           "Voided": rows[0]["Voided"]}],
                         facts_of(self.get(f"/register/find?document={references[500]}")))

    def test_each_of_many_series_is_listed_and_searched(self):
        names = sorted(f"s{number}" for number in range(1_030))
        used = names[:150] + names[-2:]
        self.put([*names, "s1/refs/own", *(f"{name}/refs/order" for name in used), "s1/pause"])
        self.assert_same(names, [each["name"] for each in self.json("list")["series"]])
        rows = self.all_rows("/register?name=1", "all")
        self.assert_same([name for name in names if "1" in name], [row["Series"] for row in rows])
        self.assertEqual(["paused", "open"], [row["State"] for row in rows[:2]])
        self.check_headings_and_pauses(names)
        pages = self.follow("/register/find?document=order", "Search the others")
        self.assert_same(used, [card["In"] for page in pages for card in facts_of(page)])
        self.assertEqual(20, max(len(facts_of(page)) for page in pages))
        self.assertIn("not complete", self.get("/register/find?document=own&after=s1").text)
        self.assertIn("No series named s has",
                      words_of(self.get("/register/find?document=own&series=s")))
        status = self.get("/status?series=s99&document=order")
        self.assertEqual(["s99", "s990", "s991", "s992", "s993"],
                         [row["Series"] for row in rows_of(status, "first-series")])
        self.assertIn("These are the first series", status.text)
        self.assertEqual(used[-2:], [card["In"] for card in facts_of(status) if "In" in card])
        self.put([f"t?format={quote(FORMAT)}", "t/periods/25?last=7", "t/refs/a?period=26"])
        self.assertRegex(words_of(self.get("/register/find?document=7&series=t")),
                         "not complete.*Mere digits")

    def check_headings_and_pauses(self, names):
        """Requires that only s1 is paused."""
        part = "This is only a part of the list: the"
        for query, heading in (
                ("", f"Series {part} series up to {names[99]}."),
                ("after=s998", f"Series {part} series after s998."),
                ("name=S19", f"Series {part} series whose name contains \u201cS19\u201d."),
                ("show=paused", f"Paused series {part} paused series.")):
            self.assertEqual(heading, heading_of(self.get(f"/register?{query}")))
        self.put([f"{names[-1]}/pause"])
        self.assertIn(f"Paused: s1 , {names[-1]} .", words_of(self.get("/register?after=s5")))
        self.assertNotIn("Paused", words_of(self.get("/register?name=s2")))
        self.assertEqual(["s1", names[-1], "s0", "s10", "s100"],
                         [row["Series"] for row in rows_of(self.get("/status"), "first-series")])
        paused = ["s1", *names[500:620], names[-1]]
        self.put(f"{name}/pause" for name in paused[1:-1])
        url = self.link("/register", "List the paused series")
        self.assertEqual(url, self.link("/status", "List the paused series"))
        self.assert_same(paused, [row["Series"] for row in self.all_rows(url, "all")])
        self.series("resume", names[-1], "--yes")


if __name__ == "__main__":
    main()
