"""An application that numbers documents, and an operator who resumes its series carelessly."""

import os

from support.faulty_proxy import Fault, ProxiedCommand
from support.http_client import Connection
from support.pace import wait_until

DAY_S = 86_400


def _put(node, target):
    """Repeats the request until it is done, or refused for another reason than a lost leader."""
    def attempt():
        with Connection(node.http_endpoint) as connection:
            response = connection.request("PUT", target)
        return (response.status not in (503, 504) or "paused" in response.text) and response
    return wait_until(attempt, target, 30)


class Application:
    """Fails if it gets a number twice, or two numbers for one document."""

    def __init__(self, generator):
        self.random = generator
        self.documents = {"first": {}}  # by series and reference: the number, or "" for a draft
        self.voids = set()

    def declare(self, node, series):
        assert _put(node, f"/series/{series}").status == 200

    def work(self, node, new_series=None):
        """Adds a document to each of up to three series. Returns how many got no number."""
        if new_series:
            self.documents[new_series] = {}
        drafts = 0
        for series in self.random.sample(list(self.documents), min(3, len(self.documents))):
            self.declare(node, series)
            numbers = self.documents[series]
            numbers[f"r{len(numbers)}"] = ""
            # All drafts ask for a number. So does one random document, which must keep its own.
            earlier = self.random.choice(list(numbers))
            for reference in [each for each in numbers if not numbers[each] or each == earlier]:
                drafts += not self._take(node, series, reference)
            if numbers[earlier] and self.random.random() < 0.2:
                if _put(node, f"/series/{series}/refs/{earlier}/void?reason=r").status == 200:
                    self.voids.add((series, earlier))
        return drafts

    def _take(self, node, series, reference):
        """Returns False if the series is paused."""
        numbers = self.documents[series]
        response = _put(node, f"/series/{series}/refs/{reference}")
        is_void = (series, reference) in self.voids
        assert response.status in (200, 503) or (is_void and response.status == 410), response
        if response.status == 200:
            assert numbers[reference] in ("", response.text), f"{series} {reference}: {response}"
            assert numbers[reference] or response.text not in numbers.values(), \
                f"number {response.text} of {series} is on two documents"
            numbers[reference] = response.text
        return response.status != 503

    def export(self, *names):
        """Returns the list of documents of these series, or of all series, as CSV."""
        lines = ["series,reference,number,state,reason"]
        for series in names or self.documents:
            for reference, number in self.documents[series].items():
                state = "issued," if number else "draft,"
                lines.append(f"{series},{reference},{number},"
                             f"{'void,r' if (series, reference) in self.voids else state}")
        return "\n".join(lines) + "\n"


class Operator:
    """Each `resume_` method is one attempt to resume series. Only the careful one says yes to a
    question, and only that one must succeed."""

    def __init__(self, application, path):
        self._application, self._path = application, path
        self._random = application.random
        self._last_night = None

    def actions(self):
        return [getattr(self, name) for name in dir(self) if name.startswith("resume_")]

    def _write(self, text):
        self._path.write_text(text, encoding="utf-8")
        return self._path

    def _declare_all(self, node):
        for series in self._application.documents:
            self._application.declare(node, series)

    def _try(self, node, *words):
        # The command cannot ask about a series from the lost time until it is declared again.
        if "--all" in words:
            self._declare_all(node)
        answer = node.ticketd("series", "resume", *words)
        assert answer.code in (0, 1), answer

    def resume_one_series(self, node, series=None):
        series = series or self._random.choice(list(self._application.documents))
        self._try(node, series, self._write(self._application.export(series)))

    def resume_with_one_list(self, node):
        self._try(node, "--all", self._write(self._application.export()))

    def resume_with_an_old_list(self, node):
        if self._last_night:
            written = self._write(self._last_night).stat().st_mtime - DAY_S
            os.utime(self._path, (written, written))
            self._try(node, "--all", self._path)
        self._last_night = self._application.export()

    def resume_without_a_list(self, node):
        self._try(node, "--all")

    def resume_and_lose_the_connection(self, node):
        answered = [Fault.NONE] * self._random.randrange(1, 12)
        words = ["series", "resume", "--all", self._write(self._application.export())]
        faults = [*answered, Fault.REPLY_LOST, Fault.FORBIDDEN]  # the refusal ends the retries
        ProxiedCommand(node, words, faults, timeout_ms=10_000).answer()

    def resume_carefully(self, node):
        self._declare_all(node)
        for words in (["--all", self._write(self._application.export())], ["--all"]):
            answer = node.ticketd("series", "resume", *words, "--yes")
            assert answer.code == 0, answer
