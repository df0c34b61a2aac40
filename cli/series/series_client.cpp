#include "cli/series/series_client.h"

#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <variant>

#include "cli/progress.h"
#include "services/series/series.h"

namespace ticketd::cli {
namespace {

using services::Reason;

constexpr std::chrono::milliseconds kBetweenAttempts{100};

series::Answer series_answer(const Result<net::Reply>& reply) {
  if (!reply) return services::Refusal{Reason::kNoLeader, reply.error().message};
  if (const auto* served = std::get_if<net::ServiceReply>(&*reply)) {
    return services::decode_answer(served->reply, series::kOutcomeCodec);
  }
  const auto* error = std::get_if<net::ErrorReply>(&*reply);
  if (error == nullptr) return services::Unknown{services::kUndecodableReply};
  if (error->code == Reason::kUnknown) return services::Unknown{error->message};
  // A leader of an earlier release refuses every call to this service.
  if (error->code == Reason::kRefused) {
    return services::Refusal{error->code, std::string(services::kNeedsNewerFormat)};
  }
  return services::Refusal{error->code, error_text(*error)};
}

bool may_pass(const services::Refusal& refusal) {
  return refusal.why != Reason::kForbidden && refusal.why != Reason::kNoSpace &&
         refusal.message != services::kNeedsNewerFormat;
}

}  // namespace

Result<series::Outcome> SeriesClient::ask(const series::Request& request) {
  const auto timeout_us = static_cast<std::uint64_t>(timeout_.count()) * 1'000;
  const net::ServiceCall call{series::kServiceNumber, encode(request), timeout_us};
  bool may_be_done = false;
  const auto failed = [&may_be_done](const std::string& why) {
    return Error{may_be_done ? "outcome unknown: " + why + ". Run the same command again" : why};
  };
  rpc_.renew();
  while (true) {
    series::Answer answer = series_answer(rpc_.call_leader(contacts_, call));
    if (auto* outcome = std::get_if<series::Outcome>(&answer)) {
      if (!has_promised_parts(request, *outcome)) return Error{services::kUndecodableReply};
      if (!outcome->is_refused()) return std::move(*outcome);
      return outcome->documents.empty() ? failed(outcome->message) : Error{outcome->message};
    }
    const auto* refusal = std::get_if<services::Refusal>(&answer);
    may_be_done = may_be_done || (refusal == nullptr && is_change(request));
    if (refusal != nullptr && !may_pass(*refusal)) return failed(refusal->message);
    rpc_.pause(kBetweenAttempts);
    if (rpc_.is_over()) {
      return failed(refusal != nullptr ? refusal->message
                                       : std::get<services::Unknown>(answer).message);
    }
  }
}

Result<series::Outcome> SeriesClient::show(const std::string& name) {
  Result<series::Outcome> all = ask(series::Show{name});
  while (all && all->more) {
    Result<series::Outcome> page = ask(series::Show{name, all->periods.back().label});
    if (!page) return page;
    std::ranges::move(page->periods, std::back_inserter(all->periods));
    all->more = page->more;
  }
  return all;
}

Status SeriesClient::for_all_series(const OnPage& on_page) {
  for (series::List list;;) {
    const Result<series::Outcome> page = ask(list);
    if (!page) return page.error();
    if (Status used = on_page(*page); !used || !page->more) return used;
    list.after = page->series.back().name;
  }
}

Status SeriesClient::for_register(const series::Outcome& shown, const std::string& period,
                                  const OnPage& on_page, bool prints_pages) {
  std::vector<std::string> labels;
  std::uint64_t all = 0;
  for (const series::Period& each : shown.periods) {
    if (!period.empty() && each.label != period) continue;
    labels.push_back(each.label);
    all += each.counts.issued + each.counts.voids + each.counts.lost;
  }
  // Ask for an unknown period too, so that the leader says if the series has no periods.
  if (labels.empty() && !period.empty()) labels.push_back(period);
  const bool prints_to_terminal = prints_pages && ::isatty(STDOUT_FILENO) != 0;
  Progress progress;
  std::uint64_t done = 0;
  for (const std::string& label : labels) {
    for (series::Numbers numbers{shown.series.front().name, label};;) {
      const Result<series::Outcome> page = ask(numbers);
      if (!page) return page.error();
      if (Status used = on_page(*page); !used) return used;
      done += page->documents.size();
      // The line of progress would garble a register that is printed to the same terminal.
      if (!prints_to_terminal) progress.show("read", done, std::max(all, done), "numbers");
      if (!page->more) break;
      numbers.from = *page->documents.back().number + 1;
    }
  }
  return {};
}

}  // namespace ticketd::cli
