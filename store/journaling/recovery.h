// After a crash, determines which data must be copied from the journal to the database. Does not
// use LMDB, so that the simulator can run the same code.
#pragma once

#include <string>

#include "base/result.h"
#include "store/batch.h"
#include "store/journaling/journal.h"
#include "store/meta_record.h"

namespace ticketd::store {

struct Recovered {
  JournalShape shape;
  /// Store this batch before doing anything else. Then the database contains everything that was
  /// acknowledged. The batch starts a new epoch, so that old records in the journal are never
  /// mistaken for new ones.
  Batch batch;
  /// If a record is lost, record that the node is in doubt before storing the batch.
  JournalEnd end = JournalEnd::kNothing;

  /// Describes the record that is left out. Requires that there is one.
  std::string describe_end() const;
};

/// Fails if the journal is damaged, belongs to a different directory, or does not match `record`.
Result<Recovered> recover(const BlockFile& journal, const MetaRecord& record, Ending ending);

}  // namespace ticketd::store
