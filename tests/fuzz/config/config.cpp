// libFuzzer target for configuration files. If the input is rejected, the error must be one line.
// If it is accepted, `ticketd config` must print an equivalent file.
#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/check.h"
#include "cli/options/config_file.h"
#include "cli/options/options.h"
#include "tests/fuzz/input.h"

namespace ticketd::cli {
namespace {

Result<Invocation> parse(std::vector<std::string> arguments, const std::string& file) {
  arguments.insert(arguments.end(), {"--config", "f"});
  return parse_arguments(arguments, {{}, [&](const std::string&) { return Result(file); }});
}

void check(const std::string& file) {
  const Result<Invocation> run = parse({}, file);
  const Result<Invocation> shown = parse({"config"}, file);
  if (!run && shown) {
    // `config` also prints the options of a node that would be open by accident.
    ENSURE(run.error().message.contains("is not a loopback address"));
    const Result<Invocation> again = parse({}, std::get<ConfigCommand>(shown->command).text);
    ENSURE(!again.ok());
    ENSURE_EQ(run.error().message, again.error().message);
    return;
  }
  ENSURE_EQ(run.ok(), shown.ok());
  if (!run) {
    ENSURE_EQ(run.error().message, shown.error().message);
    ENSURE(!run.error().message.contains('\n'));
    return;
  }
  ENSURE(parse_config(file, "f").ok());
  const std::string& text = std::get<ConfigCommand>(shown->command).text;
  const Result<Invocation> again = parse({}, text);
  ENSURE(again.ok());
  const auto& before = std::get<RunCommand>(run->command);
  const auto& after = std::get<RunCommand>(again->command);
  ENSURE(before.node == after.node);
  ENSURE(before.daemonize == after.daemonize && before.pid_file == after.pid_file);
}

}  // namespace
}  // namespace ticketd::cli

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  ticketd::cli::check(std::string(ticketd::as_text(data, size)));
  return 0;
}
