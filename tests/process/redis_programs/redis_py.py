"""Takes a number in a transaction of redis-py for each line of input."""

# pylint: disable=import-error  # only tests need this package
import sys

from redis import Redis, RedisError

client = Redis("127.0.0.1", int(sys.argv[1]))
for _ in sys.stdin:
    try:
        number, last = client.pipeline().incr(":1:invoices").get(":1:invoices").execute()
        assert number == int(last)
        print(number, flush=True)
    except RedisError as error:
        print("failed:", error, flush=True)
