#!/usr/bin/python3
# ctest: sanitizers
"""Every route obeys or refuses each of its parameters, however it is sent. The routes and their
parameters come from /openapi.json."""

import gzip
import json
import re
from collections import namedtuple
from urllib.parse import urlencode

from support.harness import ProcessTest, main
from support.http_client import Connection

JSON = "Content-Type: application/json"
FORM = "Content-Type: application/x-www-form-urlencoded"
TYPES = ((), (FORM,), (JSON,), ("Content-Type: text/plain",),
         ("Content-Type: multipart/form-data; boundary=b",))
REFUSALS = (400, 415)
# No parameter takes this value, except `verbose`. So a route that reads it must refuse it.
INVALID = "x" * 300
# Values for the required parameters.
VALID = {"key": "a", "owner": "a", "number": "1", "reason": "a", "last": "1", "format": "{number}",
         "series": "a", "document": "a"}
# The register's pages are not in /openapi.json. Their required parameters, and the others:
PAGES = {"/register": ("", "name after login"), "/register/series": ("series", "after"),
         "/register/voids": ("series", "after"), "/register/csv": ("series", "period separator"),
         "/register/period": ("series", "period show from number date"),
         "/register/find": ("document", "series after")}

# Ways to send a parameter. NAME and VALUE are replaced.
QUERIES = ("NAME=VALUE", "a=1&NAME=VALUE&b", "?NAME=VALUE", "amp;NAME=VALUE", "a=1;NAME=VALUE",
           "a=1?NAME=VALUE", "NAME%3DVALUE", "NAME:VALUE", "NAME[]=VALUE", "NAME[0]=VALUE",
           "+NAME=VALUE")
PART = '--b\r\nContent-Disposition: form-data; name="{}"\r\n\r\nVALUE\r\n'
BODIES = (*QUERIES, "\r\nNAME=VALUE\r\n", "\ufeffNAME=VALUE", "a=1\nNAME=VALUE",
          "a=" + "1" * 60_000 + "&NAME=VALUE",
          '{"NAME":"VALUE"}', '{"a":[{"b":1}],"NAME":"VALUE","c":1}', ' \r\n{ "NAME" : "VALUE" }',
          '\ufeff{"NAME":"VALUE"}', '{"NAME":"VALUE"}\0', '{}\0{"NAME":"VALUE"}',
          '{"NAME":null,"NAME":"VALUE"}', '{"NAME":600000.0}', '{"NAME":6e5}', '{"NAME":true}',
          '{"NAME":[1]}', '{"NAME":{}}', '{"a":99999999999999999999,"NAME":"VALUE"}',
          '{"NAME":"VALUE"', '{"NAME":"VALUE",}', "{'NAME': 'VALUE'}", "'{a:1,NAME:VALUE}'",
          r'"{\"NAME\":\"VALUE\"}"', "NAME: VALUE", "<a><NAME>VALUE</NAME></a>",
          PART.format("NAME") + "--b--", PART.format("a") + PART.format("NAME") + "--b--")
# A take accepts these as the client's own data.
NESTED = ('{"a":{"NAME":"VALUE"}}', '{"a":[1,{"b":{"c":1,"NAME":"VALUE"}}]}', '[{"NAME":"VALUE"}]')

Route = namedtuple("Route", "method path names required headers body")


def routes_in(document):
    def resolved(node):
        while "$ref" in node:
            section, name = node["$ref"].split("/")[2:]
            node = document["components"][section][name]
        return node

    for path, operations in document["paths"].items():
        for method, operation in operations.items():
            given = [resolved(each) for each in operation.get("parameters", [])]
            names = [each["name"] for each in given if each["in"] == "query"]
            required = [each["name"] for each in given
                        if each["in"] == "query" and each.get("required")]
            body = ""
            for content in operation.get("requestBody", {}).get("content", {}).values():
                schema = resolved(content["schema"])
                names += schema.get("properties", {})
                if "example" in content:
                    body = json.dumps(content["example"]).strip('"')
                else:
                    required += schema.get("required", ["key"] if path == "/seq/" else [])
            headers = [each["name"] for each in given if each["in"] == "header"]
            yield Route(method.upper(), path, names, required, headers, body)
    for path, (required, others) in PAGES.items():
        yield Route("GET", path, f"{required} {others}".split(), required.split(), [], "")


