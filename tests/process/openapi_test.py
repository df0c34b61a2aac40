#!/usr/bin/python3
# ctest: sanitizers
"""A real cluster behaves as /openapi.json describes. Each operation is called with each parameter,
at its limits and beyond them, and must return a status, headers and a body that the document
describes. Everything that the document does not describe is refused."""

import itertools
import json
import re

from support.harness import Cluster, ProcessTest, close_cleanly, main
from support.http_client import curl

METHODS = ("get", "head", "post", "put", "delete", "patch", "options")
# Test values for parameters that are not enums or integer ranges. "-" omits the parameter.
VALUES = {"key": ["a", "b%20c", "%C3%A4%2F", "n" * 255], "prefix": ["-", "", "b"],
          "after": ["-", "", "a"], "Idempotency-Key": ["-", "k", '"k"', "~" * 64],
          "verbose": ["-", "", "1"], "owner": ["ann", "o" * 255], "text": ["-", "", "t" * 255],
          "name": ["a", "b%20c", "n" * 255], "reference": ["r", "%C3%A4%2F", "r" * 255],
          "period": ["2026", "-", "p" * 64], "reason": ["paid twice", "r" * 255],
          "format": ["{period}-{number}", "-", "f" * 92 + "{number}"],
          "series": ["-", "a"], "document": ["-", "r"], "date": ["-", "2024-02-29"],
          "fingerprint": ["-", "f" * 128], "number": ["2026-0", "2026-1", "n" * 255],
          "highest": ["-", "", "h" * 255], "until": ["-", "2024-02-29"]}
REFUSED = {"key": ["%FF", "%2", "n" * 256], "prefix": ["p" * 256], "after": ["%80"],
           "Idempotency-Key": ["k" * 65, "a b"], "verbose": [], "owner": ["-", "", "o" * 256],
           "text": ["t" * 256, "%FF"], "name": ["%FF", "n" * 256], "reference": ["%2", "r" * 256],
           "period": ["a%20b", "p" * 65], "reason": ["-", "", "r" * 256],
           "format": ["", "f" * 93 + "{number}"], "series": [], "document": [],
           "date": ["", "2025-02-29", "2025-1-1"], "fingerprint": ["", "f" * 129],
           "number": ["%FF", "n" * 256], "highest": ["%FF", "h" * 256], "until": ["", "2025-02-29"]}
# These paths would spoil the series "a" for other tests, so they get the series "spare" instead.
SPOILING_PATHS = ("/numbers/{number}/void", "/format", "/pause", "/close")
INTEGER_BITS = {"int32": 32, "int64": 64}
# The document describes the values of a lookup in words, because generators stumble over oneOf.
LOOKUP_VALUE = {"oneOf": [{"type": "integer", "minimum": -1, "maximum": 2 ** 64 - 1},
                          {"type": "string", "pattern": "^(-1|0|[1-9][0-9]*)$"}]}


def values(parameter, schema):
    """Returns two lists of test values for a parameter: valid ones and invalid ones."""
    name = parameter["name"]
    left_out = [] if parameter.get("required") else ["-"]
    if "x-maximum" in schema:
        most = int(schema["x-maximum"])
        texts = ["0", "1", str(most), "", "-1", "x"]
        valid = [text for text in texts if re.search(schema["pattern"], text)]
        if name == "at_least":  # a larger one would wait
            valid = ["0"]
        return left_out + valid, [str(most + 1), *(text for text in texts
                                                   if not re.search(schema["pattern"], text))]
    if name in VALUES and schema["type"] != "integer":
        return [value for value in VALUES[name] if value != "-" or left_out], REFUSED[name]
    if "enum" in schema:
        return left_out + schema["enum"], ["none-of-them", ""]
    assert schema["type"] == "integer", f"add {name} to VALUES and REFUSED in {__file__}"
    limits = [schema[limit] for limit in ("minimum", "maximum") if limit in schema]
    beyond = [limit + step for limit, step in zip(limits, (-1, 1))]
    return left_out + [str(limit) for limit in limits], [*map(str, beyond), "x", ""]


