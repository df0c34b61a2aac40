#include "redis/commands.h"

#include <algorithm>
#include <array>
#include <limits>

#include "redis/calls/calls.h"
#include "redis/counters/counter_commands.h"
#include "services/lock/request.h"
#include "services/series/series.h"

namespace ticketd::redis {

namespace {

constexpr std::size_t kAny = std::numeric_limits<std::size_t>::max();

using Keys = Command::Keys;

constexpr std::nullopt_t kNothing = std::nullopt;
constexpr access::Permission kTake = access::Permission::kTake;
constexpr access::Permission kRead = access::Permission::kRead;
constexpr access::Permission kLock = access::Permission::kLock;
constexpr access::Permission kObserve = access::Permission::kObserve;
constexpr access::Permission kAdmin = access::Permission::kAdmin;

Command of_series(std::string_view name, std::size_t least, std::size_t most,
                  std::string_view flags, const series::Request& kind, ParseCall* parse) {
  return {CommandId::kOfSeries, name, describe(kind).permission, least, most, flags, nullptr,
          Keys::kFirst, parse, series::operation_of(kind)};
}

const auto kCommands = std::to_array<Command>({
    {CommandId::kTicket, "TICKET", kTake, 1, 8, "write denyoom fast", take_ticket, Keys::kFirst},
    {CommandId::kOfCounters, "INCR", kTake, 2, 2, "write denyoom fast", increment, Keys::kFirst},
    {CommandId::kOfCounters, "INCRBY", kTake, 3, 3, "write denyoom fast", increment, Keys::kFirst},
    {CommandId::kTicketGet, "TICKET.GET", kRead, 2, 2, "readonly fast", read_last, Keys::kFirst},
    {CommandId::kTicketMget, "TICKET.MGET", kRead, 2, kAny, "readonly fast", read_each, Keys::kAll},
    {CommandId::kTicketTimestamp, "TICKET.TIMESTAMP", kTake, 1, 7, "write fast", nullptr,
     Keys::kNone, take_timestamp, &metrics::kTimestamp},
    of_series("SERIES.TAKE", 3, 11, "write denyoom fast", series::Take{}, series_take),
    of_series(kBatchCommand, 4, kAny, "write denyoom", series::TakeMany{}, series_take_many),
    of_series("SERIES.GET", 3, 3, "readonly fast", series::Find{}, series_get),
    of_series("SERIES.VOID", 4, 7, "write denyoom fast", series::Void{}, series_void),
    of_series("SERIES.CREATE", 2, 12, "write denyoom", series::Declare{}, series_create),
    of_series("SERIES.GETNUMBER", 3, 3, "readonly fast", series::FindNumber{}, series_get_number),
    of_series("SERIES.VOIDNUMBER", 4, 5, "write denyoom fast", series::VoidNumber{},
              series_void_number),
    of_series("SERIES.REFORMAT", 4, 8, "write denyoom", series::Reformat{}, series_reformat),
    of_series("SERIES.CLOSE", 2, 6, "write denyoom", series::Close{}, series_close),
    of_series("SERIES.PAUSE", 2, 2, "write", series::SetOperatorPause{}, series_pause),
    of_series("SERIES.RESUME", 2, 2, "write", series::SetOperatorPause{}, series_resume),
    {CommandId::kSet, "SET", kLock, 3, kAny, "write denyoom", nullptr, Keys::kFirst},
    {CommandId::kSetNx, "SETNX", kLock, 3, 3, "write denyoom fast", nullptr, Keys::kFirst},
    {CommandId::kGet, "GET", kLock, 2, 2, "readonly fast", nullptr, Keys::kFirst},
    {CommandId::kExists, "EXISTS", kLock, 2, kAny, "readonly fast", nullptr, Keys::kAll},
    {CommandId::kDel, "DEL", kLock, 2, kAny, "write", nullptr, Keys::kAll},
    {CommandId::kUnlink, "UNLINK", kLock, 2, kAny, "write fast", nullptr, Keys::kAll},
    {CommandId::kSetEx, "SETEX", kLock, 4, 4, "write denyoom", nullptr, Keys::kFirst},
    {CommandId::kPsetEx, "PSETEX", kLock, 4, 4, "write denyoom", nullptr, Keys::kFirst},
    {CommandId::kGetSet, "GETSET", kLock, 3, 3, "write denyoom fast", nullptr, Keys::kFirst},
    {CommandId::kMset, "MSET", kLock, 3, kAny, "write denyoom", nullptr, Keys::kPairs},
    {CommandId::kMsetNx, "MSETNX", kLock, 3, kAny, "write denyoom", nullptr, Keys::kPairs},
    {CommandId::kMget, "MGET", kLock, 2, kAny, "readonly fast", nullptr, Keys::kAll},
    {CommandId::kGetRange, "GETRANGE", kLock, 4, 4, "readonly", nullptr, Keys::kFirst},
    {CommandId::kPersist, "PERSIST", kLock, 2, 2, "write fast", nullptr, Keys::kFirst},
    {CommandId::kPexpire, "PEXPIRE", kLock, 3, kAny, "write fast", nullptr, Keys::kFirst},
    {CommandId::kExpire, "EXPIRE", kLock, 3, kAny, "write fast", nullptr, Keys::kFirst},
    {CommandId::kPexpireAt, "PEXPIREAT", kLock, 3, kAny, "write fast", nullptr, Keys::kFirst},
    {CommandId::kExpireAt, "EXPIREAT", kLock, 3, kAny, "write fast", nullptr, Keys::kFirst},
    {CommandId::kPttl, "PTTL", kLock, 2, 2, "readonly fast", nullptr, Keys::kFirst},
    {CommandId::kTtl, "TTL", kLock, 2, 2, "readonly fast", nullptr, Keys::kFirst},
    {CommandId::kLockNumber, "LOCK.NUMBER", kLock, 3, 3, "readonly fast", nullptr, Keys::kFirst},
    {CommandId::kSrem, "SREM", kLock, 3, kAny, "write fast", nullptr, Keys::kFirst},
    {CommandId::kEval, "EVAL", kLock, 3, kAny, "noscript movablekeys", nullptr, Keys::kCounted},
    {CommandId::kEvalSha, "EVALSHA", kLock, 3, kAny, "noscript movablekeys", nullptr,
     Keys::kCounted},
    {CommandId::kScript, "SCRIPT", kNothing, 2, kAny, "noscript"},
    {CommandId::kMulti, "MULTI", kNothing, 1, 1, "noscript loading stale fast"},
    {CommandId::kExec, "EXEC", kNothing, 1, 1, "noscript loading stale"},
    {CommandId::kDiscard, "DISCARD", kNothing, 1, 1, "noscript loading stale fast"},
    {CommandId::kWatch, "WATCH", kLock, 2, kAny, "readonly noscript fast", nullptr, Keys::kAll},
    {CommandId::kUnwatch, "UNWATCH", kNothing, 1, 1, "noscript loading stale fast"},
    {CommandId::kPing, "PING", kNothing, 1, 2, "fast"},
    {CommandId::kEcho, "ECHO", kNothing, 2, 2, "fast"},
    {CommandId::kQuit, "QUIT", kNothing, 1, kAny, "noscript loading stale fast no_auth"},
    {CommandId::kReset, "RESET", kNothing, 1, 1, "noscript loading stale fast no_auth"},
    {CommandId::kHello, "HELLO", kNothing, 1, kAny, "noscript loading stale fast no_auth"},
    {CommandId::kAuth, "AUTH", kNothing, 2, 3, "noscript loading stale fast no_auth"},
    {CommandId::kInfo, "INFO", kNothing, 1, kAny, "loading stale"},
    {CommandId::kRole, "ROLE", kObserve, 1, 1, "noscript loading stale fast"},
    {CommandId::kDbSize, "DBSIZE", kObserve, 1, 1, "readonly fast"},
    {CommandId::kLatency, "LATENCY", kObserve, 2, kAny, "admin noscript loading stale"},
    {CommandId::kSlowLog, "SLOWLOG", kObserve, 2, kAny, "admin loading stale"},
    {CommandId::kCommand, "COMMAND", kNothing, 1, kAny, "loading stale"},
    {CommandId::kClient, "CLIENT", kNothing, 2, kAny, "noscript loading stale"},
    {CommandId::kConfig, "CONFIG", kNothing, 2, kAny, "admin noscript loading stale"},
    {CommandId::kSelect, "SELECT", kNothing, 2, 2, "loading stale fast"},
    {CommandId::kReadOnly, "READONLY", kNothing, 1, 1, "loading stale fast"},
    {CommandId::kReadWrite, "READWRITE", kNothing, 1, 1, "loading stale fast"},
    {CommandId::kTime, "TIME", kNothing, 1, 1, "loading stale fast"},
    {CommandId::kCluster, "CLUSTER", kNothing, 2, kAny, "loading stale"},
    {CommandId::kRaftLeader, "RAFT.LEADER", kObserve, 1, 1, "loading stale fast"},
    {CommandId::kRaftStats, "RAFT.STATS", kObserve, 1, 1, "loading stale"},
    {CommandId::kRaftLastContact, "RAFT.LASTCONTACT", kObserve, 1, 1, "loading stale fast"},
    {CommandId::kRaftConfiguration, "RAFT.CONFIGURATION", kObserve, 1, 1, "loading stale"},
    {CommandId::kRaftAddVoter, "RAFT.ADDVOTER", kAdmin, 3, 4, "admin noscript", nullptr,
     Keys::kNone, add_voter},
    {CommandId::kRaftRemoveServer, "RAFT.REMOVESERVER", kAdmin, 2, 4, "admin noscript", nullptr,
     Keys::kNone, remove_server},
    {CommandId::kRaftSnapshot, "RAFT.SNAPSHOT", kAdmin, 1, 1, "admin noscript", nullptr,
     Keys::kNone, make_snapshot},
});

bool has_subcommand(Arguments arguments, std::string_view word) {
  return arguments.size() > 1 && equals_ignoring_case(arguments[1], word);
}

}  // namespace

std::span<const Command> commands() { return kCommands; }

std::optional<access::Permission> needed(const Command& command, Arguments arguments) {
  const auto asks = [&](std::string_view word) { return has_subcommand(arguments, word); };
  // A script that declares no keys needs no permission to start. Each lock that it uses is checked
  // when the script accesses it.
  if (command.keys == Keys::kCounted && keys_of(command, arguments).empty()) return std::nullopt;
  if (command.needs == access::Permission::kAdvance && command.parse != nullptr) {
    if (const auto asked = command.parse(arguments)) {
      return permission_of(std::get<ticket::Request>(asked->what));
    }
  }
  const bool tells = command.id == CommandId::kClient    ? asks("LIST")
                     : command.id == CommandId::kCluster ? asks("MYID")
                                                         : false;
  return tells ? kObserve : command.needs;
}

bool is_for_clients(const Command& command, Arguments arguments) {
  const auto asks = [&](std::string_view word) { return has_subcommand(arguments, word); };
  switch (command.id) {
    case CommandId::kCluster:
      return asks("SLOTS") || asks("SHARDS") || asks("NODES") || asks("INFO");
    case CommandId::kClient:
      return asks("ID") || asks("INFO");
    case CommandId::kEval:
    case CommandId::kEvalSha:
    case CommandId::kScript:
    case CommandId::kConfig:
    case CommandId::kTime:
      return true;
    default:
      return false;
  }
}

const metrics::Operation* operation_of(const Command& command) {
  if (command.counted != nullptr) return command.counted;
  if (command.needs == access::Permission::kTake) return &metrics::kTake;
  if (command.needs == access::Permission::kRead) return &metrics::kRead;
  if (command.needs == access::Permission::kAdvance) return &metrics::kAdvance;
  if (command.needs == access::Permission::kDelete) return &metrics::kDelete;
  if (command.needs != kLock) return nullptr;
  return command.flags.starts_with("readonly") ? &lock::kReadOperation : &lock::kChangeOperation;
}

bool is_lock_command(const Command& command) {
  return command.needs == kLock && command.keys != Keys::kCounted;
}

KeyList keys_of(const Command& command, Arguments arguments) {
  if (command.keys == Keys::kNone || arguments.size() == 1) return every(1, {});
  if (command.keys == Keys::kFirst) return every(1, arguments.subspan(1, 1));
  if (command.keys == Keys::kAll) return every(1, arguments.subspan(1));
  if (command.keys == Keys::kPairs) return every(2, arguments.subspan(1));
  const Arguments rest = arguments.subspan(3);
  const std::int64_t count = parse_integer(arguments[2]).value_or(0);
  const bool is_valid = count >= 0 && count <= std::ssize(rest);
  return every(1, rest.first(is_valid ? static_cast<std::size_t>(count) : 0));
}

bool accepts_count(const Command& command, Arguments arguments) {
  return arguments.size() >= command.least && arguments.size() <= command.most &&
         (command.keys != Keys::kPairs || arguments.size() % 2 == 1);
}

const Command* find_command(std::string_view name) {
  const auto found = std::find_if(kCommands.begin(), kCommands.end(), [&](const Command& command) {
    return equals_ignoring_case(name, command.name);
  });
  return found == kCommands.end() ? nullptr : &*found;
}

}  // namespace ticketd::redis
