// lock: runs a command while holding a lock.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <condition_variable>
#include <cstring>
#include <mutex>
#include <random>
#include <thread>

#include "base/escaped.h"
#include "base/hex.h"
#include "base/times.h"
#include "cli/commands.h"
#include "cli/console.h"
#include "cli/job.h"
#include "cli/local_node.h"
#include "cli/lock_client.h"
#include "cli/values.h"

namespace ticketd::cli {
namespace {

using lock::Verdict;

/// Upper bound for the time between renewals, so that a lost lock is noticed soon.
constexpr std::chrono::seconds kRenewalIntervalMax{10};
/// Bounds for the interval at which a waiting process polls the lock. Within these bounds, the
/// interval is a tenth of the time waited so far.
constexpr std::chrono::milliseconds kPollIntervalMin{10};
constexpr std::chrono::milliseconds kPollIntervalMax{500};

/// Derives the renewal interval and the watchdog's deadlines from the lock's time to live.
struct Lease {
  BootClock::duration ttl;

  BootClock::duration interval() const {
    return std::min<BootClock::duration>(ttl / 6, kRenewalIntervalMax);
  }
  /// Returns the deadlines for sending SIGTERM and SIGKILL to the job. `sent` is when the last
  /// successful renewal was sent. SIGKILL comes at 90% of the time to live, because a leader with a
  /// fast clock expires the lock early.
  Watchdog::Deadlines deadlines(BootClock::time_point sent) const {
    return {sent + ttl / 3 * 2, sent + ttl / 10 * 9};
  }
};

std::uint64_t whole_ms(BootClock::duration time) {
  return static_cast<std::uint64_t>(time / std::chrono::milliseconds(1));
}

/// Returns a unique owner id, HOST:PID:RANDOM. The random part is needed because processes in
/// different containers may have the same host name and process id.
std::string new_owner() {
  std::array<char, HOST_NAME_MAX + 1> host{};
  ::gethostname(host.data(), HOST_NAME_MAX);
  std::random_device random;
  return std::string(host.data()) + ":" + std::to_string(::getpid()) + ":" +
         hex(std::uint64_t{random()} << 32 | random());
}

std::string holder_text(const lock::View& view) {
  if (!view.is_held()) return escaped(view.name) + " is free now";
  return escaped(view.name) + " is held by " + escaped(view.owner) + " since " +
         utc(view.since_ms / 1'000) + (view.text.empty() ? "" : ": " + escaped(view.text));
}

/// Renews the lock on a separate thread, so that a slow member cannot delay the forwarding of
/// signals to the command. No other thread may use the LockClient until finish() has returned.
class Renewer {
 public:
  Renewer(LockClient& client, lock::Renew renew, Lease lease, BootClock::time_point sent,
          const Watchdog& watchdog)
      : client_(client),
        renew_(std::move(renew)),
        lease_(lease),
        watchdog_(watchdog),
        thread_([this, sent] { keep_renewing(sent); }) {}
  ~Renewer() { finish(); }

  /// Stops renewing. Returns the error of the last renewal, or an empty string if it succeeded.
  std::string finish() {
    {
      const std::lock_guard guard(mutex_);
      is_finished_ = true;
    }
    finished_.notify_one();
    if (thread_.joinable()) thread_.join();
    return failure_;
  }

 private:
  /// Sleeps, and returns false if finish() was called or the watchdog has fired.
  bool sleep(BootClock::duration time) {
    std::unique_lock guard(mutex_);
    return !finished_.wait_for(guard, time, [this] { return is_finished_; }) &&
           !watchdog_.has_fired();
  }

  void keep_renewing(BootClock::time_point sent) {
    const LockClient::Pause pause = [this](BootClock::duration time) { return sleep(time); };
    for (auto due = sent + lease_.interval(); sleep(due - BootClock::now());) {
      const Watchdog::Deadlines deadlines = lease_.deadlines(sent);
      const auto answer = client_.ask(renew_, deadlines.terminate, pause);
      const BootClock::time_point now = BootClock::now();
      if (!answer) {
        failure_ = answer.error().message;
        due = now + lease_.interval();
        continue;
      }
      if (answer->verdict != Verdict::kDone) {
        failure_ = "the cluster refused to renew the lock; " + holder_text(answer->view);
        return watchdog_.set({now, std::min(deadlines.kill, now + lease_.interval())});
      }
      if (watchdog_.has_fired()) return;
      failure_.clear();
      sent = answer->sent;
      due = sent + lease_.interval();
      watchdog_.set(lease_.deadlines(sent));
      client_.learn_members();
    }
  }

  LockClient& client_;
  const lock::Renew renew_;
  const Lease lease_;
  const Watchdog& watchdog_;
  std::string failure_;
  std::mutex mutex_;
  std::condition_variable finished_;
  bool is_finished_ = false;
  std::thread thread_;
};

/// One run of `ticketd lock`: waits for the lock, runs the command, and gives the lock back.
class LockedRun {
 public:
  LockedRun(const LockCommand& command, LockClient& client)
      : command_(command), client_(client), lease_{command.ttl} {}

  int carry_out() {
    const Result<LockClient::Answer> answer = acquire();
    if (signal_ == 0) signal_ = interrupts_.wait({});
    if (answer && answer->verdict == Verdict::kDone && signal_ == 0) return run_command(*answer);
    const int signal = signal_;
    withdraw();
    if (signal != 0) Interrupts::die_of(signal);
    if (!answer) {
      print_error("cannot take the lock " + escaped(command_.name) + ": " + answer.error().message);
      return kExitLockError;
    }
    if (answer->verdict == Verdict::kQueueFull) {
      print_error("lock not taken: the wait queue for " + escaped(command_.name) +
                  " is full (limit: " + std::to_string(lock::kQueueMax) + ")");
    } else if (!command_.quiet) {
      print_error("lock not taken: " + holder_text(answer->view));
    }
    return kExitNotTaken;
  }

 private:
  /// Sleeps, and returns false if a signal arrives.
  bool sleep(BootClock::duration time) {
    signal_ = interrupts_.wait(time);
    return signal_ == 0;
  }

  Result<LockClient::Answer> ask(const lock::Request& request) {
    return client_.ask(request, BootClock::now() + command_.target.timeout,
                       [this](BootClock::duration time) { return sleep(time); });
  }

  /// Takes the lock and renews it once. Returns the last answer, whose verdict is kDone on success.
  Result<LockClient::Answer> acquire() {
    const BootClock::time_point began = BootClock::now();
    const auto end = command_.wait ? began + *command_.wait : BootClock::time_point::max();
    // Each request waits no longer than the lock's time to live. This way, a process that dies
    // while waiting soon loses its place in the queue.
    const std::uint64_t wait_ms =
        end == began ? 0 : std::min(whole_ms(lease_.ttl), lock::kWaitMsMax);
    const lock::Take take{command_.name, owner_, whole_ms(lease_.ttl), wait_ms, command_.text};
    bool has_queued = false;
    while (true) {
      Result<LockClient::Answer> answer = ask(take);
      if (answer) client_.learn_members();
      if (answer && answer->verdict == Verdict::kDone) {
        // Renew immediately, because the lock may have been granted long ago and be about to
        // expire. This renewal also extends the lock to cover --hold.
        answer = ask(lock::Renew{command_.name, owner_, answer->view.number,
                                 whole_ms(std::max(command_.ttl, command_.hold))});
        if (answer && answer->verdict == Verdict::kRefused) continue;
      }
      if (answer && answer->verdict != Verdict::kQueued) return answer;
      // Give up if the very first request fails, or if a retry cannot help. Once this process is in
      // the queue, it keeps retrying through outages.
      if (!answer && (!has_queued || client_.is_rejected())) return answer;
      if (signal_ != 0 || BootClock::now() >= end) return answer;
      if (!answer) continue;
      if (!std::exchange(has_queued, true) && !command_.quiet) {
        print_error("waiting: " + holder_text(answer->view));
      }
      wait_for_turn(began, std::min(end, answer->sent + lease_.interval()));
      if (signal_ != 0) return answer;
    }
  }

  /// Polls the lock with reads, which add nothing to the Raft log. Returns when it is time to send
  /// the Take request again.
  void wait_for_turn(BootClock::time_point began, BootClock::time_point until) {
    while (true) {
      const BootClock::time_point now = BootClock::now();
      const auto interval =
          std::clamp<BootClock::duration>((now - began) / 10, kPollIntervalMin, kPollIntervalMax);
      if (!sleep(std::min(interval, until - now)) || BootClock::now() >= until) return;
      const Result<LockClient::Answer> shown = ask(lock::Show{command_.name});
      if (!shown || !shown->view.is_held() || shown->view.owner == owner_) return;
    }
  }

  /// Leaves the queue, and releases the lock if it was granted in the meantime.
  void withdraw() {
    if (!client_.may_have_acted()) return;
    const Result<LockClient::Answer> left = ask(lock::Leave{command_.name, owner_});
    if (left && left->verdict == Verdict::kRefused) release(left->view.number);
  }

  void release(std::uint64_t number) {
    const Result<LockClient::Answer> released = ask(lock::Release{command_.name, owner_, number});
    if (released) return;
    print_error("the lock " + escaped(command_.name) +
                " was not released, and will expire: " + released.error().message);
  }

  int run_command(const LockClient::Answer& held) {
    const std::uint64_t number = held.view.number;
    std::optional<Job> job(std::in_place, interrupts_);
    const Status started =
        job->start(command_.words,
                   {"TICKETD_LOCK_OWNER=" + owner_, "TICKETD_LOCK_NAME=" + command_.name,
                    "TICKETD_LOCK_NUMBER=" + std::to_string(number)},
                   lease_.deadlines(held.sent));
    if (!started) {
      job.reset();
      print_error(started.error().message);
      release(number);
      return kExitLockError;
    }
    Renewer renewer(client_, {command_.name, owner_, number, whole_ms(lease_.ttl)}, lease_,
                    held.sent, job->watchdog());
    const Job::Ending ending = job->wait();
    const bool is_lost = job->watchdog().has_fired();
    const int exec_error = job->exec_error();
    const bool has_run = job->has_run();
    const std::string failure = renewer.finish();
    job.reset();

    if (exec_error != 0) {
      print_error("cannot run " + in_quotes(command_.words.front()) + ": " +
                  std::strerror(exec_error));
    } else if (is_lost) {
      print_error("lost the lock " + escaped(command_.name) + ", and ended the command: " +
                  (failure.empty()
                       ? "ticketd was suspended for too long, or its watchdog process died"
                       : failure));
    }
    if (!has_run || BootClock::now() >= held.sent + command_.hold) release(number);
    if (is_lost) return kExitLockLost;
    // Ctrl-C reached only the child's process group. Send SIGINT to our own group too, so that a
    // script that started `ticketd lock` is also interrupted.
    if (ending.by_keyboard) ::kill(0, SIGINT);
    if (ending.died_of_sigint) Interrupts::die_of(SIGINT);
    return ending.code;
  }

  const LockCommand& command_;
  LockClient& client_;
  const Lease lease_;
  const std::string owner_ = new_owner();
  const Interrupts interrupts_;
  /// The signal that interrupted the last sleep, or 0.
  int signal_ = 0;
};

}  // namespace

int run_with_lock(const LockCommand& command, const Result<net::Security>& security,
                  const std::function<void()>& on_barred) {
  const Result<Addresses> contacts = security ? contacts_of(command.target) : security.error();
  if (!contacts) {
    print_error(contacts.error().message);
    return kExitLockError;
  }
  // Limit the wait for one member, so that there is time to try other members before the request
  // times out or the lock expires.
  const BootClock::duration timeout = command.target.timeout;
  LockClient client(*contacts, *security, std::min(timeout / 2, Lease{command.ttl}.ttl / 5));
  const int code = LockedRun(command, client).carry_out();
  if (client.was_barred() && !client.may_have_acted()) on_barred();
  return code;
}

}  // namespace ticketd::cli
