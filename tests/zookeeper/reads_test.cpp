// Requests that only read, on a connection to the only member of a cluster.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tests/zookeeper/members.h"

namespace ticketd::zookeeper {
namespace {

using testing::Client;
using testing::kEphemeral;
using testing::kNoNode;
using testing::Message;

constexpr std::int32_t kMarshallingError = -5;
constexpr std::int32_t kUnimplemented = -6;
constexpr std::int32_t kBadArguments = -8;
constexpr std::int32_t kNoWatcher = -121;

struct One : testing::Members {
  One() : Members(1) {}

  /// Returns the body of the response, which must not be an error.
  template <class Write>
  std::string answer(Op op, const Write& write) {
    const std::int32_t xid = client.send_body(op, write);
    const std::optional<Message> message = client.receive();
    REQUIRE(message);
    CHECK(message->xid == xid);
    CHECK(message->error == 0);
    return message->body;
  }
  std::string read(Op op, const std::string& path) {
    return answer(op, [&](jute::Writer& out) {
      out.text(path);
      out.boolean(false);
    });
  }
  /// Returns the strings of a list at the beginning of a response.
  static std::vector<std::string> texts(const std::string& body) {
    jute::Reader in(body);
    std::vector<std::string> all;
    for (std::size_t left = in.count(); left > 0; --left) all.push_back(in.text());
    CHECK(in.ok());
    return all;
  }
  void make(const std::string& path, std::int32_t flags = 0) {
    REQUIRE(client.error_of(client.create(path, flags)) == 0);
  }

