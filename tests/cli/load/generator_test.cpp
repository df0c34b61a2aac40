// Complete runs against fake servers. Measured latencies are not checked.
#include "cli/load/generator.h"

#include <doctest/doctest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <thread>

#include "tests/cli/load/stand_in.h"

namespace ticketd::load {
namespace {

constexpr std::size_t kTicketBytes = std::string_view("*1\r\n$6\r\nTICKET\r\n").size();

std::string simple(std::uint64_t number) { return "+" + std::to_string(number) + "\r\n"; }

Options options(std::vector<std::string> nodes, std::uint64_t requests) {
  Options options;
  options.nodes = std::move(nodes);
  options.work.protocol = Protocol::kRedis;
  options.warm_up = 0;
  options.time = 0;
  options.requests = requests;
  return options;
}

Report run(const Options& options) {
  Result<Report> report = generate(options, {});
  REQUIRE_MESSAGE(report.ok(), (report.ok() ? "" : report.error().message));
  return *std::move(report);
}

std::uint64_t count(const Report& report, Outcome outcome) {
  return report.outcomes[static_cast<std::size_t>(outcome)];
}

TEST_CASE("a benchmark without a fixed rate counts each request exactly once") {
  for (const std::uint64_t clients : {1u, 7u}) {
    for (const std::uint64_t pipeline : {1u, 16u}) {
      std::uint64_t given = 0;
      StandIn leader(kTicketBytes, [&] { return simple(++given); });
      Options wanted = options({leader.name()}, 5000);
      wanted.clients = clients;
      wanted.pipeline = pipeline;
      const Report report = run(wanted);
      CHECK(report.done() == 5000);
      CHECK(report.latency.count() == 5000);
      CHECK(report.connects == clients);
      CHECK(report.duration > 0);
    }
  }
}

TEST_CASE("a benchmark runs on a kernel without epoll_pwait2") {
  std::uint64_t given = 0;
  StandIn leader(kTicketBytes, [&] { return simple(++given); });
  const std::jthread filtered([&] {  // the filter applies only to this thread
    sock_filter rules[] = {{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
                           {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, SYS_epoll_pwait2},
                           {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | ENOSYS},
                           {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW}};
    const sock_fprog filter{std::size(rules), rules};
    ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter);
    CHECK((::syscall(SYS_epoll_pwait2, -1, nullptr, 0, nullptr, nullptr) < 0 && errno == ENOSYS));
    const Result<Report> report = generate(options({leader.name()}, 100), {});
    CHECK((report && report->done() == 100));
  });
}

TEST_CASE("a benchmark sends exactly the requested number of requests, even with pipelining") {
  for (const std::uint64_t rate : {0u, 100'000u}) {
    std::uint64_t given = 0;
    StandIn leader(kTicketBytes, [&] { return simple(++given); });
    Options wanted = options({leader.name()}, 10);
    wanted.clients = 3;
    wanted.pipeline = 8;
    wanted.rate = rate;
    CHECK(run(wanted).done() == 10);
  }
}

TEST_CASE("a fixed-rate benchmark sends its requests on schedule, and counts all of them") {
  std::uint64_t given = 0;
  StandIn leader(kTicketBytes, [&] { return simple(++given); });
  Options wanted = options({leader.name()}, 2000);
  wanted.clients = 3;
  wanted.rate = 20'000;
  const Report report = run(wanted);
  CHECK(report.done() == 2000);
  CHECK(report.unsent == 0);
  // The run cannot end before the last request is due, however fast the server is.
  CHECK(report.duration >= 1999 * kSecond / 20'000);
}

TEST_CASE("a fixed-rate benchmark also counts requests that it could not send in time") {
  std::atomic<bool> stop{false};
  std::uint64_t given = 0;
  StandIn silent(kTicketBytes, [&]() -> std::optional<std::string> {
    // Answer only the first request, which the generator uses to find the leader.
    if (++given == 1) {
      return simple(1);
    }
    stop = true;
    return "";
  });
  Options wanted = options({silent.name()}, 500);
  wanted.rate = 1'000'000;
  wanted.stop = &stop;
  const Report report = run(wanted);
  CHECK(report.done() == 0);
  CHECK(count(report, Outcome::kTimedOut) == 1);
  CHECK(report.unsent <= 499);
}

TEST_CASE("requests that could not be sent during the warm-up are not sent later") {
  std::uint64_t given = 0;
  StandIn leader(kTicketBytes, [&] { return simple(++given); });
  Options wanted = options({leader.name()}, 0);
  wanted.rate = kRateMax;
  wanted.warm_up = 50 * kMillisecond;
  wanted.time = 50 * kMillisecond;
  wanted.timeout = kSecond;
  const Report report = run(wanted);
  CHECK(report.done() > 0);
  CHECK(report.done() + report.unsent + count(report, Outcome::kTimedOut) ==
        kRateMax / 20);  // the number of requests that are due within 50 ms
}

TEST_CASE("the load generator follows a redirect to the leader") {
  std::uint64_t given = 0;
  StandIn leader(kTicketBytes, [&] { return simple(++given); });
  StandIn follower(kTicketBytes, [&] { return "-MOVED 0 " + leader.name() + "\r\n"; });
  Options wanted = options({dead_name(), follower.name()}, 1000);
  wanted.clients = 4;
  wanted.pipeline = 4;
  const Report report = run(wanted);
  CHECK(report.done() == 1000);
  CHECK(count(report, Outcome::kMoved) == 0);
}

TEST_CASE("a benchmark continues with the new leader if the old one dies") {
  std::atomic<std::uint64_t> given{0};
  const auto give = [&]() -> std::optional<std::string> { return simple(++given); };
  std::atomic<bool> dead{false};
  StandIn first(kTicketBytes, [&]() -> std::optional<std::string> {
    dead = dead || given >= 500;
    return dead ? std::nullopt : give();
  });
  StandIn second(kTicketBytes, [&]() -> std::optional<std::string> {
    return dead ? give() : "-CLUSTERDOWN No Raft leader\r\n";
  });
  Options wanted = options({first.name(), second.name()}, 2000);
  wanted.clients = 2;
  wanted.pipeline = 8;
  const Report report = run(wanted);
  const std::uint64_t broken = count(report, Outcome::kBroken);
  CHECK(broken >= 1);
  CHECK(report.done() + broken + count(report, Outcome::kNoLeader) == 2000);
  CHECK(report.connects >= 4);
}

TEST_CASE("the load generator reopens broken connections") {
  std::uint64_t given = 0;
  StandIn leader(kTicketBytes, [&]() -> std::optional<std::string> {
    ++given;
    return given % 50 == 0 ? std::nullopt : std::optional(simple(given));
  });
  Options wanted = options({leader.name()}, 1000);
  wanted.clients = 10;
  const Report report = run(wanted);
  CHECK(report.done() + count(report, Outcome::kBroken) == 1000);
  CHECK(count(report, Outcome::kBroken) >= 20);
  CHECK(report.connects > 10);
}

TEST_CASE("a benchmark fails if the tickets on one connection do not increase") {
  for (const std::uint64_t again : {100u, 99u}) {
    std::uint64_t given = 0;
    StandIn leader(kTicketBytes, [&] { return simple(++given == 101 ? again : given); });
    const Result<Report> report = generate(options({leader.name()}, 1000), {});
    REQUIRE_FALSE(report.ok());
    CHECK(report.error().message == "tickets do not increase: on one connection " +
                                        std::to_string(again) + " came after 100");
  }
}

TEST_CASE("the load generator counts failed requests, and describes the first failure") {
  std::uint64_t given = 0;
  StandIn leader(kTicketBytes, [&] {
    ++given;
    return given % 3 == 0 ? "+what\r\n" : given % 3 == 2 ? "-ERR no\r\n" : simple(given);
  });
  const Report report = run(options({leader.name()}, 300));
  CHECK(report.done() + count(report, Outcome::kUnexpected) + count(report, Outcome::kRefused) ==
        300);
  CHECK(count(report, Outcome::kUnexpected) == 100);
  CHECK(report.first_failure == "\"-ERR no\\x0d\\x0a\"");
}

TEST_CASE("a benchmark fails and reports the reason if no server gives a valid answer") {
  Options wanted = options({dead_name()}, 10);
  wanted.timeout = 500 * kMillisecond;
  const Result<Report> nobody = generate(wanted, {});
  REQUIRE_FALSE(nobody.ok());
  CHECK(nobody.error().message.find("Connection refused") != std::string::npos);

  StandIn other(kTicketBytes, [] { return "HTTP/1.1 400 Bad Request\r\n"; });
  wanted.nodes = {other.name()};
  const Result<Report> wrong_protocol = generate(wanted, {});
  REQUIRE_FALSE(wrong_protocol.ok());
  CHECK(wrong_protocol.error().message.find("400 Bad Request") != std::string::npos);
}

TEST_CASE("a benchmark can send any Redis command and check the reply") {
  StandIn server(std::string_view("*2\r\n$3\r\nGET\r\n$1\r\nk\r\n").size(),
                 [] { return "$5\r\nvalue\r\n"; });
  Options wanted = options({server.name()}, 100);
  wanted.work.command = "GET k";
  wanted.work.expect = "value";
  CHECK(run(wanted).done() == 100);
}

}  // namespace
}  // namespace ticketd::load
