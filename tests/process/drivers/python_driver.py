"""Calls the Python library. support/client_drivers.py describes the input and the output."""

import sys

import ticketd

stored, kept = {}, {}


def call(client, action, name, *arguments):
    given = dict(each.split("=", 1) for each in arguments)
    series = kept.get(name) or client.series(name)
    if action == "create":
        client.series(name, **given).create()
    elif action == "store":
        stored[name] = given["number"]
        kept.setdefault(name, client.series(name, highest=lambda: stored[name]))
    elif action == "void":
        text = series.void(**given).text
        return text if "number" in given else ""
    else:
        return series.take(**given).text
    return ""


def main():
    client = ticketd.Client()
    for line in sys.stdin:
        try:
            fields = [call(client, *line.removesuffix("\n").split("|"))]
        except ticketd.Refusal as error:
            fields = [error.name or "", error.status, str(error.retry).lower(),
                      error.details.get("earliest_date", ""), error]
        except ticketd.Unavailable as error:
            fields = ["", 0, str(error.retry).lower(), "", error]
        except ValueError:
            fields = ["invalid argument"]
        print("|".join(map(str, fields)).replace("\n", " "), flush=True)


if __name__ == "__main__":
    main()
