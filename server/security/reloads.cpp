#include "server/security/reloads.h"

#include <sys/stat.h>

#include <utility>

#include "base/log/logger.h"
#include "base/text/format.h"
#include "base/thread_name.h"

namespace ticketd::server {

Reloads::Reloads(std::chrono::milliseconds interval)
    : interval_(interval), thread_([this] {
        name_this_thread("reloads");
        run();
      }) {}

Reloads::~Reloads() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

Status Reloads::set(const std::string& group, std::vector<std::string> files, Load load) {
  const std::lock_guard loading(loading_);
  // Record the versions of the files before reading their contents, so that the next check notices
  // any change in between.
  std::vector<FileState> loaded = read_states(files);
  if (Status status = load(); !status) return status;
  groups_[group] = {std::move(files), std::move(load), std::move(loaded), {}};
  const std::lock_guard lock(mutex_);
  counts_.try_emplace(group);
  return {};
}

void Reloads::replace(const std::string& group, std::vector<std::string> files, Load load) {
  {
    const std::lock_guard loading(loading_);
    groups_[group] = {std::move(files), std::move(load), {}, {}};
    const std::lock_guard lock(mutex_);
    counts_.try_emplace(group);
  }
  reload_now();
}

void Reloads::forget(const std::string& group) {
  const std::lock_guard loading(loading_);
  groups_.erase(group);
}

void Reloads::reload_now() {
  {
    const std::lock_guard lock(mutex_);
    reload_now_ = true;
  }
  changed_.notify_one();
}

std::map<std::string, Reloads::Count> Reloads::counts() const {
  const std::lock_guard lock(mutex_);
  return counts_;
}

/// Follows symbolic links.
std::vector<Reloads::FileState> Reloads::read_states(const std::vector<std::string>& files) {
  std::vector<FileState> states;
  for (const std::string& file : files) {
    struct stat found {};
    FileState state;
    if (::stat(file.c_str(), &found) == 0) {
      state = {found.st_dev, found.st_ino, found.st_size, found.st_mtim.tv_sec,
               found.st_mtim.tv_nsec};
    }
    states.push_back(state);
  }
  return states;
}

void Reloads::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait_for(lock, interval_, [this] { return ending_ || reload_now_; });
    if (ending_) return;
    const bool asked = std::exchange(reload_now_, false);
    lock.unlock();
    {
      const std::lock_guard loading(loading_);
      for (auto& [name, group] : groups_) check(name, group, asked);
    }
    lock.lock();
  }
}

void Reloads::check(const std::string& name, Group& group, bool asked) {
  std::vector<FileState> now = read_states(group.files);
  if (now == group.loaded) {
    group.refused = Refused::kNever;
    return;
  }
  // The files have changed since the last warning, so report the next error as a new one.
  if (group.refused == Refused::kTold && now != group.seen) group.refused = Refused::kNever;
  group.seen = now;
  const Status status = group.load();
  const std::string files = formatted("the {} files", name);
  if (status) {
    group.loaded = std::move(now);
    group.refused = Refused::kNever;
    logger::info("reloaded {}", files);
    const std::lock_guard lock(mutex_);
    ++counts_[name].done;
    return;
  }
  const Refused before = group.refused;
  group.refused = before == Refused::kNever && !asked ? Refused::kSilently : Refused::kTold;
  if (group.refused == Refused::kSilently) return;
  if (before != Refused::kTold || asked) {
    logger::warn("rejected the changes to {}: {}; keeping the previous settings", files,
                 status.error().message);
  }
  const std::lock_guard lock(mutex_);
  ++counts_[name].refused;
}

}  // namespace ticketd::server
