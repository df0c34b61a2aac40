#include "zookeeper/requests.h"

#include <doctest/doctest.h>

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "services/tree/path.h"

namespace ticketd::zookeeper {
namespace {

using tree::Code;
using Kind = tree::Node::Kind;

template <class Write>
std::string written(Write write) {
  std::string bytes;
  jute::Writer out(bytes);
  write(out);
  return bytes;
}

/// Writes the ACL that allows everything to everybody.
void put_open_acl(jute::Writer& out) {
  out.count(1);
  out.i32(31);
  out.text("world");
  out.text("anyone");
}

std::string create(const std::string& path, std::int32_t flags,
                   std::optional<std::uint64_t> ttl_ms = {}) {
  return written([&](jute::Writer& out) {
    out.text(path);
    out.text("data");
    put_open_acl(out);
    out.i32(flags);
    if (ttl_ms) out.i64(*ttl_ms);
  });
}
/// Returns the body of a delete or check request.
std::string versioned(const std::string& path) {
  return written([&](jute::Writer& out) {
    out.text(path);
    out.i32(7);
  });
}
std::string set_data(const std::string& path) {
  return written([&](jute::Writer& out) {
    out.text(path);
    out.buffer(std::nullopt);
    out.i32(7);
  });
}
std::string set_acl(const std::string& path) {
  return written([&](jute::Writer& out) {
    out.text(path);
    put_open_acl(out);
    out.i32(7);
  });
}
std::string advance_to(const std::string& path, std::uint64_t number) {
  return written([&](jute::Writer& out) {
    out.text(path);
    out.i64(number);
  });
}

struct Sample {
  Op op;
  std::string body;
};
std::string multi(const std::vector<Sample>& parts) {
  const auto header = [](Op op, bool is_end) {
    return written([&](jute::Writer& out) {
      out.i32(static_cast<std::int32_t>(op));
      out.boolean(is_end);
      out.i32(-1);
    });
  };
  std::string bytes;
  for (const Sample& part : parts) bytes += header(part.op, false) + part.body;
  return bytes + header(Op::kError, true);
}

std::optional<Written> read(Op op, const std::string& body) {
  jute::Reader in(body);
  return read_changes(op, in, {{"ip", "127.0.0.1"}});
}
/// Parses a request that contains exactly one change.
tree::Change read_one(Op op, const std::string& body) {
  const std::optional<Written> result = read(op, body);
  REQUIRE(result);
  REQUIRE(result->changes.size() == 1);
  return result->changes.front();
}
std::optional<Code> refusal(Op op, const std::string& body) {
  const tree::Change change = read_one(op, body);
  const auto* refuse = std::get_if<tree::Refuse>(&change);
  return refuse == nullptr ? std::nullopt : std::optional(refuse->code);
}

const std::vector<Sample> kSamples{{Op::kCreate, create("/a", 0)},
                                   {Op::kCreate2, create("/a", 1)},
                                   {Op::kCreateContainer, create("/a", 4)},
                                   {Op::kCreateTtl, create("/a", 5, 1'000)},
                                   {Op::kDelete, versioned("/a")},
                                   {Op::kSetData, set_data("/a")},
                                   {Op::kSetAcl, set_acl("/a")},
                                   {Op::kAdvance, advance_to("/a", 9)}};

TEST_CASE("each write request is parsed into the change that it describes") {
  CHECK(read_one(Op::kDelete, versioned("/a")) == tree::Change(tree::Delete{"/a", 7}));
  CHECK(read_one(Op::kSetData, set_data("/a")) ==
        tree::Change(tree::SetData{"/a", std::nullopt, 7}));
  CHECK(read_one(Op::kAdvance, advance_to("/a", 9)) == tree::Change(tree::Advance{"/a", 9}));
  const auto created = std::get<tree::Create>(read_one(Op::kCreate, create("/a/b", 3)));
  CHECK(created.path == "/a/b");
  CHECK(created.data == "data");
  CHECK(created.acl.empty());  // the open ACL is stored as an empty one
  for (const Sample& sample : kSamples) {
    CHECK(writes(sample.op));
    CHECK_FALSE(refusal(sample.op, sample.body));
  }
}

TEST_CASE("a truncated request is malformed, wherever it is cut off") {
  std::vector<Sample> samples = kSamples;
  samples.push_back({Op::kMulti, multi({{Op::kCheck, versioned("/a")}, kSamples[0]})});
  for (const Sample& sample : samples) {
    CAPTURE(static_cast<std::int32_t>(sample.op));
    for (std::size_t size = 0; size < sample.body.size(); ++size) {
      CAPTURE(size);
      CHECK_FALSE(read(sample.op, sample.body.substr(0, size)));
    }
  }
}

TEST_CASE("the flags of a create request determine the type of the node") {
  struct Case {
    std::int32_t flags;
    Kind kind;
    bool sequential;
  };
  for (const Case& c : std::vector<Case>{{0, Kind::kPersistent, false},
                                         {1, Kind::kEphemeral, false},
                                         {2, Kind::kPersistent, true},
                                         {3, Kind::kEphemeral, true},
                                         {4, Kind::kContainer, false},
                                         {5, Kind::kTtl, false},
                                         {6, Kind::kTtl, true}}) {
    CAPTURE(c.flags);
    const bool has_ttl = c.kind == Kind::kTtl;
    const Op op = has_ttl ? Op::kCreateTtl : Op::kCreate;
    const auto ttl_ms = has_ttl ? std::optional<std::uint64_t>(1) : std::nullopt;
    const auto change = std::get<tree::Create>(read_one(op, create("/a", c.flags, ttl_ms)));
    CHECK(change.kind == c.kind);
    CHECK(change.sequential == c.sequential);
    // A kCreateTtl request must have the flags of a TTL node, and other requests must not.
    const bool fits = !has_ttl;
    CHECK(refusal(fits ? Op::kCreateTtl : Op::kCreate, create("/a", c.flags, 1)) ==
          Code::kBadArguments);
  }
  CHECK(refusal(Op::kCreate, create("/a", 7)) == Code::kBadArguments);
  CHECK(refusal(Op::kCreate, create("/a", -1)) == Code::kBadArguments);
  for (const std::uint64_t ttl_ms :
       std::vector<std::uint64_t>{0, std::uint64_t{1} << 40, ~std::uint64_t{0}}) {
    CHECK(refusal(Op::kCreateTtl, create("/a", 5, ttl_ms)) == Code::kBadArguments);
  }
}

TEST_CASE("the path of a sequential node must be valid for any sequence number that is appended") {
  constexpr std::int32_t kSequential = 2;
  const auto is_accepted = [](const std::string& path) {
    const std::string body = create(path, kSequential);
    jute::Reader in(body);
    const Written written = read_changes(Op::kCreate, in, {}).value();
    return std::holds_alternative<tree::Create>(written.changes.front());
  };
  const std::string longest = "/" + std::string(tree::kPathBytesMax - 21, 'x');
  CHECK(is_accepted(longest));
  CHECK_FALSE(is_accepted(longest + "x"));
  CHECK(is_accepted("/a/"));
  CHECK_FALSE(is_accepted("/a//"));
}

TEST_CASE("an invalid path is refused") {
  for (const std::string& path :
       std::vector<std::string>{"", "a", "/a/", "//", "/a//b", "/..", "/a/.", "/a\1"}) {
    CAPTURE(path);
    CHECK(refusal(Op::kCreate, create(path, 0)) == Code::kBadArguments);
    CHECK(refusal(Op::kSetData, set_data(path)) == Code::kBadArguments);
    CHECK(refusal(Op::kSetAcl, set_acl(path)) == Code::kBadArguments);
    CHECK(refusal(Op::kAdvance, advance_to(path, 0)) == Code::kBadArguments);
    // For a delete, ZooKeeper only checks that the path starts with '/'. Any other invalid path is
    // reported as a missing node.
    const bool is_absolute = path.starts_with('/');
    CHECK(refusal(Op::kDelete, versioned(path)) ==
          (is_absolute ? Code::kNoNode : Code::kBadArguments));
  }
  CHECK(refusal(Op::kAdvance, advance_to("/a", tree::kAdvanceMax + 1)) == Code::kBadArguments);
}

TEST_CASE("an empty ACL is refused") {
  const std::string body = written([](jute::Writer& out) {
    out.text("/a");
    out.count(0);
    out.i32(-1);
  });
  CHECK(refusal(Op::kSetAcl, body) == Code::kInvalidAcl);
}

TEST_CASE("the changes of a multi are parsed in order, including refused ones") {
  const auto result = read(Op::kMulti, multi({{Op::kCheck, versioned("/a")},
                                              {Op::kCreate2, create("no path", 0)},
                                              {Op::kDelete, versioned("/b")}}));
  REQUIRE(result);
  CHECK(result->ops == std::vector<Op>{Op::kCheck, Op::kCreate2, Op::kDelete});
  CHECK(result->changes == std::vector<tree::Change>{tree::Check{"/a", 7},
                                                     tree::Refuse{Code::kBadArguments},
                                                     tree::Delete{"/b", 7}});
  CHECK(read(Op::kMulti, multi({}))->changes.empty());
  // ZooKeeper does not allow these requests in a multi.
  CHECK_FALSE(read(Op::kMulti, multi({{Op::kSetAcl, set_acl("/a")}})));
  CHECK_FALSE(read(Op::kMulti, multi({{Op::kGetData, ""}})));
}

TEST_CASE("a multi-read request can read data and lists of children") {
  const auto part = [](const std::string& path) {
    return written([&](jute::Writer& out) {
      out.text(path);
      out.boolean(false);
    });
  };
  const std::string body = multi({{Op::kGetData, part("/a")}, {Op::kGetChildren, part("/b")}});
  jute::Reader in(body);
  const auto reads = read_multi_read(in);
  REQUIRE(reads);
  REQUIRE(reads->size() == 2);
  CHECK((*reads)[0].path == "/a");
  CHECK((*reads)[1].op == Op::kGetChildren);
  const std::string wrong = multi({{Op::kExists, part("/a")}});
  jute::Reader other(wrong);
  CHECK_FALSE(read_multi_read(other));
}

TEST_CASE("a connect request may have a read-only flag") {
  const std::string old = written([](jute::Writer& out) {
    out.i32(0);
    out.i64(5);
    out.i32(10'000);
    out.i64(77);
    out.text("secret");
  });
  for (const bool is_old : {true, false}) {
    const auto greeting = read_connect_request(is_old ? old : old + '\0');
    REQUIRE(greeting);
    CHECK(greeting->last_zxid_seen == 5);
    CHECK(greeting->timeout_ms == 10'000);
    CHECK(greeting->session == 77);
    CHECK(greeting->password == "secret");
    CHECK(greeting->has_read_only != is_old);
  }
  CHECK_FALSE(read_connect_request(old.substr(0, old.size() - 1)));
}

TEST_CASE("path_of() returns a request's path only if the request has exactly one valid path") {
  CHECK(path_of(Op::kSetData, set_data("/a")) == "/a");
  CHECK(path_of(Op::kSetData, set_data("no path")).empty());
  CHECK(path_of(Op::kMulti, multi({{Op::kCheck, versioned("/a")}})).empty());
  CHECK(path_of(Op::kDelete, "").empty());
}

}  // namespace
}  // namespace ticketd::zookeeper