def schema_faults(document, schema, value, at="body"):
    """Returns the mismatches between value and schema as lines of text. Supports the keywords that
    the document uses."""
    schema = resolved(document, schema)
    if "oneOf" in schema:
        each = [schema_faults(document, one, value, at) for one in schema["oneOf"]]
        return [] if each.count([]) == 1 else [f"{at}: {value!r} must match exactly one of {each}"]
    known = {"type", "pattern", "description", "properties", "required", "items", "minimum", "maximum",
             "minLength", "maxLength", "minItems", "maxItems", "enum", "additionalProperties",
             "nullable", "example", "default", "format"}
    faults = [f"{at}: this test does not support {name!r}" for name in set(schema) - known]
    if value is None:
        return faults + ([] if schema.get("nullable") else [f"{at} is null"])
    types = {"object": dict, "array": list, "string": str, "integer": int, "boolean": bool}
    if not isinstance(value, types[schema["type"]]):
        return faults + [f"{at} is not of type {schema['type']}: {value!r}"]
    if schema["type"] == "string":
        if not re.search(schema.get("pattern", ""), value):
            faults.append(f"{at}: {value!r} does not match {schema['pattern']}")
        if "enum" in schema and value not in schema["enum"]:
            faults.append(f"{at}: {value!r} is not in {schema['enum']}")
    if schema["type"] == "integer" and not (
            schema.get("minimum", value) <= value <= schema.get("maximum", value)):
        faults.append(f"{at}: {value} is out of range")
    if schema.get("format") in INTEGER_BITS and not fits(schema, value):
        faults.append(f"{at}: {value} does not fit the format {schema['format']}")
    if schema["type"] == "array":
        for number, item in enumerate(value):
            faults += schema_faults(document, schema["items"], item, f"{at}[{number}]")
    if schema["type"] == "object":
        properties = schema.get("properties", {})
        others = schema.get("additionalProperties", True)
        faults += [f"{at} lacks {name}" for name in schema.get("required", []) if name not in value]
        for name, item in value.items():
            if name in properties:
                faults += schema_faults(document, properties[name], item, f"{at}.{name}")
            elif isinstance(others, dict):
                faults += schema_faults(document, others, item, f"{at}.{name}")
            elif not others:
                faults.append(f"{at} has {name}, which is not described")
    return faults


def fits(schema, value):
    """Returns True if the value fits the integer type that a generated client has for it."""
    return value.bit_length() < INTEGER_BITS[schema["format"]]


def objects_in(node):
    """Yields every object of a JSON document."""
    if isinstance(node, dict):
        yield node
        node = list(node.values())
    if isinstance(node, list):
        for inner in node:
            yield from objects_in(inner)


def resolved(document, node):
    while "$ref" in node:
        found = document
        for step in node["$ref"].removeprefix("#/").split("/"):
            found = found[step]
        node = found
    return node


