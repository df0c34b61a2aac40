#include "cli/commands/foreign_data.h"

#include <algorithm>
#include <optional>
#include <string>

#include "base/text/format.h"
#include "server/join/prober.h"
#include "store/directory.h"
#include "store/files/file.h"
#include "store/files/layout.h"
#include "store/lmdb/verify.h"

namespace ticketd::cli {
namespace {

bool holds_go_node(const std::string& path) {
  return store::exists(path + "/stable.json") && store::exists(path + "/log/");
}

/// Also looks one level down, because the Go server's --dir has a directory for each node.
std::optional<std::string> find_go_node(const std::string& path) {
  if (holds_go_node(path)) return path;
  for (const std::string& name : store::list_directory(path)) {
    if (holds_go_node(store::in_directory(path, name))) return store::in_directory(path, name);
  }
  return std::nullopt;
}

bool may_found(const RunCommand& command, const std::string& database) {
  // An interrupted first start leaves a database without an identity.
  const bool is_empty = command.begin.force || !store::holds_data(command.node.path) ||
                        store::identity_in(database) == store::Identity{};
  if (!is_empty) return false;
  using How = server::Begin::How;
  if (command.begin.how != How::kByList) return command.begin.how == How::kStart;
  const Result<net::Security> security = server::read_peer_security(command.node.security);
  const auto is_open = [](const replica::ProbeResult& node) {
    return node.answer && node.answer->state == net::Probed::State::kOpen;
  };
  return !security ||
         std::ranges::none_of(server::probe_all(command.node.cluster, *security), is_open);
}

Error foreign_data_error(const std::string& path, const std::string& author) {
  return {formatted(
      "{} has the data of {}'s ticketd, which this server cannot read. A new cluster would begin "
      "again at 1, so nothing was changed. Before you move or delete that data, carry the last "
      "ticket over with `ticketd import`: see docs/ids/other-servers.md",
      path, author)};
}

}  // namespace

Status check_for_foreign_data(const RunCommand& command) {
  const std::string& path = command.node.path;
  const std::string database = store::in_directory(path, store::kDatabaseFile);
  // The C server's database has the same name as ours, so a node cannot even join beside it.
  if (store::exists(database) && !store::exists(store::in_directory(path, store::kJournalFile)) &&
      store::holds_tables(database, {"docs", "entries", "state"})) {
    return foreign_data_error(path, "willemt");
  }
  const auto go_node = find_go_node(command.begin.parent.empty() ? path : command.begin.parent);
  if (go_node && may_found(command, database)) return foreign_data_error(*go_node, "tidwall");
  return {};
}

}  // namespace ticketd::cli
