#include "http/pipeline.h"

#include <doctest/doctest.h>

#include <string>

namespace ticketd::http {
namespace {

struct Fixture {
  Pipeline pipeline;
  ResponseWriter writer{"s"};
  metrics::Requests requests;
  metrics::Clock::time_point now;

  const Route route{"/", Method::kPost, {}};

  std::uint64_t push(std::size_t bytes = 0) {
    return pipeline.push(route, "/target", bytes, {.persistent = true});
  }
  std::string ready() {
    std::string out;
    pipeline.take_ready(out, writer, requests, now);
    return out;
  }
};

TEST_CASE_FIXTURE(Fixture, "responses are sent in the order of the requests") {
  const std::uint64_t a = push();
  const std::uint64_t b = push();
  const std::uint64_t c = push();
  pipeline.answer_written(c, "C");
  pipeline.answer_written(b, "B");
  CHECK(ready() == "");
  pipeline.answer_written(a, "A");
  CHECK(ready() == "ABC");
  CHECK(pipeline.empty());
  CHECK(pipeline.held_bytes() == 0);
}

TEST_CASE_FIXTURE(Fixture, "held_bytes() counts pending targets and responses") {
  const std::uint64_t a = push();
  CHECK(pipeline.target(a) == "/target");
  CHECK(pipeline.held_bytes() == 7);
  pipeline.push_written("1234567890", {.persistent = true});
  CHECK(pipeline.held_bytes() == 17);
  pipeline.answer_written(a, "ab");
  CHECK(pipeline.held_bytes() == 12);
  CHECK(ready() == "ab1234567890");
  CHECK(pipeline.held_bytes() == 0);
}

TEST_CASE_FIXTURE(Fixture, "held_bytes() includes the memory that a pending request may need") {
  const std::uint64_t a = push(8);
  const std::uint64_t b = push(100);
  CHECK(pipeline.held_bytes() == 7 + 8 + 7 + 100);
  pipeline.answer_ticket(a, 1);
  CHECK(pipeline.held_bytes() == 7 + 100);
  pipeline.answer_written(b, "page");
  CHECK(pipeline.held_bytes() == 4);
  CHECK(ready().ends_with("1page"));
  CHECK(pipeline.held_bytes() == 0);
}

TEST_CASE_FIXTURE(Fixture, "close_after_last() closes the connection after the last response") {
  const std::uint64_t a = push();
  pipeline.close_after_last();
  pipeline.answer_ticket(a, 7);
  const std::string out = ready();
  CHECK(out.find("Connection: close\r\n") != std::string::npos);
  CHECK(out.ends_with("\r\n\r\n7"));
}

TEST_CASE_FIXTURE(Fixture, "responses stay in order while the pipeline's queue grows") {
  std::uint64_t pushed = 0;
  std::uint64_t answered = 0;
  std::string out;
  std::string expected;
  for (int round = 0; round < 40; ++round) {
    for (int i = 0; i < round; ++i) {
      CHECK(push() == pushed++);
    }
    for (int i = 0; i < round - 1; ++i) {
      expected += std::to_string(answered) + ",";
      pipeline.answer_written(answered, std::to_string(answered) + ",");
      ++answered;
    }
    pipeline.take_ready(out, writer, requests, now);
    REQUIRE(out == expected);
    REQUIRE(pipeline.size() == pushed - answered);
  }
}

}  // namespace
}  // namespace ticketd::http
