#include "cli/protocol_clients/blocking.h"

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>

namespace ticketd::client {

namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

/// Returns false if there was no event before `until`.
bool wait_for(int descriptor, short events, steady_clock::time_point until) {
  // Round up, so that poll() does not return just before `until`.
  const auto left_ms = std::chrono::ceil<milliseconds>(until - steady_clock::now()).count();
  pollfd waited{descriptor, events, 0};
  return ::poll(&waited, 1, static_cast<int>(std::clamp<std::int64_t>(left_ms, 0, 60'000))) > 0;
}

}  // namespace

Status connect_to_any(Connection& connection, std::span<const Endpoint> endpoints,
                      const std::shared_ptr<const tls::Context>& tls,
                      steady_clock::time_point until) {
  Status connected;
  for (const Endpoint& each : endpoints) {
    connection.close();
    connected = connection.open(each, tls);
    if (!connected) continue;
    connected = wait_for(connection.descriptor(), POLLOUT, until) ? connection.finish_connecting()
                                                                  : Error{std::strerror(ETIMEDOUT)};
    if (connected) break;
  }
  return connected;
}

Result<bool> transfer(Connection& connection, steady_clock::time_point until) {
  const bool sends = connection.wants_to_send();
  const auto events = static_cast<short>(sends ? POLLIN | POLLOUT : POLLIN);
  if (!wait_for(connection.descriptor(), events, until)) return false;
  Status done = sends ? connection.send() : Status();
  if (done) done = connection.receive();
  if (!done) return done.error();
  return true;
}

}  // namespace ticketd::client
