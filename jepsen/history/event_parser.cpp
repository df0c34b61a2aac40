#include <algorithm>
#include <optional>

#include "base/text/format.h"
#include "jepsen/history/edn_scanner.h"
#include "jepsen/history/event.h"

namespace ticketd::jepsen {

namespace {

/// The fields of one line, not yet checked for consistency.
struct Fields {
  std::optional<std::uint32_t> process;
  std::optional<EventType> type;
  std::string_view function;
  bool has_value = false, has_time = false;
  bool pair = false;
  bool has_count = false, has_first = false, has_last = false;
  std::uint64_t end = 0;
  Event event;
};

void once(const Scanner& in, bool seen, std::string_view key) {
  if (seen) in.fail(std::string(key) + " appears twice");
}

EventType type_named(const Scanner& in, std::string_view name) {
  if (name == "invoke") return EventType::kInvoke;
  if (name == "ok") return EventType::kOk;
  if (name == "fail") return EventType::kFail;
  if (name == "info") return EventType::kInfo;
  in.fail(":type must be :invoke, :ok, :fail or :info");
}

void parse_last(Scanner& in, Fields& fields) {
  fields.has_last = true;
  if (in.accept('-')) {
    if (in.number() != 1) in.fail("the only negative number allowed is -1");
    fields.event.end = 0;
  } else {
    fields.event.end = in.number(kNumberMax) + 1;
  }
}

/// Parses the second half of a client event's value: the map after the sequence name.
void parse_rest(Scanner& in, Fields& fields, std::string& key_text) {
  in.expect('{');
  while (!in.accept('}')) {
    const std::string_view key = in.keyword();
    if (key == "count") {
      once(in, fields.has_count, key);
      fields.has_count = true;
      fields.event.count = in.number(std::numeric_limits<std::uint32_t>::max());
      if (fields.event.count == 0) in.fail(":count must be at least 1");
    } else if (key == "key") {
      once(in, !fields.event.key.empty(), key);
      fields.event.key = in.text(key_text);
      if (fields.event.key.empty()) in.fail("the key is empty");
    } else if (key == "pipeline") {
      once(in, fields.event.pipeline != 0, key);
      fields.event.pipeline =
          static_cast<std::uint32_t>(in.number(std::numeric_limits<std::uint32_t>::max()));
      if (fields.event.pipeline == 0) in.fail(":pipeline must be at least 1");
    } else if (key == "first") {
      once(in, fields.has_first, key);
      fields.has_first = true;
      fields.event.begin = in.number(kNumberMax);
    } else if (key == "last") {
      once(in, fields.has_last, key);
      parse_last(in, fields);
    } else {
      in.fail(formatted("unknown key :{} in a value", key));
    }
  }
}

void parse_field(Scanner& in, Fields& fields, std::array<std::string, 4>& unescaped) {
  const std::string_view key = in.keyword();
  Event& event = fields.event;
  if (key == "process") {
    once(in, fields.process.has_value(), key);
    if (in.peek() != ':') {
      fields.process = static_cast<std::uint32_t>(in.number(kNemesis - 1));
    } else if (in.keyword() == "nemesis") {
      fields.process = kNemesis;
    } else {
      in.fail("a process must be a number or :nemesis");
    }
  } else if (key == "type") {
    once(in, fields.type.has_value(), key);
    fields.type = type_named(in, in.keyword());
  } else if (key == "f") {
    once(in, !fields.function.empty(), key);
    fields.function = in.keyword();
  } else if (key == "value") {
    once(in, fields.has_value, key);
    fields.has_value = true;
    fields.pair = in.accept('[');
    event.value = in.text(unescaped[0]);
    if (fields.pair) {
      parse_rest(in, fields, unescaped[1]);
      in.expect(']');
    }
  } else if (key == "time") {
    once(in, fields.has_time, key);
    fields.has_time = true;
    event.time_ns = static_cast<std::int64_t>(
        in.number(static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max() - 1)));
  } else if (key == "node") {
    once(in, event.node != 0, key);
    event.node = static_cast<std::uint32_t>(in.number(std::numeric_limits<std::uint16_t>::max()));
    if (event.node == 0) in.fail("node numbers start at 1");
  } else if (key == "error") {
    once(in, !event.error.empty(), key);
    event.error = in.text(unescaped[2]);
    if (event.error.empty()) in.fail("the error is empty");
  } else {
    in.fail(formatted("unknown key :{} in an event", key));
  }
}

void require(const Scanner& in, bool holds, const char* what) {
  if (!holds) in.fail(what);
}

/// Builds the event, after checking that its fields may occur together.
Event composed(const Scanner& in, Fields& fields) {
  Event& event = fields.event;
  require(in, fields.process.has_value(), "missing :process");
  require(in, fields.type.has_value(), "missing :type");
  require(in, !fields.function.empty(), "missing :f");
  require(in, fields.has_value, "missing :value");
  require(in, fields.has_time, "missing :time");
  event.process = *fields.process;
  event.type = *fields.type;
  if (event.process == kNemesis) {
    require(in, event.type == EventType::kInfo, "the :type of a fault must be :info");
    require(in, !fields.pair, "the value of a fault must be a string");
    event.function = Function::kFault;
    event.fault = fields.function;
    return event;
  }
  require(in, fields.pair, "the value must be a pair: [sequence-name map]");
  const bool take = fields.function == "take";
  require(in, take || fields.function == "read", ":f must be :take or :read");
  event.function = take ? Function::kTake : Function::kRead;
  const bool ok = event.type == EventType::kOk;
  require(in, take || (!fields.has_count && event.key.empty()),
          "a read must not have a :count or :key");
  require(in, fields.has_last == ok, ":last is required in :ok events, and forbidden elsewhere");
  require(in, fields.has_first == (ok && take),
          ":first is required in the :ok event of a take, and forbidden elsewhere");
  require(in, !ok || !take || event.end > 0, "the :last of a take must be at least 0");
  return event;
}

}  // namespace

Result<Event> LineParser::parse(std::string_view line) {
  Scanner in(line);
  try {
    Fields fields;
    in.expect('{');
    while (!in.accept('}')) parse_field(in, fields, unescaped_);
    if (in.peek() != '\0') in.fail("unexpected text after the event");
    return composed(in, fields);
  } catch (const Malformed& malformed) {
    return Error{malformed.what};
  }
}

}  // namespace ticketd::jepsen
