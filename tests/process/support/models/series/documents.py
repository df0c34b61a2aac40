"""Operations that take, void or look up the number of a document."""

# An operation has one argument for each of its fields.
# pylint: disable=too-many-arguments,too-many-return-statements

import copy

from support.models import (ANYTHING, DONE, INVALID, MISSING, REPLAYED, Cli, Http, Redis, now,
                            operation)

from .all_series import CONFLICT, NO_NUMBER, NO_SERIES, OTHER_DOCUMENT, PAUSED, VOID, AllSeries
from .one_series import PERIOD_LENGTHS


def with_document(outcome, document):
    """Returns the prediction of a reply that is about a document."""
    return outcome, {"text": document["text"], "reference": document["reference"], "json": document,
                     "error_json": {**document, "error": ANYTHING}}


class Documents(AllSeries):
    @staticmethod
    def repeat_take(known, period, date, fingerprint):
        if known.get("fingerprint", fingerprint) != fingerprint or (
                date and known.get("date", date) != date):
            return with_document(OTHER_DOCUMENT, known)
        if known["state"] == "void":
            return with_document(VOID, known)
        return with_document(REPLAYED if period in (None, known["period"]) else OTHER_DOCUMENT,
                             known)

    @operation(permission="take", operation_label="series_take", weight=5, requests=[
        Http("PUT /series/{name}/refs/{reference}", expect=("text", "json"),
             form="period={label}&date={date}&fingerprint={fingerprint}&highest={highest}"),
        Redis("SERIES.TAKE {name} {reference} [PERIOD {label}] [DATE {date}] "
              "[FINGERPRINT {fingerprint}] [HIGHEST {highest}]", expect="text"),
        Cli("series take {name} {reference} [--period={label}] [--date={date}] "
            "[--fingerprint={fingerprint}]", expect=("text", "json"))])
    def take(self, user, name, reference, label, date, fingerprint, highest):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        definition = series.definition
        if (label is not None) != ("{period}" in definition.template):
            return INVALID, {}
        period = label or (date or "")[:PERIOD_LENGTHS[definition.restart]] or None
        if known := series.documents.get(reference):
            return self.repeat_take(known, period, date, fingerprint)
        if not series.accepts_date(date):
            return INVALID, {}
        if series.is_closed(period, date) or series.is_paused:
            return CONFLICT if series.is_closed(period, date) else PAUSED, {}
        if highest and highest not in series.by_text():
            self.behind.add(name)
            return CONFLICT, {}
        is_too_early = definition.dates == "ordered" and date < series.latest_date(period)
        if (is_too_early or series.is_before_migration(period)
                or series.next_number(period) > definition.maximum):
            return CONFLICT, {}
        return with_document(DONE, series.issue(user, period, reference=reference, date=date,
                                                fingerprint=fingerprint))

    @operation(permission="take", operation_label="series_batch", weight=3, requests=[
        Http("POST /series/{name}/takes", expect="json",
             json='{"takes": [{"reference": "{reference}", "period": "{label}", "date": "{date}", '
                  '"fingerprint": "{fingerprint}"}, {"reference": "{reference2}", '
                  '"period": "{label}", "date": "{date2}"}], "highest": "{highest}"}'),
        Redis("SERIES.MTAKE {name} [HIGHEST {highest}] REF {reference} [PERIOD {label}] "
              "[DATE {date}] [FINGERPRINT {fingerprint}] REF {reference2} [DATE {date2}] "
              "[PERIOD {label}]", expect="texts")])
    def take_two(self, user, name, reference, label, date, fingerprint, reference2, date2, highest):
        before = copy.deepcopy(self.all.get(name))
        outcome, first = self.take(user, name, reference, label, date, fingerprint, highest)
        if outcome not in (DONE, REPLAYED):
            return outcome, {}
        outcome2, second = self.take(user, name, reference2, label, date2, None, highest)
        if outcome == DONE and reference == reference2 and (date != date2 or fingerprint):
            outcome2 = INVALID
        if outcome2 not in (DONE, REPLAYED):
            self.all[name] = before
            return outcome2, {}
        return (DONE if DONE in (outcome, outcome2) else REPLAYED,
                {"json": {"numbers": [first["text"], second["text"]]},
                 "texts": [first["text"], second["text"]]})

    @staticmethod
    def void_document(user, series, document, reason):
        if document["state"] == "void":
            return with_document(REPLAYED, document)
        if document["state"] == "before" or document["text"] and series.is_closed(
                document["period"], document.get("date")):
            return CONFLICT, {}
        document.update(state="void", reason=reason, void_time=now(), void_user=user.name)
        return with_document(DONE, document)

    @operation(permission="take", operation_label="series_change", requests=[
        Http("PUT /series/{name}/refs/{reference}/void", expect="json",
             form="reason={reason}&fingerprint={fingerprint}"),
        Redis("SERIES.VOID {name} {reference} {reason} [FINGERPRINT {fingerprint}]", expect="text"),
        Redis("SERIES.VOID {name} {reference} [FINGERPRINT {fingerprint}] REASON {reason}",
              expect="text"),
        Cli("series void {name} {reference} --reason={reason} [--fingerprint={fingerprint}]",
            expect="json")])
    def void(self, user, name, reference, reason, fingerprint):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        document = series.documents.setdefault(
            reference, series.document(user, "", None, None, reference=reference))
        if document.get("fingerprint", fingerprint) != fingerprint:
            return with_document(OTHER_DOCUMENT, document)
        return self.void_document(user, series, document, reason)

    @operation(permission="take", operation_label="series_change", requests=[
        Http("PUT /series/{name}/numbers/{text}/void", form="reason={reason}", expect="json"),
        Redis("SERIES.VOIDNUMBER {name} {text} {reason}", expect="text"),
        Cli("series void {name} --number={text} --reason={reason}", expect="json")])
    def void_number(self, user, name, text, reason):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        if not (document := series.by_text().get(text)):
            return NO_NUMBER, {}
        return self.void_document(user, series, document, reason)

    @staticmethod
    def found(document):
        if not document:
            return MISSING, {"text": None, "reference": None}
        return with_document(VOID._replace(label="done") if document["state"] == "void" else DONE,
                             document)

    @operation(permission="read", operation_label="series_read", requests=[
        Http("GET /series/{name}/refs/{reference}", expect=("text", "json")),
        Redis("SERIES.GET {name} {reference}", expect="text"),
        Cli("series get {name} {reference}", expect=("text", "json"))])
    def look_up(self, _user, name, reference):
        series = self.all.get(name)
        return self.found(series.documents.get(reference)) if series else (NO_SERIES, {})

    @operation(permission="read", operation_label="series_read", requests=[
        Http("GET /series/{name}/numbers/{text}", expect="json"),
        Redis("SERIES.GETNUMBER {name} {text}", expect="reference"),
        Cli("series get {name} --number={text}", expect="json")])
    def look_up_number(self, _user, name, text):
        series = self.all.get(name)
        return self.found(series.by_text().get(text)) if series else (NO_SERIES, {})
