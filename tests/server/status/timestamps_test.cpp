// Timestamps in the status.
#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

#include "server/status/health.h"
#include "server/status/page.h"
#include "server/status/warnings.h"
#include "services/timestamp/state_machine.h"
#include "tests/server/status/views.h"

namespace ticketd::status {
namespace {

Page page_with_timestamps(std::uint64_t ahead_s) {
  Page page;
  page.view = testing::healthy();
  page.view.node.services.push_back(
      {timestamp::kServiceNumber,
       timestamp::encode_number(testing::kNow * 1'000'000) + timestamp::encode_number(ahead_s)});
  return page;
}

TEST_CASE("the status shows timestamps only once they were used") {
  Page page;
  page.view = testing::healthy();
  CHECK_FALSE(status_text(page.view).contains("timestamps"));
  CHECK(nlohmann::json::parse(status_json(page.view)).at("timestamps").is_null());
  CHECK(html_of(page).contains("<div id=\"timestamps\" data-live></div>"));

  page = page_with_timestamps(0);
  const std::string summary = "reserved up to 1766215815000000 (2025-12-20T07:30:15Z)";
  CHECK(status_text(page.view).contains("\ntimestamps  " + summary + "\n"));
  CHECK(nlohmann::json::parse(status_json(page.view))["timestamps"].dump() ==
        R"({"ahead_s":0,"bound":"1766215815000000"})");
  CHECK(html_of(page).contains(summary));
}

TEST_CASE("timestamps that are more than a minute ahead get a warning, but are healthy") {
  CHECK(warnings_of(page_with_timestamps(60).view, testing::kNow).empty());
  const StatusView view = page_with_timestamps(61).view;
  CHECK(warnings_of(view, testing::kNow).at(0).starts_with("timestamps are 61 s ahead"));
  CHECK(status_text(view).contains(", 61 s ahead of the clock\n"));
  CHECK(health_of(view).is_healthy());
}

}  // namespace
}  // namespace ticketd::status
