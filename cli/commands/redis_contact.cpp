#include "cli/commands/redis_contact.h"

#include <cerrno>
#include <chrono>
#include <cstring>
#include <thread>

#include "base/address.h"
#include "base/log/logger.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/protocol_clients/blocking.h"
#include "cli/protocol_clients/redis.h"

namespace ticketd::cli {

namespace {

/// If the reply is not an address, the error is its first line.
Result<std::string> ask_redis_for_leader(const std::string& contact) {
  constexpr std::size_t kShownBytesMax = 512;
  const auto endpoints = client::resolve(contact);
  if (!endpoints) return endpoints.error();
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  client::Connection connection;
  const Status connected = client::connect_to_any(connection, *endpoints, nullptr, until);
  if (!connected) return connected.error();
  connection.unsent() = client::redis_command({"RAFT.LEADER"});
  while (std::chrono::steady_clock::now() < until) {
    if (const auto moved = client::transfer(connection, until); !moved) return moved.error();
    std::string_view input = connection.received();
    client::RedisReply reply;
    const client::Parsed parsed = client::take_redis_reply(input, reply);
    if (parsed == client::Parsed::kNeedMore) continue;
    if (parsed == client::Parsed::kWhole && reply.type == '+' && parse_address(reply.text)) {
      return std::string(reply.text);
    }
    const std::string_view shown = connection.received().substr(0, kShownBytesMax);
    return Error{escaped(shown.substr(0, shown.find('\r')))};
  }
  return Error{std::strerror(ETIMEDOUT)};
}

}  // namespace

Result<std::string> wait_for_leader_at(const std::string& contact, const std::string& advice) {
  for (std::string logged;; std::this_thread::sleep_for(std::chrono::milliseconds(300))) {
    Result<std::string> leader = ask_redis_for_leader(contact);
    if (leader) return leader;
    const std::string& why = leader.error().message;
    const std::string failure =
        formatted("the Redis address {} names no leader ({}).{}", contact, why, advice);
    if (why.starts_with("-NOAUTH") || why.starts_with("-NOPERM")) return Error{failure};
    if (failure != logged) logger::warn("waiting to be admitted: {}", failure);
    logged = failure;
  }
}

}  // namespace ticketd::cli
