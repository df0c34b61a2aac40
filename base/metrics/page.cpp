#include "base/metrics/page.h"

#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::metrics {

namespace {

std::string_view name_of(Kind kind) {
  switch (kind) {
    case Kind::kCounter:
      return "counter";
    case Kind::kGauge:
      return "gauge";
    case Kind::kHistogram:
      return "histogram";
  }
  UNREACHABLE("unknown kind of metric");
}

/// Formats the exact number of seconds, without trailing zeros.
std::string seconds(std::chrono::nanoseconds time) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  std::string result = formatted("{}.{:09}", time.count() / kSecond, time.count() % kSecond);
  result.erase(result.find_last_not_of('0') + 1);
  if (result.back() == '.') result.pop_back();
  return result;
}

void append_label(std::string& out, std::string_view name, std::string_view value) {
  out.append(out.back() == '{' ? "" : ",").append(name).append("=\"");
  for (const char c : value) {
    if (c == '\\' || c == '"') out += '\\';
    out.append(c == '\n' ? "\\n" : std::string_view(&c, 1));
  }
  out += '"';
}

}  // namespace

void Page::family(std::string_view name, Kind kind, std::string_view help) {
  name_ = name;
  heading_ = "# HELP " + name_ + " " + std::string(help) + "\n# TYPE " + name_ + " " +
             std::string(name_of(kind)) + "\n";
}

void Page::value(Labels labels, std::uint64_t value) {
  line("", labels, "", std::to_string(value));
}

void Page::value(Labels labels, std::chrono::nanoseconds value) {
  line("", labels, "", seconds(value));
}

void Page::value(Labels labels, const Histogram& value) {
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < value.steps().size(); ++i) {
    count += value.count(i);
    line("_bucket", labels, seconds(std::chrono::microseconds(value.steps()[i])),
         std::to_string(count));
  }
  line("_bucket", labels, "+Inf", std::to_string(value.count()));
  line("_sum", labels, "", seconds(value.sum()));
  line("_count", labels, "", std::to_string(value.count()));
}

void Page::line(std::string_view suffix, Labels labels, std::string_view step,
                std::string_view value) {
  text_.append(std::exchange(heading_, {})).append(name_).append(suffix);
  if (labels.size() > 0 || !step.empty()) {
    text_ += '{';
    for (const auto& [name, label] : labels) append_label(text_, name, label);
    if (!step.empty()) append_label(text_, "le", step);
    text_ += '}';
  }
  text_.append(" ").append(value).append("\n");
}

}  // namespace ticketd::metrics
