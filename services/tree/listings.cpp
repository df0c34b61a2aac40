#include "services/tree/listings.h"

#include <utility>

#include "base/check.h"
#include "services/tree/path.h"
#include "services/tree/records.h"

namespace ticketd::tree {

void Listings::list(const std::string& path, Done done) {
  const auto [place, is_new] = all_.try_emplace(path);
  Listing& listing = place->second;
  if (is_new) {
    used_.push_front(path);
    listing.use = used_.begin();
    listing.bytes = kListingBytes + 2 * path.size();
    bytes_ += listing.bytes;
  } else {
    used_.splice(used_.begin(), used_, listing.use);
  }
  if (listing.complete) return notify(listing, {std::move(done)});
  listing.waiting.push_back(std::move(done));
  if (is_new) read_on(path);
}

void Listings::read_on(const std::string& path) {
  const std::string prefix = children_prefix(path);
  const services::Range range{prefix, all_.at(path).cursor, records_at_once_};
  host_.cache(range, lifetime_.guard([this, path, range] {
    const auto found = all_.find(path);
    // The listing may have been evicted during the read, and may even have been started again.
    // Ignore the result in both cases.
    if (found == all_.end() || found->second.cursor != range.after || found->second.complete)
      return;
    Listing& listing = found->second;
    const std::vector<services::Record> records = host_.state().list(range);
    for (const services::Record& record : records) add(listing, child_name(record, range.prefix));
    if (listing.bytes > kBytesMax) return give_up(found, true);
    if (records.size() == range.limit) {
      listing.cursor = records.back().key;
      return read_on(path);
    }
    listing.complete = true;
    notify(listing, std::exchange(listing.waiting, {}));
  }));
}

/// Passes the names to the waiting callbacks. Eviction is paused meanwhile, because a callback may
/// call list() again.
void Listings::notify(const Listing& listing, const std::vector<Done>& waiting) {
  ++notifying_;
  for (const Done& done : waiting) done({&listing.names});
  --notifying_;
  settle();
}

void Listings::give_up(All::iterator listing, bool too_many) {
  const std::vector<Done> waiting = std::move(listing->second.waiting);
  drop(listing);
  for (const Done& done : waiting) done({nullptr, too_many});
}

void Listings::add(Listing& listing, std::string name) {
  const std::size_t bytes = kNameBytes + name.size();
  if (!listing.names.insert(std::move(name)).second) return;
  listing.bytes += bytes;
  bytes_ += bytes;
}

void Listings::note(const Event& event) {
  const bool created = event.kind == Event::Kind::kCreated;
  if (all_.empty() || (!created && event.kind != Event::Kind::kDeleted)) return;
  const auto gone = created ? all_.end() : all_.find(event.path);
  if (gone != all_.end() && gone->second.waiting.empty()) drop(gone);
  const auto found = all_.find(std::string(parent_path(event.path)));
  if (found == all_.end()) return;
  Listing& listing = found->second;
  // Skip a child that sorts after the cursor. Its record has not been read yet, so the listing will
  // pick up the change later.
  if (!listing.complete && node_key(event.path) > listing.cursor) return;
  std::string name = event.path.substr(event.path.rfind('/') + 1);
  if (created) return add(listing, std::move(name));
  if (listing.names.erase(name) == 0) return;
  listing.bytes -= kNameBytes + name.size();
  bytes_ -= kNameBytes + name.size();
}

void Listings::clear() {
  while (!all_.empty()) give_up(all_.begin(), false);
}

void Listings::drop(All::iterator listing) {
  bytes_ -= listing->second.bytes;
  used_.erase(listing->second.use);
  all_.erase(listing);
}

void Listings::settle() {
  if (notifying_ > 0) return;
  for (auto path = used_.end(); bytes_ > kBytesMax && path != used_.begin();) {
    const auto listing = all_.find(*--path);
    if (!listing->second.complete) continue;
    ++path;  // move past the element, because drop() erases it
    drop(listing);
  }
}

void Listings::check_invariants() const {
  std::size_t total = 0;
  for (const auto& [path, listing] : all_) {
    std::size_t bytes = kListingBytes + 2 * path.size();
    for (const std::string& name : listing.names) bytes += kNameBytes + name.size();
    ENSURE_EQ(listing.bytes, bytes);
    total += bytes;
  }
  ENSURE_EQ(bytes_, total);
}

}  // namespace ticketd::tree
