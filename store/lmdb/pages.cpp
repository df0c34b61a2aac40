#include "store/lmdb/pages.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text/format.h"
#include "store/files/file.h"
#include "store/files/page_cache.h"

namespace ticketd::store {
namespace {

// Constants and structures of LMDB's file format, copied from mdb.c because no header contains
// them.
constexpr std::uint32_t kMetaMagic = 0xBEEFC0DE;
constexpr std::uint32_t kDataVersion = 1;
constexpr std::uint64_t kNoPage = ~std::uint64_t{0};
constexpr std::uint64_t kPagesBetweenReports = 256;
constexpr std::size_t kPageHeaderBytes = 16;
constexpr std::size_t kNodeHeaderBytes = 8;
constexpr std::size_t kTableBytes = 48;
constexpr unsigned kDepthMax = 32;
constexpr std::uint16_t kBranch = 0x01;
constexpr std::uint16_t kLeaf = 0x02;
constexpr std::uint16_t kOverflow = 0x04;
constexpr std::uint16_t kMeta = 0x08;
constexpr unsigned kIntegerKeys = 0x08;
/// MDB_NOSUBDIR. LMDB stores this environment flag among the flags of the first table.
constexpr unsigned kNoSubdirectory = 0x4000;
constexpr std::uint16_t kBigData = 0x01;
constexpr std::uint16_t kSubTable = 0x02;

struct Damage {
  std::string what;
};

[[noreturn]] void damage(std::uint64_t page, const std::string& what) {
  throw Damage{formatted("page {} {}", page, what)};
}

template <class T>
T load(std::string_view bytes, std::size_t offset) {
  ENSURE_LE(offset + sizeof(T), bytes.size());
  T value;
  std::memcpy(&value, bytes.data() + offset, sizeof value);
  return value;
}

/// Describes one B-tree of the database. Corresponds to MDB_db in LMDB's mdb.c.
struct Tree {
  std::uint32_t page_bytes = 0;  // set only in the first table of a meta page
  std::uint16_t flags = 0;
  std::uint16_t depth = 0;
  std::uint64_t branch_pages = 0;
  std::uint64_t leaf_pages = 0;
  std::uint64_t overflow_pages = 0;
  std::uint64_t entries = 0;
  std::uint64_t root = kNoPage;

  bool operator==(const Tree&) const = default;
};

Tree load_tree(std::string_view bytes, std::size_t offset) {
  Tree tree;
  tree.page_bytes = load<std::uint32_t>(bytes, offset);
  tree.flags = load<std::uint16_t>(bytes, offset + 4);
  tree.depth = load<std::uint16_t>(bytes, offset + 6);
  tree.branch_pages = load<std::uint64_t>(bytes, offset + 8);
  tree.leaf_pages = load<std::uint64_t>(bytes, offset + 16);
  tree.overflow_pages = load<std::uint64_t>(bytes, offset + 24);
  tree.entries = load<std::uint64_t>(bytes, offset + 32);
  tree.root = load<std::uint64_t>(bytes, offset + 40);
  return tree;
}

struct Meta {
  Tree free;
  Tree main;
  std::uint64_t last_page = 0;
  std::uint64_t transaction = 0;
};

struct Node {
  std::string_view key;
  std::uint16_t flags = 0;
  std::uint64_t child = 0;      // set only for a node in a branch page
  std::uint32_t data_size = 0;  // set only for a node in a leaf page
  std::string_view data;        // the part that is stored in this page
};

class Walk {
 public:
  enum class Scope : std::uint8_t { kAll, kLog, kExceptLogLeaves };

  Walk(const File& file, Scope scope,
       std::function<void(std::uint64_t, std::uint64_t)> on_progress = nullptr)
      : file_(file), scope_(scope), on_progress_(std::move(on_progress)) {
    read_metas();
  }

  std::uint64_t bytes() const { return (meta_.last_page + 1) * page_bytes_; }

  /// Returns false if it stopped after `pages` pages of the named tables, and has advanced `from`.
  bool run(PagesRead& from, std::uint64_t pages) {
    seen_.assign(meta_.last_page + 1, false);
    walk_table("the list of free pages", meta_.free, true);
    walk_table("the table of tables", meta_.main, false);
    read_max_ = read_ + pages;
    for (; from.tables < tables_.size(); ++from.tables) {
      const bool is_log = tables_[from.tables].first.starts_with("log.");
      if (scope_ == Scope::kLog && !is_log) continue;
      skips_leaves_ = scope_ == Scope::kExceptLogLeaves && is_log;
      first_key_ = std::exchange(from.key, {});
      walk_table("table " + tables_[from.tables].first, tables_[from.tables].second, false);
      from.key = stopped_at_;
      if (!stopped_at_.empty()) break;
    }
    for (const std::string& list : free_lists_) {
      check_free_list(list);
    }
    return stopped_at_.empty();
  }

