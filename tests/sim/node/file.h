// A file on a simulated disk. After a power cut, each unsynced write has either survived, been lost
// or been torn.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "store/files/file.h"

namespace ticketd::sim {

/// What a crash does to writes in progress. kDrawn means a random choice for each write. The other
/// values let a scenario choose the result.
enum class Fate : std::uint8_t { kDrawn, kKept, kLost, kTorn };

class SimulatedFile final : public store::BlockFile {
 public:
  /// The size of a sector, which a disk writes atomically.
  static constexpr std::uint64_t kSectorBytes = 512;

  /// What a crash did to unsynced writes. Torn writes left a mix of old and new sectors.
  struct Crash {
    std::uint64_t kept = 0, lost = 0, torn = 0;
  };

  explicit SimulatedFile(std::string name) : name_(std::move(name)) {}

  const std::string& name() const override { return name_; }
  std::uint64_t size() const override;
  Status read(std::uint64_t offset, std::span<char> out) const override;
  Status write(std::uint64_t offset, std::string_view bytes) override;
  /// Has no effect after lose_power().
  Status sync() override;

  std::uint64_t writes() const { return writes_; }

  /// Prevents writes from becoming durable until crash() is called. The machine stops during the
  /// next write, so later writes are ignored.
  void lose_power() { last_write_ = writes_ + 1; }
  /// The operation that will fail next. A failed operation changes nothing.
  enum class Failing : std::uint8_t { kNothing, kWrite, kSync };
  void fail(Failing next) { failing_ = next; }
  bool will_fail() const { return failing_ != Failing::kNothing; }
  /// Simulates a crash. With kDrawn, each unsynced write independently survives, is lost, or is
  /// torn. With kTorn, each write loses only the last sector that it changes. With kLost, all
  /// unsynced writes are lost. kKept is treated like kLost, so call sync() first to keep the
  /// writes.
  Crash crash(Random& random, Fate fate = Fate::kDrawn);
  /// Damages a byte that is durable. Requires bit < 8.
  void flip_bit(std::uint64_t offset, unsigned bit);

 private:
  struct Unsynced {
    std::uint64_t offset = 0;
    std::string bytes;
  };

  void apply(std::uint64_t offset, std::string_view bytes);

  std::string name_;
  std::string durable_;
  /// The first unsynced_count_ elements are the unsynced writes, in order. The remaining elements
  /// are kept so that later writes can reuse their buffers.
  std::vector<Unsynced> unsynced_;
  std::size_t unsynced_count_ = 0;
  std::uint64_t writes_ = 0;
  /// Set while the power is lost.
  std::optional<std::uint64_t> last_write_;
  Failing failing_ = Failing::kNothing;
};

}  // namespace ticketd::sim
