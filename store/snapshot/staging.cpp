#include "store/snapshot/staging.h"

#include "store/files/durable.h"
#include "store/files/layout.h"

namespace ticketd::store {

Status Staging::clean() {
  for (std::string_view name : {kIncomingFile, kInstallingFile}) {
    if (Status removed = remove_file(in_directory(options_.path, name)); !removed) {
      return removed;
    }
  }
  return {};
}

bool Staging::begin(const raft::SnapshotChunk& chunk) {
  file_ = std::nullopt;
  held_ = 0;
  const std::uint64_t available = disk_space(options_.path).value_or(0);
  if (chunk.total_bytes > available || available - chunk.total_bytes < options_.spare_bytes) {
    return false;
  }
  durable_step("stage: create");
  Result<File> file = File::open(in_directory(options_.path, kIncomingFile), File::Mode::kCreate);
  if (!file) {
    return false;
  }
  file_ = *std::move(file);
  id_ = chunk.snapshot_id;
  file_id_ = chunk.file_id;
  total_bytes_ = chunk.total_bytes;
  return true;
}

std::uint64_t Staging::stage(const raft::SnapshotChunk& chunk) {
  const bool same = file_.has_value() && chunk.snapshot_id == id_ && chunk.file_id == file_id_ &&
                    chunk.total_bytes == total_bytes_;
  if (!same || (chunk.offset == 0 && held_ > 0)) {
    if (chunk.offset != 0 || !begin(chunk)) {
      return 0;
    }
  }
  const std::uint64_t bytes = chunk.data.size();
  if (chunk.offset != held_ || bytes > total_bytes_ - held_) {
    return held_;
  }
  durable_step("stage: write");
  // If the write fails, for instance because the disk is full, the chunk will be sent again.
  if (file_->write(held_, chunk.data.view())) {
    held_ += bytes;
  }
  return held_;
}

Result<SnapshotHeader> Staging::finish(raft::SnapshotId snapshot_id) {
  if (!file_ || snapshot_id != id_ || held_ != total_bytes_) {
    return Error{"that snapshot was not received completely"};
  }
  file_ = std::nullopt;
  held_ = 0;
  const std::string path = in_directory(options_.path, kInstallingFile);
  durable_step("install: rename");
  if (Status renamed = rename_file(in_directory(options_.path, kIncomingFile), path); !renamed) {
    return renamed.error();
  }
  const Result<File> file = File::open(path, File::Mode::kRead);
  if (!file) {
    return file.error();
  }
  Result<SnapshotReader> reader = SnapshotReader::open(*file, *options_.machines);
  if (!reader) {
    return reader.error();
  }
  if (reader->header().snapshot_id() != snapshot_id) {
    return Error{"the received file contains a different snapshot than announced"};
  }
  while (true) {
    const Result<Records> records = reader->next();
    if (!records) {
      return records.error();
    }
    if (records->empty()) {
      return reader->header();
    }
  }
}

Result<std::unique_ptr<BlockFile>> Staging::open_received() {
  Result<File> file = File::open(in_directory(options_.path, kInstallingFile), File::Mode::kRead);
  if (!file) {
    return file.error();
  }
  return std::unique_ptr<BlockFile>(std::make_unique<File>(*std::move(file)));
}

void Staging::discard_received() {
  // Ignore errors, because the next start removes the file anyway.
  (void)remove_file(in_directory(options_.path, kInstallingFile));
}

}  // namespace ticketd::store
