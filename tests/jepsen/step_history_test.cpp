// Writes and reads histories of steps.
#include "jepsen/history/step_history.h"

#include <doctest/doctest.h>

#include <string>

#include "jepsen/tree/history.h"

namespace ticketd::jepsen {
namespace {

std::string error_in_lines(const std::string& lines) {
  const auto read =
      parse_step_history(std::string(tree::kFormat.title) + "\n" + lines, "file", tree::kFormat);
  return read.ok() ? "" : read.error().message;
}

TEST_CASE("a step of a tree client can be written and read back") {
  Step step;
  step.process = 4;
  step.type = EventType::kOk;
  step.function = StepFunction::kChildren;
  step.time_ns = 12;
  step.path = "/a \"b\"";
  step.names = {"x", "y\n"};
  step.zxid = 3;
  step.watch = 1;
  std::string line;
  append_line(line, step);
  CHECK(line ==
        "{:process 4, :type :ok, :f :children, :path \"/a \\\"b\\\"\", :names [\"x\" \"y\\n\"], "
        ":watch 1, :zxid 3, :time 12}\n");
  line.pop_back();
  const auto read = parse_step(line);
  REQUIRE_MESSAGE(read.ok(), read.error().message);
  CHECK(read->path == step.path);
  CHECK(read->names == step.names);
  CHECK(read->zxid == 3);
  CHECK(read->created == kMissing);
  CHECK(describe(*read).starts_with("process 4: children"));
}

TEST_CASE("an answer in a tree history belongs to the oldest pending request of its process") {
  const auto read = parse_step_history(
      std::string(tree::kFormat.title) +
          "\n{:process 1, :type :invoke, :f :get, :path \"/a\", :time 1}\n"
          "{:process 1, :type :invoke, :f :get, :path \"/b\", :time 2}\n"
          "{:process :nemesis, :type :info, :f :kill, :value \"node 1\", :time 3}\n"
          "{:process 1, :type :ok, :f :get, :path \"/a\", :zxid 1, :time 4}\n",
      "file", tree::kFormat);
  REQUIRE_MESSAGE(read.ok(), read.error().message);
  REQUIRE(read->steps.size() == 2);
  CHECK(read->steps[0].invoked_ns == 1);
  CHECK(read->steps[0].line == 5);
  CHECK(read->steps[1].path == "/b");
  CHECK(read->steps[1].type == EventType::kInfo);
  CHECK(read->faults.size() == 1);
}

TEST_CASE("a malformed history of tree clients is rejected with its line number") {
  CHECK(parse_step_history("{:process 1}\n", "file", tree::kFormat).error().message ==
        "file:1: not a history of tree clients");
  CHECK(error_in_lines("{:process 1, :type :ok, :f :get, :time 1}\n") ==
        "file:2: an answer without a request");
  CHECK(error_in_lines("{:process 1, :type :info, :f :left, :time 5}\n"
                       "{:process 1, :type :info, :f :left, :time 4}\n")
            .starts_with("file:3: time"));
  for (const char* const line :
       {"{:process 1}", "{:process 1, :type :info, :f :fly, :time 1}", "{:process 1, :process 1}",
        "{:process 1, :type :ok, :f :left, :time 1}", "{:process 1, :colour 2}", "",
        "{:process 1, :type :info, :f :left, :time 1} more"}) {
    CHECK_MESSAGE(error_in_lines(std::string(line) + "\n").starts_with("file:2: "), line);
  }
  CHECK(error_in_lines("{:process 1, :type :info, :f :left, :time 5}").contains("truncated"));
}

}  // namespace
}  // namespace ticketd::jepsen
