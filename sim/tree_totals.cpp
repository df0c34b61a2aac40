#include "sim/tree_totals.h"

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "services/tree/path.h"
#include "services/tree/records.h"
#include "sim/violation.h"

namespace ticketd::sim {

namespace {

/// The tree's records, decoded.
struct TreeRecords {
  explicit TreeRecords(const KeyMap<std::string>& records);

  std::map<std::string, tree::Node> nodes;  // by path
  std::map<std::uint64_t, tree::Session> sessions;
  /// Number of records of each kind. The kind is the second byte of the key.
  std::map<char, std::uint64_t> of_kind;
  /// Total size of the znode data that is stored in separate records.
  std::uint64_t bytes_apart = 0;
};

TreeRecords::TreeRecords(const KeyMap<std::string>& records) {
  for (const auto& [key, value] : records) {
    if (key.front() != tree::kService) continue;
    const char kind = key[1];
    ++of_kind[kind];
    if (kind == 'd') bytes_apart += value.size();
    if (kind == 's') sessions.emplace(tree::session_in(key), tree::decode_session(value).value());
    if (kind != 'n') continue;
    std::string path = key.substr(2);
    if (path != "/") path.at(path.find('\0')) = '/';
    nodes.emplace(std::move(path), tree::decode_node(value).value());
  }
}

}  // namespace

void check_tree_totals(const KeyMap<std::string>& records, raft::Index index) {
  const auto compare = [index](std::uint64_t kept, std::uint64_t counted, const auto&... what) {
    require(kept == counted, "after entry ", index, ", the tree has ", kept, what...,
            ", but a recount gives ", counted);
  };
  TreeRecords found(records);
  std::map<std::string_view, std::uint64_t> children;
  std::map<std::uint64_t, tree::Session> owners;
  std::uint64_t data_bytes = found.bytes_apart;
  std::uint64_t ephemerals = 0;
  std::uint64_t sweepable = 0;
  for (const auto& [path, node] : found.nodes) {
    ++children[tree::parent_path(path)];
    if (node.data) data_bytes += node.data->size();
    if (node.kind == tree::Node::Kind::kEphemeral) {
      require(found.sessions.contains(node.owner), "after entry ", index, ", the ephemeral znode ",
              path, " has outlived its session");
      ++ephemerals;
      ++owners[node.owner].ephemerals;
      owners[node.owner].ephemeral_bytes += path.size();
    } else if (node.kind != tree::Node::Kind::kPersistent) {
      ++sweepable;
    }
  }
  for (const auto& [path, node] : found.nodes) {
    compare(node.children, children[path], " children of ", path);
  }
  for (const auto& [id, session] : found.sessions) {
    compare(session.ephemerals, owners[id].ephemerals, " znodes of session ", id);
    compare(session.ephemeral_bytes, owners[id].ephemeral_bytes, " bytes of session ", id);
  }
  const tree::Totals totals =
      tree::decode_totals(records.at(std::string(tree::kTotalsKey))).value();
  compare(totals.nodes, found.nodes.size(), " znodes");
  compare(totals.data_bytes, data_bytes, " bytes of data");
  compare(totals.sessions, found.sessions.size(), " sessions");
  compare(totals.ephemerals, ephemerals, " ephemeral znodes");
  compare(found.of_kind['e'], ephemerals, " slots of ephemeral znodes");
  compare(found.of_kind['u'], sweepable, " znodes to sweep");
}

}  // namespace ticketd::sim
