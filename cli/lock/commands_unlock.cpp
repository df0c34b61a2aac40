// unlock: releases a lock that somebody else holds.
#include <string>
#include <thread>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/times.h"
#include "cli/commands/commands.h"
#include "cli/console.h"
#include "cli/lock/lock_client.h"
#include "cli/rpc/local_node.h"

namespace ticketd::cli {
namespace {

int release_holder(const UnlockCommand& command, LockClient& client) {
  const auto ask = [&](const lock::Request& request) {
    return client.ask(request, BootClock::now() + command.target.timeout,
                      [](BootClock::duration time) {
                        std::this_thread::sleep_for(time);
                        return true;
                      });
  };
  const std::string name = escaped(command.name);
  Result<LockClient::Answer> answer = ask(lock::Show{command.name});
  if (!answer) return fail(formatted("cannot unlock {}: {}", name, answer.error().message));
  const lock::View held = answer->view;
  const std::string number = std::to_string(command.number.value_or(held.number));
  if (held.is_held() && held.number == command.number.value_or(held.number)) {
    // The request names the owner and the number, so it cannot release a later holder's lock.
    answer = ask(lock::Release{command.name, held.owner, held.number});
    if (!answer) {
      return fail(
          formatted("outcome unknown: {}. To try again without releasing the next holder's lock, "
                    "add --number {}",
                    answer.error().message, number));
    }
    if (answer->verdict == lock::Verdict::kDone) {
      const int code = print(
          formatted("released {}, which was held by {} with number {} since {}{}\n{}\n", name,
                    escaped(held.owner), number, utc(held.since_ms / 1'000),
                    held.text.empty() ? "" : ": " + escaped(held.text), holder_text(answer->view)));
      print_note("If the old holder still runs, it stops only at its next renewal.");
      return code;
    }
  }
  if (!answer->view.is_held()) return print(name + " is not held\n");
  return fail(formatted("nothing was released, because the holder's number is {}, not {}; {}",
                        answer->view.number, number, holder_text(answer->view)));
}

}  // namespace

int unlock(const UnlockCommand& command, const net::Security& security,
           const std::function<void()>& on_barred) {
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  LockClient client(*contacts, security, BootClock::duration(command.target.timeout) / 2);
  const int code = release_holder(command, client);
  if (client.was_barred() && !client.may_have_acted()) on_barred();
  return code;
}

}  // namespace ticketd::cli
