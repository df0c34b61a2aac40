// The functions of Generator that take and release locks. One cycle (take, then release) counts as
// one request: it has one entry in Client::waiting, and one outcome.
#include <random>

#include "base/digest.h"
#include "base/text/format.h"
#include "cli/load/generator.h"

namespace ticketd::load {
namespace {

/// Returns 32 random hexadecimal digits, to match the size of the UUIDs that lock libraries use.
std::string random_name(std::random_device& random) {
  std::string bytes(16, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  return hexadecimal(bytes);
}

}  // namespace

/// Each run uses new names, so that it never waits for a lock that an aborted run has left behind.
void Generator::assign_locks() {
  std::random_device random;
  const std::string prefix = "bench-" + random_name(random).substr(0, 8) + "-";
  locks_.resize(options_.work.locks);
  for (std::size_t i = 0; i < clients_.size(); ++i) {
    const std::size_t index = i % locks_.size();
    Lock& lock = locks_[index];
    lock.name = prefix + std::to_string(index);
    clients_[i].lock = &lock;
    clients_[i].locker =
        make_locker(options_.work, {nodes_.host(), lock.name, random_name(random)});
  }
}

/// Handles a reply during a lock cycle (take, then release). Returns true if more replies are
/// needed. Otherwise the cycle has ended, and its outcome is stored in `reply`.
bool Generator::continue_cycle(Client& client, Reply& reply) {
  switch (client.locker->on_reply(reply, client.connection.unsent())) {
    case Locker::Step::kPending:
      break;
    case Locker::Step::kBusy:
      client.is_paused = true;
      break;
    case Locker::Step::kHeld:
      hold(client);
      break;
    case Locker::Step::kReleased:
      return false;
    case Locker::Step::kFailed:
      if (reply.outcome == Outcome::kDone) reply.outcome = Outcome::kUnexpected;
      return false;
  }
  return true;
}

void Generator::hold(Client& client) {
  Lock& lock = *client.lock;
  const std::uint64_t number = client.locker->number();
  if (lock.is_held) {
    fault_ = Error{formatted("two clients held the lock {} at the same time", lock.name)};
  } else if (number < lock.number) {
    fault_ = Error{formatted("the numbers of the lock {} do not increase: {} came after {}",
                             lock.name, number, lock.number)};
  }
  lock.is_held = true;
  lock.number = number;
  holders_.push_back(&client);
}

/// Releases the locks that were granted in this iteration of the event loop. All replies are read
/// first, so that hold() notices if two clients were granted the same lock.
void Generator::release_locks() {
  for (Client* client : holders_) {
    client->lock->is_held = false;
    if (client->state == ClientState::kOpen) {
      client->locker->release(client->connection.unsent());
      flush(*client, now());
    }
  }
  holders_.clear();
}

/// Retries a busy lock. Called only once per tick, so that waiting clients do not slow down the
/// holder. At the end of a timed run, waiting clients give up instead, and are not counted. Letting
/// them finish one per tick would lower the measured rate.
void Generator::resume(Client& client, Nanos at) {
  client.is_paused = false;
  if (phase_ == Phase::kEnding && options_.requests == 0) {
    client.waiting.clear();
    return;
  }
  client.locker->take(client.connection.unsent());
  flush(client, at);
}

}  // namespace ticketd::load
