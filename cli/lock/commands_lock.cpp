// lock: runs a command while holding a lock.
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <condition_variable>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <system_error>
#include <thread>

#include "base/random_id.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/hex.h"
#include "cli/commands/commands.h"
#include "cli/console.h"
#include "cli/lock/job.h"
#include "cli/lock/job_processes.h"
#include "cli/lock/lock_client.h"
#include "cli/options/values.h"
#include "cli/rpc/local_node.h"

namespace ticketd::cli {
namespace {

using lock::Verdict;

/// Upper bound for the time between renewals, so that a lost lock is noticed soon.
constexpr std::chrono::seconds kRenewalIntervalMax{10};
/// Bounds for the interval at which a waiting process polls the lock. Within these bounds, the
/// interval is a tenth of the time waited so far.
constexpr std::chrono::milliseconds kPollIntervalMin{10};
constexpr std::chrono::milliseconds kPollIntervalMax{500};
/// A waiter may be killed at any time. So it keeps its place in the queue for only kPlaceMax, and
/// gets the lock for only kGrantMax. It asks for the full time to live once it has the lock.
constexpr std::chrono::seconds kPlaceMax{30};
constexpr std::chrono::seconds kGrantMax{10};
/// A waiter gives up after this many replies that came too late.
constexpr int kLateRepliesMax = 3;

// Exit codes, as in a shell.
constexpr int kExitNotExecutable = 126;
constexpr int kExitNotFound = 127;

/// Derives the renewal interval and the watchdog's deadlines from the lock's time to live.
struct Lease {
  BootClock::duration ttl;

  BootClock::duration interval() const {
    return std::min<BootClock::duration>(ttl / 6, kRenewalIntervalMax);
  }
  /// Returns the deadlines for sending SIGTERM and SIGKILL to the job. `sent` is when the last
  /// successful renewal was sent. SIGKILL comes at 90% of the time to live, because a leader with a
  /// fast clock expires the lock early.
  Job::Deadlines deadlines(BootClock::time_point sent) const {
    return {sent + ttl / 3 * 2, sent + ttl / 10 * 9};
  }
};

std::uint64_t whole_ms(BootClock::duration time) {
  return static_cast<std::uint64_t>(time / std::chrono::milliseconds(1));
}

std::string owner_prefix() {
  std::array<char, HOST_NAME_MAX + 1> host{};
  ::gethostname(host.data(), HOST_NAME_MAX);
  return std::string(host.data()) + ":";
}

/// Identifies this process's PID namespace. Sandboxes on one host use the same process ids.
std::string owner_suffix() {
  struct stat about {};
  ::stat("/proc/self/ns/pid", &about);
  return hex(about.st_ino).substr(8);  // the number has 32 bits
}

/// Returns a unique owner id, HOST:PID:RANDOM. The random part is needed because processes in
/// different containers may have the same host name and process id.
std::string new_owner() {
  return formatted("{}{}:{}{}", owner_prefix(), ::getpid(), hex(random_id()), owner_suffix());
}

/// Returns true if `owner` is a `ticketd lock` that waits for this process. Only the environment
/// can tell that about an owner with another host name or PID namespace.
bool runs_under(const std::string& owner) {
  const std::string prefix = owner_prefix();
  if (owner.starts_with(prefix) && owner.ends_with(owner_suffix())) {
    return is_in_job_of(std::atoi(owner.c_str() + prefix.size()));
  }
  const char* const inherited = std::getenv("TICKETD_LOCK_OWNER");
  return inherited != nullptr && owner == inherited;
}

/// Fails if the Renewer could not start, as after `unshare --pid` without --fork.
Status check_threads() {
  try {
    std::thread([] {}).join();
    return {};
  } catch (const std::system_error& error) {
    return Error{
        formatted("cannot start a thread to renew the lock: {}{}", error.what(),
                  error.code().value() == EINVAL ? "; add --fork to `unshare --pid`" : "")};
  }
}

/// Renews the lock on a separate thread, so that a slow member cannot delay the forwarding of
/// signals to the command. No other thread may use the LockClient until finish() has returned.
class Renewer {
 public:
  Renewer(LockClient& client, lock::Renew renew, Lease lease, BootClock::time_point sent,
          const Job& job)
      : client_(client), renew_(std::move(renew)), lease_(lease), job_(job), thread_([this, sent] {
          keep_renewing(sent);
        }) {}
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
    return !finished_.wait_for(guard, time, [this] { return is_finished_; }) && !job_.has_fired();
  }

