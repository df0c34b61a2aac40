// Commands and joining nodes, on ports with and without TLS.
#include <doctest/doctest.h>

#include <atomic>
#include <thread>

#include "net/client.h"
#include "net/exchange.h"
#include "net/tls/cluster_key.h"
#include "tests/net/network.h"
#include "tests/net/tls/authority.h"

namespace ticketd::net {
namespace {

using tls::Mode;

constexpr std::chrono::milliseconds kTime{2000};
constexpr const char* kToken = "tkt_right";

Security keyed(Mode mode, const std::string& key) {
  return {mode, tls::Context::for_members(*tls::parse_cluster_keys(key, "cluster.key")), {}};
}

/// Allows only StatusCall.
class OnlyStatus final : public CallerRights {
 public:
  std::optional<ErrorReply> refuse(Call& call) override {
    if (std::holds_alternative<StatusCall>(call)) return std::nullopt;
    return ErrorReply{services::Reason::kForbidden, "not that", ""};
  }
};

/// A node that runs on a separate thread.
class NodeThread {
 public:
  explicit NodeThread(const Security& security) : node_(loop_, 1, options(security)) {
    node_.answer = [](const Call&) { return DoneReply{"done"}; };
    node_.transport().answer_probes([](const Probe& probe) {
      return Probed{7, Probed::State::kOpen, 1, {}, {}, probe.prober ? probe.prober->address : ""};
    });
    thread_ = std::thread([this] {
      while (!stop_) {
        loop_.restart();
        loop_.run_for(std::chrono::milliseconds(5));
      }
    });
  }
  ~NodeThread() {
    stop_ = true;
    thread_.join();
  }

  std::string ask(const Security& security, const Call& call = StatusCall{}) {
    const Result<Reply> reply = Client(kTime, security).call(address_of(node_.port()), call);
    if (!reply) return reply.error().message;
    const auto* error = std::get_if<ErrorReply>(&*reply);
    return error != nullptr ? error->message : std::get<DoneReply>(*reply).message;
  }
  /// Returns the address at which the node has counted the prober, or else an error.
  std::string introduce(const Security& security, const std::string& address) {
    const auto probed = probe(address_of(node_.port()), Clock::now() + kTime, security,
                              {.prober = Prober{1, address}});
    const Result<Probed>& node = probed.value().at(0).node;
    return node ? node->waits_for : "error: " + node.error().message;
  }
  std::string probe_node(const Security& security) {
    const auto probed = probe(address_of(node_.port()), Clock::now() + kTime, security);
    const Result<Probed>& node = probed.value().at(0).node;
    return node ? std::to_string(node->process) : node.error().message;
  }

 private:
  static TcpOptions options(const Security& security) {
    TcpOptions options = TestNode::defaults();
    options.election_timeout = 1'000'000;
    options.security = security;
    options.rights_of =
        [](const ClientCredentials& credentials) -> Result<std::unique_ptr<CallerRights>> {
      if (credentials.token != kToken) return Error{"nobody has that token"};
      return std::unique_ptr<CallerRights>(std::make_unique<OnlyStatus>());
    };
    return options;
  }

  asio::io_context loop_;
  TestNode node_;
  std::atomic<bool> stop_ = false;
  std::thread thread_;
};

bool contains(const std::string& text, const std::string& part) { return text.contains(part); }

TEST_CASE("a client without the cluster key is refused, and the error says what is missing") {
  const std::string key = tls::new_cluster_key();
  const Security security = keyed(Mode::kRequire, key);
  NodeThread node(security);
  CHECK(node.ask(security) == "done");
  CHECK(node.probe_node(security) == "7");
  for (const std::string& error : {node.ask({}), node.probe_node({})}) {
    CHECK(contains(error, "this port requires TLS with the cluster key " +
                              security.outgoing_protection() +
                              ": pass the key file with --cluster-key"));
  }
}

TEST_CASE("if the cluster keys of client and node differ, the error names both keys") {
  const Security ours = keyed(Mode::kRequire, tls::new_cluster_key());
  const Security theirs = keyed(Mode::kRequire, tls::new_cluster_key());
  NodeThread node(ours);
  for (const std::string& error : {node.ask(theirs), node.probe_node(theirs)}) {
    CHECK(contains(error, "cluster.key (" + theirs.outgoing_protection() + ")"));
    CHECK(contains(error, ours.outgoing_protection()));
  }
}

TEST_CASE("a client that prefers TLS does not fall back to plain text") {
  NodeThread node({});
  const Security security = keyed(Mode::kPrefer, tls::new_cluster_key());
  for (const std::string& error : {node.ask(security), node.probe_node(security)}) {
    CHECK(contains(error, "this port speaks plain text"));
  }
  CHECK(node.ask(keyed(Mode::kAccept, tls::new_cluster_key())) == "done");
}

/// Fixture for clients that have a token instead of the cluster key. The field `clients` holds the
/// certificate that nodes present to them.
struct TokenClients {
  tls::Authority authority{"Shop CA"};
  std::shared_ptr<const tls::Context> clients =
      *tls::Context::for_clients({authority.issue({"IP:127.0.0.1"}), "", ""});

