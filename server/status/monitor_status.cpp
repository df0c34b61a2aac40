// The status of a node and its cluster over HTTP.
#include <memory>
#include <utility>

#include "base/text/times.h"
#include "http/exchange.h"
#include "http/routes/parameters.h"
#include "server/status/monitor.h"
#include "server/status/page.h"

namespace ticketd::server {

namespace {

/// Time limit for the leader's answer.
constexpr raft::Micros kLeaderTimeout = 1'000'000;

}  // namespace

metrics::Answers Monitor::answers() const {
  metrics::Answers answers;
  for (const auto& [protocol, server, transport] : front_ends_) {
    for (const metrics::Requests::Row& row : server->requests(transport).rows()) {
      if (!row.operation->is_in_status) continue;
      answers.failed +=
          row.count(metrics::Outcome::kNotDone) + row.count(metrics::Outcome::kUnknown);
      for (std::size_t i = 0; i < answers.durations.size(); ++i) {
        answers.durations[i] += row.durations.count(i);
      }
    }
  }
  return answers;
}

/// Collects the status of this node. Adds the leader's status if the leader answers in time.
void Monitor::probe_all(const PageDone& done) {
  replica::Replica& replica = *member_.replica;
  auto page = std::make_shared<status::Page>();
  page->view.node = replica.report().status();
  page->steps = replica.report().traffic().steps();
  if (replica.leads()) {
    page->view.leader = page->view.node;
    return done(std::move(*page));
  }
  const auto answered = [page, done](const net::CallResult& result) {
    if (const auto* overview = replica::reply_in<net::OverviewReply>(result)) {
      page->view.leader = overview->status;
      page->steps = overview->steps;
    }
    done(std::move(*page));
  };
  if (!replica.peers().call_leader(net::OverviewCall{}, kLeaderTimeout, answered)) {
    done(std::move(*page));
  }
}

/// Reads the sequences from this node's state, which also works without a leader.
void Monitor::look_up_sequences(status::Page page, const PageDone& done) {
  const auto shared = std::make_shared<status::Page>(std::move(page));
  const auto listed = [shared, done](const ticket::QueryAnswer& answer) {
    if (const auto* result = std::get_if<ticket::QueryResult>(&answer)) {
      shared->sequences = result->found;
      shared->more = result->more;
    }
    done(std::move(*shared));
  };
  const auto looked_up = [this, shared, listed](const ticket::QueryAnswer& answer) {
    if (const auto* result = std::get_if<ticket::QueryResult>(&answer)) {
      shared->unnamed = result->found.at(0).last;
    }
    member_.tickets->ask(ticket::Read{shared->listing, true}, ticket::IfFollower::kForward, listed);
  };
  member_.tickets->ask(ticket::Read{ticket::Lookup{{""}}, true}, ticket::IfFollower::kForward,
                       looked_up);
}

void Monitor::status(std::function<void(http::Response)> done) {
  probe_all([done = std::move(done)](const status::Page& page) {
    done({.body = status::status_json(page.view), .type = http::ContentType::kJson});
  });
}

void Monitor::status_page(const http::Exchange& exchange, ticket::Listing sequences,
                          std::function<void(http::Response)> done) {
  static constexpr std::string_view kFilters[] = {"series", "document"};
  const http::Parameters given(exchange.request(), {.names = kFilters});
  const auto show = [series_prefix = given.text("series").value_or(""),
                     document = given.text("document").value_or(""),
                     may_list_locks = exchange.may(access::Permission::kLock, {"", true}),
                     done = std::move(done)](status::Page page) {
    page.series_prefix = series_prefix;
    page.document = document;
    page.may_list_locks = may_list_locks;
    page.now_s = page.view.node.time_s;
    done({.body = status::html_of(page),
          .type = http::ContentType::kHtml,
          .policy = status::page_policy()});
  };
  const bool has_query = !exchange.request().query().empty();
  section_(exchange, [this, show, has_query, sequences = std::move(sequences)](status::Html html) {
    probe_all([this, show, has_query, sequences, section = std::move(html)](status::Page page) {
      page.listing = sequences;
      page.section = section;
      page.has_query = has_query;
      if (sequences.limit == 0) return show(std::move(page));
      look_up_sequences(std::move(page), show);
    });
  });
}

}  // namespace ticketd::server
