#include "services/tree/watches.h"

#include <bit>

#include "base/check.h"
#include "services/tree/path.h"

namespace ticketd::tree {

namespace {

/// Returns the kinds of watches that the event fires at its own path.
std::uint8_t kinds_of(Event::Kind kind) {
  switch (kind) {
    case Event::Kind::kCreated:
    case Event::Kind::kDataChanged:
      return kDataWatch;
    case Event::Kind::kDeleted:
      return kDataWatch | kChildWatch;
    case Event::Kind::kChildrenChanged:
      return kChildWatch;
  }
  return 0;
}

std::size_t count(std::uint8_t kinds) { return static_cast<std::size_t>(std::popcount(kinds)); }

}  // namespace

bool Watches::add(Client& client, const std::string& path, std::uint8_t kinds) {
  Own& own = by_client_[client.number()];
  if (!own.paths.contains(path)) {
    const std::size_t bytes = kWatchBytes + path.size();
    if (own.bytes + bytes > kBytesOfClient) return false;
    own.bytes += bytes;
  }
  const auto watchers = by_path_.try_emplace(path).first;
  std::uint8_t& at_path = own.paths[watchers->first];
  const auto added = static_cast<std::uint8_t>(kinds & ~at_path);
  at_path |= kinds;
  watchers->second[client.number()] = {&client, at_path};
  size_ += count(added);
  recursive_ += count(added & kRecursiveWatch);
  return true;
}

bool Watches::has(const Client& client, const std::string& path, std::uint8_t kinds) const {
  const auto own = by_client_.find(client.number());
  if (own == by_client_.end()) return false;
  const auto found = own->second.paths.find(path);
  return found != own->second.paths.end() && (found->second & kinds) != 0;
}

void Watches::remove(const Client& client, const std::string& path, std::uint8_t kinds) {
  const auto own = by_client_.find(client.number());
  if (own == by_client_.end()) return;
  const auto found = own->second.paths.find(path);
  if (found == own->second.paths.end()) return;
  const auto removed = static_cast<std::uint8_t>(found->second & kinds);
  size_ -= count(removed);
  recursive_ -= count(removed & kRecursiveWatch);
  found->second = static_cast<std::uint8_t>(found->second & ~kinds);
  const auto watchers = by_path_.find(path);
  if (found->second != 0) {
    watchers->second[client.number()].kinds = found->second;
    return;
  }
  own->second.bytes -= kWatchBytes + path.size();
  own->second.paths.erase(found);
  if (own->second.paths.empty()) by_client_.erase(own);
  watchers->second.erase(client.number());
  if (watchers->second.empty()) by_path_.erase(watchers);
}

void Watches::forget(const Client& client) {
  const auto own = by_client_.extract(client.number());
  if (own.empty()) return;
  for (const auto& [path, kinds] : own.mapped().paths) {
    size_ -= count(kinds);
    recursive_ -= count(kinds & kRecursiveWatch);
    const auto watchers = by_path_.find(path);
    watchers->second.erase(client.number());
    if (watchers->second.empty()) by_path_.erase(watchers);
  }
}

std::vector<Client*> Watches::fire(const Event& event) {
  if (size_ == 0) return {};
  std::map<std::uint64_t, Client*> told;
  const std::uint8_t once = kinds_of(event.kind);
  fire_at(event.path, once | kPersistentWatch, once, told);
  if (recursive_ > 0 && event.kind != Event::Kind::kChildrenChanged) {
    for (std::string_view path = event.path; !path.empty(); path = parent_path(path)) {
      fire_at(path, kRecursiveWatch, 0, told);
    }
  }
  std::vector<Client*> clients;
  clients.reserve(told.size());
  for (const auto& [number, client] : told) {
    if (permits(event.acl, kRead, client->identities())) clients.push_back(client);
  }
  return clients;
}

void Watches::fire_at(std::string_view path, std::uint8_t kinds, std::uint8_t once,
                      std::map<std::uint64_t, Client*>& told) {
  const auto found = by_path_.find(path);
  if (found == by_path_.end()) return;
  std::vector<const Client*> fired;
  for (const auto& [number, watcher] : found->second) {
    if ((watcher.kinds & kinds) == 0) continue;
    told.emplace(number, watcher.client);
    if ((watcher.kinds & once) != 0) fired.push_back(watcher.client);
  }
  for (const Client* client : fired) remove(*client, std::string(path), once);
}

void Watches::visit(
    const std::function<void(const std::string& path, const Client& client)>& see) const {
  for (const auto& [path, watchers] : by_path_) {
    for (const auto& [number, watcher] : watchers) see(path, *watcher.client);
  }
}

void Watches::check_invariants() const {
  std::size_t all = 0;
  std::size_t recursive = 0;
  for (const auto& [number, own] : by_client_) {
    std::size_t bytes = 0;
    for (const auto& [path, kinds] : own.paths) {
      ENSURE(kinds != 0 && by_path_.find(path)->second.at(number).kinds == kinds);
      bytes += kWatchBytes + path.size();
      all += count(kinds);
      recursive += count(kinds & kRecursiveWatch);
    }
    ENSURE_EQ(own.bytes, bytes);
  }
  ENSURE_EQ(size_, all);
  ENSURE_EQ(recursive_, recursive);
  for (const auto& [path, watchers] : by_path_) {
    ENSURE(!watchers.empty());
    for (const auto& [number, watcher] : watchers)
      ENSURE(by_client_.at(number).paths.contains(path));
  }
}

}  // namespace ticketd::tree
