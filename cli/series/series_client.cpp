#include "cli/series/series_client.h"

#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <span>
#include <variant>

#include "cli/options/values.h"
#include "cli/progress.h"
#include "cli/rpc/attempts.h"
#include "net/wire/wire.h"
#include "services/series/series.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// Maximum number of references in one request.
constexpr std::size_t kReferencesMax = 400;
static_assert((kReferencesMax + 2) * (series::kTextBytesMax + 16) < net::kUsualRequestBytesMax);

/// Maximum number of requests in flight.
constexpr std::size_t kRequestsAhead = 64;

/// Maximum number of lines that are requested ahead for several series.
constexpr std::uint64_t kLinesAhead = 16 * series::kPageMax;

std::uint64_t lines_in(const series::Period& period) {
  return period.counts.issued + period.counts.voids + period.counts.lost + period.contents.gaps;
}

/// Tells the user what to do if the outcome of the change is unknown.
std::string advice_for(const series::Request& change) {
  if (describe(change).effect == services::Effect::kIdempotent) return "Run the same command again";
  return "Run " + series::command_for("get", series_of(change), "") +
         " before you repeat the command";
}

}  // namespace

Result<series::Outcome> SeriesClient::ask(const series::Request& request) {
  Result<series::Outcome> outcome = ask_for_verdict(request);
  if (outcome && outcome->is_refused()) return Error{outcome->message};
  return outcome;
}

Result<series::Outcome> SeriesClient::ask_for_verdict(const series::Request& request) {
  const bool is_batch = series::is_one_of<series::TakeMany>(request);
  // A frozen leader uses up the timeout. That must not end a long run, so a batch gets it twice.
  bool may_renew = is_batch;
  auto [outcome, was_unanswered, is_final] =
      repeat<series::Outcome>(rpc_, describe(request).effect, [&] {
        series::Answer answer = attempt(request);
        if (std::holds_alternative<services::Unknown>(answer) && std::exchange(may_renew, false))
          rpc_.renew();
        return answer;
      });
  refusal_.reset();
  if (outcome && outcome->is_refused()) refusal_ = outcome->verdict;
  if (outcome && !has_promised_parts(request, *outcome)) return Error{services::kUndecodableReply};
  // If the reference has a document, an earlier attempt cannot change the answer. But a batch may
  // have got its numbers before one of them was voided.
  const bool is_decided =
      outcome && (!outcome->is_refused() || (!outcome->documents.empty() && !is_batch));
  if (is_decided || !was_unanswered || !is_change(request)) return std::move(outcome);
  std::string why = outcome ? outcome->message : outcome.error().message;
  // The refusal of a batch says that nothing was taken, which may be wrong here.
  if (outcome && is_batch) why = "a reply was lost, and the repeated batch was refused";
  return refuse(series::Verdict::kOutcomeUnknown,
                "outcome unknown: " + why + ". " + advice_for(request));
}

net::ServiceCall SeriesClient::call_for(const series::Request& request) const {
  const auto timeout_us = static_cast<std::uint64_t>(timeout_.count()) * 1'000;
  return {series::kServiceNumber, encode(request), timeout_us};
}

