#include "jepsen/history/step.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "base/text/format.h"
#include "jepsen/history/edn_scanner.h"
#include "jepsen/history/edn_writer.h"
#include "jepsen/history/history.h"

namespace ticketd::jepsen {

namespace {

// In the order of the enumerators.
constexpr std::string_view kStepTypes[] = {"invoke", "ok", "fail", "info"};
constexpr std::string_view kStepFunctions[] = {"create",
                                               "delete",
                                               "set",
                                               "get",
                                               "exists",
                                               "children",
                                               "sync",
                                               "watch-again",
                                               "close",
                                               "take-many",
                                               "next",
                                               "acquire",
                                               "take",
                                               "renew",
                                               "release",
                                               "connected",
                                               "disconnected",
                                               "expired",
                                               "left",
                                               "node-created",
                                               "node-deleted",
                                               "data-changed",
                                               "children-changed",
                                               "holds",
                                               "uses",
                                               "released",
                                               "copied",
                                               "found"};
static_assert(std::size(kStepFunctions) == static_cast<std::size_t>(StepFunction::kFound) + 1);

struct NumberField {
  std::string_view name;
  std::int64_t Step::*value;
};
constexpr NumberField kNumberFields[] = {
    {"data", &Step::data},
    {"expected", &Step::expected},
    {"watch", &Step::watch},
    {"ephemeral", &Step::ephemeral},
    {"sequential", &Step::sequential},
    {"zxid", &Step::zxid},
    {"created", &Step::created},
    {"modified", &Step::modified},
    {"version", &Step::version},
    {"number", &Step::number},
    {"count", &Step::count},
    {"highest", &Step::highest},
    {"clock", &Step::clock_us},
    {"session", &Step::session},
    {"node", &Step::node},
    {"day", &Step::day},
    {"until", &Step::until_ns},
    {"fingerprint", &Step::fingerprint},
    {"time", &Step::time_ns},
};

constexpr auto kFieldMax = static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max() - 1);

template <class Enum, std::size_t size>
Enum parse_enum(Scanner& in, const std::string_view (&names)[size]) {
  const std::string_view name = in.keyword();
  const auto* const found = std::ranges::find(names, name);
  if (found == std::end(names)) in.fail("unknown value :" + std::string(name));
  return static_cast<Enum>(found - std::begin(names));
}

void parse_names(Scanner& in, std::vector<std::string>& names) {
  std::string unescaped;
  in.expect('[');
  while (!in.accept(']')) names.emplace_back(in.text(unescaped));
}

void parse_takes(Scanner& in, std::vector<BatchTake>& takes) {
  const auto number = [&in] { return static_cast<std::int64_t>(in.number(kFieldMax)); };
  std::string unescaped;
  in.expect('[');
  while (!in.accept(']')) {
    BatchTake& take = takes.emplace_back();
    in.expect('[');
    take.path = in.text(unescaped);
    take.data = number();
    if (in.accept(']')) continue;
    take.day = number();
    take.fingerprint = number();
    in.expect(']');
  }
}

void append_takes(std::string& out, const std::vector<BatchTake>& takes) {
  for (const BatchTake& take : takes) {
    out += &take == &takes.front() ? "[[" : " [";
    append_text(out, take.path);
    for (const std::int64_t number : {take.data, take.day, take.fingerprint}) {
      if (number != kMissing) out += " " + std::to_string(number);
    }
    out += ']';
  }
  out += ']';
}

void parse_step_field(Scanner& in, std::string_view key, Step& step) {
  std::string unescaped;
  if (key == "process") {
    step.process = static_cast<std::uint32_t>(in.number(kNemesis - 1));
  } else if (key == "type") {
    step.type = parse_enum<EventType>(in, kStepTypes);
  } else if (key == "f") {
    step.function = parse_enum<StepFunction>(in, kStepFunctions);
  } else if (key == "path") {
    step.path = in.text(unescaped);
  } else if (key == "names") {
    parse_names(in, step.names);
  } else if (key == "takes") {
    parse_takes(in, step.takes);
  } else if (key == "error") {
    step.error = in.text(unescaped);
  } else {
    const auto* const found = std::ranges::find(kNumberFields, key, &NumberField::name);
    if (found == std::end(kNumberFields)) in.fail(formatted("unknown key :{} in a step", key));
    step.*found->value = static_cast<std::int64_t>(in.number(kFieldMax));
  }
}

}  // namespace

void append_line(std::string& out, const Step& step) {
  {
    MapWriter map(out);
    append_number(map.key(":process "), step.process);
    map.key(":type :") += kStepTypes[static_cast<std::size_t>(step.type)];
    map.key(":f :") += kStepFunctions[static_cast<std::size_t>(step.function)];
    if (!step.path.empty()) append_text(map.key(":path "), step.path);
    if (!step.takes.empty()) append_takes(map.key(":takes "), step.takes);
    if (!step.names.empty()) {
      map.key(":names [");
      for (const std::string& name : step.names) {
        if (&name != &step.names.front()) out += ' ';
        append_text(out, name);
      }
      out += ']';
    }
    if (!step.error.empty()) append_text(map.key(":error "), step.error);
    for (const NumberField& number : kNumberFields) {
      if (step.*number.value == kMissing) continue;
      (map.key(":") += number.name) += ' ';
      append_number(out, static_cast<std::uint64_t>(step.*number.value));
    }
  }
  out += '\n';
}

Result<Step> parse_step(std::string_view line) {
  Scanner in(line);
  try {
    Step step;
    std::vector<std::string_view> seen;
    in.expect('{');
    while (!in.accept('}')) {
      const std::string_view key = in.keyword();
      if (std::ranges::contains(seen, key)) in.fail(std::string(key) + " appears twice");
      seen.push_back(key);
      parse_step_field(in, key, step);
    }
    if (in.peek() != '\0') in.fail("unexpected text after the step");
    for (const std::string_view key : {"process", "type", "f", "time"}) {
      if (!std::ranges::contains(seen, key)) in.fail("missing :" + std::string(key));
    }
    if (!is_request(step.function) && step.function != StepFunction::kUses &&
        step.type != EventType::kInfo) {
      in.fail("this :f requires :type :info; only requests and :uses may have another type");
    }
    return step;
  } catch (const Malformed& malformed) {
    return Error{malformed.what};
  }
}

std::string describe(const Step& step) {
  const auto seconds = [](std::int64_t ns) {
    return formatted("{:.9f}", static_cast<double>(ns) / 1e9);
  };
  std::string text = formatted("process {}: {}", step.process,
                               kStepFunctions[static_cast<std::size_t>(step.function)]);
  if (!step.path.empty()) text += " \"" + step.path + "\"";
  for (const NumberField& number : kNumberFields) {
    const std::int64_t value = step.*number.value;
    if (value == kMissing || number.value == &Step::time_ns || number.value == &Step::until_ns) {
      continue;
    }
    text += formatted(" {} {}", number.name, value);
  }
  if (!step.error.empty()) text += " (" + step.error + ")";
  text += is_request(step.function) ? formatted(" from {} to ", seconds(step.invoked_ns)) : " at ";
  text += step.time_ns == kNever ? "the end" : seconds(step.time_ns) + " s";
  return formatted("{} (line {})", text, step.line);
}

}  // namespace ticketd::jepsen
