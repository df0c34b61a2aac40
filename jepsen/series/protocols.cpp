#include "jepsen/series/protocols.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text/format.h"
#include "base/text/percent.h"

namespace ticketd::jepsen::series {

namespace {

constexpr const char* kVoidReason = "canceled";
constexpr std::string_view kBehindText = "is behind the application";
/// The largest page of the register. No period gets as many numbers.
constexpr const char* kPageLimit = "1000";

using Parameters = std::vector<std::pair<std::string, std::string>>;

bool closes_by_date(const Step& step) { return step.function == kClose && step.day != kMissing; }
bool closes_period(const Step& step) { return step.function == kClose && step.day == kMissing; }

Parameters parameters_of(const BatchTake& take) {
  if (!is_dated(take.data)) return {{"period", std::to_string(take.data)}};
  return {{"date", date_of(take.data, take.day)},
          {"fingerprint", std::to_string(take.fingerprint)}};
}

/// Both protocols have the same parameters, and Redis keywords may be in lowercase.
Parameters parameters_of(const Step& step) {
  const std::string fingerprint = std::to_string(step.fingerprint);
  if (step.function == kReformat) return {{"format", kNewDatedFormat}};
  if (closes_by_date(step)) return {{"until", date_of(step.data, step.day)}};
  if (closes_period(step)) return {{"last", std::to_string(step.number)}};
  if (step.function == kDeclare) {
    if (!is_dated(step.data)) return {{"format", kNumberFormat}};
    return {{"format", kDatedFormat}, {"restart", "monthly"}, {"dates", "ordered"}};
  }
  if (step.function == kTake || step.function == kBatch) {
    Parameters all;
    if (step.function == kTake) {
      all = parameters_of(BatchTake{step.path, step.data, step.day, step.fingerprint});
    }
    if (step.expected != kMissing)
      all.emplace_back("highest", text_of(Place{step.data, step.expected}, step.version == 1));
    return all;
  }
  if (step.function != kVoid) return {};
  if (step.fingerprint == kMissing) return {{"reason", kVoidReason}};
  return {{"reason", kVoidReason}, {"fingerprint", fingerprint}};
}

std::string label_of(std::int64_t period) {
  return is_dated(period) ? date_of(period, 1).substr(0, 7) : std::to_string(period);
}

/// Returns the number or the reference by which a request names its document.
std::string subject_of(const Step& step) {
  if (step.number == kMissing) return step.path;
  return text_of(Place{step.data, step.number}, step.version == 1);
}

bool returns_nothing(const Step& step) {
  return step.function == kDeclare || step.function == kReformat || step.function == kClose;
}

// Each function below sets the outcome of a step, or returns false if the answer is malformed.

bool conclude(Step& step, EventType type, std::string_view error = {}) {
  step.type = type;
  step.error = error;
  return true;
}

/// `text` is the number of a reference that is not void.
bool read_issued(std::string_view text, Step& step) {
  const Document document = document_in(text, Document::State::kIssued, step.path);
  if (!document.place || text_of(*document.place, document.has_new_format) != text) return false;
  step.names = {text_of(document)};
  return conclude(step, EventType::kOk);
}

/// `text` includes the number, if the reference has one.
bool read_voided(std::string_view text, Step& step) {
  if (step.path.empty()) return false;
  step.names = {text_of(document_in(text, Document::State::kVoided, step.path))};
  return step.function == kTake ? conclude(step, EventType::kFail, kHasDocument)
                                : conclude(step, EventType::kOk);
}

bool read_conflict(std::string_view text, Step& step) {
  if (text.contains(kBehindText)) {
    return step.expected != kMissing && conclude(step, EventType::kFail, kBehind);
  }
  if (is_dated(step.data)) {
    const bool is_expected =
        step.function == kClose
            ? text.contains("the last number of") || text.contains("has no number")
            : text.contains("is closed") || text.contains("needs a later date") ||
                  text.contains("another fingerprint");
    return is_expected && conclude(step, EventType::kFail, text);
  }
  const Document document = document_in(text, Document::State::kIssued, step.path);
  if (step.function != kTake || !document.place || document.place->period == step.data) {
    return false;
  }
  step.names = {text_of(document)};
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
      if (line.contains("date")) {
        lines.back() += " " + line.value("date", "") + " " + line.value("fingerprint", "");
      }
      if (!parse_document(lines.back())) return false;
    }
  } catch (const nlohmann::json::exception&) {
    return false;
  }
  step.names = std::move(lines);
  return conclude(step, EventType::kOk);
}

