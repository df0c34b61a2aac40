#include "replica/verifier.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/log/log_event.h"
#include "base/log/logger.h"

namespace ticketd::replica {
namespace {

/// A step grows up to this many times, so that it reads more records than clients add.
constexpr std::size_t kStepGrowthMax = 32;
/// Each step is followed by a pause this many times as long, so a busy node verifies more slowly.
constexpr raft::Micros kPausePerStep = 9;
constexpr raft::Micros kPauseMin = 1'000;
constexpr raft::Micros kPauseMax = 250'000;
/// A new cluster gets its checksums within this time, and need not verify its first records again.
constexpr raft::Micros kNewRecordsAge = 60'000'000;

}  // namespace

Verifier::Verifier(const Context& context, const Peers& peers, Applier& applier,
                   const services::StateMachines& machines)
    : context_(context),
      peers_(peers),
      applier_(applier),
      machines_(machines),
      had_checksums_(context.disk.counters().has_checksums),
      began_empty_(applier.state_store().position().index.value == 0) {
  applied(applier.state_store().position());
  if (context.options.verify_interval > 0) due_ = context.began + context.options.verify_after;
}

void Verifier::compare_digests() {
  const raft::Configuration& configuration = context_.members();
  std::erase_if(differing_, [&](raft::MemberId id) { return configuration.find(id) == nullptr; });
  std::size_t voters_against = 0;
  for (const raft::Member& member : configuration.members()) {
    const net::MemberStatus* status = peers_.book().status(member.id);
    // A member that has applied nothing reports no real state.
    if (status == nullptr || status->applied_index.value == 0) continue;
    const std::optional<bool> agrees = digests_.agrees(status->applied_index, status->digest);
    if (agrees == true) differing_.erase(member.id);
    if (agrees == false && differing_.insert(member.id).second) {
      const LogEvent event("state_differs", {{"peer", member.id.node.value},
                                             {"index", status->applied_index.value}});
      logger::critical("the state of member {} at index {} differs from this node's",
                       member.id.node.value, status->applied_index.value);
      begin_again();
    }
    if (member.voter && differing_.contains(member.id) && peers_.is_present(member.id)) {
      ++voters_against;
    }
  }
  if (voters_against > 0 && voters_against >= configuration.quorum_size()) {
    context_.end(End::kOutvoted,
                 "a majority of the members has a different state at the same log index");
  }
}

void Verifier::begin_again() {
  repeats_ = stage_ != Stage::kIdle;
  if (!repeats_) due_ = context_.now();
}

std::optional<raft::Time> Verifier::next_deadline() const {
  return context_.has_ended() ? std::nullopt : due_;
}

/// A node that finds damage stops. So it does not look for any while the cluster needs it in place
/// of a voter that is missing. Its reads are still checked.
bool Verifier::is_indispensable() const {
  const raft::Configuration& configuration = context_.members();
  const auto present = static_cast<std::size_t>(std::ranges::count_if(
      configuration.members(),
      [this](const raft::Member& member) { return member.voter && peers_.is_present(member.id); }));
  return configuration.is_voter(context_.self()) &&
         present < configuration.voters_and_vacancies() && present == configuration.quorum_size();
}

void Verifier::expire(raft::Time now) {
  // Checksums for old records show only that these have not changed since.
  if (!had_checksums_ && context_.disk.counters().has_checksums) {
    had_checksums_ = true;
    const bool has_old_records = !began_empty_ || now - context_.began > kNewRecordsAge;
    if (has_old_records && context_.options.verify_interval > 0) begin_again();
  }
  if (!next_deadline() || now < *due_) return;
  if (differing_.empty() && is_indispensable()) {
    due_ = now + kPauseMax;
    return;
  }
  due_.reset();
  step_began_ = now;
  if (stage_ == Stage::kIdle) {
    stage_ = Stage::kFiles;
    began_ = now;
  }
  if (stage_ == Stage::kFiles) {
    return context_.disk.verify_step(context_.lifetime.guard([this](bool finished) {
      if (finished) stage_ = Stage::kRecords;
      pause();
    }));
  }
  const services::StateStore& state = applier_.state_store();
  const std::size_t records = context_.options.verify_step_records;
  const std::size_t bytes = context_.options.verify_step_bytes;
  const std::size_t growth =
      std::min(1 + 2 * state.added_ahead_of_recount() / records, kStepGrowthMax);
  const services::Range range{{}, state.recounted(), growth * records, growth * bytes};
  context_.host.cache(range, [this, range] { recount(range); });
}

void Verifier::recount(const services::Range& range) {
  // A snapshot makes the recount begin again.
  if (range.after != applier_.state_store().recounted()) return pause();
  const std::optional<std::uint64_t> digest = applier_.recount(range);
  if (!digest) return pause();
  const services::Position& position = applier_.state_store().position();
  if (*digest + machines_.counters_hash(position) == position.digest) return finish();
  context_.end(End::kDamaged, "the database is damaged: its records do not match their digest");
}

void Verifier::finish() {
  const raft::Time now = context_.now();
  const std::uint64_t milliseconds = (now - began_) / 1'000;
  {
    const LogEvent event("verified", {{"milliseconds", milliseconds}});
    logger::info("verified all data of this node in {} ms", milliseconds);
  }
  stage_ = Stage::kIdle;
  if (context_.options.verify_interval > 0) due_ = now + context_.options.verify_interval;
  if (std::exchange(repeats_, false)) due_ = now;
  context_.callbacks.verified();
  context_.wake();
}

void Verifier::pause() {
  const raft::Time now = context_.now();
  due_ = now + std::clamp(kPausePerStep * (now - step_began_), kPauseMin, kPauseMax);
  context_.wake();
}

}  // namespace ticketd::replica
