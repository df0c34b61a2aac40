// Parses the options of `ticketd bench`.
#include <algorithm>
#include <cctype>

#include "base/text/format.h"
#include "base/unix_address.h"
#include "cli/options/option_values.h"
#include "services/series/checks.h"

namespace ticketd::cli {
namespace {

constexpr const char* kDefaultNode = "127.0.0.1:8000";

void require(Option option, Option needed, Values& values) {
  if (values.given.has(option) && !values.given.has(needed)) {
    values.wrong(formatted("{} needs {}", spelled(option), spelled(needed)));
  }
}

void exclude(Option option, Option other, Values& values) {
  if (values.given.has(option) && values.given.has(other)) {
    values.wrong(formatted("{} cannot be combined with {}", spelled(option), spelled(other)));
  }
}

void check_zookeeper(const std::string& command, Values& values) {
  constexpr Option kOthers[] = {"http",  "redis",  "target",     "sequence",
                                "count", "expect", "idempotent", "series"};
  for (const Option other : kOthers) exclude("zookeeper", other, values);
  if (!command.empty() && !command.starts_with("create /") && !command.starts_with("get /")) {
    values.wrong("--command: must be \"create PATH\" or \"get PATH\" with --zookeeper");
  }
}

void check_together(Values& values) {
  const bool is_redis = values.given.has("redis");
  exclude("http", "redis", values);
  exclude("target", "redis", values);
  require("command", "redis", values);
  require("method", "target", values);
  require("body", "target", values);
  require("keys", "sequence", values);
  const Option general = is_redis ? Option("command") : Option("target");
  require("expect", general, values);
  exclude(general, "sequence", values);
  exclude(general, "count", values);
  exclude(general, "idempotent", values);
  // In the Redis command TICKET, a count or a key must follow a sequence name.
  if (is_redis && !values.given.has("timestamps")) {
    require("count", "sequence", values);
    require("idempotent", "sequence", values);
  }
}

void check_series(const std::string& name, Values& values) {
  constexpr Option kOthers[] = {"sequence", "keys", "count", "idempotent", "command", "target"};
  for (const Option other : kOthers) exclude("series", other, values);
  require("batch", "series", values);
  require("ascending", "series", values);
  if (name.empty()) return;
  if (const Status valid = series::check(series::Declare{name}); !valid) {
    values.wrong("--series: " + valid.error().message);
  }
}

void check_locks(Values& values) {
  constexpr Option kOthers[] = {"pipeline", "rate",   "sequence", "keys",  "count",
                                "command",  "method", "body",     "expect", "idempotent", "series"};
  for (const Option other : kOthers) exclude("locks", other, values);
}

void check_timestamps(Values& values) {
  constexpr Option kOthers[] = {"sequence", "keys",    "idempotent", "series",
                                "locks",    "command", "target",     "zookeeper"};
  for (const Option other : kOthers) exclude("timestamps", other, values);
}

bool is_word(const std::string& text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
}

void check_work(const load::Work& work, Values& values) {
  constexpr std::size_t kSequenceBytesMax = ticket::kMaxNameBytes - 1 - load::kKeyDigits;
  if (work.sequence.size() > kSequenceBytesMax) {
    values.wrong(formatted("--sequence: must be at most {} bytes long", kSequenceBytesMax));
  }
  if (!work.command.empty() && work.command.find_first_not_of(" \t\r\n") == std::string::npos) {
    values.wrong("--command: must not be empty");
  }
  if (!work.target.empty() && (!is_word(work.target) || work.target.front() != '/')) {
    values.wrong("--target: must start with '/' and contain only visible ASCII characters");
  }
  const bool upper = std::all_of(work.method.begin(), work.method.end(),
                                 [](unsigned char c) { return std::isupper(c) != 0; });
  // Refuse HEAD and CONNECT. The response parser does not know the method, and would wait for a
  // body that never comes.
  if (!upper || work.method == "HEAD" || work.method == "CONNECT") {
    values.wrong("--method: must be an uppercase HTTP method other than HEAD or CONNECT");
  }
}

}  // namespace

BenchCommand bench_command(Values& values) {
  const Given& given = values.given;
  BenchCommand& command = values.fields.bench;
  load::Options& load = command.load;
  load::Work& work = load.work;
  check_timestamps(values);
  check_locks(values);
  check_series(work.series, values);
  if (given.has("zookeeper")) {
    check_zookeeper(work.command, values);
    work.protocol = load::Protocol::kZookeeper;
  } else {
    check_together(values);
    work.protocol = given.has("redis") ? load::Protocol::kRedis : load::Protocol::kHttp;
  }
  check_work(work, values);
  if (given.has("zookeeper") && work.command.empty()) work.command = "create /t-";
  // Requests contain a count only if --count is given.
  if (given.has("count")) work.count = values.fields.next.count;
  if (load.nodes.empty()) load.nodes = {kDefaultNode};
  for (const std::string& node : load.nodes) {
    if (command.tls && unix_path_of(node)) values.wrong("--tls cannot be combined with unix:PATH");
  }
  if (given.has("requests") && !given.has("time")) load.time = 0;
  load.timeout = static_cast<load::Nanos>(values.timeout().count()) * load::kMillisecond;
  command.json = values.is_json();
  return command;
}

}  // namespace ticketd::cli
