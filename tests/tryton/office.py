"""A company and its clerks, who use Tryton through JSON-RPC, as its own clients do."""

import base64
import contextlib
import datetime
import json
from decimal import Decimal
from http.client import HTTPConnection

from installation import PASSWORD, TIMEOUT_S


class Dialog(Exception):
    """An error or a warning that Tryton shows to the clerk."""


class ServerError(Exception):
    """An exception that Tryton did not expect."""


def _encode(value):
    if isinstance(value, Decimal):
        return {"__class__": "Decimal", "decimal": str(value)}
    return {"__class__": "date", "year": value.year, "month": value.month, "day": value.day}


class Clerk:
    def __init__(self, port, login):
        self.port = port
        self._headers = {"Content-Type": "application/json"}
        self.user, session = self._send("common.db.login", login, {"password": PASSWORD})
        token = base64.b64encode(f"{login}:{self.user}:{session}".encode()).decode()
        self._headers["Authorization"] = f"Session {token}"
        self.context = self._send("model.res.user.get_preferences", True, {})

    def call(self, method, *arguments):
        return self._send(f"model.{method}", *arguments, self.context)

    def create(self, model, **values):
        return self.call(f"{model}.create", [values])[0]

    def find(self, model, **values):
        domain = [(name, "=", value) for name, value in values.items()]
        return self.call(f"{model}.search", domain, 0, None, None)[0]

    def read(self, invoice, field):
        return self.call("account.invoice.read", [invoice], [field])[0][field]

    def change(self, invoice, **values):
        self.call("account.invoice.write", [invoice], values)

    def post(self, *invoices):
        """Posts the invoices in one transaction, and returns their numbers."""
        self.call("account.invoice.post", invoices)
        return [self.read(each, "number") for each in invoices]

    def refund(self, invoice, date):
        """Creates and posts a credit note in one transaction, and returns its id."""
        session = self._send("wizard.account.invoice.credit.create", self.context)[0]
        return self._send(
            "wizard.account.invoice.credit.execute", session,
            {"start": {"with_refund": True, "invoice_date": date}}, "credit",
            {**self.context, "active_model": "account.invoice", "active_id": invoice,
             "active_ids": [invoice]})["actions"][0][1]["res_id"][0]

    def _send(self, method, *arguments):
        body = json.dumps({"id": 1, "method": method, "params": arguments}, default=_encode)
        with contextlib.closing(HTTPConnection("127.0.0.1", self.port, TIMEOUT_S)) as connection:
            connection.request("POST", "/tryton/", body, self._headers)
            response = connection.getresponse()
            assert response.status == 200, (method, response.status, response.read())
            reply = json.load(response)
        if "error" in reply:
            kind, details = reply["error"]
            if kind in ("UserError", "UserWarning"):
                raise Dialog(*details)
            raise ServerError(f"{kind}\n{details}")
        return reply["result"]


class Company:
    """The smallest books in which invoices can be posted."""

    def __init__(self, port):
        admin = self.admin = Clerk(port, "admin")
        currency = admin.create("currency.currency", name="Euro", symbol="E", code="EUR")
        company = admin.context["company"] = admin.create(
            "company.company", party=admin.create("party.party", name="Mill"), currency=currency)
        self._employment = {"companies": [("add", [company])], "company": company}
        admin.call("res.user.write", [admin.user], self._employment)
        self._accounts = {
            name: admin.create(
                "account.account", name=name, reconcile=is_owed, party_required=is_owed,
                type=admin.create("account.account.type", name=name, assets=name == "receivable",
                                  statement="balance" if is_owed else "income", **{name: True}))
            for name, is_owed in (("receivable", True), ("payable", True),
                                  ("revenue", False), ("expense", False))}
        self._journals = {name: admin.find("account.journal", type=name)
                          for name in ("revenue", "expense")}
        party = admin.create("party.party", name="Ash Ltd")
        self._invoice = {
            "party": party, "invoice_address": admin.create("party.address", party=party),
            # Tryton warns about an invoice that is overdue today.
            "payment_term": self.payment_term(months=12000)}

    def payment_term(self, months):
        line = {"type": "remainder", "relativedeltas": [("create", [{"months": months}])]}
        return self.admin.create("account.invoice.payment_term", name=f"{months} months",
                                 lines=[("create", [line])])

    def hire(self, login):
        self.admin.create("res.user", name=login, login=login, password=PASSWORD,
                          groups=[("add", [self.admin.find("res.group", name="Account")])],
                          **self._employment)
        return Clerk(self.admin.port, login)

    def open_year(self, year, sequence):
        """Returns the id of the year's journal of sales, which an accountant can close."""
        admin = self.admin
        kinds = {name: admin.find("ir.sequence.type", name=name)
                 for name in ("Invoice", "Account Move")}
        sequences = {}
        for side, name, prefix in (("out", sequence, "INV"), ("in", "purchases", "SUP")):
            created = admin.create("ir.sequence.strict", name=name, prefix=prefix + "-${year}-",
                                   padding=5, sequence_type=kinds["Invoice"])
            sequences |= {f"{side}_{kind}_sequence": created for kind in ("invoice", "credit_note")}
        span = {"name": str(year), "start_date": datetime.date(year, 1, 1),
                "end_date": datetime.date(year, 12, 31)}
        moves = admin.create("ir.sequence", name="moves", sequence_type=kinds["Account Move"])
        fiscal_year = admin.create("account.fiscalyear", post_move_sequence=moves,
                                   invoice_sequences=[("create", [sequences])], **span)
        return admin.create("account.journal.period", journal=self._journals["revenue"],
                            period=admin.create("account.period", fiscalyear=fiscal_year, **span))

    def draft(self, date, side="out", **values):
        owed, earned = ("receivable", "revenue") if side == "out" else ("payable", "expense")
        line = {"account": self._accounts[earned], "quantity": 1, "unit_price": Decimal(100)}
        return self.admin.create(
            "account.invoice", type=side, invoice_date=date, account=self._accounts[owed],
            journal=self._journals[earned], lines=[("create", [line])], **self._invoice | values)
