// The held locks in the status.
#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

#include "server/status/page.h"
#include "tests/server/status/views.h"

namespace ticketd::status {
namespace {

Page page_with(const std::vector<net::HeldLock>& locks, std::uint64_t held) {
  Page page;
  page.now_s = testing::kNow;
  page.may_list_locks = true;
  page.view = testing::healthy();
  page.view.node.locks = locks;
  page.view.node.locks_held = held;
  for (const net::HeldLock& lock : locks) page.view.node.lock_waiters += lock.waiting;
  return page;
}

bool contains(const std::string& text, const std::string& part) { return text.contains(part); }

TEST_CASE("the status shows no table of locks if no lock is held") {
  const Page page = page_with({}, 0);
  CHECK(contains(html_of(page), "<div id=\"locks\" data-live></div>"));
  CHECK_FALSE(contains(status_text(page.view), "lock"));
  CHECK(nlohmann::json::parse(status_json(page.view))["locks"].dump() ==
        R"({"first":[],"held":0,"waiting":0})");
}

TEST_CASE("the status shows held locks, and says how many are left out") {
  const Page page = page_with({{.name = "deploy",
                                .owner = "ann",
                                .text = "v2",
                                .number = 17,
                                .since_ms = (testing::kNow - 300) * 1'000,
                                .waiting = 2,
                                .expires_in_ms = 8'210}},
                              4);
  const std::string text = status_text(page.view);
  CHECK(contains(text, "\nlocks    4 held, 2 waiting\n"));
  CHECK(text.ends_with(R"(
LOCK    OWNER  NUMBER  SINCE                 WAITING  EXPIRES  TEXT
deploy  ann    17      2025-12-20T07:25:15Z  2        in 9 s   v2
and 3 more; GET /lock lists all
)"));
  CHECK(nlohmann::json::parse(status_json(page.view))["locks"].dump() ==
        R"({"first":[{"expires_in_ms":8210,"name":"deploy","number":"17","owner":"ann",)"
        R"("since":"2025-12-20T07:25:15Z","text":"v2","waiting":2}],"held":4,"waiting":2})");
  CHECK(contains(html_of(page), "data-is=\"Held for\">5 min<"));
  CHECK(contains(html_of(page), "4 held, 2 waiting. This is only a part of the list. <a "));
}

TEST_CASE("only a user who may list the locks gets the link") {
  Page page = page_with({}, 1);
  CHECK(contains(html_of(page), "href=\"lock\""));
  page.may_list_locks = false;
  CHECK_FALSE(contains(html_of(page), "href=\"lock\""));
  CHECK(contains(html_of(page), "only a part of the list"));
}

TEST_CASE("the status shows a lock without expiry") {
  const Page page =
      page_with({{.name = "a", .owner = "ann", .text = "", .number = 1, .never_expires = true}}, 1);
  CHECK(contains(html_of(page), "data-is=\"Expires\">never<"));
  const auto locks = nlohmann::json::parse(status_json(page.view))["locks"]["first"];
  CHECK(locks[0].at("expires_in_ms").is_null());
}

TEST_CASE("lock names, owners and texts cannot inject HTML or terminal escapes") {
  const std::string hostile = "<img>\x1b[2J";
  const Page page =
      page_with({{.name = hostile, .owner = hostile + "\xff", .text = hostile, .number = 1}}, 1);
  CHECK_FALSE(contains(html_of(page), "<img>"));
  CHECK_FALSE(contains(status_text(page.view), "\x1b"));
  CHECK(nlohmann::json::parse(status_json(page.view))["locks"]["first"][0]["name"] == hostile);
}

TEST_CASE("long names of locks do not make the page large") {
  const std::string quotes(255, '"');
  const net::HeldLock lock{quotes, quotes, quotes, 1, 0, 0};
  const Page page = page_with(std::vector(net::kLocksShownMax, lock), net::kLocksShownMax);
  CHECK(html_of(page).size() < html_of(page_with({}, 0)).size() + 12'000);
  CHECK(contains(html_of(page), "href=\"lock\">"));
}

}  // namespace
}  // namespace ticketd::status