def spellings(name):
    """Returns the other ways in which programs write a name."""
    camel = re.sub(r"[_-](.)", lambda match: match[1].upper(), name)
    return sorted({name.upper(), name.title(), camel, name.replace("_", "-"),
                   name.lower().replace("-", "_")} - {name})


def filled(template, name):
    return template.replace("VALUE", INVALID).replace("NAME", name)


class EveryRoute(ProcessTest):
    def setUp(self):
        self.connection = self.enterContext(Connection(self.new_cluster(1)[1].http_endpoint))
        document = json.loads(self.connection.request("GET", "/openapi.json").text)
        self.routes = list(routes_in(document))
        self.dropped = []
        for route in self.routes:
            self.assertNotIn(self.ask(route).status, REFUSALS, route)

    def ask(self, route, query="", body=None, headers=()):
        """Sends a valid request with these additions."""
        query = "&".join([f"{name}={VALID[name]}" for name in route.required] + [query])
        target = re.sub(r"\{\w+\}", "a", route.path) + "?" + query
        return self.connection.request(route.method, target, headers, body or route.body.encode())

    def expect_refusal(self, route, name, **additions):
        response = self.ask(route, **additions)
        is_obeyed = name == "verbose" and (response.headers["content-length"]
                                           != self.ask(route).headers["content-length"])
        if response.status not in REFUSALS and not is_obeyed:
            request = f"{route.method} {route.path} {additions}"
            self.dropped.append(request.replace(INVALID, "x")[:200])

    def assert_none_dropped(self):
        self.assertEqual([], self.dropped[:20], f"{len(self.dropped)} in all")

    def test_no_parameter_is_dropped_from_a_query(self):
        for route in self.routes:
            for name in route.names + route.headers:
                queries = [filled(each, name) for each in QUERIES]
                queries += [f"{each}={INVALID}" for each in spellings(name)]
                for query in [*queries, f"%{ord(name[0]):x}{name[1:]}={INVALID}"]:
                    self.expect_refusal(route, name, query=query)
        self.assert_none_dropped()

    def test_no_parameter_is_dropped_from_a_body_of_any_type(self):
        for route in self.routes:
            for name in route.names + route.headers:
                bodies = [filled(each, name).encode() for each in BODIES]
                for template in ("NAME=VALUE", '{"NAME":"VALUE"}'):
                    bodies += [filled(template, each).encode() for each in spellings(name)]
                    bodies += [filled(template, name).encode(each)
                               for each in ("utf-16", "utf-16-le", "utf-16-be")]
                for body in bodies:
                    for headers in TYPES:
                        self.expect_refusal(route, name, body=body, headers=headers)
        self.assert_none_dropped()

    def test_no_parameter_of_a_lock_or_series_is_dropped_from_nested_json(self):
        for route in self.routes:
            for name in route.names if re.match("/lock|/series", route.path) else ():
                for template in NESTED:
                    self.expect_refusal(route, name, body=filled(template, name).encode())
        self.assert_none_dropped()

    def test_sequences_timestamps_locks_and_series_refuse_an_unknown_parameter(self):
        for route in self.routes:
            if re.match("/$|/seq|/timestamp|/lock|/series", route.path):
                self.expect_refusal(route, "ttl", query="ttl=600")
            if re.match("/lock|/series|/seq/$", route.path):
                for body in (b"ttl=600", b'{"ttl":600}', b'{"ttl":null}'):
                    self.expect_refusal(route, "ttl", body=body)
        self.assert_none_dropped()

    def test_a_repeated_parameter_is_refused(self):
        for route in self.routes:
            for name in set(route.names) - {"key"}:
                once = f"{name}=1"
                for additions in ({"query": f"{once}&{once}"}, {"body": f"{once}&{once}".encode()},
                                  {"query": once, "body": once.encode()},
                                  {"query": once, "body": json.dumps({name: 1}).encode()}):
                    self.expect_refusal(route, None, **additions)
        self.assert_none_dropped()

    def test_an_invalid_header_is_refused(self):
        for route in self.routes:
            for name in route.headers:
                for headers in ([f"{name.lower()}: {INVALID}"], [f"{name}:"], [f"{name}: a"] * 2):
                    self.expect_refusal(route, name, headers=headers)
        self.assert_none_dropped()

    def test_a_parameter_of_another_route_of_the_service_is_refused(self):
        for service in ("/$|/seq", "/lock", "/series"):
            routes = [route for route in self.routes if re.match(service, route.path)]
            names = {name for route in routes for name in route.names}
            for route in routes:
                for name in names - set(route.names):
                    self.expect_refusal(route, name, query=f"{name}=1")
        self.assert_none_dropped()


