#include "store/journaling/recovery.h"

#include <utility>
#include <vector>

#include "base/text/format.h"

namespace ticketd::store {
namespace {

/// Combines the saves into one batch, in which later entries replace earlier ones.
Batch merge(std::vector<raft::Save> saves) {
  Batch batch;
  for (raft::Save& save : saves) {
    if (save.hard_state) {
      batch.hard_state = save.hard_state;
    }
    append_save(batch.entries, std::move(save.entries));
  }
  return batch;
}

/// Returns true if the batch is a valid continuation of the log and the term in the database.
bool fits(const Batch& batch, const MetaRecord& record) {
  const raft::HardState state = batch.hard_state.value_or(record.hard_state);
  if (state.current_term < record.hard_state.current_term) {
    return false;
  }
  return batch.entries.empty() || (batch.entries.front().index <= record.last_index + 1 &&
                                   batch.entries.front().index > record.position.index &&
                                   batch.entries.back().term <= state.current_term);
}

}  // namespace

std::string Recovered::describe_end() const {
  return formatted("record {} at the end of the journal {}", batch.journal_sequence + 1,
                   end == JournalEnd::kLost ? "is damaged, and may have been acknowledged"
                                            : "is incomplete, as after an interrupted write");
}

Result<Recovered> recover(const BlockFile& journal, const MetaRecord& record, Ending ending) {
  Result<JournalShape> shape = read_journal_shape(journal);
  if (!shape) {
    return shape.error();
  }
  if (shape->id != record.journal_id) {
    return Error{formatted("the journal {} belongs to another directory", journal.name())};
  }
  Result<Replayed> replayed = replay_journal(journal, *shape, record.journal, ending);
  if (!replayed) {
    return replayed.error();
  }
  Recovered recovered{*shape, merge(std::move(replayed->saves)), replayed->end};
  if (!fits(recovered.batch, record)) {
    return Error{
        formatted("the journal {} does not match the database next to it", journal.name())};
  }
  recovered.batch.journal_sequence = replayed->last_sequence;
  recovered.batch.journal_epoch = record.journal.epoch + 1;
  return recovered;
}

}  // namespace ticketd::store
