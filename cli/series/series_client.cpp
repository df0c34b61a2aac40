#include "cli/series/series_client.h"

#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <variant>

#include "cli/progress.h"
#include "net/wire/protocol_version.h"
#include "services/series/series.h"
#include "services/series/words.h"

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
  // A leader of an earlier release lacks this service, or this request.
  if (error->code == Reason::kRefused) {
    return services::Refusal{error->code, std::string(services::kNeedsNewerFormat)};
  }
  return services::Refusal{error->code, error_text(*error)};
}

bool may_pass(const services::Refusal& refusal) {
  return refusal.why != Reason::kForbidden && refusal.why != Reason::kNoSpace &&
         refusal.message != services::kNeedsNewerFormat;
}

/// Returns the name of the series if a second copy of the request could undo somebody's later
/// change, and null otherwise. Numbers and voids are final. Only a recovery undoes a Resume, and it
/// makes a new cluster, which this command does not talk to.
const std::string* series_at_risk(const series::Request& request) {
  using namespace series;
  if (!is_change(request) || is_one_of<Take, Void, Add, Resume>(request)) return nullptr;
  return std::visit(
      [](const auto& typed) -> const std::string* {
        if constexpr (requires { typed.series; }) return &typed.series;
        return nullptr;
      },
      request);
}

}  // namespace

Result<series::Outcome> SeriesClient::ask(series::Request request) {
  const auto timeout_us = static_cast<std::uint64_t>(timeout_.count()) * 1'000;
  bool may_be_done = false;
  const auto failed = [&may_be_done](const std::string& why) {
    return Error{may_be_done ? "outcome unknown: " + why + ". Run the same command again" : why};
  };
  rpc_.renew();
  while (true) {
    const bool is_new = needs_second_version(request);
    net::ServiceCall call{series::kServiceNumber, encode(request), timeout_us};
    if (is_new) call.oldest_version = net::kOldestVersionOfSeriesCorrections;
    series::Answer answer = series_answer(rpc_.call_leader(contacts_, call));
    if (auto* outcome = std::get_if<series::Outcome>(&answer)) {
      if (!has_promised_parts(request, *outcome)) return Error{services::kUndecodableReply};
      if (!outcome->is_refused()) return std::move(*outcome);
      return outcome->documents.empty() ? failed(outcome->message) : Error{outcome->message};
    }
    const auto* refusal = std::get_if<services::Refusal>(&answer);
    may_be_done = may_be_done || (refusal == nullptr && is_change(request));
    if (const std::string* name = series_at_risk(request); may_be_done && name != nullptr) {
      return Error{"outcome unknown: " + std::get<services::Unknown>(answer).message + ". Run " +
                   series::command_for("get", *name, "") + " before you repeat the command"};
    }
    if (refusal != nullptr && !may_pass(*refusal)) {
      const bool is_too_new = is_new && refusal->why == Reason::kRefused;
      if (is_too_new && rewrite_for_first_version(request)) continue;
      return failed(refusal->message);
    }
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

Result<std::vector<series::Summary>> SeriesClient::summaries(const std::string& name) {
  if (!name.empty()) {
    Result<series::Outcome> shown = ask(series::Show{name, "", 1});
    if (!shown) return shown.error();
    return std::move(shown->series);
  }
  std::vector<series::Summary> all;
  const Status listed = for_all_series([&all](const series::Outcome& page) {
    all.insert(all.end(), page.series.begin(), page.series.end());
    return Status();
  });
  if (!listed) return listed.error();
  return all;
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
  std::optional<Progress> progress;  // a single page must not clear the caller's line
  std::uint64_t done = 0;
  for (const std::string& label : labels) {
    for (series::Numbers numbers{shown.series.front().name, label};;) {
      const Result<series::Outcome> page = ask(numbers);
      if (!page) return page.error();
      if (Status used = on_page(*page); !used) return used;
      done += page->documents.size();
      if (!page->more) break;
      // The line of progress would garble a register that is printed to the same terminal.
      if (!progress && !prints_to_terminal) progress.emplace();
      if (progress) progress->show("read", done, std::max(all, done), "numbers");
      numbers.from = *page->documents.back().number + 1;
    }
  }
  return {};
}

}  // namespace ticketd::cli
