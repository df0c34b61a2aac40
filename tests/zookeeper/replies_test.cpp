// Checks responses byte by byte, as ZooKeeper clients read them.
#include "zookeeper/replies.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <vector>

namespace ticketd::zookeeper {
namespace {

using tree::Code;

/// Converts hexadecimal digits and quoted text. "00 1f 'abc'" is five bytes.
std::string bytes(std::string_view text) {
  std::string result;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == ' ') continue;
    if (text[i] == '\'') {
      const std::size_t end = text.find('\'', i + 1);
      result += text.substr(i + 1, end - i - 1);
      i = end;
      continue;
    }
    result += static_cast<char>(std::stoi(std::string(text.substr(i, 2)), nullptr, 16));
    ++i;
  }
  return result;
}

const tree::Stat kStat{.created = 1,
                       .modified = 2,
                       .children_changed = 3,
                       .created_ms = 4,
                       .modified_ms = 5,
                       .version = 6,
                       .children_version = 7,
                       .acl_version = 8,
                       .owner = 9,
                       .data_bytes = 10,
                       .children = 11};
const std::string kEncodedStat = bytes(
    "0000000000000001 0000000000000002 0000000000000004 0000000000000005 00000006 00000007 "
    "00000008 0000000000000009 0000000a 0000000b 0000000000000003");

std::string answer(const tree::Outcome& outcome, const std::vector<Op>& ops, bool multi = false) {
  std::string out;
  append_written(out, 21, outcome, ops, multi);
  return out;
}

TEST_CASE("the response to a connect request has the session, its password and its timeout") {
  std::string out;
  append_connect_response(out, {77, "0123456789abcdef", 10'000}, false);
  CHECK(out == bytes("00000024 00000000 00002710 000000000000004d 00000010 '0123456789abcdef'"));
  out.clear();
  append_connect_response(out, {77, "0123456789abcdef", 10'000}, true);
  CHECK(out == bytes("00000025 00000000 00002710 000000000000004d 00000010 '0123456789abcdef' 00"));
}

TEST_CASE("the connect response for an expired session has a zero timeout, id and password") {
  std::string out;
  append_session_expired(out, false);
  CHECK(out == bytes("00000024 00000000 00000000 0000000000000000 00000010 "
                     "00000000000000000000000000000000"));
}

TEST_CASE("a watch event contains its type, its path, and a zxid of -1") {
  std::string out;
  append_event(out, {tree::Event::Kind::kDataChanged, "/a", {}});
  CHECK(out == bytes("0000001e ffffffff ffffffffffffffff 00000000 00000003 00000003 "
                     "00000002 '/a'"));
}

TEST_CASE("an error response is only a header") {
  std::string out;
  append_error(out, 21, 5, Code::kNoNode);
  CHECK(out == bytes("00000010 00000015 0000000000000005 ffffff9b"));
}

TEST_CASE("each type of write is answered in its own response format") {
  const tree::Outcome outcome{.zxid = 5, .results = {{Code::kOk, "/a", kStat}}};
  const std::string header = bytes("00000015 0000000000000005 00000000");
  const std::string path = bytes("00000002 '/a'");
  CHECK(answer(outcome, {Op::kCreate}) == bytes("00000016") + header + path);
  const std::string path_and_stat = bytes("0000005a") + header + path + kEncodedStat;
  for (const Op op : {Op::kCreate2, Op::kCreateContainer, Op::kCreateTtl}) {
    CHECK(answer(outcome, {op}) == path_and_stat);
  }
  const std::string stat = bytes("00000054") + header + kEncodedStat;
  for (const Op op : {Op::kSetData, Op::kSetAcl}) {
    CHECK(answer(outcome, {op}) == stat);
  }
  CHECK(answer(outcome, {Op::kDelete}) == bytes("00000010") + header);
  const tree::Outcome refused{.zxid = 5, .results = {{Code::kNodeExists}}};
  CHECK(answer(refused, {Op::kCreate}) == bytes("00000010 00000015 0000000000000005 ffffff92"));
}

TEST_CASE("the response to a multi request has one result for each change") {
  const tree::Outcome outcome{.zxid = 5,
                              .results = {{Code::kOk, "/a", kStat}, {Code::kOk, "", kStat}}};
  CHECK(answer(outcome, {Op::kCreate2, Op::kDelete}, true) ==
        bytes("00000031 00000015 0000000000000005 00000000  00000001 00 00000000 00000002 '/a' "
              "00000002 00 00000000  ffffffff 01 ffffffff"));
}

TEST_CASE("in the response to a failed multi, each result repeats its error code in its body") {
  const tree::Outcome outcome{.zxid = 5, .results = {{Code::kNoNode}, {Code::kNotTried}}};
  CHECK(answer(outcome, {Op::kDelete, Op::kCreate}, true) ==
        bytes("00000033 00000015 0000000000000005 00000000  ffffffff 00 ffffff9b ffffff9b "
              "ffffffff 00 fffffffe fffffffe  ffffffff 01 ffffffff"));
}

TEST_CASE("password digests in an ACL are masked for clients that may not change the ACL") {
  const tree::Acl acl{{1, {"digest", "ann:hash"}}};
  const auto text = [&](bool masked) {
    std::string out;
    jute::Writer writer(out);
    put_acl(writer, acl, masked);
    return out;
  };
  CHECK(text(false) == bytes("00000001 00000001 00000006 'digest' 00000008 'ann:hash'"));
  CHECK(text(true) == bytes("00000001 00000001 00000006 'digest' 00000005 'ann:x'"));
}

}  // namespace
}  // namespace ticketd::zookeeper