bool read_success(std::string_view text, Step& step) {
  if (returns_nothing(step)) return conclude(step, EventType::kOk);
  if (step.function == kRegister) return read_register(text, step);
  return step.function == kVoid ? read_voided(text, step) : read_issued(text, step);
}

bool read_http(const client::HttpAnswer& answer, Step& step) {
  const std::string_view body = answer.body;
  const std::string error = formatted("{} {}", answer.status, body);
  switch (answer.status) {
    case 200:
      return read_success(body, step);
    case 404:
      return step.function == kLookUp && body.contains("has no number")
                 ? conclude(step, EventType::kOk)
                 : conclude(step, EventType::kFail, kNoSeries);
    case 410:
      return read_voided(body, step);
    case 409:
    case 422:
      return read_conflict(body, step);
    case 408:
    case 503:
    case 507:
      return conclude(step, EventType::kFail, refusal_in(error));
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
    if (reply.type != (returns_nothing(step) ? '+' : '$')) return false;
    if (step.function == kLookUp && text.empty()) return conclude(step, EventType::kOk);
    return read_success(text, step);
  }
  const auto begins = [text](std::string_view begin) { return text.starts_with(begin); };
  if (begins("VOID ")) return read_voided(text, step);
  if (begins("CONFLICT ")) return read_conflict(text, step);
  if (begins("PAUSED ")) return conclude(step, EventType::kFail, kPaused);
  if (begins("UNKNOWN ")) return conclude(step, EventType::kInfo, text);
  if (begins("NOSERIES ")) return conclude(step, EventType::kFail, kNoSeries);
  return std::ranges::any_of(kNothingDone, begins) &&
         conclude(step, EventType::kFail, refusal_in(text));
}

// --- Batches -------------------------------------------------------------------------------------

std::string batch_body(const Step& batch) {
  nlohmann::json body;
  for (const auto& [name, value] : parameters_of(batch)) body[name] = value;
  for (const BatchTake& take : batch.takes) {
    nlohmann::json& fields = body["takes"].emplace_back();
    fields["reference"] = take.path;
    for (const auto& [name, value] : parameters_of(take)) fields[name] = value;
  }
  return body.dump();
}

bool read_numbers(const std::vector<std::string>& numbers, Step& batch) {
  if (numbers.size() != batch.takes.size()) return false;
  std::vector<std::string> documents;
  for (const BatchTake& each : batch.takes) {
    Step take = take_in(batch, each);
    if (!read_issued(numbers[documents.size()], take)) return false;
    documents.push_back(take.names.front());
  }
  batch.names = std::move(documents);
  return conclude(batch, EventType::kOk);
}

/// Lets `read` judge the error as the answer to the take that it names, or else to the first one.
template <class Read>
bool read_batch_error(std::string_view text, Step& batch, Read read) {
  Step take = take_in(batch, batch.takes.front());
  for (std::size_t at = 0; at < batch.takes.size(); ++at) {
    const BatchTake& each = batch.takes[at];
    if (!text.contains(formatted("take {} ('{}')", at + 1, each.path))) continue;
    take = take_in(batch, each);
    batch.path = each.path;
  }
  take.expected = batch.expected;  // `highest` can stop a take of any period
  if (!read(take) || (take.error == kHasDocument && batch.path.empty())) return false;
  batch.names = take.names;
  return conclude(batch, take.type, take.error);
}

