// Parses the options of `ticketd lock` and `ticketd unlock`.
#include <utility>

#include "base/text/format.h"
#include "base/utf8.h"
#include "cli/options/option_values.h"
#include "services/lock/encoding.h"

namespace ticketd::cli {

LockCommand lock_command(Values& values, Target target) {
  const Given& given = values.given;
  LockCommand command = values.fields.lock;
  command.target = std::move(target);
  command.name = given.argument.value_or("");
  command.words = given.further;
  if (!given.argument || command.words.empty()) {
    values.wrong("lock needs a name and a command: ticketd lock NAME -- COMMAND ...");
  }
  if (const Status named = lock::check_name(command.name); !named) {
    values.wrong(named.error().message);
  }
  if (command.text.size() > lock::kTextBytesMax || !is_utf8(command.text)) {
    values.wrong(
        formatted("--text: must be UTF-8, and at most {} bytes long", lock::kTextBytesMax));
  }
  if (given.has("wait")) command.wait = std::chrono::seconds(values.number("wait"));
  if (given.flag("no_wait")) {
    if (command.wait) values.wrong("--no-wait cannot be combined with --wait");
    command.wait = std::chrono::seconds(0);
  }
  return command;
}

UnlockCommand unlock_command(Values& values, Target target) {
  UnlockCommand command{std::move(target), values.given.argument.value_or(""), std::nullopt};
  if (!values.given.argument) values.wrong("unlock needs the name of a lock: ticketd unlock NAME");
  if (const Status named = lock::check_name(command.name); !named) {
    values.wrong(named.error().message);
  }
  if (values.given.has("number")) command.number = values.number("number");
  return command;
}

}  // namespace ticketd::cli
