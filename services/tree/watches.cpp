#include "services/tree/watches.h"

#include <bit>
#include <utility>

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
  sweep(2);  // so that forgotten watches cannot pile up faster than they are freed
  const auto [entry, is_new_client] = by_client_.try_emplace(client.number());
  Own& own = entry->second;
  if (is_new_client) own = {&client, ++last_serial_};
  const std::size_t bytes = kWatchBytes + path.size();
  if (own.bytes + bytes > kBytesOfClient && find(client, path) == nullptr) return false;
  const auto watchers = by_path_.try_emplace(path).first;
  Watcher& watcher = watchers->second[own.serial];
  if (watcher.own == nullptr) {
    watcher = {&own, own.paths.insert(own.paths.end(), watchers)};
    own.bytes += bytes;
  }
  set_kinds(watcher, watcher.kinds | kinds);
  return true;
}

const Watches::Watcher* Watches::find(const Client& client, const std::string& path) const {
  const auto own = by_client_.find(client.number());
  const auto watchers = by_path_.find(path);
  if (own == by_client_.end() || watchers == by_path_.end()) return nullptr;
  const auto found = watchers->second.find(own->second.serial);
  return found == watchers->second.end() ? nullptr : &found->second;
}

bool Watches::has(const Client& client, const std::string& path, std::uint8_t kinds) const {
  const Watcher* watcher = find(client, path);
  return watcher != nullptr && (watcher->kinds & kinds) != 0;
}

void Watches::remove(const Client& client, const std::string& path, std::uint8_t kinds) {
  const Watcher* found = find(client, path);
  if (found == nullptr) return;
  Own& own = *found->own;
  Watcher& watcher = (*found->place)->second.at(own.serial);
  set_kinds(watcher, static_cast<std::uint8_t>(watcher.kinds & ~kinds));
  if (watcher.kinds == 0) erase(own, watcher.place);
  if (own.paths.empty()) by_client_.erase(client.number());
}

void Watches::set_kinds(Watcher& watcher, std::uint8_t kinds) {
  const auto recount = [&](std::size_t& total, std::uint8_t counted) {
    total = total + count(kinds & counted) - count(watcher.kinds & counted);
  };
  recount(size_, kAnyWatch);
  recount(watcher.own->size, kAnyWatch);
  recount(recursive_, kRecursiveWatch);
  recount(watcher.own->recursive, kRecursiveWatch);
  watcher.kinds = kinds;
}

void Watches::erase(Own& own, Paths::iterator place) {
  const ByPath::iterator watchers = *place;
  own.bytes -= kWatchBytes + watchers->first.size();
  own.paths.erase(place);
  watchers->second.erase(own.serial);
  if (watchers->second.empty()) by_path_.erase(watchers);
}

void Watches::forget(const Client& client) {
  auto entry = by_client_.extract(client.number());
  if (entry.empty()) return;
  Own& own = entry.mapped();
  own.client = nullptr;
  size_ -= own.size;
  recursive_ -= own.recursive;
  forgotten_.push_back(std::move(entry));
}

void Watches::sweep(std::size_t limit) {
  for (; limit > 0 && needs_sweep(); --limit) {
    Own& own = forgotten_.front().mapped();
    if (!own.paths.empty()) erase(own, own.paths.begin());
    if (own.paths.empty()) forgotten_.pop_front();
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
  for (const auto& [serial, watcher] : found->second) {
    Client* client = watcher.own->client;
    if (client == nullptr || (watcher.kinds & kinds) == 0) continue;
    told.emplace(client->number(), client);
    if ((watcher.kinds & once) != 0) fired.push_back(client);
  }
  for (const Client* client : fired) remove(*client, std::string(path), once);
}

std::optional<std::string> Watches::visit(const std::string& from, std::size_t limit,
                                          const See& see) const {
  std::size_t seen = 0;
  for (auto at = by_path_.lower_bound(from); at != by_path_.end(); ++at) {
    if (seen >= limit) return at->first;
    seen += at->second.size();
    for (const auto& [serial, watcher] : at->second) {
      if (watcher.own->client != nullptr) see(at->first, *watcher.own->client);
    }
  }
  return std::nullopt;
}

void Watches::check_invariants() const {
  std::size_t all = 0;
  std::size_t recursive = 0;
  std::size_t listed = 0;
  for (const auto& [number, own] : by_client_) {
    Own recounted;
    for (const ByPath::iterator& watchers : own.paths) {
      const std::uint8_t kinds = watchers->second.at(own.serial).kinds;
      ENSURE(kinds != 0);
      recounted.bytes += kWatchBytes + watchers->first.size();
      recounted.size += count(kinds);
      recounted.recursive += count(kinds & kRecursiveWatch);
    }
    ENSURE_EQ(own.client->number(), number);
    ENSURE_EQ(own.bytes, recounted.bytes);
    ENSURE_EQ(own.size, recounted.size);
    ENSURE_EQ(own.recursive, recounted.recursive);
    all += own.size;
    recursive += own.recursive;
    listed += own.paths.size();
  }
  ENSURE_EQ(size_, all);
  ENSURE_EQ(recursive_, recursive);
  for (const auto& entry : forgotten_) listed += entry.mapped().paths.size();
  std::size_t indexed = 0;
  for (const auto& [path, watchers] : by_path_) {
    ENSURE(!watchers.empty());
    for (const auto& [serial, watcher] : watchers) ENSURE((*watcher.place)->first == path);
    indexed += watchers.size();
  }
  ENSURE_EQ(listed, indexed);
}

}  // namespace ticketd::tree
