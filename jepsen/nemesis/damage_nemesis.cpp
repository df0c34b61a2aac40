#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <vector>

#include "base/bytes.h"
#include "base/text/format.h"
#include "jepsen/blocking_client.h"
#include "jepsen/nemesis/choose.h"
#include "jepsen/nemesis/nemeses.h"
#include "jepsen/shim/undo_format.h"

namespace ticketd::jepsen {

namespace {

namespace fs = std::filesystem;
using shim::kSectorBytes;

constexpr std::size_t kPageBytes = 4096, kDailyRepairsMax = 3;
/// Parts of lines in a node's log.
constexpr std::string_view kRestarted = "restarted because of damaged data",
                           kRepairing = "repairing this node", kVerified = "verified all data",
                           kWornOut = "times within a day";

/// Returns the little-endian integer of `size` bytes at this offset, or 0 beyond the end.
std::uint64_t integer_at(std::string_view file, std::size_t offset, std::size_t size) {
  std::string bytes(file.substr(std::min(offset, file.size()), size));
  bytes.resize(sizeof(std::uint64_t));
  return ByteReader(bytes).u64();
}

/// Walks from LMDB's newer meta page to a random leaf of a random table that is not empty. Returns
/// the offset of that leaf, or sometimes of a page on the way. The layout follows mdb.c.
std::size_t page_in_use(std::string_view file, Random& random) {
  constexpr std::size_t kTransaction = 144, kMainRoot = 128, kTableRoot = 40, kOffsets = 16;
  constexpr std::size_t kDepthMax = 20, kBranchPage = 1, kTableNode = 2;
  const bool second_is_newer =
      integer_at(file, kPageBytes + kTransaction, 8) > integer_at(file, kTransaction, 8);
  std::vector<std::size_t> path = {second_is_newer ? kPageBytes : 0};
  std::uint64_t next = integer_at(file, path.front() + kMainRoot, 8);
  while (path.size() < kDepthMax) {
    // An empty table has no valid root. Then stay on this page, and choose another node.
    path.push_back(next < file.size() / kPageBytes ? next * kPageBytes : path.back());
    const std::size_t page = path.back(), end_of_offsets = integer_at(file, page + 12, 2);
    if (end_of_offsets < kOffsets + 2) break;
    const std::size_t which = random.below((end_of_offsets - kOffsets) / 2);
    const std::size_t node = page + integer_at(file, page + kOffsets + 2 * which, 2);
    if (integer_at(file, page + 10, 2) == kBranchPage) {
      next = integer_at(file, node, 6);
    } else if (integer_at(file, node + 4, 2) == kTableNode) {
      next = integer_at(file, node + 8 + integer_at(file, node + 6, 2) + kTableRoot, 8);
    } else {
      break;
    }
  }
  return random.chance(1, 2) ? path.back() : path[random.below(path.size())];
}

/// Returns the offset of a page. Prefers pages that matter, such as the header of the journal.
std::size_t choose_page(const fs::path& path, std::string_view file, Random& random) {
  if (random.chance(1, 4)) return random.below(file.size()) / kPageBytes * kPageBytes;
  return path.filename() == "data.mdb" ? page_in_use(file, random) : 0;
}

/// Damages the file in a random way, and says how. A lost write brings back a page of `earlier`.
std::string damage_file(const fs::path& path, std::string earlier, Random& random) {
  const std::string file = file_text(path);
  if (file.empty())
    return formatted("no damage, because {} is gone or empty", path.filename().string());
  const auto overwrite = [&](const std::string& kind, std::size_t at, const std::string& bytes) {
    std::fstream out(path, std::ios::in | std::ios::out | std::ios::binary);
    out.seekp(static_cast<std::streamoff>(at)) << bytes.substr(0, file.size() - at);
    return formatted("{} at byte {} of {}", kind, at, path.filename().string());
  };
  std::size_t page = choose_page(path, file, random);
  const std::size_t byte = page + random.below(std::min(kPageBytes, file.size() - page));
  const int bit = 1 << random.below(8);
  switch (random.below(6)) {
    case 0:
      return overwrite("flipped bit", byte, {static_cast<char>(file[byte] ^ bit)});
    case 1:
      return overwrite("zeroed sector", byte - byte % kSectorBytes, std::string(kSectorBytes, 0));
    case 2:
      return overwrite("zeroed page", page, std::string(kPageBytes, 0));
    case 3: {
      const std::string database = file_text(path.parent_path() / "data.mdb");
      return overwrite("misdirected write", page,
                       database.substr(page_in_use(database, random), kPageBytes));
    }
    case 4:
      earlier.resize(file.size());
      for (int tries = 0; tries < 1000; ++tries) {
        if (file.compare(page, kPageBytes, earlier, page, kPageBytes) != 0) break;
        page = choose_page(path, file, random);
      }
      return overwrite("lost write", page, earlier.substr(page, kPageBytes));
    default:
      std::error_code gone;
      fs::resize_file(path, byte, gone);  // reads fail even through a mapping
      return formatted("truncation at byte {} of {}", byte, path.filename().string());
  }
}

/// Returns the node's files whose names end with `suffix`. Skips files without data.
std::vector<fs::path> files_of(const Cluster& cluster, std::uint32_t node, const char* suffix) {
  std::vector<fs::path> files;
  for (const auto& entry : fs::directory_iterator(cluster.data(node))) {
    const std::string name = entry.path().filename();
    if (name.ends_with(suffix) && !name.starts_with("lock") && name != "reserve")
      files.push_back(entry);
  }
  std::ranges::sort(files);
  return files;
}

/// Returns what the node has logged since the last call. Records a failure if an intact node has
/// tried to repair itself.
std::string read_new_lines(FaultContext& context, std::uint32_t node) {
  std::string log = file_text(context.cluster.log(node), context.log_read[node]);
  context.log_read[node] += log.size();
  if (!context.damaged.contains(node) && (log.contains(kRestarted) || log.contains(kRepairing))) {
    context.failures.push_back(formatted("{} is intact, but tried to repair itself; see {}",
                                         node_names({node}), context.cluster.log(node).string()));
  }
  return log;
}

/// Call this right before the node is damaged.
void allow_repair(FaultContext& context, std::uint32_t node) {
  const auto status = context.cluster.status(node);
  read_new_lines(context, node);
  context.damaged[node] = status && status->repairs >= kDailyRepairsMax;
}

/// Waits until the node exits, or has verified its data. Returns false on timeout.
bool wait_verified(FaultContext& context, std::uint32_t node) {
  return wait_until(std::chrono::minutes(2), [&] {
    const std::string log = file_text(context.cluster.log(node), context.log_read[node]);
    // The first verification may have begun before the damage.
    const std::size_t from = log.contains(kRepairing) ? log.rfind(kRepairing) : log.find(kVerified);
    const bool verified = from != std::string::npos && log.substr(from + 1).contains(kVerified);
    return !context.cluster.running(node) ||
           (verified && !fs::exists(context.cluster.data(node) / "damaged"));
  });
}

/// Lets the node's syncs pass one by one, until `witness` lists a newer incarnation than `old`, as
/// a voter if `promoted`. Returns false if the node exits first, or on timeout.
bool hold_repair(FaultContext& context, const NodeStatus& old, std::uint32_t witness,
                 bool promoted) {
  Cluster& cluster = context.cluster;
  const auto node = static_cast<std::uint32_t>(old.id);
  const auto is_back = [&](const MemberStatus& member) {
    return member.id == node && member.incarnation > old.incarnation && (member.voter || !promoted);
  };
  const auto keep_body = [](const client::HttpAnswer& answer, Step& step) {
    step.path = answer.body;
    return Status();
  };
  bool in_time = false;
  // With a `ticketd status` for each sync, the node would not catch up. So ask over HTTP, on a
  // thread that enters the clients' network.
  std::thread([&] {
    if (context.network && !context.network->enter(Cluster::kClientHost).ok()) return;
    BlockingClient http(cluster.http_addresses(), cluster.credentials());
    in_time = wait_until(std::chrono::minutes(1), [&] {
      const std::uint64_t held = cluster.shim(node)->held();
      Step step;
      step.node = witness;
      const Status asked =
          http.ask_http(step, {"GET", "/status", "Accept: application/json\r\n"}, keep_body,
                        Cluster::Clock::now() + context.election_timeout);
      const auto status = parse_status(step.path);
      if (asked.ok() && status && std::ranges::any_of(status->members, is_back)) return true;
      cluster.shim(node)->release(held);
      return !cluster.running(node);
    });
  }).join();
  return in_time && cluster.running(node);
}

/// Replaces the hold on the node's syncs with a random trouble, and describes it.
std::string begin_trouble(FaultContext& context, std::uint32_t node, bool promoted) {
  NodeShim& node_shim = *context.cluster.shim(node);
  // A readmitted node has yet to open its directory, and would rightly exit on a full disk.
  switch (context.random.below(promoted ? 4 : 3)) {
    case 0:
      node_shim.hang();
      return "hung disk";
    case 1:
      node_shim.slow_syncs(2 * context.election_timeout);
      node_shim.hang(0);
      return "slow disk";
    case 3:
      node_shim.fail(shim::kGrow, ENOSPC);
      node_shim.hang(0);
      return "full disk";
    default:
      context.cluster.pause(node);
      node_shim.hang(0);
      for (int slice = 0; slice < 3; ++slice) {
        std::this_thread::sleep_for(context.election_timeout / 2);
        context.cluster.resume(node);
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
        context.cluster.pause(node);
      }
      return "starved";
  }
}

}  // namespace

std::string disturb_repair(FaultContext& context) {
  Cluster& cluster = context.cluster;
  if (cluster.size() < 3) return "skipped: the cluster has fewer than three nodes";
  const Nodes bad = minority(context);
  const std::uint32_t node = bad.front(), witness = all_except(context, bad).front();
  const std::string name = node_names({node});
  const auto old = cluster.status(node);
  if (!old) return formatted("skipped: {} does not answer", name);
  allow_repair(context, node);
  if (!stop_cleanly(context, node)) return name + ", which did not exit cleanly";
  fs::resize_file(cluster.data(node) / "data.mdb", 2 * kPageBytes);
  cluster.shim(node)->hang(shim::kSync);
  const bool promoted = context.random.chance(3, 4);
  // heal() reports a node that does not start, or does not repair itself.
  if (!cluster.start(node).ok() || !hold_repair(context, *old, witness, promoted)) {
    return name + ", which did not come back";
  }
  for (const std::uint32_t other : bad) {
    if (other != node) cluster.pause(other);
  }
  return formatted("{}: {} at the {} of {}", node_names(bad),
                   begin_trouble(context, node, promoted), promoted ? "promotion" : "readmission",
                   name);
}

std::string damage_node(FaultContext& context, bool stopped) {
  Cluster& cluster = context.cluster;
  Random& random = context.random;
  if (cluster.size() < 3) return "skipped: the cluster has fewer than three nodes";
  const bool leads = !stopped && random.chance(3, 4), cold = leads && random.chance(1, 2);
  const std::uint32_t node = (leads && !cold ? leader(context) : random_node(context)).front();
  const std::string name = node_names({node}) + (cold ? ", restarted" : "");
  if (cold) {
    // If the restart fails, heal() reports the error.
    if (!stop_cleanly(context, node) || !cluster.start(node).ok()) return "a restart failed";
    cluster.wait_responsive(node);
    static_cast<void>(
        cluster.command({"transfer", std::to_string(node), "--peer", to_string(cluster.peer(node))},
                        std::chrono::seconds(5)));
  }
  const std::string text = name + (cluster.leader() == node ? ", leader: " : ": ");
  if (!stopped && random.chance(1, 8)) {
    allow_repair(context, node);
    NodeShim& node_shim = *cluster.shim(node);
    const std::uint64_t before = node_shim.failed();
    node_shim.fail(shim::kRead, EIO, random.below(5), 1);
    wait_until(std::chrono::seconds(5), [&] { return node_shim.failed() != before; });
    return text + "read error";
  }
  const std::vector<fs::path> files = files_of(cluster, node, random.chance(1, 2) ? ".mdb" : "");
  const fs::path& path = files[random.below(files.size())];
  const std::string earlier = file_text(path);
  std::this_thread::sleep_for(std::chrono::milliseconds(random.between(100, 400)));
  allow_repair(context, node);
  // After a crash, damage to the last journal record would look like a torn write.
  if (stopped && !stop_cleanly(context, node)) return text + "did not exit cleanly";
  const std::string how = damage_file(path, earlier, random);
  return text + how + (stopped && !cluster.start(node).ok() ? "; failed to restart" : "");
}

std::string damage_snapshot(FaultContext& context, std::uint32_t receiver) {
  for (const std::uint32_t node : shuffled_nodes(context)) {
    for (const fs::path& path : files_of(context.cluster, node, ".snap")) {
      if (node == receiver) allow_repair(context, node);
      std::string text = node_names({node}) + ": " + damage_file(path, "", context.random);
      // A sender needs no repair, only a new file. Make it begin the transfer again.
      if (node != receiver) context.cluster.kill(receiver);
      return text;
    }
  }
  return "no snapshot file to damage";
}

Status check_repairs(FaultContext& context, std::vector<std::string>& failures) {
  Cluster& cluster = context.cluster;
  for (const auto& damaged : context.damaged) {
    const std::uint32_t node = damaged.first;
    const bool worn_out = damaged.second;
    const auto fail = [&](const char* what) {
      failures.push_back(
          formatted("{} {}; see {}", node_names({node}), what, cluster.log(node).string()));
    };
    if (!wait_verified(context, node)) fail("did not verify its data");
    const std::string log = read_new_lines(context, node);
    if (cluster.running(node)) {
      context.outcome = log.contains(kRepairing) ? "repaired itself" : "needed no repair";
      if (worn_out && log.contains(kRepairing)) fail("repaired itself four times in a day");
    } else if (worn_out && log.contains(kWornOut) && cluster.ending(node) == Cluster::kRefused) {
      context.outcome = "exited after three repairs, and got a new disk";
      cluster.wipe(node);
      const std::uint32_t contact = all_except(context, {node}).front();
      if (Status joined = cluster.join(node, contact, {"--replace"}); !joined.ok()) return joined;
    }
  }
  context.damaged.clear();
  for (std::uint32_t node = 1; node <= cluster.size(); ++node) read_new_lines(context, node);
  return {};
}

}  // namespace ticketd::jepsen
