ticketd_library(store
  SOURCES access.cpp as_owner.cpp backup_format.cpp batch.cpp checkpoint.cpp child.cpp contents.cpp database.cpp directory.cpp
          directory_snapshots.cpp disk_install.cpp disk_read.cpp disk_prefetch.cpp durable.cpp file.cpp
          journal.cpp journal_file.cpp journal_format.cpp journal_replay.cpp journaled_disk.cpp limits.cpp
          lmdb_disk.cpp lmdb_engine.cpp log_table.cpp mapping_faults.cpp open.cpp overlay.cpp
          pages.cpp read_only.cpp record_cache.cpp record_walk.cpp recovery.cpp restoration.cpp schema.cpp seal.cpp
          snapshot_format.cpp snapshots.cpp staging.cpp verify.cpp volume.cpp worker.cpp
  LINKS base metrics raft services LMDB::LMDB)
