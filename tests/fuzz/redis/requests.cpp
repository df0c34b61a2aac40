// libFuzzer target for Redis requests. Passes the input through the parser and the request
// handlers, as a connection does, and checks their invariants.
//
// The first byte of an input sets how many bytes are fed to the parser at a time.
#include "redis/requests.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/address.h"
#include "base/check.h"
#include "base/text/times.h"
#include "base/utf8.h"
#include "redis/commands.h"
#include "redis/counters/counter_commands.h"
#include "redis/lock_commands.h"
#include "redis/lua/interpreter.h"
#include "redis/parser.h"
#include "redis/replies/replies.h"
#include "redis/transaction.h"
#include "services/lock/draft.h"
#include "services/lock/encoding.h"
#include "services/timestamp/request.h"

namespace ticketd::redis {
namespace {

/// The limits are small, so that the fuzzer reaches them.
constexpr RequestLimits kLimits{.arguments = 8, .argument_bytes = 300, .request_bytes = 600};

const CounterKeys kCounters({"c*", "invoices"}, true);

void check_name(const std::string& name) {
  ENSURE(!name.empty());
  ENSURE_LE(name.size(), ticket::kMaxNameBytes);
  ENSURE(is_utf8(name));
}

std::string describe(const ticket::Request& request) {
  ENSURE(!takes_numbers(request.kind) ||
         (request.value >= 1 && request.value <= ticket::kMaxCount));
  ENSURE(request.kind == ticket::Kind::kTake || (!request.sequence.empty() && request.key.empty()));
  ENSURE(request.key.empty() || ticket::is_key(request.key));
  if (!request.sequence.empty()) {
    check_name(request.sequence);
  }
  return request.sequence + " " + std::to_string(request.value) + " " + request.key;
}

std::string describe(const Requests& requests) {
  std::string all;
  for (const ticket::Request& request : requests) {
    all += describe(request) + " ";
  }
  return all;
}

std::string describe(const Result<MemberChange>& change) {
  if (!change) return change.error().message;
  ENSURE(change->address.empty() || parse_address(change->address).ok());
  return std::to_string(change->node) + " " + change->address + " " +
         std::to_string(change->previous_index);
}

std::string understood(const Command& command, Arguments arguments) {
  if (command.parse_call != nullptr) {
    access::Guard guard;
    access::Principal principal(guard, "127.0.0.1");
    const ParsedCall call = command.parse_call(arguments, principal);
    const std::size_t takes_max = command.name == kBatchCommand ? arguments.size() / 2 - 1 : 0;
    const std::size_t bytes_max = command.id == CommandId::kTicketTimestamp
                                      ? timestamp::kCountMax * kReplyBytes
                                      : 4096 + 1024 * takes_max;
    ENSURE(call ? (*call)->bytes_at_most <= bytes_max : call.error().message.starts_with("ERR "));
  }
  if (command.id == CommandId::kRaftAddVoter || command.id == CommandId::kRaftRemoveServer) {
    return describe(parse_member_change(arguments));
  }
  if (command.parse == nullptr) {
    return std::string(command.name);
  }
  const auto asked = command.parse(arguments);
  if (!asked) {
    ENSURE(asked.error().message.starts_with("ERR "));
    return asked.error().message;
  }
  ENSURE_LE(bytes_at_most(*asked), 4096);
  return std::visit([](const auto& what) { return describe(what); }, asked->what) + " " +
         std::to_string(static_cast<int>(asked->shape));
}

struct NoClients final : Clients {
  std::string own_line() const override { return ""; }
  std::string all_lines() const override { return ""; }
};

/// Adds the command to a transaction twice, to test how identical commands are combined.
void check_in_transaction(const Command& command, Arguments arguments) {
  Transaction transaction({.commands = 2, .bytes = 2 * kLimits.request_bytes}, now_ms, false);
  for (int i = 0; i < 2; ++i) {
    const Status added = transaction.add(command, arguments);
    ENSURE(added.ok() || added.error().message.starts_with("ERR "));
    ENSURE(transaction.has_failed() != added.ok());
  }
  std::string out;
  ReplyWriter writer(out, Protocol::kResp2);
  if (!transaction.has_failed()) {
    ENSURE(!(transaction.uses_sequences() && transaction.uses_locks()));
    std::vector<ticket::Answer> answers;
    for (const ticket::Request& request : transaction.take_requests()) {
      answers.emplace_back(ticket::Done{.count = request.value, .times = request.times});
    }
    transaction.reply(answers, std::vector<Value>(transaction.lock_commands().size()), writer);
  }
  ENSURE(transaction.has_failed() == out.empty());
}

/// Runs a lock command or an EVAL script, and checks that the leader could decode the resulting
/// changes.
void check_with_locks(const Command& command, Arguments arguments) {
  constexpr std::int64_t kWallClockMs = 1'000'000;
  static Interpreter interpreter;
  access::Guard guard;
  access::Principal principal(guard, "127.0.0.1");
  const lock::Table table;
  const lock::Outcome none;
  lock::Draft draft(table, none, 0);
  const auto call = [&](Arguments words) -> Result<Value> {
    const auto called = command_of_script(words, kCounters);
    if (!called) return called.error();
    if (!is_lock_command(**called)) return Value();
    return run_lock_command(**called, words, draft, principal, kWallClockMs);
  };
  if (is_lock_command(command)) {
    const bool has_failed = !run_lock_command(command, arguments, draft, principal, kWallClockMs);
    ENSURE(!has_failed || !lock::is_change(draft.commit()));
  } else if (const auto bytecode = interpreter.compile(arguments[1])) {
    const Arguments keys = arguments.subspan(3, keys_of(command, arguments).size());
    const Arguments values = arguments.subspan(3 + keys.size());
    const auto reply = interpreter.run(*bytecode, keys, values, call, Protocol::kResp2);
    ENSURE(!reply || reply->ends_with("\r\n"));
  }
  const lock::Commit commit = draft.commit();
  ENSURE(commit.steps.empty() || lock::decode_request(lock::encode(lock::Request(commit))));
}

/// Describes a request and its result. Includes the replies that depend only on the arguments.
std::string describe(Arguments arguments) {
  ENSURE(!arguments.empty() && arguments.size() <= kLimits.arguments);
  std::string all;
  for (const std::string_view argument : arguments) {
    ENSURE_LE(argument.size(), kLimits.request_bytes);
    all += std::string(argument) + "|";
  }
  const Command* command = find_command(arguments[0]);
  if (command == nullptr) {
    std::string out;
    ReplyWriter(out, Protocol::kResp2).error(unknown_command(arguments[0]));
    ENSURE_EQ(out.find('\n'), out.size() - 1);
    return all + out;
  }
  if (!accepts_count(*command, arguments)) {
    return all + "arity";
  }
  const auto for_keys = command_for_keys(*command, arguments, kCounters);
  if (!for_keys) {
    return all + for_keys.error().message;
  }
  command = *for_keys;
  std::string out;
  ReplyWriter writer(out, Protocol::kResp3);
  Session session;
  if (command->id == CommandId::kClient) {
    reply_client(arguments, NoClients(), session, writer);
  } else if (command->id == CommandId::kCommand) {
    reply_command(arguments, writer);
  } else if (command->id == CommandId::kLatency) {
    reply_latency(arguments, writer);
  } else if (command->id == CommandId::kSlowLog) {
    reply_slowlog(arguments, writer);
  }
  check_in_transaction(*command, arguments);
  if (command->needs == access::Permission::kLock) check_with_locks(*command, arguments);
  return all + out + understood(*command, arguments);
}

/// Returns the results of parsing the bytes in pieces of `size`, or in one piece if it is 0.
/// Consumes up to `repeats` identical copies of a request in one step. If `repeats` is 0, parses
/// every request separately.
std::vector<std::string> read_in_pieces(std::string_view bytes, std::size_t size,
                                        std::size_t repeats) {
  Parser parser(kLimits);
  std::vector<std::string> result;
  while (!bytes.empty()) {
    // Copy the piece, so that AddressSanitizer detects reads past its end and dangling views.
    const std::string_view piece = bytes.substr(0, size == 0 ? bytes.size() : size);
    const std::vector<char> copy(piece.begin(), piece.end());
    bytes.remove_prefix(piece.size());
    std::string_view input(copy.data(), copy.size());
    while (!input.empty()) {
      const Parsed parsed = parser.next(input);
      if (const auto* arguments = std::get_if<Arguments>(&parsed)) {
        const std::string what = describe(*arguments);
        const std::size_t taken = parser.take_repeats(input, repeats);
        ENSURE_LE(taken, repeats);
        ENSURE(!parser.in_request());
        result.insert(result.end(), 1 + taken, what);
      } else if (const auto* error = std::get_if<ProtocolError>(&parsed)) {
        result.push_back("!" + error->message);
        return result;
      } else {
        ENSURE(input.empty());
      }
    }
  }
  result.push_back(parser.in_request() ? "more" : "end");
  return result;
}

}  // namespace
}  // namespace ticketd::redis

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ticketd::redis;
  if (size == 0) {
    return 0;
  }
  const std::string bytes(data + 1, data + size);
  const auto whole = read_in_pieces(bytes, 0, 0);
  ENSURE(read_in_pieces(bytes, 1, 0) == whole);
  ENSURE(read_in_pieces(bytes, 2 + data[0], 0) == whole);
  // Consuming several identical requests in one step must not change the result.
  ENSURE(read_in_pieces(bytes, 0, bytes.size()) == whole);
  ENSURE(read_in_pieces(bytes, 0, 2) == whole);
  ENSURE(read_in_pieces(bytes, 2 + data[0], 2) == whole);
  return 0;
}