 private:
  struct Order {
    std::string name;
    bool integer_keys = false;
    std::optional<std::string> last;   // last key read from a leaf
    std::optional<std::string> bound;  // lower bound for the next key
    Tree counted;
  };

  void read_metas() {
    std::string head(kPageHeaderBytes + 2 * 4 + 2 * 8 + 2 * kTableBytes + 16, '\0');
    if (!file_.read(0, head)) {
      throw Damage{"it is too short for a database"};
    }
    const Meta first = read_meta(head, 0);
    page_bytes_ = first.free.page_bytes;
    if (page_bytes_ < 512 || page_bytes_ > 65536 || (page_bytes_ & (page_bytes_ - 1)) != 0) {
      damage(0, "has an impossible page size");
    }
    if (!file_.read(page_bytes_, head)) {
      throw Damage{"it is too short for a database"};
    }
    const Meta second = read_meta(head, 1);
    // Transactions write the two meta pages alternately. If their transaction ids are not
    // consecutive, a page was lost or rolled back, and committed data may be missing.
    const bool fresh = first.transaction == 0 && second.transaction <= 1;
    if (!fresh && (first.transaction % 2 != 0 || second.transaction % 2 != 1 ||
                   std::max(first.transaction, second.transaction) -
                           std::min(first.transaction, second.transaction) !=
                       1)) {
      throw Damage{"pages 0 and 1 are not from two successive transactions"};
    }
    meta_ = first.transaction > second.transaction ? first : second;
    if (second.free.page_bytes != page_bytes_ || meta_.last_page < 1 ||
        meta_.last_page > file_.size() / page_bytes_ * 2 + 1024) {
      throw Damage{"page 0 or 1 has an impossible size"};
    }
  }

  static Meta read_meta(std::string_view page, std::uint64_t number) {
    Meta meta;
    if ((load<std::uint16_t>(page, 10) & kMeta) == 0 ||
        load<std::uint32_t>(page, kPageHeaderBytes) != kMetaMagic ||
        load<std::uint32_t>(page, kPageHeaderBytes + 4) != kDataVersion) {
      damage(number, "does not start with a database header");
    }
    const std::size_t trees = kPageHeaderBytes + 24;
    meta.free = load_tree(page, trees);
    meta.main = load_tree(page, trees + kTableBytes);
    meta.last_page = load<std::uint64_t>(page, trees + 2 * kTableBytes);
    meta.transaction = load<std::uint64_t>(page, trees + 2 * kTableBytes + 8);
    return meta;
  }

  std::string read_unchecked(std::uint64_t number, std::uint64_t count, const Order& order) {
    if (count == 0) damage(number, formatted("of {} is not an overflow page", order.name));
    if (number < 2 || number > meta_.last_page || count > meta_.last_page - number + 1) {
      throw Damage{formatted("{} leads to page {}, which is outside the file", order.name, number)};
    }
    for (std::uint64_t page = number; page < number + count; ++page) {
      if (seen_[page]) {
        damage(page, "is used twice, the second time by " + order.name);
      }
      seen_[page] = true;
      if (++read_ % kPagesBetweenReports == 0 && on_progress_) {
        on_progress_(read_, meta_.last_page + 1);
      }
    }
    std::string bytes(count * page_bytes_, '\0');
    if (Status read = file_.read(number * page_bytes_, bytes); !read) {
      throw Damage{order.name + ": " + read.error().message};
    }
    return bytes;
  }

  std::string read_page(std::uint64_t number, std::uint64_t count, const Order& order) {
    std::string bytes = read_unchecked(number, count, order);
    if (load<std::uint64_t>(bytes, 0) != number) {
      damage(number, formatted("of {} contains a wrong page number", order.name));
    }
    return bytes;
  }

  void walk_table(const std::string& name, const Tree& tree, bool integer_keys) {
    Order order;
    order.name = name;
    order.integer_keys = integer_keys;
    const unsigned flags = integer_keys ? tree.flags & ~kNoSubdirectory : tree.flags;
    if (flags != (integer_keys ? kIntegerKeys : 0)) {
      throw Damage{name + " is of unknown type"};
    }
    if (tree.root != kNoPage) {
      if (tree.depth == 0 || tree.depth > kDepthMax) {
        throw Damage{name + " has an impossible depth"};
      }
      walk_page(tree.root, tree.depth, order);
    }
    Tree& counted = order.counted;
    counted.page_bytes = tree.page_bytes;
    counted.flags = tree.flags;
    counted.depth = tree.depth;
    counted.root = tree.root;
    if (skips_leaves_) counted.entries = tree.entries;
    if (first_key_.empty() && stopped_at_.empty() && counted != tree) {
      throw Damage{name + " does not match its counts of pages and records"};
    }
  }

