#include "services/series/reads/digests.h"

#include "base/digest.h"
#include "services/series/text/register_csv.h"

namespace ticketd::series {

namespace {

/// Fewer than kRecordsPerStep, because printing a line takes much longer than reading it.
constexpr std::size_t kHashedLinesPerStep = 32;
constexpr std::size_t kCachedDigestsMax = 4'096;

}  // namespace

struct DigestScan::Progress {
  explicit Progress(const Period& period)
      : csv({&period, 1}), first(period.first_line()), last(period.last), next(first) {}

  /// Call this after `next` has passed the lines of the text.
  void add(std::string_view text) {
    hash.add(text);
    if (next > last) digest = hexadecimal(hash.finish());
  }

  const RegisterCsv csv;
  const std::uint64_t first, last;
  std::uint64_t next;
  Sha256 hash;
  std::string digest;
};

std::string DigestScan::digest() const { return progress_ ? progress_->digest : ""; }

std::uint64_t DigestScan::lines_hashed() const {
  return progress_ ? progress_->next - progress_->first : 0;
}

services::Range DigestScan::begin() {
  const std::uint64_t id = series().stored.id;
  period_key_ = period_key(id, period_);
  if (cache_->contains(period_key_)) progress_ = cache_->at(period_key_);
  return {std::string(lines_prefix(id, period_)),
          lines_hashed() == 0 ? "" : std::string(line_key(id, period_, progress_->next - 1)),
          kHashedLinesPerStep};
}

std::vector<std::string> DigestScan::wanted(const services::StateStore& /*state*/) const {
  if (progress_) return {};
  return {period_key_};
}

void DigestScan::look_up(const services::StateStore& state) {
  if (!progress_) {
    const auto period = find_record<StoredPeriod>(state, period_key_);
    if (period) progress_ = progress_of(*period);
  }
  if (!progress_ || !progress_->digest.empty() || is_abandoned_()) end_page();
}

std::shared_ptr<DigestScan::Progress> DigestScan::progress_of(const StoredPeriod& period) {
  const Period shown = series().period(period_, period);
  if (!shown.closed) return nullptr;
  if (cache_->size() == kCachedDigestsMax) cache_->clear();
  std::shared_ptr<Progress>& progress = (*cache_)[period_key_];
  if (progress) return progress;
  progress = std::make_shared<Progress>(shown);
  std::string head = progress->csv.header();
  if (period.before) {
    head += progress->csv.row(series().document(period_, *period.before, period.line_before()));
  }
  progress->add(head);
  return progress;
}

void DigestScan::visit(std::string_view key, std::string_view record) {
  const std::uint64_t number = number_in_key(key);
  if (number < progress_->next) return;  // another scan is ahead
  progress_->next = number + 1;
  progress_->add(
      progress_->csv.row(series().document(period_, number, decode_record<Line>(record).value())));
}

}  // namespace ticketd::series
