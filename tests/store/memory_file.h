// A file in memory that can lose or tear unsynced writes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/random.h"
#include "store/files/file.h"

namespace ticketd::store::testing {

class MemoryFile : public BlockFile {
 public:
  static constexpr std::uint64_t kSectorBytes = 512;

  const std::string& name() const override { return name_; }
  std::uint64_t size() const override { return now_.size(); }
  Status read(std::uint64_t offset, std::span<char> out) const override;
  Status write(std::uint64_t offset, std::string_view bytes) override;
  Status sync() override;

  /// Simulates a power failure: each sector written since the last sync is kept or lost at random.
  void crash(Random& random);
  /// These functions make the next write or the next sync fail. After a failed sync, unsynced data
  /// remains unsynced.
  void fail_next_write(const std::string& why) { write_failure_ = why; }
  void fail_next_sync(const std::string& why) { sync_failure_ = why; }

  std::string& bytes() { return now_; }
  std::uint64_t writes() const { return writes_; }
  std::uint64_t syncs() const { return syncs_; }
  /// Number of writes past the end of the file. The flush after such a write must also write
  /// metadata.
  std::uint64_t growths() const { return growths_; }

 private:
  std::string name_ = "memory/journal";
  std::string now_;
  /// The previous contents of the sectors that were written since the last sync.
  std::map<std::uint64_t, std::string> unsynced_;
  std::optional<std::string> write_failure_;
  std::optional<std::string> sync_failure_;
  std::uint64_t writes_ = 0;
  std::uint64_t syncs_ = 0;
  std::uint64_t growths_ = 0;
};

}  // namespace ticketd::store::testing
