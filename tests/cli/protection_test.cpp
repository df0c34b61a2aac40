// The options with which a node refuses to start, because it would be open or lose its numbers.
#include <doctest/doctest.h>

#include <map>

#include "tests/cli/captured.h"
#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

/// Returns the error for a command line, or an empty string if it is accepted.
std::string refusal_of(const std::string& line) {
  std::map<std::string, std::vector<std::string>> names = {{"here", {"127.0.1.1", "::1"}},
                                                           {"there", {"192.0.2.1"}},
                                                           {"both", {"127.0.0.1", "192.0.2.1"}}};
  Surroundings surroundings;
  surroundings.read_file = [](const std::string&) { return Result(std::string("* - take\n")); };
  surroundings.addresses_of = [&](const std::string& host) { return names[host]; };
  surroundings.is_in_memory = [](const std::string& path) { return path.starts_with("memory"); };
  const Result<Invocation> invocation = parse_arguments(split(line), surroundings);
  return invocation ? "" : invocation.error().message;
}

TEST_CASE("a node on loopback needs no protection") {
  for (const char* line :
       {"", "-H 127.9.9.9", "-H ::1", "-H localhost", "-H here", "--advertise there",
        "--cluster 127.0.0.1:1,localhost:2", "--cluster there:1 -H 127.0.0.1", "--saddr :1",
        "--saddr :1 --raddr localhost:2", "--saddr :1 --raddr [::1]:2"}) {
    CAPTURE(line);
    CHECK(refusal_of(line) == "");
  }
}

TEST_CASE("a node beyond loopback needs TLS on its peer port and an access file, or the option") {
  for (const std::string node :
       {"-H 0.0.0.0", "-H ::", "-H 192.0.2.1", "-H fe80::1%lo", "-H there", "-H both", "-H unknown",
        "-H 127.example", "start --id 1 -H there", "join here:1 --id 2 -H there",
        "--cluster there:1", "--cluster 127.0.0.1:1,127.0.0.2:1", "--cluster [::1]:1",
        "--check-config -H there", "--saddr :1 --raddr 192.0.2.1:2",
        "--saddr there:1 --raddr there:2"}) {
    CAPTURE(node);
    for (const char* open :
         {"", " --open-access=no", " --access a", " --cluster-key k", " --access a --tls-cert c",
          " --access a --cluster-key k --peer-tls off",
          " --access a --cluster-key k --peer-tls accept",
          " --access a --cluster-key k --peer-tls prefer"}) {
      CAPTURE(open);
      CHECK(contains(refusal_of(node + open), "is not a loopback address"));
    }
    for (const char* allowed :
         {" --access a --cluster-key k", " --access a --peer-cert c --peer-ca c", " --open-access",
          " --open-access --cluster-key k --peer-tls accept"}) {
      CAPTURE(allowed);
      CHECK(refusal_of(node + allowed) == "");
    }
  }
}

TEST_CASE("an access file needs TLS on the peer port, also on loopback") {
  for (const std::string node : {"", "start --id 1", "join here:1 --id 2", "--check-config",
                                 "-H ::1", "--cluster 127.0.0.1:1", "--saddr :1"}) {
    CAPTURE(node);
    for (const char* keyless : {" --access a", " --access a --tls-cert c"}) {
      const std::string refusal = refusal_of(node + keyless);
      CHECK(refusal.starts_with("an access file needs a cluster key"));
      CHECK(refusal.contains("ticketd key"));
    }
    for (const char* proof : {" --cluster-key k", " --peer-cert c --peer-ca c"}) {
      const std::string line = node + " --access a" + proof;
      CAPTURE(line);
      CHECK(refusal_of(line) == "");
      for (const char* mode : {"off", "accept", "prefer"}) {
        const std::string refusal = refusal_of(line + " --peer-tls " + mode);
        CHECK(refusal.starts_with("an access file needs `peer_tls = require`"));
        CHECK_FALSE(refusal.contains("ticketd key"));
      }
    }
  }
}

TEST_CASE("a node beyond loopback keeps its data in memory only with low durability") {
  for (const std::string node :
       {"-P memory -H there", "-P memory start --id 1 -H ::",
        "-P memory join here:1 --id 2 -H both", "-P memory --cluster there:1",
        "-P memory --check-config -H there", "--dir memory --raddr 192.0.2.1:2"}) {
    for (const char* security : {" --open-access", " --access a --cluster-key k"}) {
      const std::string line = node + security;
      CAPTURE(line);
      CHECK(refusal_of(line).contains("is in memory"));
      CHECK(refusal_of(line + " --durability medium").contains("is in memory"));
      CHECK(refusal_of(line + " --durability low") == "");
    }
  }
  for (const char* line : {"-P memory", "-P memory -H here", "-P disk -H there --open-access"}) {
    CAPTURE(line);
    CHECK(refusal_of(line) == "");
  }
}

TEST_CASE("commands that run no node accept the options of an unprotected one") {
  for (const std::string command :
       {"status", "status --live", "config", "backup f", "recover --forward 1", "verify", "drop",
        "restore f --id 1 --forward 1", "leave", "next", "found", "key", "token app"}) {
    CAPTURE(command);
    CHECK(refusal_of(command + " --cluster there:1 -H 0.0.0.0 -P memory --access a") == "");
  }
}

TEST_CASE("the refusal suggests only the missing files, so that no key is replaced") {
  const std::string without_access = refusal_of("-H there --cluster-key k");
  CHECK(contains(without_access, "ticketd token"));
  CHECK_FALSE(contains(without_access, "ticketd key"));
  const std::string without_key = refusal_of("-H there --access a");
  CHECK(contains(without_key, "ticketd key"));
  CHECK_FALSE(contains(without_key, "ticketd token"));
  CHECK(contains(refusal_of("-H there --access a --cluster-key k --peer-tls prefer"),
                 "with:\n  --peer-tls require\n"));
}

}  // namespace
}  // namespace ticketd::cli
