#include "services/tree/reader.h"

#include <algorithm>
#include <utility>

#include "base/text/format.h"
#include "services/tree/path.h"

namespace ticketd::tree {

namespace {

/// Returns PATH if `path` is /zookeeper/quota/PATH/zookeeper_stats, and nullopt otherwise.
std::optional<std::string> limited_by(std::string_view path) {
  constexpr std::string_view kQuotas = "/zookeeper/quota", kUsage = "/zookeeper_stats";
  if (!path.starts_with(kQuotas) || !path.ends_with(kUsage)) return std::nullopt;
  if (path.size() < kQuotas.size() + kUsage.size()) return std::nullopt;
  path.remove_prefix(kQuotas.size());
  path.remove_suffix(kUsage.size());
  return path.empty() ? "/" : std::string(path);
}

}  // namespace

void Reader::with_records(std::vector<std::string> keys, std::function<void()> then) {
  const auto is_cached = [this](const std::string& key) { return host_.state().is_cached(key); };
  // Check all records again, because some may have been evicted while others were being read.
  if (std::all_of(keys.begin(), keys.end(), is_cached)) return then();
  host_.cache(std::move(keys), lifetime_.guard(std::move(then)));
}

void Reader::with_range(services::Range range, std::function<void()> then) {
  host_.cache(std::move(range), lifetime_.guard(std::move(then)));
}

std::optional<Node> Reader::cached_node(const std::string& path) const {
  const std::optional<std::string> stored = host_.state().find(node_key(path));
  return stored ? decode_node(*stored) : std::nullopt;
}

void Reader::node(const std::string& path, std::function<void(const Found&)> done) {
  with_records({node_key(path)}, [this, path, done = std::move(done)] {
    Found found{cached_node(path), {}, nullptr};
    if (!found.node) return done(found);
    if (const auto limited = limited_by(path)) {
      return usage(*limited, [this, path, done](const std::string& data) {
        // Read the node again, because it may have been deleted while its children were counted.
        with_records({node_key(path)}, [this, path, done, data] {
          Found counted{cached_node(path), data, nullptr};
          if (counted.node) {
            counted.node->external_data_bytes = 0;
            counted.node->data = data;
          }
          done(counted);
        });
      });
    }
    if (found.node->external_data_bytes == 0) {
      found.data = found.node->data;
      return done(found);
    }
    const std::string key = data_key(path);
    // If the data is not cached, load it and start over, because the node may change meanwhile.
    if (!host_.state().is_cached(key)) {
      return with_records({key}, [this, path, done] { node(path, done); });
    }
    found.data = host_.state().find(key);
    done(found);
  });
}

void Reader::bare_node(const std::string& path,
                       std::function<void(const std::optional<Node>&)> done) {
  with_records({node_key(path)}, [this, path, done = std::move(done)] { done(cached_node(path)); });
}

bool Reader::is_self_contained(const std::string& path) const {
  const std::optional<Node> found = cached_node(path);
  return !limited_by(path) && (!found || found->external_data_bytes == 0);
}

void Reader::stats(const std::vector<std::string>& paths,
                   std::function<void(const std::vector<std::optional<Stat>>&)> done) {
  std::vector<std::string> keys;
  keys.reserve(paths.size());
  for (const std::string& path : paths) keys.push_back(node_key(path));
  with_records(std::move(keys), [this, paths, done = std::move(done)] {
    std::vector<std::optional<Stat>> found;
    found.reserve(paths.size());
    for (const std::string& path : paths) {
      const std::optional<Node> node = cached_node(path);
      found.push_back(node ? std::optional(stat_of(*node)) : std::nullopt);
    }
    done(found);
  });
}

void Reader::children(const std::string& path, std::function<void(const Found&)> done) {
  with_records({node_key(path)}, [this, path, done = std::move(done)] {
    static const Listings::Names kNone;
    const std::optional<Node> parent = cached_node(path);
    if (!parent || parent->children == 0) return done({parent, {}, &kNone});
    if (parent->children * Listings::kNameBytes > Listings::kBytesMax) {
      return done({parent, {}, nullptr});
    }
    listings_.list(path,
                   lifetime_.guard([this, path, parent, done](const Listings::Listed& listed) {
                     // The parent's record may have been evicted while its children were read. If
                     // so, start over.
                     if (listed.too_many) return done({parent, {}, nullptr});
                     if (listed.names == nullptr || !host_.state().is_cached(node_key(path))) {
                       return children(path, done);
                     }
                     done({cached_node(path), {}, listed.names});
                   }));
  });
}

// --- Counting the descendants of a node ----------------------------------------------------------

struct Reader::Walk {
  /// Nodes whose children have not all been counted yet.
  std::vector<std::string> parents;
  /// Key of the child that was counted last. Its parent is parents.back().
  std::string cursor;
  std::uint64_t count = 0;
  std::uint64_t data_bytes = 0;
  std::function<void(const Walk&)> done;
};

void Reader::count(const std::string& path,
                   std::function<void(std::optional<std::uint64_t>)> done) {
  with_records({node_key(path)}, [this, path, done = std::move(done)] {
    if (!cached_node(path)) return done(std::nullopt);
    count_on(std::make_shared<Walk>(
        Walk{{path}, {}, 0, 0, [done](const Walk& walk) { done(walk.count); }}));
  });
}

void Reader::usage(const std::string& path, std::function<void(std::string)> done) {
  bare_node(path, [this, path, done = std::move(done)](const std::optional<Node>& top) {
    const auto told = [done](const Walk& walk) {
      done(formatted("count={},bytes={}", walk.count, walk.data_bytes));
    };
    if (!top) return told({});
    count_on(std::make_shared<Walk>(Walk{{path}, {}, 1, top->data_bytes(), told}));
  });
}

void Reader::count_on(const std::shared_ptr<Walk>& walk) {
  if (walk->parents.empty()) return walk->done(*walk);
  const std::string path = walk->parents.back();
  const services::Range range{children_prefix(path), walk->cursor, listings_.records_at_once()};
  with_range(range, [this, path, range, walk] {
    const std::vector<services::Record> records = host_.state().list(range);
    const bool is_last = records.size() < range.limit;
    if (is_last) walk->parents.pop_back();
    walk->cursor = is_last ? "" : records.back().key;
    std::vector<std::string> below;
    for (const services::Record& record : records) {
      ++walk->count;
      const Node node = decode_node(record.value).value();
      walk->data_bytes += node.data_bytes();
      if (node.children == 0) continue;
      below.push_back((path == "/" ? "" : path) + "/" + child_name(record, range.prefix));
    }
    // `parents` is a stack, with the current parent on top. If the current parent has more children
    // to count, it must stay on top, so insert the new parents below it.
    const auto place = walk->parents.end() - (is_last ? 0 : 1);
    walk->parents.insert(place, below.begin(), below.end());
    count_on(walk);
  });
}

// --- Ephemeral nodes -----------------------------------------------------------------------------

void Reader::ephemerals(std::uint64_t session, std::function<void(std::optional<Paths>)> done) {
  const auto stored = [this, session] {
    const auto value = host_.state().find(session_key(session));
    return value ? decode_session(*value) : std::nullopt;
  };
  with_records({session_key(session)}, [this, session, stored, done = std::move(done)] {
    const std::optional<Session> owner = stored();
    if (owner && owner->ephemerals > kEphemeralsMax) return done(std::nullopt);
    const auto keys = [session, stored] {
      std::vector<std::string> all;
      const std::optional<Session> found = stored();
      for (std::uint32_t slot = 0; found && slot < found->ephemerals; ++slot) {
        all.push_back(ephemeral_key(session, slot));
      }
      return all;
    };
    with_records(keys(), [this, keys, done] {
      std::vector<std::string> paths;
      for (const std::string& key : keys()) paths.push_back(host_.state().find(key).value());
      done(std::move(paths));
    });
  });
}

struct Reader::Listed {
  Ephemerals paths;
  std::size_t bytes = 0;
  /// Key of the record that was read last.
  std::string cursor;
  std::function<void(const Ephemerals&)> done;
};

void Reader::all_ephemerals(std::function<void(const Ephemerals&)> done) {
  const auto listed = std::make_shared<Listed>();
  listed->done = std::move(done);
  list_on(listed);
}

void Reader::list_on(const std::shared_ptr<Listed>& listed) {
  // The records are ordered by session, because their keys start with the session's id.
  const std::size_t kind_bytes = kSessionsPrefix.size(), session_bytes = session_key(0).size();
  const services::Range range{ephemeral_key(0, 0).substr(0, kind_bytes), listed->cursor,
                              listings_.records_at_once()};
  with_range(range, [this, range, listed, session_bytes] {
    const std::vector<services::Record> records = host_.state().list(range);
    for (const services::Record& record : records) {
      listed->paths[session_in(record.key.substr(0, session_bytes))].push_back(record.value);
      listed->bytes += record.value.size();
    }
    if (records.size() < range.limit || listed->bytes > kEphemeralBytesMax) {
      return listed->done(listed->paths);
    }
    listed->cursor = records.back().key;
    list_on(listed);
  });
}

}  // namespace ticketd::tree