class OpenApi(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.begin(3)
        cls.leader = cls.cluster.leader()
        cls.follower = cls.cluster.followers()[0]
        response = curl(cls.follower.url + "openapi.json")
        assert (response.status, response.headers["content-type"]) == (200, "application/json")
        cls.as_served, cls.document = json.loads(response.body), json.loads(response.body)
        cls.document["components"]["schemas"]["Lookup"]["additionalProperties"] = LOOKUP_VALUE
        # Once a series has a number, the tests can neither redefine nor delete it.
        for target in ("a?format={period}-{number}", "a/refs/first?period=2026",
                       "spare?format={period}-{number}&start=0", "spare/refs/first?period=2026"):
            assert curl("-X", "PUT", cls.leader.url + "series/" + target).status == 200

    def operations(self):
        for path, operations in self.document["paths"].items():
            for method, operation in operations.items():
                yield path, method, operation

    def parameters(self, operation):
        """Returns the parameters of an operation, including the fields of a JSON body."""
        content = operation.get("requestBody", {}).get("content", {})
        body = content.get("application/json", {}).get("schema", {})
        return [resolved(self.document, each) for each in operation.get("parameters", [])] + [
            {"name": name, "in": "body", "schema": schema,
             "required": name in body.get("required", [])}
            for name, schema in body.get("properties", {}).items()]

    def values(self, parameters):
        """Returns the accepted and the refused values of each parameter."""
        return [values(each, resolved(self.document, each["schema"])) for each in parameters]

    def send(self, node, path, method, values, body, accept="*/*"):
        """Sends a request with these (parameter, value) pairs. Returns its URL and the response."""
        query, fields = [], {}
        spoils = path.endswith(SPOILING_PATHS)
        options = ["--head"] if method == "head" else ["-X", method.upper()]
        options += ["-H", f"Accept: {accept}"]
        for parameter, value in values:
            if parameter["in"] == "path":
                path = path.replace("{" + parameter["name"] + "}", value)
            elif parameter["in"] == "header":
                options += ["-H", f"{parameter['name']}: {value}"]
            elif parameter["in"] == "body":
                fields[parameter["name"]] = int(value) if value.isdigit() else value
            else:
                query.append(f"{parameter['name']}={value}")
        if fields:
            options += ["-H", "Content-Type: application/json", "-d", json.dumps(fields)]
        if body is not None:
            options += ["-d", body]
        if spoils:
            path = path.replace("/series/a/", "/series/spare/")
        url = node.url.rstrip("/") + path + ("?" + "&".join(query) if query else "")
        return url, curl(*options, url)

    def assert_described(self, operation, method, url, response):
        responses = operation["responses"]
        self.assertIn(str(response.status), responses, f"{method} {url}: {response}")
        described = resolved(self.document, responses[str(response.status)])
        for name in described.get("headers", {}):
            header = resolved(self.document, described["headers"][name])
            value = response.headers.get(name.lower())
            self.assertTrue(value is not None or not header.get("required"), (url, name))
        content = described.get("content", {})
        if method == "head" or not content:
            self.assertEqual(b"", response.body, url)
            return
        # An empty body, such as a list without lines, has no type.
        media = (response.headers["content-type"] if response.body else "text/plain").split(";")[0]
        self.assertIn(media, content, f"{method} {url}")
        value = json.loads(response.body) if media == "application/json" else response.text
        self.assertEqual([], schema_faults(self.document, content[media]["schema"], value), url)

    def bodies(self, operation):
        content = operation.get("requestBody", {}).get("content", {})
        if example := content.get("application/json", {}).get("example"):
            return [json.dumps(example), '{"takes":[{"reference":"first","period":"2026"}]}']
        if "text/plain" in content:
            return ["0", "41", "18446744073709551615", ""]
        if "application/x-www-form-urlencoded" in content:
            return ["key=a&key=b", ""]
        return [None]

    def test_every_operation_responds_as_the_openapi_document_describes(self):
        statuses = {}
        for path, method, operation in self.operations():
            parameters = self.parameters(operation)
            tried = [taken for taken, _ in self.values(parameters)]
            for node, body in itertools.product((self.leader, self.follower), self.bodies(operation)):
                # Vary one parameter at a time, and keep the others at their first valid value.
                for varied, taken in enumerate(tried or [["-"]]):
                    for value in taken:
                        chosen = [each[0] for each in tried]
                        if tried:
                            chosen[varied] = value
                        sent = [(p, v) for p, v in zip(parameters, chosen) if v != "-"]
                        url, response = self.send(node, path, method, sent, body)
                        self.assert_described(operation, method, url, response)
                        statuses.setdefault((method, path), set()).add(response.status)
        for (method, path), seen in statuses.items():
            # Skip lock renewals, which need the current fencing number. See lock_test.py.
            if method != "delete" and (method, path) != ("put", "/lock/{key}"):
                self.assertIn(200, seen, (method, path))

    def assert_steps(self, name, steps):
        """Takes the steps in two series: NAME-json asks for JSON, and NAME-plain for any type."""
        for suffix, accept in (("-json", "application/json"), ("-plain", "*/*")):
            for status, method, path, given in steps:
                operation = self.document["paths"][path][method]
                named = {"name": name + suffix, **given}
                sent = [(each, named[each["name"]]) for each in self.parameters(operation)
                        if each["name"] in named]
                url, response = self.send(self.follower, path, method, sent, None, accept)
                self.assertEqual(status, response.status, (method, url, response))
                self.assert_described(operation, method, url, response)

    def test_series_respond_as_described_in_every_state(self):
        series, document = "/series/{name}", "/series/{name}/refs/{reference}"
        steps = [(404, "put", document, {"reference": "r", "period": "x"}),
                 (200, "put", series, {"format": "{period}-{number}", "max": "11"}),
                 (200, "delete", series, {}),
                 (200, "put", series, {"format": "{period}-{number}", "max": "11"}),
                 (200, "put", series + "/periods/{period}", {"period": "x", "last": "10"}),
                 (404, "get", document, {"reference": "r"}),
                 (200, "put", document, {"reference": "r", "period": "x"}),
                 (200, "get", document, {"reference": "r"}),
                 (409, "put", document, {"reference": "s", "period": "x"}),
                 (422, "put", document, {"reference": "r", "period": "y"}),
                 (200, "put", document, {"reference": "s", "period": "y"}),
                 (200, "put", document + "/void", {"reference": "r", "reason": "canceled"}),
                 (200, "put", document + "/void", {"reference": "t", "reason": "abandoned"}),
                 (410, "put", document, {"reference": "r", "period": "x"}),
                 (410, "get", document, {"reference": "t"}),
                 (200, "get", series + "/numbers", {"period": "x"}),
                 (200, "get", series + "/numbers", {"period": "x", "limit": "1"}),
                 (200, "get", series, {"limit": "1"}),
                 (200, "get", "/series", {"limit": "1"}),
                 (409, "put", series, {"start": "5"}),
                 (409, "put", series + "/periods/{period}", {"period": "y", "last": "5"}),
                 (409, "delete", series, {})]
        self.assert_steps("labeled", steps)

    def test_a_series_with_dates_responds_as_described_from_its_import_to_its_closing(self):
        series, document = "/series/{name}", "/series/{name}/refs/{reference}"
        number, closing = series + "/numbers/{number}", series + "/periods/{period}/close"
        self.assert_steps("dated", [
            (200, "put", series, {"format": "A{year}-{number}", "dates": "ordered"})])
        file = self.cluster.directory / "old.csv"
        file.write_text("reference,number,date\np,A2025-1,2025-01-01\nq,A2025-3,\n", "utf-8")
        for name in ("dated-json", "dated-plain"):
            self.assert_exit(0, self.leader.ticketd("series", "import", name, file, "--yes"))
        self.assert_steps("dated", [
            (200, "put", document, {"reference": "r", "date": "2025-03-31", "fingerprint": "f"}),
            (422, "put", document, {"reference": "r", "date": "2025-03-31"}),
            (409, "put", document, {"reference": "s", "date": "2025-03-30"}),
            (422, "put", document + "/void", {"reference": "r", "reason": "canceled"}),
            (409, "put", document + "/void", {"reference": "A2025-4", "reason": "canceled"}),
            (200, "get", number, {"number": "A2025-4"}),
            (404, "get", number, {"number": "A2025-5"}),
            (409, "put", number + "/void", {"number": "A2025-2", "reason": "a gap"}),
            (200, "put", number + "/void", {"number": "A2025-4", "reason": "canceled"}),
            (410, "get", number, {"number": "A2025-4"}),
            (409, "put", series + "/format", {"format": "B{number}"}),
            (200, "put", series + "/format", {"format": "B{year}-{number}", "restart": "yearly"}),
            (200, "put", series + "/pause", {}),
            (503, "put", document, {"reference": "s", "date": "2025-03-31"}),
            (200, "delete", series + "/pause", {}),
            (409, "put", document, {"reference": "s", "date": "2025-03-31", "highest": "A2025-5"}),
            (400, "put", series + "/close", {"until": "2025-03-31", "last": "4"}),
            (200, "put", series + "/close", {"until": "2025-03-31"}),
            (409, "put", document, {"reference": "s", "date": "2025-03-31"}),
            (409, "put", closing, {"period": "2025", "last": "3"}),
            (200, "put", closing, {"period": "2025", "last": "4"}),
            (200, "put", series + "/close", {}),
            (200, "get", series + "/numbers", {"period": "2025"}),
            (200, "get", series, {})])

    def test_closing_a_series_without_periods_returns_the_series(self):
        series = "/series/{name}"
        self.assert_steps("single", [(200, "put", series, {}),
                                     (200, "put", series + "/refs/{reference}", {"reference": "r"}),
                                     (200, "put", series + "/close", {"last": "1"})])

    def test_a_generated_client_gets_the_media_type_that_it_expects(self):
        # OpenAPI Generator decodes a response as its first media type. Depending on the language,
        # the client accepts only JSON if that is among them, or all of them.
        for path, method, operation in self.operations():
            if method == "head":
                continue
            content = resolved(self.document, operation["responses"]["200"])["content"]
            first = next(iter(content))
            self.assertEqual("application/json" in content, first == "application/json", path)
            parameters = self.parameters(operation)
            sent = [(p, taken[0]) for p, (taken, _) in zip(parameters, self.values(parameters))
                    if taken[0] != "-"]
            for accept in ("application/json", ", ".join(content)):
                url, response = self.send(self.leader, path, method, sent,
                                          self.bodies(operation)[0], accept)
                self.assert_described(operation, method, url, response)
                if response.status == 200:
                    self.assertIn(first, response.headers["content-type"], (method, url, accept))

    def test_the_document_tells_generated_clients_which_header_gets_json(self):
        header = re.search(r"`(Accept: [^`]+)`", self.document["info"]["description"])[1]
        response = curl("-H", header, self.leader.url + "series/a/refs/first")
        self.assertEqual("2026-1", json.loads(response.body)["text"])

    def test_accept_chooses_among_the_media_types_that_an_operation_offers(self):
        for path, method, operation in self.operations():
            types = list(resolved(self.document, operation["responses"]["200"]).get("content", ()))
            if method == "head" or len(types) < 2:
                continue
            parameters = self.parameters(operation)
            sent = [(p, taken[0]) for p, (taken, _) in zip(parameters, self.values(parameters))
                    if taken[0] != "-"]
            for wanted, other in itertools.permutations(types):
                for accept in (f"{other};q=0.5, {wanted};q=0.6, image/png",
                               f"{other};q=0.5, */*", wanted.split("/")[0] + "/*"):
                    url, response = self.send(self.leader, path, method, sent, None, accept)
                    if response.status == 200 and response.body:
                        self.assertIn(wanted, response.headers["content-type"], (url, accept))

    def test_a_generated_client_has_room_for_every_integer(self):
        for schema in objects_in(self.as_served):
            if schema.get("type") == "integer":
                self.assertIn(schema.get("format"), INTEGER_BITS, schema)
                self.assertTrue(fits(schema, schema.get("maximum", 0)), schema)
        url = self.leader.url + "lock/month?owner=ann&ttl_ms=2592000000"
        response = curl("-d", "", "-H", "Accept: application/json", url)
        self.assertGreater(json.loads(response.body)["expires_in_ms"], 2 ** 31)
        self.assert_described(self.document["paths"]["/lock/{key}"]["post"], "post", url, response)

    def test_a_generated_client_can_pass_every_number_of_a_reply_to_a_query(self):
        # Amounts are integers. All other numbers may exceed 2^53, so they are strings.
        amounts = {"count", "limit", "ttl_ms", "wait_ms"}
        given = {(name, resolved(self.document, field)["type"])
                 for schema in objects_in(self.as_served["components"]["schemas"])
                 for name, field in schema.get("properties", {}).items()}
        self.assertLessEqual({(name, "string") for name in ("number", "last", "next")}, given)
        for path, method, operation in self.operations():
            for each in self.parameters(operation):
                if each["in"] == "body":  # released programs send JSON integers there
                    continue
                name, wanted = each["name"], resolved(self.document, each["schema"])["type"]
                self.assertEqual(name in amounts, wanted == "integer", (method, path, name))
                other = "string" if wanted == "integer" else "integer"
                self.assertNotIn((name, other), given, (method, path))

    def test_no_value_has_alternative_types(self):
        self.assertEqual([], [schema for schema in objects_in(self.as_served)
                              if {"oneOf", "anyOf"} & set(schema)])

    def test_a_generated_client_accepts_fields_of_the_status_that_are_not_described(self):
        operation = self.document["paths"]["/status"]["get"]
        schema = operation["responses"]["200"]["content"]["application/json"]["schema"]
        self.assertIs(True, schema.get("additionalProperties"))
        self.assertLessEqual(set(schema["required"]), set(schema["properties"]))

    def test_no_two_arguments_of_a_generated_function_have_the_same_name(self):
        for path, method, operation in self.operations():
            names = [each["name"] for each in self.parameters(operation) if each["in"] != "body"]
            for body in operation.get("requestBody", {}).get("content", {}).values():
                names += body["schema"].get("properties", {})
            self.assertCountEqual(set(names), names, (method, path))

    def test_values_outside_the_ranges_of_the_openapi_document_are_refused(self):
        for path, method, operation in self.operations():
            parameters = self.parameters(operation)
            body = self.bodies(operation)[0]
            tried = self.values(parameters)
            for varied, (_, refused) in enumerate(tried):
                for value in refused:
                    chosen = [taken[0] for taken, _ in tried]
                    chosen[varied] = value
                    sent = [(p, v) for p, v in zip(parameters, chosen) if v != "-"]
                    url, response = self.send(self.follower, path, method, sent, body)
                    self.assert_described(operation, method, url, response)
                    self.assertEqual(400, response.status, (method, url))

    def test_methods_and_paths_that_are_not_in_the_openapi_document_are_refused(self):
        for path, operations in self.document["paths"].items():
            described = {method for method in operations if method in METHODS}
            url = self.follower.url.rstrip("/") + re.sub(r"\{\w+\}", "a", path)
            for method in set(METHODS) - described:
                options = ["--head"] if method == "head" else ["-X", method.upper()]
                response = curl(*options, url)
                self.assertEqual(405, response.status, (method, url))
                allowed = response.headers["allow"].lower().split(", ")
                self.assertEqual(described, set(allowed), url)
        for path in ("seq/a/b", "openapi", "openapi.json/", "sequences"):
            self.assertEqual(404, curl(self.follower.url + path).status, path)


if __name__ == "__main__":
    main()