class Parameters(ProcessTest):
    def setUp(self):
        self.node = self.new_cluster(1)[1]
        self.connection = self.enterContext(Connection(self.node.http_endpoint))

    def ask(self, line, body="", headers=()):
        return self.connection.request(*line.split(), headers, body.encode())

    def test_each_request_to_a_lock_takes_a_form_or_json(self):
        marked = [(lambda fields, write=write: "\ufeff\n" + write(fields),)
                  for write in (urlencode, json.dumps)]
        for form in ((urlencode,), (json.dumps,), (json.dumps, JSON), *marked):
            def ask(line, form=form, **fields):
                response = self.ask(line, form[0](fields), ["Accept: application/json", *form[1:]])
                self.assertEqual(200, response.status, response)
                return json.loads(response.text)
            lock = ask("POST /lock/a", owner="ann", ttl_ms=700_000, text="?a&ttl_ms=1")
            self.assertEqual((700_000, "?a&ttl_ms=1"), (lock["expires_in_ms"], lock["text"]))
            lock = ask("PUT /lock/a?owner=ann", number=lock["number"], ttl_ms="800000")
            self.assertEqual(800_000, lock["expires_in_ms"])
            self.assertEqual([1, 0], [len(ask("GET /lock", prefix=each)["locks"]) for each in "ab"])
            self.assertFalse(ask("DELETE /lock/a", owner="ann", number=int(lock["number"]))["held"])
        for body in ('{"ttl_ms":1.5}', '{"ttl_ms":0}', '{"owner":"b"}', '{"text":[]}', '{"a"'):
            self.assertEqual(400, self.ask("POST /lock/a?owner=a", body, [JSON]).status, body)

    def test_the_deepest_json_that_fits_is_read_like_any_other(self):
        body = '{"x":' + "[" * 32_000 + "]" * 32_000 + "}"
        self.assertIn("unknown parameter 'x'", self.ask("POST /lock/a?owner=a", body).text)
        self.assertEqual(200, self.ask("POST /seq/a", body).status)

    def test_a_compressed_form_is_refused(self):
        response = self.connection.request("POST", "/lock/a?owner=a", ["Content-Encoding: gzip"],
                                           gzip.compress(b"ttl_ms=600000"))
        self.assertEqual(415, response.status)

    def test_a_take_accepts_the_clients_own_data_in_a_body_of_any_type(self):
        bodies = ("a", "item=7&key=a&limit=1", '{"text":"count=5","order":{"count":2}}', "{",
                  '[{"count":2}]', "item,count\n7,2", "<item>7</item>", PART.format("a") + "--b--")
        numbers = [self.ask("POST /seq/a", body, headers).text
                   for body in bodies for headers in TYPES]
        self.assertEqual([str(each) for each in range(len(bodies) * len(TYPES))], numbers)

    def test_a_misspelled_highest_takes_no_number(self):
        response = self.ask("POST /seq/a?higest=500")
        self.assertEqual(400, response.status)
        self.assertIn("unknown parameter 'higest'", response.text)
        self.assertEqual("-1", self.ask("GET /seq/a").text)

    def test_a_null_field_of_another_request_to_a_lock_is_accepted(self):
        body = '{"owner":"a","number":null,"text":null}'
        self.assertEqual(200, self.ask("POST /lock/a", body).status)


if __name__ == "__main__":
    main()
