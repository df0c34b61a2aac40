#include "jepsen/history/event.h"

#include "base/check.h"
#include "jepsen/history/edn_writer.h"

namespace ticketd::jepsen {

namespace {

constexpr std::string_view kTypeNames[] = {":invoke", ":ok", ":fail", ":info"};

void append_last(std::string& out, std::uint64_t end) {
  if (end == 0) {
    out += "-1";
  } else {
    append_number(out, end - 1);
  }
}

void append_client_value(std::string& out, const Event& event) {
  out += '[';
  append_text(out, event.value);
  out += ' ';
  {
    MapWriter rest(out);
    if (event.count != 1) append_number(rest.key(":count "), event.count);
    if (!event.key.empty()) append_text(rest.key(":key "), event.key);
    if (event.pipeline != 0) append_number(rest.key(":pipeline "), event.pipeline);
    if (event.type == EventType::kOk) {
      if (event.function == Function::kTake) {
        ENSURE_GT(event.end, 0);
        append_number(rest.key(":first "), event.begin);
      }
      append_last(rest.key(":last "), event.end);
    }
  }
  out += ']';
}

}  // namespace

void append_line(std::string& out, const Event& event) {
  {
    MapWriter map(out);
    map.key(":process ");
    if (event.process == kNemesis) {
      out += ":nemesis";
    } else {
      append_number(out, event.process);
    }
    map.key(":type ") += kTypeNames[static_cast<std::size_t>(event.type)];
    map.key(":f ");
    if (event.function == Function::kFault) {
      ENSURE(!event.fault.empty());
      out += ':';
      out += event.fault;
      append_text(map.key(":value "), event.value);
    } else {
      out += event.function == Function::kTake ? ":take" : ":read";
      append_client_value(map.key(":value "), event);
    }
    append_number(map.key(":time "), static_cast<std::uint64_t>(event.time_ns));
    if (event.node != 0) append_number(map.key(":node "), event.node);
    if (!event.error.empty()) append_text(map.key(":error "), event.error);
  }
  out += '\n';
}

}  // namespace ticketd::jepsen
