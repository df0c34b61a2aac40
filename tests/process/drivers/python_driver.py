"""Calls the Python library. support/client_drivers.py describes the input and the output."""

import sys

import ticketd


def call(client, action, name, *arguments):
    given = dict(each.split("=", 1) for each in arguments)
    if action == "create":
        client.series(name, **given).create()
    elif action == "void":
        client.series(name).void(**given)
    else:
        return client.series(name).take(**given).text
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