  Client client{*this, 1};
};

constexpr std::size_t kStatBytes = 68;

TEST_CASE_FIXTURE(One, "thousands of watches are listed in steps, and freed after their client") {
  constexpr std::size_t kWatches = 5'000;
  const tree::Watches& watches = ports.at(1)->tree().watches();
  {
    Client watcher(*this, 1);
    const auto list = [&](jute::Writer& out) {
      out.i64(0);
      out.count(0);
      out.count(kWatches);
      for (std::size_t i = 0; i < kWatches; ++i) out.text("/n" + std::to_string(i));
      out.count(0);
    };
    REQUIRE(watcher.error_of(watcher.send_body(Op::kSetWatches, list)) == 0);
    for (const auto& [word, lines] : {std::pair("wchp", 2 * kWatches), {"wchc", kWatches + 1}}) {
      std::string text;
      ports.at(1)->answer_word(word, [&](std::string answer) { text = std::move(answer); });
      CHECK(text.empty());
      REQUIRE(run_until([&] { return !text.empty(); }));
      CHECK(static_cast<std::size_t>(std::ranges::count(text, '\n')) == lines);
    }
  }
  REQUIRE(run_until([&] { return watches.size() == 0; }));
  CHECK(watches.paths() > 0);
  CHECK(run_until([&] { return watches.paths() == 0; }));
}

TEST_CASE_FIXTURE(One, "a request with an empty body is refused without closing the connection") {
  for (const Op op : {Op::kExists, Op::kGetData, Op::kGetChildren, Op::kGetChildren2, Op::kGetAcl,
                      Op::kSync, Op::kGetEphemerals, Op::kCountDescendants, Op::kMultiRead,
                      Op::kSetWatches, Op::kSetWatches2, Op::kAddWatch, Op::kCheckWatches,
                      Op::kRemoveWatches, Op::kAuth, Op::kReconfig, Op::kCreate, Op::kMulti}) {
    CAPTURE(static_cast<std::int32_t>(op));
    CHECK(client.error_of(client.send_body(op, [](jute::Writer&) {})) == kMarshallingError);
  }
  CHECK(client.ask(Op::kExists, "/") == 0);
}

TEST_CASE_FIXTURE(One, "an unknown request is refused, and ends the connection") {
  CHECK(client.error_of(client.send_body(Op{999}, [](jute::Writer&) {})) == kUnimplemented);
  CHECK(run_until([&] { return client.ended(); }));
}

TEST_CASE_FIXTURE(One, "each type of read is answered in its own response format") {
  make("/a");
  make("/a/b");
  make("/a/c");
  CHECK(read(Op::kExists, "/a").size() == kStatBytes);
  CHECK(read(Op::kGetData, "/a").size() == 4 + kStatBytes);  // the node has no data
  CHECK(texts(read(Op::kGetChildren, "/a")) == std::vector<std::string>{"b", "c"});
  const std::string listed = read(Op::kGetChildren2, "/a");
  CHECK(listed.size() == read(Op::kGetChildren, "/a").size() + kStatBytes);
  const auto path = [](const std::string& text) {
    return [text](jute::Writer& out) { out.text(text); };
  };
  CHECK(jute::Reader(answer(Op::kCountDescendants, path("/a"))).i32() == 2);
  CHECK(jute::Reader(answer(Op::kSync, path("/a"))).text() == "/a");
  const std::string acl = answer(Op::kGetAcl, path("/a"));
  jute::Reader in(acl);
  CHECK(in.count() == 1);
  CHECK(in.i32() == 31);
  CHECK(in.text() == "world");
  for (const Op op : {Op::kExists, Op::kGetData, Op::kGetChildren, Op::kGetChildren2}) {
    CHECK(client.ask(op, "/none") == kNoNode);
    CHECK(client.ask(op, "no path") == kNoNode);
  }
}

TEST_CASE_FIXTURE(One, "a client can list its own ephemeral nodes by path prefix") {
  make("/a", kEphemeral);
  make("/b", kEphemeral);
  make("/c");
  Client other(*this, 1);
  REQUIRE(other.error_of(other.create("/a-other", kEphemeral)) == 0);
  const auto below = [&](const std::string& prefix) {
    return texts(answer(Op::kGetEphemerals, [&](jute::Writer& out) { out.text(prefix); }));
  };
  CHECK(below("/") == std::vector<std::string>{"/a", "/b"});
  CHECK(below("/a") == std::vector<std::string>{"/a"});
}

TEST_CASE_FIXTURE(One, "a reconnected client gets exactly the events that it has missed") {
  make("/changed");
  make("/same");
  make("/created");
  const auto watch = [&](std::uint64_t since) {
    return client.send_body(Op::kSetWatches, [&](jute::Writer& out) {
      out.i64(since);
      out.count(3);  // number of data watches
      out.text("/changed");
      out.text("/deleted");
      out.text("no path");
      out.count(2);  // number of watches for nodes that do not exist yet
      out.text("/created");
      out.text("/coming");
      out.count(0);
    });
  };
  const std::int32_t xid = watch(0);
  std::vector<std::string> events;
  std::optional<Message> message = client.receive();
  for (; message && message->xid == -1; message = client.receive()) {
    jute::Reader in(message->body);
    const std::int32_t kind = in.i32();
    in.i32();
    events.push_back(std::to_string(kind) + in.text());
  }
  CHECK(events == std::vector<std::string>{"3/changed", "2/deleted", "1/created"});
  REQUIRE(message);
  CHECK(message->xid == xid);
  // The watches that did not fire immediately are now active.
  const std::int32_t created = client.create("/coming");
  const auto event = client.receive();
  REQUIRE(event);
  CHECK(event->xid == -1);
  CHECK(client.error_of(created) == 0);
}

TEST_CASE_FIXTURE(One, "a persistent watch stays until the client removes it") {
  const auto add = [&](std::int32_t mode) {
    return client.error_of(client.send_body(Op::kAddWatch, [&](jute::Writer& out) {
      out.text("/a");
      out.i32(mode);
    }));
  };
  const auto remove = [&](std::int32_t type) {
    return client.error_of(client.send_body(Op::kRemoveWatches, [&](jute::Writer& out) {
      out.text("/a");
      out.i32(type);
    }));
  };
  constexpr std::int32_t kPersistent = 4;
  CHECK(add(2) == kMarshallingError);
  CHECK(add(0) == 0);
  for (int i = 0; i < 2; ++i) {
    const std::int32_t created = client.create("/a");
    CHECK(client.receive()->xid == -1);
    CHECK(client.error_of(created) == 0);
    const std::int32_t removed = client.remove("/a");
    CHECK(client.receive()->xid == -1);
    CHECK(client.error_of(removed) == 0);
  }
  CHECK(remove(0) == kBadArguments);
  CHECK(remove(kPersistent) == 0);
  CHECK(remove(kPersistent) == kNoWatcher);
  CHECK(client.error_of(client.create("/a")) == 0);
}

TEST_CASE_FIXTURE(One, "a client is identified by its address and its credentials") {
  const auto identities = [&] {
    std::vector<std::string> all;
    const std::string body = answer(Op::kWhoAmI, [](jute::Writer&) {});
    jute::Reader in(body);
    for (std::size_t left = in.count(); left > 0; --left) {
      const std::string scheme = in.text();
      all.push_back(scheme + ":" + in.text());
    }
    return all;
  };
  CHECK(identities() == std::vector<std::string>{"ip:127.0.0.1"});
  answer(Op::kAuth, [](jute::Writer& out) {
    out.i32(0);
    out.text("digest");
    out.text("ann:password");
  });
  CHECK(identities() == std::vector<std::string>{"ip:127.0.0.1", "digest:ann"});
}

TEST_CASE_FIXTURE(One, "each read in a multi-read request can fail without affecting the others") {
  make("/a");
  const std::string body = answer(Op::kMultiRead, [](jute::Writer& out) {
    const auto read = [&](Op op, const std::string& path) {
      out.i32(static_cast<std::int32_t>(op));
      out.boolean(false);
      out.i32(-1);
      out.text(path);
      out.boolean(false);
    };
    read(Op::kGetChildren, "/a");
    read(Op::kGetData, "/none");
    out.i32(-1);
    out.boolean(true);
    out.i32(-1);
  });
  jute::Reader in(body);
  CHECK(Op{in.i32()} == Op::kGetChildren);
  in.boolean();
  CHECK(in.i32() == 0);
  CHECK(in.count() == 0);
  CHECK(Op{in.i32()} == Op::kError);
  in.boolean();
  CHECK(in.i32() == kNoNode);
  CHECK(in.i32() == kNoNode);
  CHECK(in.i32() == -1);
  CHECK(in.boolean());
}

TEST_CASE_FIXTURE(One, "the reads of a multi-read request fail once its results are too large") {
  constexpr std::size_t kFitting = 128, kDataBytes = kMultiReadBytesMax / kFitting;
  make("/a");
  REQUIRE(client.error_of(client.set("/a", std::string(kDataBytes, 'd'))) == 0);
  client.send_body(Op::kMultiRead, [](jute::Writer& out) {
    for (std::size_t i = 0; i < kFitting + 2; ++i) {
      out.i32(static_cast<std::int32_t>(Op::kGetData));
      out.boolean(false);
      out.i32(-1);
      out.text("/a");
      out.boolean(false);
    }
    out.i32(-1);
    out.boolean(true);
    out.i32(-1);
  });
  // Virtual time stands still, so that the session outlasts the transfer.
  REQUIRE(io::testing::run_until(loop, [&] { return client.has_whole_message(); }));
  CHECK(client.receive().value().body.size() / kDataBytes == kFitting);
}

TEST_CASE_FIXTURE(One, "a credential that is too long is refused") {
  const auto log_in = [&](std::size_t bytes) {
    client.send_body(Op::kAuth, [&](jute::Writer& out) {
      out.i32(0);
      out.text("digest");
      out.text("ann:" + std::string(bytes - 4, 'p'));
    });
    return tree::Code{client.receive().value().error};
  };
  CHECK(log_in(kCredentialBytesMax) == tree::Code::kOk);
  CHECK(log_in(kCredentialBytesMax + 1) == tree::Code::kAuthFailed);
}

}  // namespace
}  // namespace ticketd::zookeeper
