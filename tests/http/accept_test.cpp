#include "http/parser/accept.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace ticketd::http {
namespace {

bool prefers_json(const std::vector<std::string>& values) {
  Accept accept;
  for (const std::string& value : values) {
    accept.add(value);
  }
  return accept.prefers(Media::kJson, Media::kText);
}

TEST_CASE("JSON is chosen if the Accept header ranks it at least as high as text") {
  for (const char* value : {"application/json",
                            "Application/JSON",
                            " application/json ; charset=utf-8",
                            "application/json;q=0.001",
                            "application/json, text/plain",
                            "text/plain, application/json",
                            "text/plain;q=0.5, application/json;q=0.5",
                            "*/*;q=0.1, application/json;q=0.9",
                            "application/json, */*",
                            "text/html, application/json;q=0.9, text/*;q=0.8",
                            "text/plain;q=0, */*, application/json;q=0.5",
                            ",, application/json ,",
                            "application/json;q=1.000",
                            "application/json;x=\"a,b;q=0\";Q=1",
                            "application/json;q=0, application/json;q=0.2",
                            "application/*",
                            "application/*, */*",
                            "text/plain;q=0, */*",
                            "text/*;q=0.5, */*",
                            "text/csv, application/json;q=0.1"}) {
    CAPTURE(value);
    CHECK(prefers_json({value}));
  }
}

TEST_CASE("JSON is not chosen if the Accept header omits it, rejects it, or ranks text higher") {
  for (const char* value :
       {"", "*/*", "text/*, application/*", "text/plain", "application/json;q=0",
        "application/json;q=0.0", "application/json;q=0.8, text/plain",
        "application/json;q=0.8, text/*", "application/json;q=0.8, */*;q=0.9",
        "text/*;q=0.9, application/json;q=0.8, */*;q=0.1", "application/jsonx",
        "application/json/x", "text/html;x=\"a, application/json\"",
        "text/html;x=\"a\\\", application/json\"", "application/problem+json",
        "application/*, application/json;q=0", "application/*, text/plain", "*/*;q=0"}) {
    CAPTURE(value);
    CHECK_FALSE(prefers_json({value}));
  }
}

TEST_CASE("a media range with a malformed weight is ignored") {
  for (const char* weight :
       {"", "2", "1.001", "1.1", "-1", "0.5555", "0,5", ".5", "0.5x", "x", "00.5", "1e0"}) {
    CAPTURE(weight);
    CHECK_FALSE(prefers_json({"application/json;q=" + std::string(weight)}));
  }
  CHECK(prefers_json({"text/plain;q=7, application/json;q=0.1"}));
}

TEST_CASE("HTML is chosen if the Accept header ranks it at least as high as JSON") {
  const auto prefers_html = [](const char* value) {
    Accept accept;
    accept.add(value);
    return accept.prefers(Media::kHtml, Media::kJson);
  };
  CHECK(prefers_html("text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"));
  CHECK(prefers_html("text/html;q=0.1"));
  CHECK(prefers_html("text/*"));
  for (const char* value : {"", "*/*", "text/html;q=0.5, */*", "text/html;q=0", "application/json",
                            "text/html;q=0.5, application/json",
                            // The defaults of Java's HttpURLConnection.
                            "text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2",
                            "text/html, image/gif, image/jpeg, */*; q=0.2"}) {
    CAPTURE(value);
    CHECK_FALSE(prefers_html(value));
  }
}

TEST_CASE("several Accept headers count as one list") {
  CHECK(prefers_json({"text/plain;q=0.5", "application/json"}));
  CHECK_FALSE(prefers_json({"application/json;q=0.4", "text/plain;q=0.5"}));
}

}  // namespace
}  // namespace ticketd::http
