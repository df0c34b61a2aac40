// Decides which nodes of the target may be deleted.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <unordered_set>
#include <vector>

#include "base/result.h"
#include "cli/copy/options.h"
#include "cli/copy/session.h"

namespace ticketd::copy {

/// Remembers every node that was seen at the source. When a node disappears from the source, its
/// copy may be deleted. The record is stored in a file with one path per line.
class Record {
 public:
  /// Reads the file, if it exists. Fails if it cannot be read or was not written by copy-tree. If
  /// `file` is empty, nothing is read or saved.
  static Result<Record> open(std::string file);

  bool has(const std::string& path) const { return paths_.contains(path); }
  void add(const std::string& path) { paths_.insert(path); }
  void remove(const std::string& path) { paths_.erase(path); }

  /// Replaces the file atomically.
  Status save() const;

 private:
  explicit Record(std::string file) : file_(std::move(file)) {}

  std::string file_;
  std::unordered_set<std::string> paths_;
};

/// A node at the target.
struct Found {
  std::string path;
  std::int32_t children = 0;
  bool ephemeral = false;
};
/// Returns the nodes in `tops` and all their descendants. Parents come before their children.
Result<std::vector<Found>> find_all(Session& session, std::vector<std::string> tops);

/// Returns the nodes that can be deleted, in an order with children before their parents. A node
/// can be deleted if `may_delete` returns true for it, and all of its children can be deleted too.
std::vector<std::string> removable(const std::vector<Found>& found,
                                   const std::function<bool(const Found&)>& may_delete);

}  // namespace ticketd::copy
