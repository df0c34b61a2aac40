#include "jepsen/history/history.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::jepsen {

namespace {

std::string seconds(std::int64_t ns) {
  return formatted("{}.{:09}", ns / 1'000'000'000, ns % 1'000'000'000);
}

std::string outcome_text(const Operation& operation) {
  const bool take = operation.function == Function::kTake;
  if (operation.outcome != Outcome::kOk) {
    return take ? formatted("requested {}", operation.count) : "requested the last number";
  }
  if (!take) return "read " + (operation.end == 0 ? "-1" : std::to_string(operation.end - 1));
  return formatted(
      "took {}{}", operation.begin,
      operation.end == operation.begin + 1 ? "" : "-" + std::to_string(operation.end - 1));
}

}  // namespace

History::History() {
  keys.intern("");
  errors.intern("");
}

std::string describe(const History& history, const Operation& operation) {
  std::string text = formatted("process {} {} of \"{}\" ", operation.process,
                               outcome_text(operation), history.sequences.text(operation.sequence));
  if (operation.key != 0) text += formatted("with key {} ", history.keys.text(operation.key));
  if (operation.pipeline != 0) text += formatted("in pipeline {} ", operation.pipeline);
  if (operation.outcome == Outcome::kUnknown) {
    text += formatted("at {} s, outcome unknown", seconds(operation.invoked_ns));
  } else {
    text +=
        formatted("from {} to {} s", seconds(operation.invoked_ns), seconds(operation.returned_ns));
    if (operation.outcome == Outcome::kFail) text += ", which failed";
  }
  if (operation.line != 0) text += formatted(" (line {})", operation.line);
  return text;
}

Status HistoryBuilder::add(const Event& event) {
  if (event.time_ns < latest_ns_) {
    return Error{formatted("time goes backwards from {} to {}", latest_ns_, event.time_ns)};
  }
  ++lines_;
  if (event.process == kNemesis) {
    history_.faults.push_back({event.time_ns, std::string(event.fault), std::string(event.value)});
  } else if (Status done = event.type == EventType::kInvoke ? invoke(event) : complete(event);
             !done.ok()) {
    --lines_;
    return done;
  }
  latest_ns_ = event.time_ns;
  return {};
}

Status HistoryBuilder::invoke(const Event& event) {
  if (event.process >= current_.size()) {
    if (event.process >= kProcessesMax) {
      return Error{formatted("process numbers must be below {}", kProcessesMax)};
    }
    current_.resize(std::max<std::size_t>(event.process + 1, current_.size() * 2));
  }
  Current& current = current_[event.process];
  if (current.operation_plus_one != 0) {
    const Operation& last = history_.operations[current.operation_plus_one - 1];
    return Error{
        formatted("process {} starts a new operation before completing its operation on line {}",
                  event.process, last.line)};
  }
  current.operation_plus_one = history_.operations.size() + 1;
  Operation operation;
  operation.invoked_ns = event.time_ns;
  operation.line = lines_;
  operation.process = event.process;
  operation.sequence = history_.sequences.intern(event.value);
  operation.key = history_.keys.intern(event.key);
  operation.count = static_cast<std::uint32_t>(event.count);
  operation.pipeline = event.pipeline;
  operation.function = event.function;
  history_.operations.push_back(operation);
  return {};
}

Status HistoryBuilder::complete(const Event& event) {
  if (event.process >= current_.size() || current_[event.process].operation_plus_one == 0 ||
      current_[event.process].unknown) {
    return Error{
        formatted("process {} completes an operation that it did not start", event.process)};
  }
  Current& current = current_[event.process];
  Operation& operation = history_.operations[current.operation_plus_one - 1];
  if (operation.function != event.function || operation.count != event.count ||
      operation.pipeline != event.pipeline ||
      history_.sequences.text(operation.sequence) != event.value ||
      history_.keys.text(operation.key) != event.key) {
    return Error{formatted("process {} completes a different operation than the one on line {}",
                           event.process, operation.line)};
  }
  operation.node = static_cast<std::uint16_t>(event.node);
  operation.error = history_.errors.intern(event.error);
  if (event.type == EventType::kInfo) {
    current.unknown = true;
    return {};
  }
  operation.returned_ns = event.time_ns;
  operation.outcome = event.type == EventType::kOk ? Outcome::kOk : Outcome::kFail;
  if (event.type == EventType::kOk) {
    operation.begin = event.begin;
    operation.end = event.end;
  }
  current = {};
  return {};
}

History HistoryBuilder::finish() {
  current_.clear();
  latest_ns_ = 0;
  lines_ = 0;
  return std::exchange(history_, History());
}

std::int64_t span_ns(const History& history) {
  std::int64_t span = 1;
  for (const Operation& operation : history.operations) {
    span = std::max(span, moment_of(operation));
  }
  for (const FaultEvent& fault : history.faults) span = std::max(span, fault.time_ns);
  return span;
}

}  // namespace ticketd::jepsen
