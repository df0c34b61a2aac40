// Recomputes the tree's totals from its records. The tree keeps them by adding and subtracting, and
// all members make the same mistakes, so comparing members cannot reveal a wrong total.
//
// The records come one at a time, and may not fit into memory. So a number that each node or
// session keeps is multiplied by a hash of its owner, and only the sums are compared. Two errors
// cancel out only if hashes collide.
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/hash.h"
#include "base/text/format.h"
#include "services/tree/records.h"
#include "services/tree/state_machine.h"

namespace ticketd::tree {

namespace {

/// Positions in Census::sums.
enum Recounted : std::uint8_t {
  kNodeCount,
  kDataSize,
  kSessionCount,
  kEphemeralCount,
  kChildCounts,
  kSizesApart,
  kOwnedCounts,
  kOwnedSizes,
  kSlotRecords,
  kUnusedRecords,
};
/// The sums before this one are plain totals, whose values are worth showing.
constexpr std::size_t kFirstHashed = kChildCounts;
constexpr std::array kRecountedNames{"znodes",
                                     "bytes of data in znodes",
                                     "sessions",
                                     "ephemeral znodes",
                                     "a znode with a wrong number of children",
                                     "a znode with a wrong size of data",
                                     "a session with a wrong number of ephemeral znodes",
                                     "a session with a wrong size of ephemeral znodes",
                                     "a wrong list of ephemeral znodes",
                                     "a wrong list of containers and znodes with a time to live"};
static_assert(kRecountedNames.size() <= services::Census::kSums);

/// Returns an odd hash of a key without its kind, so that no multiple of the hash is 0.
std::uint64_t weight_of(std::string_view key) { return hash64(key.substr(2)) | 1; }

bool has_hashed_parent(std::string_view key) { return key[2] != '/' && key[2] != '\0'; }

/// Takes the key of a node, or a children_prefix(). All parents with hashed paths share one weight,
/// because their own keys may not reveal these paths.
std::uint64_t parent_weight(std::string_view key) {
  return has_hashed_parent(key) ? 1 : weight_of(key.substr(0, key.find('\0', 2)));
}

/// Returns the parent_weight() of the node's children.
std::uint64_t weight_as_parent(std::string_view key, const Node& node) {
  if (has_hashed_parent(key)) return 1;
  std::string path(key.substr(2));
  if (const std::size_t slash = path.find('\0'); slash != std::string::npos) {
    path[slash] = '/';
    if (!node.long_name.empty()) path.replace(slash + 1, std::string::npos, node.long_name);
  }
  return parent_weight(children_prefix(path));
}

void count_node(std::string_view key, const Node& node, services::Census::Sums& sums) {
  ++sums[kNodeCount].counted;
  sums[kDataSize].counted += node.data_bytes();
  if (node.children > 0) sums[kChildCounts].kept += node.children * weight_as_parent(key, node);
  if (key.substr(2) != "/") sums[kChildCounts].counted += parent_weight(key);
  if (node.external_data_bytes > 0)
    sums[kSizesApart].kept += node.external_data_bytes * weight_of(key);
  if (node.kind == Node::Kind::kEphemeral) {
    ++sums[kEphemeralCount].counted;
    sums[kOwnedCounts].counted += weight_of(session_key(node.owner));
    sums[kSlotRecords].counted += services::record_hash(ephemeral_key(node.owner, node.slot), key);
  } else if (node.kind != Node::Kind::kPersistent) {
    sums[kUnusedRecords].counted += weight_of(key);
  }
}

}  // namespace

void StateMachine::count(std::string_view key, std::string_view value,
                         services::Census::Sums& sums) const {
  if (key.front() != kService) return;
  if (key == kTotalsKey) {
    const Totals totals = decode_totals(value).value();
    sums[kNodeCount].kept = totals.nodes;
    sums[kDataSize].kept = totals.data_bytes;
    sums[kSessionCount].kept = totals.sessions;
    sums[kEphemeralCount].kept = totals.ephemerals;
  } else if (key[1] == 'n') {
    count_node(key, decode_node(value).value(), sums);
  } else if (key[1] == 'd') {
    sums[kSizesApart].counted += value.size() * weight_of(key);
  } else if (key[1] == 's') {
    const Session session = decode_session(value).value();
    ++sums[kSessionCount].counted;
    sums[kOwnedCounts].kept += session.ephemerals * weight_of(key);
    sums[kOwnedSizes].kept += session.ephemeral_bytes * weight_of(key);
  } else if (key[1] == 'e') {
    const std::string_view session = key.substr(0, key.size() - sizeof(Node::slot));
    sums[kOwnedSizes].counted += value.size() * weight_of(session);
    sums[kSlotRecords].kept += services::record_hash(key, node_key(value));
  } else if (key[1] == 'u') {
    sums[kUnusedRecords].kept += weight_of(key);
  }
}

Status StateMachine::matches(const services::Census& census,
                             const services::Position& /*position*/) const {
  for (std::size_t i = 0; i < kRecountedNames.size(); ++i) {
    const auto [kept, counted] = census.sums[i];
    if (kept == counted) continue;
    if (i >= kFirstHashed) return Error{std::string("it holds ") + kRecountedNames[i]};
    return Error{formatted("it holds {} {} instead of {}", counted, kRecountedNames[i], kept)};
  }
  return {};
}

}  // namespace ticketd::tree
