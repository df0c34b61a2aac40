ticketd_library(store
  SOURCES batch.cpp changes.cpp directory.cpp disk_install.cpp disk_prefetch.cpp disk_read.cpp
          disk_space.cpp journaled_disk.cpp lmdb_disk.cpp open.cpp overlay.cpp record_cache.cpp
          worker.cpp
          files/durable.cpp files/file.cpp files/file_system.cpp files/mapping_faults.cpp
          files/member_file.cpp files/page_cache.cpp files/permissions.cpp files/restart.cpp
          files/fence_file.cpp files/small_file.cpp
          files/rlimits.cpp files/last_write.cpp files/seal.cpp files/subprocess.cpp
          journaling/journal.cpp journaling/journal_file.cpp journaling/journal_format.cpp
          journaling/journal_replay.cpp journaling/recovery.cpp
          lmdb/checkpoint.cpp lmdb/database.cpp lmdb/lmdb_engine.cpp lmdb/log_table.cpp
          lmdb/page_ends.cpp lmdb/pages.cpp lmdb/read_opened.cpp lmdb/record_walk.cpp
          lmdb/schema.cpp lmdb/scrubber.cpp lmdb/verify.cpp lmdb/verify_records.cpp
          offline/as_owner.cpp offline/read_only.cpp offline/restoration.cpp
          records/checked_engine.cpp records/deferred_changes.cpp records/known_keys.cpp
          records/lookup.cpp records/merged_walk.cpp records/segments.cpp records/sorted_run.cpp
          snapshot/backup_format.cpp snapshot/snapshot_format.cpp snapshot/snapshots.cpp
          snapshot/staging.cpp
  LINKS base metrics raft services LMDB::LMDB)
