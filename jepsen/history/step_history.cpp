#include "jepsen/history/step_history.h"

#include <deque>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <utility>

#include "jepsen/history/event.h"

namespace ticketd::jepsen::tree {

namespace {

/// Combines requests with their answers.
class Builder {
 public:
  Status add(std::string_view text) {
    ++line_;
    if (text.starts_with("{:process :nemesis")) return add_fault(text);
    auto step = parse_step(text);
    if (!step.ok()) return step.error();
    step->line = line_;
    if (step->time_ns < latest_ns_) return Error{"time goes backwards"};
    latest_ns_ = step->time_ns;
    if (!is_request(step->function)) {
      history_.steps.push_back(*std::move(step));
      return {};
    }
    std::deque<Step>& open = open_[step->process];
    if (step->type == EventType::kInvoke) {
      step->invoked_ns = step->time_ns;
      open.push_back(*std::move(step));
      return {};
    }
    if (open.empty() || open.front().function != step->function) {
      return Error{"an answer without a request"};
    }
    step->invoked_ns = open.front().invoked_ns;
    open.pop_front();
    history_.steps.push_back(*std::move(step));
    return {};
  }

  History finish() {
    for (auto& [process, open] : open_) {
      for (Step& step : open) {
        step.type = EventType::kInfo;
        step.time_ns = kNever;
        history_.steps.push_back(std::move(step));
      }
    }
    return std::move(history_);
  }

 private:
  Status add_fault(std::string_view text) {
    const auto event = parser_.parse(text);
    if (!event.ok()) return event.error();
    history_.faults.push_back(
        {event->time_ns, std::string(event->fault), std::string(event->value)});
    return {};
  }

  History history_;
  LineParser parser_;
  std::map<std::uint32_t, std::deque<Step>> open_;
  std::int64_t latest_ns_ = 0;
  std::uint32_t line_ = 1;  // line 1 is the title
};

Result<History> read(std::istream& in, const std::string& name, std::string_view title) {
  std::string line;
  if (!std::getline(in, line) || line != title)
    return Error{name + ":1: not a history of " + (title == kTitle ? "tree" : "lock") + " clients"};
  Builder builder;
  for (std::uint64_t number = 2; std::getline(in, line); ++number) {
    const Status added =
        in.eof() ? Error{"the last line is incomplete; the file was truncated"} : builder.add(line);
    if (!added.ok())
      return Error{name + ":" + std::to_string(number) + ": " + added.error().message};
  }
  return builder.finish();
}

}  // namespace

bool is_history(const std::filesystem::path& path, std::string_view title) {
  std::ifstream file(path);
  std::string line;
  return std::getline(file, line) && line == title;
}

Result<History> read_history(const std::filesystem::path& path, std::string_view title) {
  std::ifstream file(path);
  if (!file) return Error{"cannot open " + path.string()};
  return read(file, path.string(), title);
}

Result<History> parse_history(std::string_view text, const std::string& name) {
  std::istringstream in{std::string(text)};
  return read(in, name, kTitle);
}

}  // namespace ticketd::jepsen::tree
