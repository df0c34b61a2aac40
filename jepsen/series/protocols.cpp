#include "jepsen/series/protocols.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"

namespace ticketd::jepsen::series {

namespace {

constexpr const char* kVoidReason = "canceled";
/// The largest page of the register. No period gets as many numbers.
constexpr const char* kPageLimit = "1000";

bool mentions(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

// Each function below sets the outcome of a step, or returns false if the answer is malformed.

bool conclude(Step& step, EventType type, std::string_view error = {}) {
  step.type = type;
  step.error = error;
  return true;
}

/// `text` is the number of a reference that is not void.
bool read_issued(std::string_view text, Step& step) {
  const std::optional<Place> place = find_place(text);
  if (!place || text_of(*place) != text) return false;
  step.names = {text_of(Document{Document::State::kIssued, place, step.path})};
  return conclude(step, EventType::kOk);
}

/// `text` includes the number, if the reference has one.
bool read_voided(std::string_view text, Step& step) {
  if (step.path.empty()) return false;
  step.names = {text_of(Document{Document::State::kVoided, find_place(text), step.path})};
  return step.function == kTake ? conclude(step, EventType::kFail, kHasDocument)
                                : conclude(step, EventType::kOk);
}

bool read_other_period(std::string_view text, Step& step) {
  const std::optional<Place> place = find_place(text);
  if (step.function != kTake || !place || place->period == step.data) return false;
  step.names = {text_of(Document{Document::State::kIssued, place, step.path})};
  return conclude(step, EventType::kFail, kHasDocument);
}

bool read_register(std::string_view body, Step& step) {
  std::vector<std::string> lines;
  try {
    const auto page = nlohmann::json::parse(body);
    if (!page.at("next").is_null()) return false;
    for (const auto& line : page.at("numbers")) {
      const auto& reference = line.at("reference");
      lines.push_back(line.at("state").get<std::string>() + " " +
                      line.at("text").get<std::string>() + " " +
                      (reference.is_null() ? "" : reference.get<std::string>()));
      if (!parse_document(lines.back())) return false;
    }
  } catch (const nlohmann::json::exception&) {
    return false;
  }
  step.names = std::move(lines);
  return conclude(step, EventType::kOk);
}

bool read_success(std::string_view text, Step& step) {
  if (step.function == kDeclare) return conclude(step, EventType::kOk);
  if (step.function == kRegister) return read_register(text, step);
  return step.function == kVoid ? read_voided(text, step) : read_issued(text, step);
}

bool read_http(const client::HttpAnswer& answer, Step& step) {
  const std::string_view body = answer.body;
  const std::string error = std::to_string(answer.status) + " " + std::string(body);
  switch (answer.status) {
    case 200:
      return read_success(body, step);
    case 404:
      return step.function == kLookUp && mentions(body, "has no number")
                 ? conclude(step, EventType::kOk)
                 : conclude(step, EventType::kFail, kNoSeries);
    case 410:
      return read_voided(body, step);
    case 422:
      return read_other_period(body, step);
    case 408:
    case 503:
    case 507:
      return conclude(step, EventType::kFail, mentions(body, "is paused") ? kPaused : error);
    case 504:
      return conclude(step, EventType::kInfo, error);
    default:
      return false;
  }
}

bool read_redis(const client::RedisReply& reply, Step& step) {
  constexpr std::string_view kNothingDone[] = {"CLUSTERDOWN ", "TRYAGAIN ", "NOSPACE ",
                                               "ERR max number of clients reached"};
  const std::string_view text = reply.text;
  if (reply.type != '-') {
    if (reply.type != (step.function == kDeclare ? '+' : '$')) return false;
    if (step.function == kLookUp && text.empty()) return conclude(step, EventType::kOk);
    return read_success(text, step);
  }
  const auto begins = [text](std::string_view begin) { return text.starts_with(begin); };
  if (begins("VOID ")) return read_voided(text, step);
  if (begins("CONFLICT ")) return read_other_period(text, step);
  if (begins("PAUSED ")) return conclude(step, EventType::kFail, kPaused);
  if (begins("UNKNOWN ")) return conclude(step, EventType::kInfo, text);
  if (begins("NOSERIES ") || begins("ERR unknown command ")) {
    return conclude(step, EventType::kFail, kNoSeries);
  }
  return std::ranges::any_of(kNothingDone, begins) && conclude(step, EventType::kFail, text);
}

Status impossible(const std::string& answer, Step& step) {
  conclude(step, EventType::kInfo, answer);
  return Error{answer};
}

}  // namespace

HttpCall http_request(const Step& step) {
  const std::string period = "?period=" + std::to_string(step.data);
  std::string target = std::string("/series/") + kSeriesName;
  if (!step.path.empty()) target += "/refs/" + step.path;
  if (step.function == kDeclare) target += "?format=" + client::escape_segment(kNumberFormat);
  if (step.function == kTake) target += period;
  if (step.function == kVoid) target += std::string("/void?reason=") + kVoidReason;
  if (step.function == kRegister) target += "/numbers" + period + "&limit=" + kPageLimit;
  const bool reads = step.function == kLookUp || step.function == kRegister;
  return {.method = reads ? "GET" : "PUT",
          .target = target,
          .headers = step.function == kRegister ? "Accept: application/json\r\n" : ""};
}

std::string redis_request(const Step& step) {
  using client::redis_command;
  if (step.function == kDeclare) {
    return redis_command({"SERIES.CREATE", kSeriesName, "FORMAT", kNumberFormat});
  }
  if (step.function == kTake) {
    return redis_command(
        {"SERIES.TAKE", kSeriesName, step.path, "PERIOD", std::to_string(step.data)});
  }
  if (step.function == kVoid) {
    return redis_command({"SERIES.VOID", kSeriesName, step.path, kVoidReason});
  }
  ENSURE(step.function == kLookUp);
  return redis_command({"SERIES.GET", kSeriesName, step.path});
}

Status interpret(const client::HttpAnswer& answer, Step& step) {
  if (read_http(answer, step)) return {};
  return impossible("status " + std::to_string(answer.status) + " with the body " +
                        check_detail::quoted(answer.body.substr(0, 200)),
                    step);
}

Status interpret(const client::RedisReply& reply, Step& step) {
  if (read_redis(reply, step)) return {};
  return impossible("the reply " + check_detail::quoted(reply.type + std::string(reply.text)),
                    step);
}

}  // namespace ticketd::jepsen::series
