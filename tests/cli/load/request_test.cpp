#include "cli/load/request.h"

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <vector>

namespace ticketd::load {
namespace {

std::string request(const Work& work) {
  std::string out;
  RequestWriter(work, "h:1").append_to(out);
  return out;
}

Work redis_work() {
  Work work;
  work.protocol = Protocol::kRedis;
  return work;
}

TEST_CASE("a benchmark requests tickets over HTTP with POST requests") {
  Work work;
  CHECK(request(work) == "POST / HTTP/1.1\r\nHost: h:1\r\nContent-Length: 0\r\n\r\n");
  work.sequence = "a/b";
  work.count = 10;
  CHECK(request(work) ==
        "POST /seq/a%2Fb?count=10 HTTP/1.1\r\nHost: h:1\r\nContent-Length: 0\r\n\r\n");
}

TEST_CASE("a benchmark can send any HTTP request") {
  Work work;
  work.target = "/x?y";
  CHECK(request(work) == "GET /x?y HTTP/1.1\r\nHost: h:1\r\n\r\n");
  work.method = "POST";
  work.body = "{}";
  CHECK(request(work) == "POST /x?y HTTP/1.1\r\nHost: h:1\r\nContent-Length: 2\r\n\r\n{}");
}

TEST_CASE("requests for tickets and other Redis commands are encoded in the Redis protocol") {
  Work work = redis_work();
  CHECK(request(work) == "*1\r\n$6\r\nTICKET\r\n");
  work.sequence = "k";
  work.count = 7;
  CHECK(request(work) == "*4\r\n$6\r\nTICKET\r\n$1\r\nk\r\n$5\r\nCOUNT\r\n$1\r\n7\r\n");
  work = redis_work();
  work.command = " INCR  k ";
  CHECK(request(work) == "*2\r\n$4\r\nINCR\r\n$1\r\nk\r\n");
}

TEST_CASE("a benchmark uses every key once before it repeats any key") {
  for (const Protocol protocol : {Protocol::kHttp, Protocol::kRedis}) {
    for (const std::uint64_t keys : {2u, 3u, 10u, 618u, 1000u}) {
      CAPTURE(keys);
      Work work;
      work.protocol = protocol;
      work.sequence = "s-00000000";  // these zeros must not be mistaken for the key index
      work.keys = keys;
      RequestWriter writer(work, "h:1");
      std::set<std::string> names;
      for (std::uint64_t i = 0; i < keys; ++i) {
        std::string out;
        writer.append_to(out);
        const std::size_t at = out.find("s-00000000-");
        REQUIRE(at != std::string::npos);
        names.insert(out.substr(at + 11, kKeyDigits));
      }
      CHECK(names.size() == keys);
      CHECK(*names.begin() == "00000000");
      CHECK(std::stoull(*names.rbegin()) == keys - 1);
    }
  }
}

/// Returns the UUID in `text`, and replaces it with "UUID".
std::string cut_uuid(std::string& text) {
  constexpr std::size_t kBytes = 36;
  std::size_t at = 0;
  while (text.substr(at, kBytes).find_first_not_of("0123456789abcdef-") != std::string::npos) ++at;
  std::string uuid = text.substr(at, kBytes);
  text.replace(at, kBytes, "UUID");
  return uuid;
}

std::string without_uuid(const Work& work) {
  std::string text = request(work);
  cut_uuid(text);
  return text;
}

TEST_CASE("a benchmark can send an idempotency key with each request") {
  Work work;
  work.idempotent = true;
  CHECK(without_uuid(work) ==
        "POST / HTTP/1.1\r\nHost: h:1\r\nContent-Length: 0\r\nIdempotency-Key: UUID\r\n\r\n");
  work.protocol = Protocol::kRedis;
  work.sequence = "k";
  work.keys = 2;
  CHECK(without_uuid(work) ==
        "*4\r\n$6\r\nTICKET\r\n$10\r\nk-00000001\r\n$10\r\nIDEMPOTENT\r\n$36\r\nUUID\r\n");
}

TEST_CASE("a benchmark of a series finds the leader, declares the series, and sends references") {
  Work work;
  work.series = "a/b";
  const std::string rest = " HTTP/1.1\r\nHost: h:1\r\nContent-Length: 0\r\n\r\n";
  CHECK(without_uuid(work) == "PUT /series/a%2Fb/refs/UUID" + rest);
  CHECK(opening(work, "h:1") == std::vector{leader_probe(work, "h:1"), "PUT /series/a%2Fb" + rest});
  work.protocol = Protocol::kRedis;
  work.token = "t";
  CHECK(without_uuid(work) == "*3\r\n$11\r\nSERIES.TAKE\r\n$3\r\na/b\r\n$36\r\nUUID\r\n");
  CHECK(opening(work, "h:1") ==
        std::vector<std::string>{"*2\r\n$4\r\nAUTH\r\n$1\r\nt\r\n",
                                 "*2\r\n$10\r\nTICKET.GET\r\n$3\r\na/b\r\n",
                                 "*2\r\n$13\r\nSERIES.CREATE\r\n$3\r\na/b\r\n"});
}

TEST_CASE("the UUIDs of a benchmark are of version 4, and differ between requests and runs") {
  Work work;
  work.series = "s";
  std::set<std::string> uuids;
  std::vector<std::set<char>> seen(36);
  for (int run = 0; run < 2; ++run) {
    RequestWriter writer(work, "h:1");
    for (int i = 0; i < 500; ++i) {
      std::string out;
      writer.append_to(out);
      const std::string uuid = cut_uuid(out);
      uuids.insert(uuid);
      for (std::size_t at = 0; at < uuid.size(); ++at) seen[at].insert(uuid[at]);
    }
  }
  CHECK(uuids.size() == 1000);
  std::string pattern;
  for (const std::set<char>& characters : seen) {
    const std::string all(characters.begin(), characters.end());
    pattern += all == "0123456789abcdef" ? "x" : all;
  }
  CHECK(pattern == "xxxxxxxx-xxxx-4xxx-89abxxx-xxxxxxxxxxxx");
}

TEST_CASE("each request is appended to the previous one in the output buffer") {
  std::string out;
  RequestWriter writer(redis_work(), "h:1");
  writer.append_to(out);
  writer.append_to(out);
  CHECK(out == "*1\r\n$6\r\nTICKET\r\n*1\r\n$6\r\nTICKET\r\n");
}

TEST_CASE("a benchmark probes for the leader only if followers would proxy its requests") {
  Work work;
  CHECK(leader_probe(work, "h:1").empty());
  CHECK(leader_probe(redis_work(), "h:1").empty());
  work.sequence = "k";
  CHECK(leader_probe(work, "h:1") == "PUT / HTTP/1.1\r\nHost: h:1\r\nContent-Length: 1\r\n\r\n0");
}

TEST_CASE(
    "a benchmark sends its token with each HTTP request, but only once per Redis connection") {
  Work work;
  work.token = "tkt_x";
  CHECK(request(work) ==
        "POST / HTTP/1.1\r\nHost: h:1\r\nAuthorization: Bearer tkt_x\r\nContent-Length: 0\r\n\r\n");
  CHECK(opening(work, "h:1").empty());
  work.sequence = "k";
  CHECK(opening(work, "h:1") == std::vector{leader_probe(work, "h:1")});
  work.protocol = Protocol::kRedis;
  CHECK(opening(work, "h:1") == std::vector<std::string>{"*2\r\n$4\r\nAUTH\r\n$5\r\ntkt_x\r\n"});
  CHECK(request(work) == "*2\r\n$6\r\nTICKET\r\n$1\r\nk\r\n");
  work.protocol = Protocol::kZookeeper;
  CHECK(opening(work, "h:1").size() == 2);
}

TEST_CASE("UUIDs of version 7 begin with the time, and ascend even if the clock goes back") {
  const std::chrono::system_clock::time_point start(std::chrono::milliseconds(0x017f22e279b0));
  UuidWriter writer(1);
  std::string last, uuid(UuidWriter::kBytes, ' ');
  for (const int micros : {0, 0, 0, 1, -5'000, 1, 500}) {
    writer.write_ascending(start + std::chrono::microseconds(micros), uuid.data());
    CHECK(uuid > last);
    last = uuid;
  }
  CHECK(uuid.starts_with("017f22e2-79b0-7800-8000-0000"));
}

}  // namespace
}  // namespace ticketd::load