  void keep_renewing(BootClock::time_point sent) {
    const LockClient::Pause pause = [this](BootClock::duration time) { return sleep(time); };
    for (auto due = sent + lease_.interval(); sleep(due - BootClock::now());) {
      const Job::Deadlines deadlines = lease_.deadlines(sent);
      const auto answer = client_.ask(renew_, deadlines.terminate, pause);
      const BootClock::time_point now = BootClock::now();
      if (!answer) {
        failure_ = answer.error().message;
        due = now + lease_.interval();
        continue;
      }
      if (answer->verdict != Verdict::kDone) {
        failure_ = "the cluster refused to renew the lock; " + holder_text(answer->view);
        return job_.set({now, std::min(deadlines.kill, now + lease_.interval())});
      }
      if (job_.has_fired()) return;
      failure_.clear();
      sent = answer->sent;
      due = sent + lease_.interval();
      job_.set(lease_.deadlines(sent));
      client_.learn_members();
      client_.disconnect();  // a handshake detects a frozen leader sooner than a request
    }
  }

  LockClient& client_;
  const lock::Renew renew_;
  const Lease lease_;
  const Job& job_;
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
    if (answer && answer->verdict == Verdict::kDone && signal_ == 0) {
      const int code = run_command(*answer);
      // Ctrl-C during the release must still end the caller's script.
      if (signal_ == SIGINT || interrupts_.wait({}) == SIGINT) Interrupts::die_of(SIGINT);
      return code;
    }
    const int signal = signal_;
    withdraw();
    if (signal != 0) Interrupts::die_of(signal);
    if (!answer) {
      print_error(
          formatted("cannot take the lock {}: {}", escaped(command_.name), answer.error().message));
      return kExitLockError;
    }
    if (answer->verdict == Verdict::kQueueFull) {
      print_error(formatted("lock not taken: the wait queue for {} is full (limit: {})",
                            escaped(command_.name), lock::kQueueMax));
    } else if (answer->verdict == Verdict::kQueued && runs_under(answer->view.owner)) {
      print_error(
          formatted("lock not taken: this command already runs under the lock {}, and would wait "
                    "for itself. Remove the inner `ticketd lock`, or give it another name",
                    escaped(command_.name)));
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

  Result<LockClient::Answer> ask(const lock::Request& request,
                                 std::optional<services::Effect> effect = {}) {
    return client_.ask(
        request, BootClock::now() + command_.target.timeout,
        [this](BootClock::duration time) { return sleep(time); }, effect);
  }

  /// Takes the lock and renews it once. Returns the last answer, whose verdict is kDone on success.
  Result<LockClient::Answer> acquire() {
    const BootClock::time_point began = BootClock::now();
    const auto end = command_.wait ? began + *command_.wait : BootClock::time_point::max();
    const std::uint64_t wait_ms = end == began ? 0 : whole_ms(std::min(command_.ttl, kPlaceMax));
    lock::Take take{command_.name, owner_, whole_ms(std::min(command_.ttl, kGrantMax)), wait_ms,
                    command_.text};
    bool has_queued = false;
    int unanswered = 0;
    int expired = 0;
    while (true) {
      Result<LockClient::Answer> answer = ask(take);
      if (answer) client_.learn_members();
      if (answer && answer->verdict == Verdict::kDone) {
        // Renew immediately, to get the full time to live and to cover --hold.
        answer = ask(lock::Renew{command_.name, owner_, answer->view.number,
                                 whole_ms(std::max(command_.ttl, command_.hold))});
        if (answer && answer->verdict == Verdict::kRefused) {
          take.ttl_ms = whole_ms(command_.ttl);
          if (++expired < kLateRepliesMax && sleep({})) continue;
          return Error{"it expired before the leader's reply arrived; increase --time-to-live"};
        }
      }
      if (answer && answer->verdict != Verdict::kQueued) return answer;
      // Give up if the very first request fails, or if a retry cannot help. Once this process is in
      // the queue, it keeps retrying through outages.
      if (!answer && (!has_queued || client_.is_rejected())) return answer;
      if (signal_ != 0 || BootClock::now() >= end) return answer;
      // Unanswered requests may keep renewing the lock, which would block all other waiters.
      if (!answer && client_.was_unanswered() && ++unanswered == kLateRepliesMax) {
        return Error{"the leader keeps replying too late; increase --request-timeout"};
      }
      if (!answer) continue;
      unanswered = 0;
      if (runs_under(answer->view.owner)) return answer;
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
    print_error(formatted("the lock {} was not released, and will expire: {}",
                          escaped(command_.name), released.error().message));
  }

  /// Makes the lock expire at `end`. A Renew cannot do that, because it never shortens a lock.
  void keep_until(std::uint64_t number, BootClock::time_point end) {
    if (BootClock::now() + lease_.ttl <= end) return;  // no renewal has reached beyond `end`
    Result<LockClient::Answer> answer = ask(lock::Show{command_.name});
    while (answer && answer->view.number == number) {
      const BootClock::duration left = end - BootClock::now();
      if (left.count() <= 0) return release(number);
      // This Commit may be repeated: it names our number, and a refusal only leads to another try.
      answer = ask(lock::Commit{{{command_.name, number, answer->view.expires_us,
                                  lock::Step::Action::kPut, owner_, whole_ms(left) + 1}}},
                   services::Effect::kIdempotent);
      if (answer && answer->verdict == Verdict::kDone) return;
    }
    if (answer) return;
    print_error(formatted("the lock {} may outlast --hold: {}", escaped(command_.name),
                          answer.error().message));
  }

  /// Returns true if the lock was lost after the last renewal. The reply to a Release cannot tell,
  /// because after `ticketd unlock` it counts as a repetition. Asks only once, to release soon.
  bool was_lost(std::uint64_t number) {
    const auto shown =
        client_.ask(lock::Show{command_.name}, BootClock::now() + command_.target.timeout,
                    [](BootClock::duration) { return false; });
    return shown && shown->view.number != number;
  }

  int run_command(const LockClient::Answer& held) {
    const std::uint64_t number = held.view.number;
    client_.disconnect();  // the command must not inherit a connection with our permissions
    Job job(interrupts_);
    const Status started = job.start(command_.words,
                                     {{"TICKETD_LOCK_OWNER", owner_},
                                      {"TICKETD_LOCK_NAME", command_.name},
                                      {"TICKETD_LOCK_NUMBER", std::to_string(number)}},
                                     lease_.deadlines(held.sent));
    if (!started) {
      print_error(started.error().message);
      release(number);
      return kExitLockError;
    }
    const BootClock::time_point began = BootClock::now();
    const BootClock::time_point hold_end = began + command_.hold;
    Renewer renewer(client_, {command_.name, owner_, number, whole_ms(lease_.ttl)}, lease_,
                    held.sent, job);
    const Job::Report& report = job.wait();
    const bool is_lost = job.has_fired();
    const std::string failure = renewer.finish();

    if (report.error != 0) {
      print_error(formatted("cannot run {}: {}", in_quotes(command_.words.front()),
                            std::strerror(report.error)));
      release(number);
      if (!report.has_run) return kExitLockError;
      return report.error == ENOENT ? kExitNotFound : kExitNotExecutable;
    }
    if (is_lost || !report.has_run) {
      print_error(formatted("lost the lock {}, and ended the command: {}", escaped(command_.name),
                            failure.empty()
                                ? "ticketd was suspended for too long, or its watchdog process died"
                                : failure));
      if (!report.has_run || BootClock::now() >= hold_end) release(number);
      return kExitLockLost;
    }
    const bool is_lost_late = was_lost(number);
    if (BootClock::now() < hold_end) {
      keep_until(number, std::max(hold_end, began + lease_.ttl));
    } else {
      release(number);
    }
    if (is_lost_late) {
      print_error(formatted(
          "lost the lock {} after its last renewal; another holder may have run at the same time",
          escaped(command_.name)));
      return kExitLockLost;
    }
    if (WIFEXITED(report.status)) return WEXITSTATUS(report.status);
    if (WTERMSIG(report.status) == SIGINT) Interrupts::die_of(SIGINT);
    return kExitBySignal + WTERMSIG(report.status);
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
  if (const Status checked = check_threads(); !checked) {
    print_error(checked.error().message);
    return kExitLockError;
  }
  if (!can_list_children()) {
    print_error(
        "cannot read /proc/thread-self/children, so the command's children could outlive "
        "the lock: mount /proc, on a kernel with CONFIG_PROC_CHILDREN");
    return kExitLockError;
  }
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
