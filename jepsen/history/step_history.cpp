#include "jepsen/history/step_history.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <utility>

#include "base/text/format.h"
#include "jepsen/history/event.h"

namespace ticketd::jepsen {

namespace {

/// Combines requests with their answers.
class StepHistoryBuilder {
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

  StepHistory finish() {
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

  StepHistory history_;
  LineParser parser_;
  std::map<std::uint32_t, std::deque<Step>> open_;
  std::int64_t latest_ns_ = 0;
  std::uint32_t line_ = 1;  // line 1 is the title
};

Result<StepHistory> read_steps(std::istream& in, const std::string& name,
                               const HistoryFormat& format) {
  std::string line;
  if (!std::getline(in, line) || line != format.title)
    return Error{formatted("{}:1: not a history of {} clients", name, format.service)};
  StepHistoryBuilder builder;
  for (std::uint64_t number = 2; std::getline(in, line); ++number) {
    const Status added =
        in.eof() ? Error{"the last line is incomplete; the file was truncated"} : builder.add(line);
    if (!added.ok()) return Error{formatted("{}:{}: {}", name, number, added.error().message)};
  }
  return builder.finish();
}

}  // namespace

bool has_format(const std::filesystem::path& path, const HistoryFormat& format) {
  std::ifstream file(path);
  std::string line;
  return std::getline(file, line) && line == format.title;
}

Result<StepHistory> read_step_history(const std::filesystem::path& path,
                                      const HistoryFormat& format) {
  std::ifstream file(path);
  if (!file) return Error{"cannot open " + path.string()};
  return read_steps(file, path.string(), format);
}

Result<StepHistory> parse_step_history(std::string_view text, const std::string& name,
                                       const HistoryFormat& format) {
  std::istringstream in{std::string(text)};
  return read_steps(in, name, format);
}

std::string describe(const StepHistory& history, const std::vector<Finding>& findings) {
  constexpr std::size_t kShownMax = 50;
  std::string text;
  for (std::size_t at = 0; at < std::min(kShownMax, findings.size()); ++at) {
    text += "- " + findings[at].what + "\n";
    for (const std::uint32_t step : findings[at].operations) {
      text += "    " + describe(history.steps[step]) + "\n";
    }
  }
  if (findings.size() > kShownMax) {
    text += formatted("- ... and {} more findings\n", findings.size() - kShownMax);
  }
  return text;
}

}  // namespace ticketd::jepsen