bool read_batch(const client::HttpAnswer& answer, Step& batch) {
  if (answer.status != 200) {
    return read_batch_error(answer.body, batch,
                            [&](Step& take) { return read_http(answer, take); });
  }
  try {
    const auto body = nlohmann::json::parse(answer.body);
    return read_numbers(body.at("numbers").get<std::vector<std::string>>(), batch);
  } catch (const nlohmann::json::exception&) {
    return false;
  }
}

bool read_batch(const client::RedisReply& reply, Step& batch) {
  std::string_view text = reply.text;
  if (reply.type == '-') {
    return read_batch_error(text, batch, [&](Step& take) { return read_redis(reply, take); });
  }
  if (reply.type != '*') return false;
  std::vector<std::string> numbers;
  for (client::RedisReply each; client::take_redis_reply(text, each) == client::Parsed::kWhole;) {
    if (each.type != '$') return false;
    numbers.emplace_back(each.text);
  }
  return read_numbers(numbers, batch);
}

Status impossible(const std::string& answer, Step& step) {
  conclude(step, EventType::kInfo, answer);
  return Error{answer};
}

}  // namespace

HttpCall http_request(const Step& step) {
  std::string target = std::string("/series/") + series_of(step.data);
  if (step.function == kBatch) {
    return {"POST", target + "/takes", "Content-Type: application/json\r\n", batch_body(step)};
  }
  Parameters parameters = parameters_of(step);
  if (!step.path.empty()) {
    target += (step.number == kMissing ? "/refs/" : "/numbers/") + subject_of(step);
  }
  if (step.function == kVoid) target += "/void";
  if (step.function == kReformat) target += "/format";
  if (closes_period(step)) target += "/periods/" + label_of(step.data);
  if (step.function == kClose) target += "/close";
  if (step.function == kRegister) {
    target += "/numbers";
    parameters = {{"period", label_of(step.data)}, {"limit", kPageLimit}};
  }
  for (const auto& [name, value] : parameters) {
    target += (target.contains("?") ? "&" : "?") + name + "=" + component_encoded(value);
  }
  const bool reads = step.function == kLookUp || step.function == kRegister;
  return {.method = reads ? "GET" : "PUT",
          .target = target,
          .headers = step.function == kRegister ? "Accept: application/json\r\n" : ""};
}

std::string redis_request(const Step& step) {
  ENSURE(step.function != kRegister);
  const char* command = step.number == kMissing ? "SERIES.VOID" : "SERIES.VOIDNUMBER";
  if (step.function == kDeclare) command = "SERIES.CREATE";
  if (step.function == kTake) command = "SERIES.TAKE";
  if (step.function == kBatch) command = "SERIES.MTAKE";
  if (step.function == kLookUp) command = "SERIES.GET";
  if (step.function == kReformat) command = "SERIES.REFORMAT";
  if (step.function == kClose) command = "SERIES.CLOSE";
  std::vector<std::string> words{command, series_of(step.data)};
  if (!step.path.empty()) words.push_back(subject_of(step));
  if (closes_period(step)) words.insert(words.end(), {"period", label_of(step.data)});
  for (const auto& [name, value] : parameters_of(step)) words.insert(words.end(), {name, value});
  for (const BatchTake& take : step.takes) {
    words.insert(words.end(), {"ref", take.path});
    for (const auto& [name, value] : parameters_of(take)) words.insert(words.end(), {name, value});
  }
  return client::redis_command(words);
}

Status interpret(const client::HttpAnswer& answer, Step& step) {
  if (step.function == kBatch ? read_batch(answer, step) : read_http(answer, step)) return {};
  return impossible(formatted("status {} with the body {}", answer.status,
                              check_detail::quoted(answer.body.substr(0, 200))),
                    step);
}

Status interpret(const client::RedisReply& reply, Step& step) {
  if (step.function == kBatch ? read_batch(reply, step) : read_redis(reply, step)) return {};
  return impossible("the reply " + check_detail::quoted(reply.type + std::string(reply.text)),
                    step);
}

}  // namespace ticketd::jepsen::series
