// Damage to state tables and snapshot files, and its repair.
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/random.h"
#include "replica/replica.h"
#include "store/records/segments.h"
#include "store/state_view.h"
#include "tests/sim/faults/faults.h"
#include "tests/sim/node/engine.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

namespace {

void flip_bit(Random& random, std::string& bytes) {
  if (bytes.empty()) return;
  char& byte = bytes[random.below(bytes.size())];
  byte = static_cast<char>(byte ^ (1 << random.below(8)));
}

/// Each kind of record is equally likely, however few records it has. The rows of deferred changes
/// and the rows of segments are two more kinds.
std::string draw_key(Random& random, const RecordStore& table) {
  std::vector<std::vector<std::string_view>> kinds;
  std::string_view previous;
  for (const auto& [key, value] : table) {
    const auto kind = std::string_view(key).substr(0, 1);
    if (kind != std::exchange(previous, kind)) kinds.emplace_back();
    kinds.back().push_back(key);
  }
  const std::vector<std::string_view>& keys = kinds[random.below(kinds.size())];
  return std::string(keys[random.below(keys.size())]);
}

/// Damages one record, or a page of records, from `key` on. Returns what the disk now returns.
const char* damage(Random& random, const std::string& key, const RecordStore& earlier,
                   RecordStore& table) {
  const auto first = table.find(key);
  auto end = first;
  for (auto left = log_uniform(random, 1, 64); left > 0 && end != table.end(); --left) ++end;
  switch (random.below(6)) {
    case 0:
      flip_bit(random, first->second);
      return "a changed value";
    case 1: {
      auto record = table.extract(first);
      flip_bit(random, record.key());
      table.insert(std::move(record));
      return "a changed key";
    }
    case 2:
      table.erase(first, end);
      return "no records";
    case 3:
      for (auto record = first; record != end; ++record) {
        record->second = table.at(draw_key(random, table));
      }
      return "values from elsewhere";
    case 4: {
      const auto earlier_end = end == table.end() ? earlier.end() : earlier.lower_bound(end->first);
      table.erase(first, end);
      table.insert(earlier.lower_bound(key), earlier_end);
      return "outdated records";
    }
    default:
      first->second = SimulatedEngine::kUnreadable;
      return "an error";
  }
}

}  // namespace

/// The damage follows after a delay, so that the disk can return the records that it has now.
void Faults::rot_data() {
  Process* running = pick_running();
  Process& victim = running != nullptr ? *running : pick();
  if (random_.chance(1, 3)) rot_snapshots(victim);
  simulation_.events.after(span(), [this, &victim, earlier = victim.durable().records] {
    if (simulation_.healed()) return;
    rot_table(victim, earlier);
    // Often the cluster cannot afford the damage, so try again.
    if (random_.chance(5, 6)) rot_data();
  });
}

void Faults::rot_table(Process& victim, const RecordStore& earlier) {
  DurableState& durable = victim.durable();
  // Reads are unchecked until the table has its final segment.
  const std::string final_row = std::string(store::kSegmentRows).append(store::Segments::kEnd);
  if (durable.intact_records || !durable.records.contains(final_row)) return;
  if (!may_lose_disk(victim)) return;
  RecordStore intact = durable.records;
  const std::string key = draw_key(random_, intact);
  const char* result = damage(random_, key, earlier, durable.records);
  if (durable.records == intact) return;
  durable.intact_records = std::move(intact);
  durable.was_damaged = true;
  ++simulation_.statistics.damaged_tables;
  simulation_.record_fault(Fault::kDataRot, victim);
  simulation_.log(victim, "has a disk that returns ", result, " for keys that begin with byte ",
                  +static_cast<unsigned char>(key.front()));
}

void Faults::rot_snapshots(Process& victim) {
  for (SnapshotFile& file : victim.durable().files) {
    auto bytes = std::make_shared<std::string>(*file.bytes);
    flip_bit(random_, *bytes);
    file.bytes = std::move(bytes);
    file.is_damaged = true;
    ++simulation_.statistics.damaged_snapshots;
    simulation_.log(victim, "has a flipped bit in its snapshot at ", file.snapshot_id.index);
  }
}

void Faults::repair(Process& process) {
  const Process* leader = simulation_.leader();
  if (leader == nullptr || !leader->replica().node().ready_to_serve()) {
    return simulation_.events.after(kSecond,
                                    [this, &process] { simulation_.operators.restart(process); });
  }
  simulation_.log(process, "gives up its damaged data");
  ++simulation_.statistics.repairs;
  replace(process);
}

}  // namespace ticketd::sim
