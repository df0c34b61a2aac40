// Receives and installs a snapshot:
//
//   1. Write the chunks to a file, and verify it.
//   2. Load it into the tables of the other generation, in transactions of limited size.
//   3. Make that generation current, in one transaction.
//   4. Remove the old generation, in transactions of limited size.
//
// After a crash before step 3, the old state is current. After a later crash, the new state is
// current. The next start clears the tables of the other generation.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "store/journaled_disk.h"

namespace ticketd::store {
namespace {

Error no_room(const NoRoom& error) {
  return Error{"no space to install the snapshot: " + std::string(error.what())};
}

}  // namespace

void JournaledDisk::stage(raft::SnapshotChunk chunk, std::function<void(std::uint64_t)> done) {
  reader_.post([this, chunk = std::move(chunk), done = std::move(done)] {
    const std::uint64_t held = incoming_.stage(chunk);
    post_to_loop([done, held] { done(held); });
  });
}

void JournaledDisk::install(raft::SnapshotId snapshot_id,
                            std::function<void(Result<AppliedState>)> done) {
  reader_.post([this, snapshot_id, done = std::move(done)] {
    const Result<SnapshotHeader> header = incoming_.finish(snapshot_id);
    post_to_loop([this, header, done] {
      ENSURE(loading_ == nullptr);
      if (!header) {
        done(header.error());
        return;
      }
      loading_ = std::make_shared<Loading>();
      loading_->header = *header;
      loading_->done = done;
      loaded_ = false;
      maintain();
    });
  });
}

void JournaledDisk::maintain() {
  if (maintaining_) {
    return;
  }
  if (!other_generation_empty_) {
    // Once a snapshot is loaded, leave the tables alone until the switch to it is committed. The
    // old generation is in use until then.
    if (!loaded_) {
      clear_step();
    }
  } else if (loading_ != nullptr && !loaded_) {
    load_step();
  } else if (loading_ != nullptr && !in_flight_) {
    begin_switch();
  }
}

void JournaledDisk::clear_step() {
  maintaining_ = true;
  checkpointer_.post([this] {
    bool empty = false;
    try {
      empty = engine_.clear_other_generation();
    } catch (const NoRoom& error) {
      post_to_loop([this, why = no_room(error)] { clear_failed(why); });
      return;
    }
    post_to_loop([this, empty, space = engine_.space()] {
      maintaining_ = false;
      other_generation_empty_ = empty;
      overlay_->renew();
      measured(space);
      maintain();
    });
  });
}

void JournaledDisk::clear_failed(const Error& why) {
  maintaining_ = false;
  // Fail the pending installation now, or it might wait forever. The next attempt to clear the old
  // tables follows the next checkpoint, and an idle node makes no checkpoints.
  end_loading(why);
}

bool JournaledDisk::end_loading(const Error& why) {
  const auto open = lifetime_.token();
  if (const std::shared_ptr<Loading> failed = std::exchange(loading_, nullptr)) {
    failed->done(why);
  }
  return static_cast<bool>(open);
}

void JournaledDisk::load_step() {
  maintaining_ = true;
  checkpointer_.post([this, loading = loading_] {
    const Result<bool> all = load_some(*loading);
    post_to_loop([this, all] { loaded(all); });
  });
}

Result<bool> JournaledDisk::load_some(Loading& loading) {
  if (!loading.reader) {
    Result<std::unique_ptr<BlockFile>> file = incoming_.open_received();
    if (!file) {
      return file.error();
    }
    loading.file = *std::move(file);
    Result<SnapshotReader> reader = SnapshotReader::open(*loading.file, *options_.machines);
    if (!reader) {
      return reader.error();
    }
    loading.reader = *std::move(reader);
  }
  Records records;
  std::size_t bytes = 0;
  bool more = true;
  while (records.size() < options_.steps.loaded_records && bytes < options_.steps.loaded_bytes) {
    if (loading.block.empty()) {
      Result<Records> block = loading.reader->next();
      if (!block) return block.error();
      more = !block->empty();
      if (!more) break;
      loading.block = *std::move(block);
      std::ranges::reverse(loading.block);
    }
    records.push_back(std::move(loading.block.back()));
    loading.block.pop_back();
    bytes += records.back().key.size() + records.back().value.size();
  }
  loading.records += records.size();
  try {
    engine_.load(records);
  } catch (const NoRoom& error) {
    return no_room(error);
  }
  return !more;
}

void JournaledDisk::loaded(const Result<bool>& all) {
  maintaining_ = false;
  overlay_->renew();
  loaded_ = all.ok() && *all;
  if (!all) {
    other_generation_empty_ = false;
    if (!end_loading(all.error())) {
      return;
    }
  }
  maintain();
}

void JournaledDisk::begin_switch() {
  other_generation_empty_ = false;
  checkpoint_due_ = false;
  Batch batch;
  // Keep the hard state of the pending batch, because it may contain a vote that was saved during
  // the installation. The snapshot replaces the entries and changes of the batch.
  batch.hard_state = pending_.hard_state;
  if (waiting_save_ && waiting_save_->save.hard_state) {
    // The waiting save's hard state is not in the journal yet. Store it with the snapshot, so that
    // the saved term is never older than the snapshot's term.
    batch.hard_state = waiting_save_->save.hard_state;
  }
  batch.switch_to = Switch{loading_->header.state, loading_->header.chain, loading_->records};
  batch.journal_sequence = journal_.last_sequence();
  pending_ = Batch();
  journal_.turn();
  in_flight_ = std::make_shared<InFlight>(InFlight{std::move(batch), nullptr});
  submit(false);
}

void JournaledDisk::switched(const CommitResult& committed) {
  overlay_->reset(committed.record.generation);
  const std::shared_ptr<Loading> done = std::exchange(loading_, nullptr);
  loaded_ = false;
  compacted_ = committed.record.compacted.index;
  last_index_ = committed.record.last_index;
  ++log_version_;
  ++counters_.snapshots_installed;
  done->file.reset();
  incoming_.discard_received();
  post_prefetch();
  done->done(done->header.state);
}

}  // namespace ticketd::store