  Security with_token(const std::string& token) const {
    Security security;
    security.mode = Mode::kRequire;
    security.context = *tls::Context::for_callers(authority.file());
    security.token = token;
    return security;
  }
};

TEST_CASE_FIXTURE(
    TokenClients,
    "a client can use a token instead of the cluster key, within the token's permissions") {
  Security security = keyed(Mode::kRequire, tls::new_cluster_key());
  security.callers = clients;
  NodeThread node(security);
  CHECK(node.ask(with_token(kToken)) == "done");
  CHECK(node.ask(with_token(kToken), MembersCall{}) == "not that");
  CHECK(contains(node.ask(with_token("tkt_wrong")), "refuses the connection: nobody has that"));
  CHECK(contains(node.probe_node(with_token(kToken)), "only members may send this request"));
  CHECK(
      contains(node.ask({}), "pass the key file with --cluster-key, or a token with --token-file"));
  // The cluster key allows everything.
  CHECK(node.ask(security, MembersCall{}) == "done");
}

TEST_CASE_FIXTURE(TokenClients, "a crowd of callers does not evict a member on the same machine") {
  asio::io_context loop;
  TcpOptions options = TestNode::defaults();
  options.security = keyed(Mode::kRequire, tls::new_cluster_key());
  options.security.callers = clients;
  options.rights_of = [](const ClientCredentials&) { return Error{"nobody gets this far"}; };
  TestNode node(loop, 1, options);
  const auto begin_handshake = [&](const Security& security) {
    std::string plain, hello;
    REQUIRE(security.dial(address_of(node.port()))->open({}, plain, hello));
    BareSocket socket = BareSocket::dial(loop, node.port());
    socket.write(hello);
    return socket;
  };
  BareSocket slow_member = begin_handshake(options.security);
  const Security caller = with_token(kToken);
  std::vector<BareSocket> callers;
  while (callers.size() < 80) callers.push_back(begin_handshake(caller));
  REQUIRE(run_until(loop, [&] { return callers[10].is_closed(); }));
  CHECK_FALSE(slow_member.is_closed());
}

TEST_CASE_FIXTURE(TokenClients, "on the local machine a token may be sent in plain text") {
  NodeThread node({});
  Security client = with_token(kToken);
  // A client with a CA file refuses plain text, because it needs TLS to verify the node.
  CHECK(contains(node.ask(client), "no TLS with the node"));
  client.context = *tls::Context::for_callers("");
  CHECK(node.ask(client) == "done");
  CHECK(node.ask(client, MembersCall{}) == "not that");
  client.token = "tkt_wrong";
  CHECK(contains(node.ask(client), "nobody has that token"));
  CHECK(node.ask({}, MembersCall{}) == "done");
}

TEST_CASE_FIXTURE(TokenClients, "the token is not sent to a node with an untrusted certificate") {
  const tls::Authority others("Stranger CA");
  Security security;
  security.callers = clients;
  NodeThread node(security);
  Security client = with_token(kToken);
  CHECK(node.ask(client) == "done");
  client.context = *tls::Context::for_callers(others.file());
  const std::string error = node.ask(client);
  CHECK(contains(error, "the peer's certificate was issued by /CN=Shop CA"));
  CHECK(contains(error, "add --tls-ca to this command"));
}

TEST_CASE("a connection that ends during the TLS handshake does not count as a refused key") {
  asio::io_context loop;
  BareListener listener(loop);
  std::thread proxy([&] {
    std::optional<BareSocket> dialer;
    run_until(loop, [&] { return dialer || (dialer = listener.accept()); });
    run_until(loop, [&] {
      dialer->read();
      return dialer->bytes_read() > 0;
    });
  });
  const Clock::time_point by = Clock::now() + kTime;
  const Outcome outcome = ask(address_of(listener.port()), StatusCall{}, std::nullopt, by, by,
                              keyed(Mode::kRequire, tls::new_cluster_key()));
  proxy.join();
  CHECK_FALSE(outcome.barred);
}

TEST_CASE("both ends of a probe count another cluster only if it has a member's credentials") {
  tls::Authority authority("Members");
  const auto member = [&](const std::string& names, std::vector<std::string> patterns = {}) {
    return Security{tls::Mode::kRequire,
                    *tls::Context::for_members({authority.issue({names}), "", authority.file()}),
                    std::move(patterns)};
  };
  NodeThread node(member("IP:127.0.0.1"));
  CHECK(node.introduce(member("DNS:b.example"), "b.example:9000") == "b.example:9000");
  CHECK(node.introduce(member("IP:127.0.0.1"), "0.0.0.0:9000") == "127.0.0.1:9000");
  CHECK(node.introduce(member("DNS:admin.example"), "b.example:9000").empty());
  CHECK(node.introduce({}, "b.example:9000").starts_with("error: "));
  CHECK(node.introduce(member("DNS:b.example", {"*.example"}), "b.example:9000")
            .ends_with("lacks a member's credentials"));
}

}  // namespace
}  // namespace ticketd::net