  void skip_leaf(std::uint64_t number, Order& order) {
    const std::string page = read_unchecked(number, 1, order);
    if (++order.counted.leaf_pages == 1 && load<std::uint16_t>(page, 10) != kLeaf) {
      damage(number, formatted("of {} is of the wrong type", order.name));
    }
  }

  void walk_page(std::uint64_t number, unsigned depth, Order& order) {
    if (depth == 1 && skips_leaves_) return skip_leaf(number, order);
    const std::string page = read_page(number, 1, order);
    const std::uint16_t flags = load<std::uint16_t>(page, 10);
    if (flags != (depth == 1 ? kLeaf : kBranch)) {
      damage(number, formatted("of {} is of the wrong type", order.name));
    }
    ++(depth == 1 ? order.counted.leaf_pages : order.counted.branch_pages);
    const std::size_t lower = load<std::uint16_t>(page, 12);
    const std::size_t upper = load<std::uint16_t>(page, 14);
    if (lower < kPageHeaderBytes || lower % 2 != 0 || lower > upper || upper > page_bytes_ ||
        lower == kPageHeaderBytes) {
      damage(number, formatted("of {} has impossible bounds", order.name));
    }
    const std::size_t count = (lower - kPageHeaderBytes) / 2;
    for (std::size_t i = 0; i < count && stopped_at_.empty(); ++i) {
      const Node node = load_node(page, number, i, upper, depth > 1, order);
      if (depth > 1 && !first_key_.empty() && i + 1 < count &&
          load_node(page, number, i + 1, upper, true, order).key <= first_key_) {
        continue;
      }
      if (depth > 1) {
        descend(node, number, i, depth, order);
      } else {
        visit(node, number, order);
      }
    }
  }

  Node load_node(const std::string& page, std::uint64_t number, std::size_t i, std::size_t upper,
                 bool branch, const Order& order) const {
    const std::size_t at = load<std::uint16_t>(page, kPageHeaderBytes + 2 * i);
    Node node;
    bool inside = at >= upper && at + kNodeHeaderBytes <= page_bytes_;
    if (inside) {
      const std::uint32_t low = load<std::uint16_t>(page, at);
      const std::uint32_t high = load<std::uint16_t>(page, at + 2);
      node.flags = load<std::uint16_t>(page, at + 4);
      const std::size_t key_bytes = load<std::uint16_t>(page, at + 6);
      node.data_size = low | high << 16;
      node.child = node.data_size | static_cast<std::uint64_t>(node.flags) << 32;
      const std::size_t held =
          branch ? 0 : ((node.flags & kBigData) != 0 ? sizeof(std::uint64_t) : node.data_size);
      const std::size_t data_at = at + kNodeHeaderBytes + key_bytes;
      inside = data_at + held <= page_bytes_;
      if (inside) {
        node.key = std::string_view(page).substr(at + kNodeHeaderBytes, key_bytes);
        node.data = std::string_view(page).substr(data_at, held);
      }
    }
    if (!inside) {
      damage(number, formatted("of {} has a record that extends beyond the page", order.name));
    }
    return node;
  }

  static bool below(const Order& order, std::string_view a, std::string_view b) {
    return order.integer_keys ? load<std::uint64_t>(a, 0) < load<std::uint64_t>(b, 0) : a < b;
  }

  void check_key(std::string_view key, std::uint64_t number, const Order& order) const {
    if (key.empty() || key.size() > 511 || (order.integer_keys && key.size() != 8)) {
      damage(number, formatted("of {} has a key with an impossible length", order.name));
    }
  }

  void descend(const Node& node, std::uint64_t number, std::size_t i, unsigned depth,
               Order& order) {
    if (i > 0) {  // LMDB ignores the first key of a branch page
      check_key(node.key, number, order);
      if (order.last && !below(order, *order.last, node.key)) {
        damage(number, formatted("of {} is out of order", order.name));
      }
      if (!order.bound || below(order, *order.bound, node.key)) {
        order.bound = std::string(node.key);
      }
      if (read_ >= read_max_ && node.key > first_key_) {
        stopped_at_ = node.key;
        return;
      }
    }
    walk_page(node.child, depth - 1, order);
  }

