// Computes the SHA-256 of a closed period's CSV, which is not stored.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/series/reads/scan.h"

namespace ticketd::series {

/// Continues the digest of a period where other scans have left it. That is safe because a closed
/// period never changes. Ends at once if the period is open, or if its digest is known.
class DigestScan final : public Scan {
 public:
  struct Progress;
  /// By the key of the period. The scans keep its size bounded.
  using Cache = std::map<std::string, std::shared_ptr<Progress>>;

  /// Calls `is_abandoned` in each step, and ends if it returns true.
  DigestScan(std::string series, std::string period, std::shared_ptr<Cache> cache,
             std::function<bool()> is_abandoned)
      : Scan(std::move(series)),
        period_(std::move(period)),
        cache_(std::move(cache)),
        is_abandoned_(std::move(is_abandoned)) {}

  /// Returns what sha256sum prints, or an empty string if the digest is not finished.
  std::string digest() const;
  /// Returns the number of lines that all scans of the period have hashed so far.
  std::uint64_t lines_hashed() const;

 private:
  services::Range begin() override;
  void visit(std::string_view key, std::string_view record) override;
  std::vector<std::string> wanted(const services::StateStore& state) const override;
  void look_up(const services::StateStore& state) override;
  std::shared_ptr<Progress> progress_of(const StoredPeriod& period);

  const std::string period_;
  const std::shared_ptr<Cache> cache_;
  const std::function<bool()> is_abandoned_;
  std::string period_key_;
  /// Null unless the period is closed.
  std::shared_ptr<Progress> progress_;
};

}  // namespace ticketd::series
