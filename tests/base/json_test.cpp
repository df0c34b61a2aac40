#include "base/text/json.h"

#include <doctest/doctest.h>
#include <rapidcheck.h>

#include <cstdint>
#include <nlohmann/json.hpp>
#include <vector>

namespace ticketd {
namespace {

std::string text_from_library(const nlohmann::ordered_json& json, int indent) {
  return json.dump(indent, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

TEST_CASE("a JSON value has the same text as the library's, whatever bytes its strings have") {
  CHECK(rc::check([](const std::vector<std::string>& strings, const std::string& name,
                     std::int64_t integer, std::uint64_t natural, double real, bool flag) {
    Json array = Json::array();
    for (const std::string& each : strings) array.push_back(each);
    RC_ASSERT(Json::array(strings).text() == array.text());
    Json json{
        {"array", array}, {"integer", integer}, {"natural", natural}, {"empty", Json::object()}};
    json.add("-" + name, {{"real", real}, {"flag", flag}, {"none", std::optional<int>()}});

    const nlohmann::ordered_json expected{
        {"array", strings},
        {"integer", integer},
        {"natural", natural},
        {"empty", nlohmann::ordered_json::object()},
        {"-" + name, {{"real", real}, {"flag", flag}, {"none", nullptr}}}};
    RC_ASSERT(json.text() == text_from_library(expected, -1));
    RC_ASSERT(json.indented() == text_from_library(expected, 2));
  }));
}

TEST_CASE("each single byte is escaped as the library does it") {
  for (int byte = 0; byte < 256; ++byte) {
    const std::string text(1, static_cast<char>(byte));
    CHECK(Json(text).text() == text_from_library(text, -1));
  }
}

}  // namespace
}  // namespace ticketd