  void visit(const Node& node, std::uint64_t number, Order& order) {
    check_key(node.key, number, order);
    if ((order.last && !below(order, *order.last, node.key)) ||
        (order.bound && below(order, node.key, *order.bound))) {
      damage(number, formatted("of {} is out of order", order.name));
    }
    order.last = std::string(node.key);
    ++order.counted.entries;
    std::string big;
    if ((node.flags & kBigData) != 0) {
      big = read_overflow(node, number, order);
    }
    const std::string_view data = big.empty() ? node.data : std::string_view(big);
    const bool of_tables = order.name == "the table of tables";
    if ((node.flags & ~(kBigData | kSubTable)) != 0 ||
        of_tables != ((node.flags & kSubTable) != 0) || (of_tables && data.size() != kTableBytes)) {
      damage(number, formatted("of {} has a record of unknown type", order.name));
    }
    if (of_tables) {
      tables_.emplace_back(std::string(node.key), load_tree(data, 0));
    }
    if (order.integer_keys) {
      if (load<std::uint64_t>(node.key, 0) > meta_.transaction) {
        damage(number, formatted("of {} refers to a transaction id that is too high", order.name));
      }
      free_lists_.emplace_back(data);
    }
  }

  std::string read_overflow(const Node& node, std::uint64_t number, Order& order) {
    const std::uint64_t first = load<std::uint64_t>(node.data, 0);
    // A value keeps all of its pages if it shrinks in the transaction that wrote it. That also
    // happens to lists of free pages.
    std::string header(kPageHeaderBytes, '\0');
    (void)file_.read(std::min(first, meta_.last_page) * page_bytes_, header);  // read again below
    const std::uint64_t count = load<std::uint32_t>(header, 12);
    const std::string pages = read_page(first, count, order);
    if (load<std::uint16_t>(pages, 10) != kOverflow ||
        pages.size() < kPageHeaderBytes + node.data_size) {
      damage(number, formatted("of {} points to a page that is not an overflow page", order.name));
    }
    order.counted.overflow_pages += count;
    return pages.substr(kPageHeaderBytes, node.data_size);
  }

  /// Checks a list of free pages: a count, then the page numbers in descending order.
  void check_free_list(const std::string& list) {
    const std::uint64_t room = list.size() / 8;
    const std::uint64_t count = room == 0 ? 0 : load<std::uint64_t>(list, 0);
    if (room == 0 || count > room - 1) {
      throw Damage{"the list of free pages has an impossible length"};
    }
    std::uint64_t previous = kNoPage;
    for (std::uint64_t i = 1; i <= count; ++i) {
      const std::uint64_t page = load<std::uint64_t>(list, 8 * i);
      if (page < 2 || page > meta_.last_page || page >= previous || seen_[page]) {
        throw Damage{formatted(
            "the list of free pages contains page {}, but that page is in use or does not exist",
            page)};
      }
      seen_[page] = true;
      previous = page;
    }
  }

  const File& file_;
  const Scope scope_;
  const std::function<void(std::uint64_t, std::uint64_t)> on_progress_;
  bool skips_leaves_ = false;
  std::uint64_t read_ = 0;
  std::uint64_t read_max_ = kNoPage;
  /// The part of the current table that is read. Empty keys stand for its ends.
  std::string first_key_;
  std::string stopped_at_;
  std::uint64_t page_bytes_ = 0;
  Meta meta_;
  std::vector<bool> seen_;
  std::vector<std::pair<std::string, Tree>> tables_;
  std::vector<std::string> free_lists_;
};

Status verify_scope(const File& file, Walk::Scope scope,
                    const std::function<void(std::uint64_t, std::uint64_t)>& on_progress) try {
  Walk walk(file, scope, on_progress);
  // This finds free pages that are unreadable, and is faster than reading in the order of the
  // trees. Do not read to the file's end: a damaged page number may have made it huge.
  if (scope != Walk::Scope::kLog) {
    if (Status read = read_into_cache(file, walk.bytes()); !read) return read;
  }
  PagesRead start;
  walk.run(start, kNoPage / 2);
  return {};
} catch (const Damage& found) {
  return Error{found.what};
}

}  // namespace

Status verify_pages(const File& file,
                    const std::function<void(std::uint64_t, std::uint64_t)>& on_progress) {
  return verify_scope(file, Walk::Scope::kAll, on_progress);
}

Status verify_pages_except_log(const File& file) {
  return verify_scope(file, Walk::Scope::kExceptLogLeaves, nullptr);
}

Status verify_log_pages(const File& file) { return verify_scope(file, Walk::Scope::kLog, nullptr); }

Result<std::uint64_t> verified_length(const File& file) try {
  return Walk(file, Walk::Scope::kAll).bytes();
} catch (const Damage& found) {
  return Error{found.what};
}

Result<bool> verify_some_pages(const File& file, PagesRead& read, std::uint64_t pages) try {
  return Walk(file, Walk::Scope::kAll).run(read, pages);
} catch (const Damage& found) {
  return Error{found.what};
}

}  // namespace ticketd::store
