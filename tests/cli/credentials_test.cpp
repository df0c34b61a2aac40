#include "cli/rpc/credentials.h"

#include <doctest/doctest.h>

#include <fstream>

#include "net/access/token.h"
#include "net/tls/cluster_key.h"
#include "tests/cli/captured.h"
#include "tests/cli/temporary_directory.h"

namespace ticketd::cli {
namespace {

struct Files {
  Files() {
    keyed.cluster_key = write("key", tls::new_cluster_key());
    keyed.peer_tls = server::Tls::kRequire;
  }

  std::string write(const std::string& name, const std::string& content) const {
    std::string file = directory / name;
    std::ofstream(file) << content;
    return file;
  }

  TemporaryDirectory directory;
  std::string token = access::new_token();
  server::SecurityOptions keyed;
};

TEST_CASE_FIXTURE(Files, "--token-file overrides the cluster key, which overrides TICKETD_TOKEN") {
  const std::string file = write("web", token + "\nweb  sha256:0 take\n");
  CHECK(read_security({}, {})->context == nullptr);
  CHECK(read_security(keyed, {})->token.empty());
  CHECK(read_security(keyed, {"", token, ""})->token.empty());
  CHECK(read_security({}, {"", token, ""})->token == token);
  const auto named = read_security(keyed, {file, access::new_token(), ""});
  REQUIRE(named.ok());
  CHECK(named->token == token);
  CHECK(named->dials_tls());
}

TEST_CASE_FIXTURE(Files, "an invalid token is refused without printing it") {
  const std::string file = write("web", "web " + token);
  const auto refused = read_security({}, {file, "", ""});
  REQUIRE_FALSE(refused.ok());
  CHECK(refused.error().message ==
        file + " does not contain a token: create one with `ticketd token NAME`");
  CHECK(read_security({}, {"", "password", ""})
            .error()
            .message.starts_with("TICKETD_TOKEN does not contain"));
  CHECK(contains(read_security({}, {file + "2", "", ""}).error().message, file + "2"));
}

TEST_CASE_FIXTURE(Files, "bench does not send TICKETD_TOKEN with a custom HTTP request") {
  BenchCommand command;
  CHECK(with_credentials(command, {"", token, ""})->load.work.token == token);
  command.load.work.target = "/";
  CHECK(with_credentials(command, {"", token, ""})->load.work.token.empty());
  CHECK(with_credentials(command, {write("web", token), "", ""})->load.work.token == token);
  CHECK(with_credentials(command, {})->load.tls == nullptr);
  command.tls = true;
  CHECK(with_credentials(command, {})->load.tls != nullptr);
}

}  // namespace
}  // namespace ticketd::cli