series::Answer SeriesClient::attempt(const series::Request& request) {
  using services::Reason;
  const Result<net::Reply> reply = rpc_.call_leader(contacts_, call_for(request));
  series::Answer answer = services::decode_answer(service_answer(reply), series::kOutcomeCodec);
  const auto* outcome = std::get_if<series::Outcome>(&answer);
  was_refused_ = is_forbidden(reply) || (outcome != nullptr && outcome->is_refused());
  auto* refusal = std::get_if<services::Refusal>(&answer);
  if (refusal == nullptr) return answer;
  if (refusal->why == Reason::kNoSpace || verdict_of(*refusal) == series::Verdict::kOldLogFormat) {
    refusal->why = Reason::kRefused;  // do not wait for an operator
  }
  return answer;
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

Status SeriesClient::show_each(const std::vector<std::string>& names,
                               const std::optional<std::string>& register_of,
                               const OnShown& on_shown) {
  for (std::span rest(names); !rest.empty();) {
    const auto batch = rest.first(std::min(kRequestsAhead, rest.size()));
    rest = rest.subspan(batch.size());
    for (const std::string& name : batch) rpc_.send_ahead(call_for(series::Show{name}));
    std::vector<series::Outcome> all;
    for (const std::string& name : batch) {
      Result<series::Outcome> shown = show(name);
      if (!shown) return shown.error();
      all.push_back(*std::move(shown));
    }
    for (std::size_t i = 0, requested = 0; i < all.size(); ++i) {
      if (register_of && i >= requested) {
        requested = i + request_registers(std::span(all).subspan(i), *register_of);
      }
      if (Status used = on_shown(std::move(all[i])); !used) return used;
    }
  }
  return {};
}

/// Requests the first page of each period ahead. Returns the number of series that have fit.
std::size_t SeriesClient::request_registers(std::span<const series::Outcome> shown,
                                            const std::string& period) {
  std::size_t count = 0, requests = 0;
  std::uint64_t lines = 0;
  for (const series::Outcome& one : shown) {
    for (const series::Period& each : one.periods) {
      if (!period.empty() && each.label != period) continue;
      lines += std::min<std::uint64_t>(lines_in(each), series::kPageMax);
      if (++requests > kRequestsAhead || lines > kLinesAhead) return count;
      rpc_.send_ahead(call_for(series::Numbers{one.series.front().name, each.label}));
    }
    ++count;
  }
  return count;
}

Status SeriesClient::change(const series::Request& request) {
  const Result<series::Outcome> outcome = ask(request);
  return outcome ? Status() : outcome.error();
}

Status SeriesClient::change_all(const std::vector<series::Request>& requests) {
  for (std::span rest(requests); !rest.empty();) {
    const auto batch = rest.first(std::min(kRequestsAhead, rest.size()));
    for (const series::Request& request : batch) rpc_.send_ahead(call_for(request));
    for (const series::Request& request : batch) {
      if (Status done = change(request); !done) return done;
    }
    rest = rest.subspan(batch.size());
  }
  return {};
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
  const std::string& name = shown.series.front().name;
  std::vector<std::string> labels;
  std::vector<std::uint64_t> ends;  // the number of lines up to the end of each period
  std::uint64_t all = 0;
  for (const series::Period& each : shown.periods) {
    if (!period.empty() && each.label != period) continue;
    labels.push_back(each.label);
    all += lines_in(each);
    ends.push_back(all);
  }
  // Ask for an unknown period too, so that the leader says if the series has no periods.
  if (labels.empty() && !period.empty()) labels.push_back(period);
  const bool prints_to_terminal = prints_pages && ::isatty(STDOUT_FILENO) != 0;
  std::optional<Progress> progress;  // a single page must not clear the caller's line
  std::uint64_t done = 0;
  for (std::size_t i = 0, ahead = 0; i < labels.size(); ++i) {
    // Small periods share a round trip, as far as their lines would fit on one page.
    for (ahead = std::max(ahead, i); ahead < std::min(ends.size(), i + kRequestsAhead) &&
                                     ends[ahead] <= ends[i] + series::kPageMax;
         ++ahead) {
      rpc_.send_ahead(call_for(series::Numbers{name, labels[ahead]}));
    }
    for (series::Numbers numbers{name, labels[i]};;) {
      const Result<series::Outcome> page = ask(numbers);
      if (!page) return page.error();
      if (generation_in(*page) != generation_in(shown))
        return Error{"another command has just replaced the import. Run the same command again"};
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

Status SeriesClient::for_lines(const series::Outcome& shown, const OnDocument& on_line) {
  return for_register(shown, "", [&on_line](const series::Outcome& page) {
    std::ranges::for_each(page.documents, on_line);
    return Status();
  });
}

Status SeriesClient::find_all(const std::string& name, const std::vector<std::string>& references,
                              const OnDocument& on_document) {
  for (std::span rest(references); !rest.empty();) {
    const auto batch = rest.first(std::min(kReferencesMax, rest.size()));
    const auto found = ask(series::Find{name, {batch.begin(), batch.end()}});
    if (!found) return found.error();
    std::ranges::for_each(found->documents, on_document);
    rest = rest.subspan(batch.size());
  }
  return {};
}

std::uint64_t generation_in(const series::Outcome& outcome) {
  const auto generation =
      parse_number(outcome.detail(series::kGenerationDetail).value_or("0"), 0, series::kNumberMax);
  return generation ? *generation : 0;
}

}  // namespace ticketd::cli
