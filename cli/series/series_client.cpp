#include "cli/series/series_client.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <variant>

#include "base/text/format.h"
#include "cli/options/values.h"
#include "cli/rpc/attempts.h"
#include "services/series/series.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// Tells the user what to do if the outcome of the change is unknown.
std::string advice_for(const series::Request& change) {
  if (describe(change).effect == services::Effect::kIdempotent) return "Run the same command again";
  return formatted("Run {} before you repeat the command",
                   series::command_for("get", series_of(change), ""));
}

}  // namespace

Result<series::Outcome> SeriesClient::ask(const series::Request& request,
                                          std::optional<series::Answer> first) {
  Result<series::Outcome> outcome = ask_for_verdict(request, std::move(first));
  if (outcome && outcome->is_refused()) return Error{outcome->message};
  return outcome;
}

Result<series::Outcome> SeriesClient::ask_for_verdict(const series::Request& request,
                                                      std::optional<series::Answer> first) {
  const services::Effect effect = describe(request).effect;
  // A lost connection fails all first attempts at once, so they are repeated without a pause.
  const bool was_lost = first && std::holds_alternative<services::Unknown>(*first);
  const bool is_settled = was_lost ? effect == services::Effect::kNotIdempotent
                                   : first && std::holds_alternative<series::Outcome>(*first);
  const bool is_batch = series::is_one_of<series::TakeMany>(request);
  // A frozen leader uses up the timeout. That must not end a long run, so a batch gets it twice.
  bool may_renew = is_batch;
  auto [outcome, was_unanswered, is_final] = repeat<series::Outcome>(rpc_, effect, [&] {
    if (is_settled) return *first;
    series::Answer answer = answer_in(rpc_.call_leader(contacts_, call_for(request)));
    if (std::holds_alternative<services::Unknown>(answer) && std::exchange(may_renew, false))
      rpc_.renew();
    return answer;
  });
  was_unanswered = was_unanswered || was_lost;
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
                formatted("outcome unknown: {}. {}", why, advice_for(request)));
}

net::ServiceCall SeriesClient::call_for(const series::Request& request) const {
  const auto timeout_us = static_cast<std::uint64_t>(timeout_.count()) * 1'000;
  return {series::kServiceNumber, encode(request), timeout_us};
}

std::vector<series::Answer> SeriesClient::attempt_together(
    const std::vector<series::Request>& requests) {
  std::vector<net::Call> calls;
  calls.reserve(requests.size());
  for (const series::Request& request : requests) calls.emplace_back(call_for(request));
  std::vector<series::Answer> answers;
  for (net::Reply& reply : rpc_.call_together(calls))
    answers.push_back(answer_in(std::move(reply)));
  return answers;
}

series::Answer SeriesClient::answer_in(const Result<net::Reply>& reply) {
  using services::Reason;
  series::Answer answer = services::decode_answer(service_answer(reply), series::kOutcomeCodec);
  const auto* outcome = std::get_if<series::Outcome>(&answer);
  was_refused_ = is_forbidden(reply) || (outcome != nullptr && outcome->is_refused());
  if (outcome != nullptr) now_s_ = outcome->now_s;
  auto* refusal = std::get_if<services::Refusal>(&answer);
  if (refusal == nullptr) return answer;
  if (refusal->why == Reason::kNoSpace || verdict_of(*refusal) == series::Verdict::kOldLogFormat) {
    refusal->why = Reason::kRefused;  // do not wait for an operator
  }
  return answer;
}

Result<series::Outcome> SeriesClient::show(const std::string& name) {
  Result<series::Outcome> shown = ask(series::Show{name});
  if (!shown) return shown;
  if (Status read = complete(*shown); !read) return read.error();
  return shown;
}

Status SeriesClient::complete(series::Outcome& shown) {
  while (shown.more) {
    auto page = ask(series::Show{shown.series.front().name, shown.periods.back().label});
    if (!page) return page.error();
    std::ranges::move(page->periods, std::back_inserter(shown.periods));
    shown.more = page->more;
  }
  return {};
}

Status SeriesClient::change(const series::Request& request) {
  const Result<series::Outcome> outcome = ask(request);
  return outcome ? Status() : outcome.error();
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

std::uint64_t generation_in(const series::Outcome& outcome) {
  const auto generation =
      parse_number(outcome.detail(series::kGenerationDetail).value_or("0"), 0, series::kNumberMax);
  return generation ? *generation : 0;
}

}  // namespace ticketd::cli
