#include "jepsen/cluster/power_cut.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "base/text/format.h"
#include "jepsen/cluster/descriptor.h"
#include "jepsen/shim/undo_format.h"

namespace ticketd::jepsen {

namespace {

namespace fs = std::filesystem;
using shim::kSectorBytes;
using shim::UndoKind;
using Sector = std::array<char, kSectorBytes>;

/// An earlier value of a sector or of a file's size. `until` is the sequence number of the change
/// that replaced this value.
template <class Value>
struct OldValue {
  std::uint64_t until;
  Value value;
  /// True if the new value was written but its sync failed. Later syncs do not make it durable.
  bool sync_failed = false;
};

struct Record : shim::UndoRecord {
  std::string payload;
};

std::vector<Record> read_log(const fs::path& path) {
  std::vector<Record> records;
  std::ifstream file(path, std::ios::binary);
  std::array<std::uint64_t, sizeof(shim::UndoHeader) / 8> header = {};
  static_assert(sizeof header == sizeof(shim::UndoHeader));
  file.read(reinterpret_cast<char*>(header.data()), sizeof header);
  for (std::uint64_t at = sizeof header; file && at < header[0];) {
    Record record = {};
    file.read(reinterpret_cast<char*>(static_cast<shim::UndoRecord*>(&record)),
              sizeof(shim::UndoRecord));
    record.payload.resize(record.payload_bytes);
    file.read(record.payload.data(), static_cast<std::streamsize>(record.payload.size()));
    at += sizeof(shim::UndoRecord) + shim::padded(record.payload_bytes);
    file.seekg(static_cast<std::streamoff>(at));
    records.push_back(std::move(record));
  }
  return records;
}

/// Earlier states of one file. A power cut may bring back any of these sectors and sizes.
struct AtRisk {
  std::map<std::uint64_t, std::vector<OldValue<Sector>>> sectors;
  std::vector<OldValue<std::uint64_t>> sizes;
};

void add_write(AtRisk& risk, const Record& record) {
  for (std::uint64_t at = 0; at < record.length; at += kSectorBytes) {
    OldValue<Sector> old_value = {record.sequence, {}, false};
    if (at < record.payload.size()) record.payload.copy(old_value.value.data(), kSectorBytes, at);
    risk.sectors[(record.offset + at) / kSectorBytes].push_back(old_value);
  }
  risk.sizes.push_back({record.sequence, record.old_size, false});
}

/// Drops the old values whose replacements are now durable. A power cut cannot bring them back.
template <class Value>
void mark_durable(std::vector<OldValue<Value>>& old_values, std::uint64_t sequence) {
  const auto last = std::find_if(
      old_values.rbegin(), old_values.rend(),
      [&](const auto& old_value) { return old_value.until < sequence && !old_value.sync_failed; });
  old_values.erase(old_values.begin(), last.base());
}

void mark_durable(AtRisk& risk, std::uint64_t sequence) {
  for (auto& [number, old_values] : risk.sectors) mark_durable(old_values, sequence);
  std::erase_if(risk.sectors, [](const auto& sector) { return sector.second.empty(); });
  mark_durable(risk.sizes, sequence);
}

void mark_sync_failed(AtRisk& risk) {
  const auto mark_all = [](auto& old_values) {
    for (auto& old_value : old_values) old_value.sync_failed = true;
  };
  for (auto& [number, old_values] : risk.sectors) mark_all(old_values);
  mark_all(risk.sizes);
}

AtRisk at_risk(const std::vector<Record>& log) {
  AtRisk risk;
  for (const Record& record : log) {
    if (record.kind == UndoKind::kWritten) add_write(risk, record);
    if (record.kind == UndoKind::kSynced) mark_durable(risk, record.offset);
    if (record.kind == UndoKind::kSyncFailed) mark_sync_failed(risk);
    if (record.kind != UndoKind::kMadeDurable) continue;
    const std::uint64_t first = record.offset / kSectorBytes;
    risk.sectors.erase(risk.sectors.lower_bound(first),
                       risk.sectors.lower_bound(first + record.length / kSectorBytes));
    risk.sizes.clear();
  }
  return risk;
}

/// Returns a random n. The power cut then loses each change with probability n / 64.
std::uint64_t pick_chance(Random& random) {
  constexpr std::array<std::uint64_t, 5> kChances = {64, 32, 8, 1, 0};
  return kChances[static_cast<std::size_t>(random.below(kChances.size()))];
}

template <class Value>
const Value* pick_old_value(const std::vector<OldValue<Value>>& old_values, std::uint64_t chance,
                            Random& random) {
  if (old_values.empty() || !random.chance(chance, 64)) return nullptr;
  // If the power cut loses every change, revert to the oldest value.
  const std::uint64_t which = chance == 64 ? 0 : random.below(old_values.size());
  return &old_values[static_cast<std::size_t>(which)].value;
}

Status undo_content(const fs::path& path, const AtRisk& risk, Random& random, Lost& lost) {
  const Descriptor file(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  struct stat status = {};
  if (!file || ::fstat(file.get(), &status) != 0) {
    return Error{formatted("cannot open {}: {}", path.string(), std::strerror(errno))};
  }
  const auto size = static_cast<std::uint64_t>(status.st_size);
  const std::uint64_t chance = pick_chance(random);
  const std::uint64_t* const old_size = pick_old_value(risk.sizes, chance, random);
  const std::uint64_t new_size = old_size != nullptr ? *old_size : size;
  if (new_size != size) ++lost.sizes;
  bool good = ::ftruncate(file.get(), static_cast<off_t>(new_size)) == 0;
  for (const auto& [number, old_values] : risk.sectors) {
    ++lost.sectors_at_risk;
    const Sector* const old_value = pick_old_value(old_values, chance, random);
    const std::uint64_t at = number * kSectorBytes;
    if (old_value == nullptr || at >= new_size) continue;
    ++lost.sectors;
    const std::size_t bytes = std::min(kSectorBytes, new_size - at);
    good = good && ::pwrite(file.get(), old_value->data(), bytes, static_cast<off_t>(at)) ==
                       static_cast<ssize_t>(bytes);
  }
  if (good) return {};
  return Error{formatted("cannot write {}: {}", path.string(), std::strerror(errno))};
}

/// Returns 0 if there is no such file.
std::uint64_t inode_of(const fs::path& path) {
  struct stat status = {};
  return ::lstat(path.c_str(), &status) == 0 ? status.st_ino : 0;
}

/// Finds the file with this inode in the data directory, or among the removed files that the shim
/// kept.
std::optional<fs::path> find_inode(const fs::path& shim, const fs::path& data,
                                   std::uint64_t inode) {
  for (const fs::path& directory : {data, shim}) {
    std::error_code error;
    for (const auto& entry : fs::directory_iterator(directory, error)) {
      if (inode_of(entry.path()) == inode) return entry.path();
    }
  }
  return std::nullopt;
}

Status undo_contents(const fs::path& shim, const fs::path& data, Random& random, Lost& lost) {
  // Sorted by inode, so that the order does not depend on how the file system lists the files.
  std::map<std::uint64_t, fs::path> logs;
  for (const auto& entry : fs::directory_iterator(shim)) {
    const std::string name = entry.path().filename();
    if (name.ends_with(shim::kUndoSuffix) && name != shim::kNamesLog) {
      logs.emplace(std::stoull(name), entry.path());
    }
  }
  for (const auto& [inode, log] : logs) {
    const AtRisk risk = at_risk(read_log(log));
    const auto path = find_inode(shim, data, inode);
    if (!path || (risk.sectors.empty() && risk.sizes.empty())) continue;
    if (Status done = undo_content(*path, risk, random, lost); !done.ok()) return done;
  }
  return {};
}

/// Undoes the creation, removal or renaming of a file. Does nothing if the change was recorded but
/// never made, because the process died in between.
void undo_name(const fs::path& shim, const fs::path& data, const Record& record) {
  const fs::path name = data / record.payload.c_str();
  const fs::path kept = shim / (shim::kRemovedPrefix + std::to_string(record.sequence));
  std::error_code ignored;
  if (record.kind == UndoKind::kCreated) {
    if (inode_of(name) == record.offset) fs::remove(name, ignored);
  } else if (record.kind == UndoKind::kRemoved) {
    fs::create_hard_link(kept, name, ignored);  // fails if the file still exists
  } else if (record.kind == UndoKind::kRenamed) {
    const fs::path other = data / (record.payload.c_str() + name.filename().string().size() + 1);
    if (inode_of(other) != record.offset) return;
    fs::rename(other, name, ignored);
    if (record.length == 1) fs::create_hard_link(kept, other, ignored);
  }
}

void undo_names(const fs::path& shim, const fs::path& data, Random& random, Lost& lost) {
  std::vector<Record> changes;
  for (Record& record : read_log(shim / shim::kNamesLog)) {
    if (record.kind == UndoKind::kSynced) {
      std::erase_if(changes, [&](const Record& each) { return each.sequence < record.offset; });
    } else {
      changes.push_back(std::move(record));
    }
  }
  lost.names_at_risk = changes.size();
  const std::uint64_t chance = pick_chance(random);
  if (chance == 64) {
    lost.names = changes.size();
  } else if (chance > 0) {
    lost.names = random.below(changes.size() + 1);
  }
  for (std::uint64_t done = 0; done < lost.names; ++done) {
    undo_name(shim, data, changes[changes.size() - 1 - static_cast<std::size_t>(done)]);
  }
}

/// Clears the write-lifetime hints of the files, which the kernel keeps only while the file system
/// is mounted.
void clear_write_hints(const fs::path& data) {
  for (const auto& entry : fs::directory_iterator(data)) {
    const Descriptor file(::open(entry.path().c_str(), O_RDONLY | O_CLOEXEC));
    std::uint64_t none = RWH_WRITE_LIFE_NOT_SET;
    if (file) ::fcntl(file.get(), F_SET_RW_HINT, &none);
  }
}

}  // namespace

std::string describe(const Lost& lost) {
  return formatted("{} of {} sectors, {} sizes, {} of {} names", lost.sectors, lost.sectors_at_risk,
                   lost.sizes, lost.names, lost.names_at_risk);
}

Result<Lost> cut_power(const fs::path& shim, const fs::path& data, Random& random) {
  Lost lost;
  if (Status done = undo_contents(shim, data, random, lost); !done.ok()) return done.error();
  undo_names(shim, data, random, lost);
  clear_write_hints(data);
  forget_unsynced(shim);
  return lost;
}

void forget_unsynced(const fs::path& shim) {
  std::vector<fs::path> gone;
  for (const auto& entry : fs::directory_iterator(shim)) {
    const std::string name = entry.path().filename();
    if (name.ends_with(shim::kUndoSuffix) || name.starts_with(shim::kRemovedPrefix)) {
      gone.push_back(entry.path());
    }
  }
  for (const fs::path& path : gone) fs::remove(path);
}

}  // namespace ticketd::jepsen
