"""Measures the cost of TLS for bench/limits."""

from support.certificates import Certificate
from support.figures import report
from support.harness import ProcessTest, main
from support.node import ticketd


class Cost(ProcessTest):
    def test_processor_time_of_a_request(self):
        cluster = self.new_cluster()
        certificate = Certificate(cluster.directory, "shop")
        node = cluster.add(1, "--tls-cert", certificate.file, "--tls-key", certificate.key,
                           "--client-tls", "accept", redis=True).start()

        # Use `ticketd bench`. redis-benchmark is so slow over TLS that the node would flush much
        # smaller batches, which would distort the comparison.
        def cpu_s(requests, options):
            before = node.cpu_s()
            self.assert_exit(0, ticketd("bench", "--redis", node.redis_address, "--clients", 64,
                                        "--requests", requests, "--warmup", 0, *options))
            return node.cpu_s() - before

        # Leave out the handshakes. With P-384, they take as long as 15,000 requests in plain text.
        def cost(*options, requests=50_000):
            return (cpu_s(64 + requests, options) - cpu_s(64, options)) / requests * 1e6

        over_tls = ("--tls", "--tls-ca", certificate.file)
        cost(requests=2_000)
        # Use the best of four runs, because other processes can only make a run slower.
        plain, secure = map(min, zip(*((cost(), cost(*over_tls)) for _ in range(4))))
        print(f"        µs per request: {plain:.1f} in plain text, {secure:.1f} over TLS")
        report("processor time with TLS / without", secure / plain)


if __name__ == "__main__":
    main()
