#include "store/lmdb/scrubber.h"

#include <algorithm>

#include "base/text/format.h"
#include "store/files/durable.h"
#include "store/files/file.h"
#include "store/files/layout.h"
#include "store/files/page_cache.h"
#include "store/journaling/journal_format.h"
#include "store/lmdb/log_table.h"
#include "store/lmdb/verify_records.h"

namespace ticketd::store {

bool Scrubber::step() {
  const Result<bool> finished = check_some();
  if (!finished)
    fatal_damage(formatted("the data in {} is damaged: {}", path_, finished.error().message));
  if (*finished) progress_ = {};
  return *finished;
}

Result<bool> Scrubber::check_some() {
  const Result<File> file = File::open(in_directory(path_, kDatabaseFile), File::Mode::kRead);
  const Result<File> journal = File::open(in_directory(path_, kJournalFile), File::Mode::kRead);
  if (!file || !journal) return false;  // not damage: the process may have too many open files
  if (progress_.part == Part::kDisk) {
    // All other reads may come from the page cache, which hides damage until the next reboot.
    Status same = compare_disk_with_cache(*file, progress_.offset, steps_.scrubbed_bytes);
    if (!same) return same.error();
    progress_.offset += steps_.scrubbed_bytes;
    const Result<std::uint64_t> length = verified_length(*file);
    if (!length) return length.error();
    if (progress_.offset >= *length) progress_.part = Part::kPages;
    return false;
  }
  if (progress_.part == Part::kPages) {
    const Result<bool> all = verify_some_pages(*file, progress_.pages, steps_.scrubbed_pages);
    if (!all) return all.error();
    if (*all) progress_.part = Part::kLog;
    return false;
  }
  const ReadTransaction view(environment_);
  const Result<MetaRecord> record = verify_values(view, tables_);
  if (!record) return record.error();
  const raft::Index from = std::max(progress_.entry, record->compacted.index) + 1;
  progress_.entry =
      from - 1 +
      read_entries(view, tables_, *record, from, record->last_index, steps_.scrubbed_bytes).size();
  if (progress_.entry < record->last_index) return false;
  if (Status same = compare_disk_with_cache(*journal, 0, kBlockBytes); !same) return same.error();
  if (const Result<JournalShape> shape = read_journal_shape(*journal); !shape) return shape.error();
  return true;
}

}  // namespace ticketd::store
