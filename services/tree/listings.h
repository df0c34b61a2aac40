// A cache of recently listed children.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/lifetime.h"
#include "services/service.h"
#include "services/tree/outcome.h"

namespace ticketd::tree {

/// Caches the names of the children of recently listed nodes. Every applied change updates it, so
/// it always matches the records.
class Listings {
 public:
  using Names = std::set<std::string>;
  struct Listed {
    /// Null if the names are not available.
    const Names* names = nullptr;
    /// Says why `names` is null. True means that the node has too many children to list. False
    /// means that a snapshot replaced the state, and the caller should retry.
    bool too_many = false;
  };
  using Done = std::function<void(const Listed& listed)>;

  /// Maximum size of the whole cache, not counting lists that are still being read. Also the
  /// maximum size of a single list.
  static constexpr std::size_t kBytesMax = 64 << 20;
  /// Approximate overhead of a name in memory.
  static constexpr std::size_t kNameBytes = 80;
  static constexpr std::size_t kListingBytes = 300;
  /// The default for Options::records_at_once.
  static constexpr std::size_t kRecordsAtOnce = 1'000;

  /// `host` must outlive this object.
  Listings(services::Host& host, std::size_t records_at_once)
      : host_(host), records_at_once_(records_at_once) {}

  /// Calls `done` immediately if the list is cached.
  void list(const std::string& path, Done done);
  /// Call this for every applied event.
  void note(const Event& event);
  /// Evicts lists until the cache is within its size limit. Call this after note().
  void settle();
  void clear();
  std::size_t records_at_once() const { return records_at_once_; }
  void check_invariants() const;

 private:
  struct Listing {
    Names names;
    /// Key of the last record that was read. The records after it are still missing.
    std::string cursor;
    bool complete = false;
    std::vector<Done> waiting;
    std::size_t bytes = 0;
    /// Position in used_.
    std::list<std::string>::iterator use;
  };
  using All = std::unordered_map<std::string, Listing>;

  void read_on(const std::string& path);
  void notify(const Listing& listing, const std::vector<Done>& waiting);
  void add(Listing& listing, std::string name);
  void drop(All::iterator listing);
  /// Drops the list. Callers that are waiting for it receive no names.
  void give_up(All::iterator listing, bool too_many);

  services::Host& host_;
  const std::size_t records_at_once_;
  All all_;
  /// Most recently used first.
  std::list<std::string> used_;
  std::size_t bytes_ = 0;
  int notifying_ = 0;
  Lifetime lifetime_;
};

}  // namespace ticketd::tree
