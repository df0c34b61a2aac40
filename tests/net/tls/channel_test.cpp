#include "net/tls/channel.h"

#include <doctest/doctest.h>
#include <openssl/bio.h>
#include <openssl/ssl.h>

#include <array>

#include "net/tls/private_key.h"
#include "tests/net/tls/authority.h"
#include "tests/net/tls/pair.h"

namespace ticketd::tls {

namespace {

ClusterKeys keys(const std::string& content, const std::string& file = "cluster.key") {
  return *parse_cluster_keys(content, file);
}

std::shared_ptr<const Context> members(const Authority& authority, const std::string& certificate) {
  return *Context::for_members({certificate, "", authority.file()});
}

/// Adds a large TLS extension, so that the ClientHello does not fit into one 512-byte record.
int add_much(SSL*, unsigned, const unsigned char** data, std::size_t* size, int*, void*) {
  static const std::array<unsigned char, 1'000> kZeros{};
  *data = kZeros.data();
  *size = kZeros.size();
  return 1;
}

}  // namespace

TEST_CASE("two sides with the same cluster key can communicate") {
  const auto context = Context::for_members(keys(new_cluster_key()));
  Pair pair(context, context, "a.example");
  pair.carry();
  REQUIRE(pair.is_open());
  const std::string large(1'000'000, 'x');
  pair.dialer.channel->seal("hello", pair.dialer.to_send);
  pair.dialed.channel->seal(large, pair.dialed.to_send);
  CHECK(!pair.dialer.to_send.contains("hello"));
  pair.carry();
  CHECK(pair.dialed.plain == "hello");
  CHECK(pair.dialer.plain == large);
  CHECK_FALSE(pair.dialed.channel->peer_certificate());
}

TEST_CASE("data may arrive in pieces of any size") {
  const auto context = Context::for_members(keys(new_cluster_key()));
  for (const std::size_t piece : {1U, 2U, 3U, 5U, 7U, 100U, 1'000U}) {
    CAPTURE(piece);
    Pair pair(context, context, "a.example");
    pair.carry(piece);
    REQUIRE(pair.is_open());
    const std::string text(20'000, 'y');
    pair.dialer.channel->seal(text, pair.dialer.to_send);
    pair.dialer.channel->seal("end", pair.dialer.to_send);
    pair.dialer.channel->finish(pair.dialer.to_send);
    pair.carry(piece);
    CHECK(pair.dialed.plain == text + "end");
    CHECK(pair.dialed.channel->ended());
    CHECK(pair.dialed.status.ok());
  }
}

TEST_CASE("a different cluster key is refused, and both errors name the keys") {
  const ClusterKeys ours = keys(new_cluster_key(), "ours.key");
  const ClusterKeys theirs = keys(new_cluster_key(), "theirs.key");
  Pair pair(Context::for_members(ours), Context::for_members(theirs), "a.example");
  pair.carry();
  CHECK_FALSE(pair.is_open());
  REQUIRE_FALSE(pair.dialed.status);
  CHECK(pair.dialed.status.error().message ==
        "the peer has the cluster key " + theirs.identities() + ", which is not in ours.key (" +
            ours.identities() + ")");
  REQUIRE_FALSE(pair.dialer.status);
  CHECK(pair.dialer.status.error().message ==
        "the peer does not have the cluster key in theirs.key (" + theirs.identities() + ")");
}

TEST_CASE("a cluster key can be replaced in three steps, during which nodes can always connect") {
  const std::string old = new_cluster_key() + "\n";
  const std::string fresh = new_cluster_key() + "\n";
  const std::vector<std::string> steps{old, old + fresh, fresh + old, fresh};
  for (std::size_t step = 0; step + 1 < steps.size(); ++step) {
    for (const bool server_first : {false, true}) {
      CAPTURE(step);
      CAPTURE(server_first);
      const auto before = Context::for_members(keys(steps[step]));
      const auto after = Context::for_members(keys(steps[step + 1]));
      Pair pair(server_first ? after : before, server_first ? before : after, "a.example");
      pair.carry();
      CHECK(pair.is_open());
      // Both sides use the first key of the dialer.
      const std::string used = (server_first ? before : after)->keys()->keys.front().identity;
      CHECK(pair.dialer.channel->key() == used);
      CHECK(pair.dialed.channel->key() == used);
    }
  }
}

TEST_CASE("a peer without the cluster key is refused, even if it has a certificate") {
  Authority authority("Stranger CA");
  const auto certified = members(authority, authority.issue({"DNS:a.example"}));
  const auto keyed = Context::for_members(keys(new_cluster_key()));
  Pair stranger_dials(keyed, certified, "a.example");
  stranger_dials.carry();
  REQUIRE_FALSE(stranger_dials.dialed.status);
  CHECK(stranger_dials.dialed.status.error().message == "the peer has no cluster key");
  Pair stranger_answers(certified, keyed, "a.example");
  stranger_answers.carry();
  CHECK_FALSE(stranger_answers.dialer.status);
  CHECK_FALSE(stranger_answers.dialer.channel->is_open());
}

TEST_CASE("the peer port shows the client-facing certificate to callers without a cluster key") {
  Authority authority("Shop CA");
  const auto clients = *Context::for_clients({authority.issue({"DNS:a.example"}), "", ""});
  const auto caller = *Context::for_callers(authority.file());
  const auto keyed = Context::for_members(keys(new_cluster_key()));
  const auto certified = members(authority, authority.issue({"DNS:a.example"}));
  for (const auto& port : {keyed, certified, std::shared_ptr<const Context>()}) {
    Pair pair(clients, caller, "a.example");
    pair.dialed.channel = Channel::accept(port, clients);
    pair.carry();
    REQUIRE(pair.is_open());
    CHECK(pair.dialed.channel->is_caller());
    CHECK(pair.dialed.channel->key().empty());
    CHECK_FALSE(pair.dialed.channel->peer_certificate());
    pair.dialer.channel->seal("hello", pair.dialer.to_send);
    pair.carry();
    CHECK(pair.dialed.plain == "hello");
    Pair elsewhere(clients, caller, "b.example");
    elsewhere.dialed.channel = Channel::accept(port, clients);
    elsewhere.carry();
    CHECK(elsewhere.dialer.status.error().message ==
          "the peer's certificate is for a.example, not for b.example");
  }
}

TEST_CASE("the peer port can tell whether a connection is from a member or a keyless client") {
  Authority authority("Shop CA");
  const auto clients = *Context::for_clients({authority.issue({"DNS:a.example"}), "", ""});
  const auto caller = *Context::for_callers(authority.file());
  const auto keyed = Context::for_members(keys(new_cluster_key()));
  const auto certified = members(authority, authority.issue({"DNS:a.example"}));
  for (const auto& port : {keyed, certified}) {
    Pair pair(port, port, "a.example");
    pair.dialed.channel = Channel::accept(port, clients);
    pair.carry();
    REQUIRE(pair.is_open());
    CHECK_FALSE(pair.dialed.channel->is_caller());
    Pair barred(port, caller, "a.example");
    barred.dialed.channel = Channel::accept(port, nullptr);
    barred.carry();
    CHECK_FALSE(barred.dialed.channel->is_open());
  }
  Pair member(clients, keyed, "a.example");
  member.dialed.channel = Channel::accept(nullptr, clients);
  member.carry();
  REQUIRE_FALSE(member.dialed.status);
  CHECK(member.dialed.status.error().message ==
        "the peer speaks TLS, but this port does not: set --cluster-key");
}

TEST_CASE("a certificate must name the host that was dialed") {
  Authority authority("Shop CA");
  const auto context =
      members(authority, authority.issue({"DNS:a.example,DNS:*.b.example,IP:10.0.0.7"}));
  for (const std::string host : {"a.example", "one.b.example", "10.0.0.7"}) {
    CAPTURE(host);
    Pair pair(context, context, host);
    pair.carry();
    CHECK(pair.is_open());
    CHECK(pair.dialed.channel->peer_has_name(host));
    CHECK_FALSE(pair.dialed.channel->peer_has_name("c.example"));
  }
  for (const std::string host : {"c.example", "two.one.b.example", "10.0.0.8", "ignored.example"}) {
    CAPTURE(host);
    Pair pair(context, context, host);
    pair.carry();
    REQUIRE_FALSE(pair.dialer.status);
    CHECK(pair.dialer.status.error().message ==
          "the peer's certificate is for a.example, *.b.example, 10.0.0.7, not for " + host);
    CHECK_FALSE(pair.dialed.channel->is_open());
  }
}

TEST_CASE("the error says whether a certificate is outdated or has an untrusted issuer") {
  Authority ours("Shop CA");
  Authority theirs("Stranger CA");
  const auto good = members(ours, ours.issue({"DNS:a.example"}));
  const auto refused = [&](const std::shared_ptr<const Context>& server) {
    Pair pair(server, good, "a.example");
    pair.carry();
    return pair.dialer.status ? "" : pair.dialer.status.error().message;
  };
  CHECK(refused(members(ours, ours.issue({"DNS:a.example", -3, -2})))
            .starts_with("the peer's certificate expired at 20"));
  CHECK(refused(members(ours, ours.issue({"DNS:a.example", 2, 3})))
            .starts_with("the peer's certificate is not valid before 20"));
  CHECK(refused(members(theirs, theirs.issue({"DNS:a.example"}))) ==
        "the peer's certificate was issued by /CN=Stranger CA, which is not in " + ours.file());
  Pair pair(good, members(ours, theirs.issue({"DNS:a.example"})), "a.example");
  pair.carry();
  REQUIRE_FALSE(pair.dialed.status);
  CHECK(pair.dialed.status.error().message.starts_with(
      "the peer's certificate was issued by /CN=Stranger"));
}

TEST_CASE("if the other side refuses our certificate, the error describes that certificate") {
  Authority ours("Shop CA");
  Authority theirs("Stranger CA");
  const std::string good = ours.issue({"DNS:a.example"});
  const auto check = [&](const Pair::End& end, const std::string& complaint,
                         const Context& context) {
    const CertificateFacts& shown = *context.certificate();
    REQUIRE_FALSE(end.status);
    CHECK(end.status.error().message.starts_with(
        complaint + ": " + shown.file + " is for a.example, issued by " + shown.issuer +
        ", and valid from " + in_words(shown.begins) + " to " + in_words(shown.ends) +
        "; the time here is 20"));
    CHECK(end.channel->is_refused());
  };
  const std::pair<std::string, std::string> refused[] = {
      {ours.issue({"DNS:a.example", -3, -2}),
       "the peer considers our certificate expired; check its clock"},
      {ours.issue({"DNS:a.example", 2, 3}), "the peer rejects our certificate"},
      {theirs.issue({"DNS:a.example"}), "the peer does not trust the issuer of our certificate"}};
  for (const auto& each : refused) {
    const std::string& complaint = each.second;
    CAPTURE(complaint);
    const auto faulty = members(ours, each.first);
    Pair at_server(faulty, members(ours, good), "a.example");
    at_server.carry();
    check(at_server.dialed, complaint, *faulty);
    CHECK_FALSE(at_server.dialer.channel->is_refused());
    Pair at_client(members(ours, good), faulty, "a.example");
    at_client.carry();
    check(at_client.dialer, complaint, *faulty);
  }
  // If the dialer has no certificate, its error says that a certificate is required.
  Pair without(members(ours, good), *Context::for_load(ours.file()), "a.example");
  without.carry();
  REQUIRE_FALSE(without.dialer.status);
  CHECK(without.dialer.status.error().message ==
        "the peer requires a certificate from us, but we sent none");
  CHECK_FALSE(without.dialer.channel->is_refused());
}

TEST_CASE("a client shows its certificate to a server that asks for one") {
  Authority authority("Shop CA");
  Authority::Wanted wanted{"DNS:me.example"};
  wanted.use = "clientAuth";
  const auto client = *Context::for_load(authority.file());
  REQUIRE(use_certificate(client->get(), authority.issue(wanted)));
  const std::string own = authority.issue({"DNS:a.example"});
  Pair pair(*Context::for_clients({own, "", authority.file()}), client, "a.example");
  pair.carry();
  REQUIRE(pair.is_open());
  REQUIRE(pair.dialed.channel->peer_certificate());
  CHECK(format_names(*pair.dialed.channel->peer_certificate()) == "me.example");
  const Status no_key = use_certificate(client->get(), authority.file());
  REQUIRE_FALSE(no_key);
  CHECK(no_key.error().message.ends_with("contains no private key in PEM format: append the key"));
}

TEST_CASE("a server certificate can authenticate a dialing member, but not a client") {
  Authority authority("Shop CA");
  const std::string for_servers = authority.issue({"DNS:a.example"});
  Authority::Wanted wanted{"DNS:a.example"};
  wanted.use = "clientAuth";
  const auto client = members(authority, authority.issue(wanted));
  const auto server = *Context::for_clients({for_servers, "", authority.file()});
  const auto member = members(authority, for_servers);
  Pair accepted(server, client, "a.example");
  accepted.carry();
  CHECK(accepted.is_open());
  Pair refused(server, member, "a.example");
  refused.carry();
  REQUIRE_FALSE(refused.dialed.status);
  CHECK(refused.dialed.status.error().message ==
        "the peer's certificate is not for clients: see its key usage extensions");
  CHECK_FALSE(refused.dialer.status);
  // A member may present a server certificate when it dials, because public authorities no longer
  // issue client certificates.
  Pair between_members(member, member, "a.example");
  between_members.carry();
  CHECK(between_members.is_open());
  // A command without a cluster key requires the node to present a server certificate.
  Pair impostor(client, *Context::for_callers(authority.file()), "a.example");
  impostor.dialed.channel = Channel::accept(
      nullptr, *Context::for_clients({authority.issue(wanted), "", authority.file()}));
  impostor.carry();
  REQUIRE_FALSE(impostor.dialer.status);
  CHECK(impostor.dialer.status.error().message ==
        "the peer's certificate is not for servers: see its key usage extensions");
}

TEST_CASE("a certificate's common name is ignored, even if the certificate has no DNS name") {
  Authority authority("Shop CA");
  const auto context = members(authority, authority.issue({"IP:10.0.0.7"}));
  Pair wrong(context, context, "ignored.example");
  wrong.carry();
  CHECK_FALSE(wrong.dialer.status);
  Pair right(context, context, "10.0.0.7");
  right.carry();
  REQUIRE(right.is_open());
  CHECK_FALSE(right.dialed.channel->peer_has_name("ignored.example"));
}

TEST_CASE("an intermediate authority can be trusted without its root") {
  const Authority root("Shop CA");
  Authority below("Tickets CA", &root);
  const auto context = members(below, below.issue({"DNS:a.example"}));
  Pair pair(context, context, "a.example");
  pair.carry();
  CHECK(pair.is_open());
}

TEST_CASE("plain text and damaged records close the channel with an error") {
  const auto context = Context::for_members(keys(new_cluster_key()));
  for (const std::string text : {"GET / HTTP/1.1\r\n\r\n", "*1\r\n$4\r\nPING\r\n"}) {
    const auto channel = Channel::accept(context);
    std::string plain;
    std::string to_send;
    const Status status = channel->open(text, plain, to_send);
    REQUIRE_FALSE(status);
    CHECK(status.error().message == "the peer does not speak TLS");
  }
  Pair pair(context, context, "a.example");
  pair.carry();
  pair.dialer.channel->seal("hello", pair.dialer.to_send);
  pair.dialer.to_send.back() = static_cast<char>(pair.dialer.to_send.back() ^ 1);
  pair.carry();
  CHECK_FALSE(pair.dialed.status);
  CHECK(pair.dialed.plain.empty());
}

TEST_CASE("an incomplete renegotiation closes the channel") {
  Authority authority("Shop CA");
  const auto channel =
      Channel::accept(*Context::for_clients({authority.issue({"DNS:a.example"}), "", ""}));
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free);
  SSL_CTX_ctrl(context.get(), SSL_CTRL_SET_MAX_PROTO_VERSION, TLS1_2_VERSION, nullptr);
  SSL_CTX_add_client_custom_ext(context.get(), 0x5555, add_much, nullptr, nullptr, nullptr,
                                nullptr);
  const std::unique_ptr<SSL, decltype(&SSL_free)> client(SSL_new(context.get()), SSL_free);
  BIO* const in = BIO_new(BIO_s_mem());
  BIO* const out = BIO_new(BIO_s_mem());
  SSL_set_bio(client.get(), in, out);
  SSL_set_connect_state(client.get());
  const auto sent = [&] {
    std::string bytes(BIO_ctrl_pending(out), '\0');
    BIO_read(out, bytes.data(), static_cast<int>(bytes.size()));
    return bytes;
  };
  std::string plain;
  std::string to_send;
  for (int round = 0; round < 3 && SSL_do_handshake(client.get()) != 1; ++round) {
    REQUIRE(channel->open(sent(), plain, to_send).ok());
    BIO_write(in, to_send.data(), static_cast<int>(to_send.size()));
    to_send.clear();
  }
  REQUIRE(channel->is_open());
  SSL_ctrl(client.get(), SSL_CTRL_SET_MAX_SEND_FRAGMENT, 512, nullptr);
  SSL_renegotiate(client.get());
  SSL_do_handshake(client.get());
  const std::string hello = sent();
  const auto byte = [&](std::size_t at) {
    return std::size_t{static_cast<unsigned char>(hello.at(at))};
  };
  const std::size_t first = 5 + (byte(3) << 8 | byte(4));
  REQUIRE(first < hello.size());
  CHECK_FALSE(channel->open(hello.substr(0, first), plain, to_send).ok());
}

}  // namespace ticketd::tls
