#include "tests/store/fixture.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <stdexcept>

#include "services/ticket/command.h"
#include "store/files/durable.h"
#include "store/files/layout.h"
#include "store/files/seal.h"
#include "store/records/segments.h"
#include "store/worker.h"
#include "tests/services/map_records.h"

namespace ticketd::store::testing {

namespace {

/// Returns /dev/shm if it has enough room and TMPDIR is not set. The tests kill processes, not the
/// machine, so nothing has to reach a disk.
std::string temporary_root() {
  constexpr std::uint64_t kRoomBytes = 1 << 30;
  const char* memory = "/dev/shm";
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(memory, error);
  if (std::getenv("TMPDIR") == nullptr && !error && space.available >= kRoomBytes) {
    return memory;
  }
  return std::filesystem::temp_directory_path();
}

}  // namespace

TemporaryDirectory::TemporaryDirectory() {
  std::string name = temporary_root() + "/ticketd-store-XXXXXX";
  if (::mkdtemp(name.data()) == nullptr) {
    throw std::runtime_error("no temporary directory");
  }
  path_ = name;
}

TemporaryDirectory::~TemporaryDirectory() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

void TestLoop::post(std::function<void()> function) {
  {
    const std::lock_guard lock(mutex_);
    functions_.push_back(std::move(function));
  }
  posted_.notify_one();
}

void TestLoop::run_until(const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (!condition()) {
    std::function<void()> function;
    {
      std::unique_lock lock(mutex_);
      if (!posted_.wait_until(lock, deadline, [this] { return !functions_.empty(); })) {
        throw std::runtime_error("nothing was posted to the loop for a minute");
      }
      function = std::move(functions_.front());
      functions_.pop_front();
    }
    function();
  }
}

raft::Entry command_entry(std::uint64_t index, std::uint64_t term,
                          std::vector<ticket::Operation> operations,
                          const ticket::KeyLimits& limits) {
  ticket::Batch batch;
  batch.stamp_us = index * 1000;
  batch.limits = limits;
  batch.operations = std::move(operations);
  return {raft::Index(index), raft::Term(term), raft::EntryType::kCommand,
          raft::Payload(ticket::encode(batch))};
}

raft::Entry take_entry(std::uint64_t index, std::uint64_t term,
                       const std::vector<std::string>& sequences, std::uint64_t count) {
  std::vector<ticket::Operation> operations;
  for (const std::string& sequence : sequences) {
    operations.push_back({ticket::Kind::kTake, sequence, {count}, ""});
  }
  return command_entry(index, term, std::move(operations));
}

raft::Entry large_entry(std::uint64_t index, std::uint64_t term, std::size_t bytes) {
  std::vector<std::string> sequences;
  // Add at least one name, because an empty batch is not a valid command.
  for (std::size_t size = 0; size < std::max<std::size_t>(bytes, 1); size += 255) {
    std::string name = "large-" + std::to_string(sequences.size() % 50) + "-";
    name.resize(245, 'x');
    sequences.push_back(std::move(name));
  }
  return take_entry(index, term, sequences);
}

raft::Configuration configuration_of(std::uint64_t members) {
  std::vector<raft::Member> all;
  for (std::uint64_t i = 1; i <= members; ++i) {
    raft::Member member;
    member.id = {raft::NodeId(i), raft::Incarnation(1)};
    member.voter = true;
    member.addresses.peer = "localhost:" + std::to_string(7000 + i);
    all.push_back(member);
  }
  return raft::Configuration(std::move(all));
}

raft::Entry configuration_entry(std::uint64_t index, std::uint64_t term, std::uint64_t members,
                                raft::LogFormat format) {
  return {raft::Index(index), raft::Term(term), raft::EntryType::kConfiguration,
          raft::Payload(configuration_of(members).in_format(format).encode())};
}

raft::Save save_of(raft::Entries entries) {
  raft::Save save;
  save.hard_state = hard_state_of(entries.back().term.value);
  save.entries = std::move(entries);
  return save;
}

raft::Entries log_of_sequences(std::uint64_t entries, std::uint64_t sequences) {
  raft::Entries log;
  log.push_back(configuration_entry(1, 2, 3));
  for (std::uint64_t i = 2; i <= entries; ++i) {
    std::vector<std::string> names = {""};
    for (std::uint64_t j = 0; j < sequences / entries + 1; ++j) {
      names.push_back("sequence/" + std::to_string((i * 7919 + j) % sequences));
    }
    log.push_back(take_entry(i, 2, names, i));
  }
  return log;
}

raft::HardState hard_state_of(std::uint64_t term) {
  raft::HardState state;
  state.current_term = raft::Term(term);
  return state;
}

namespace {

void apply_entry(const services::StateMachines& all, const raft::Entry& entry,
                 services::StateStore& state_store, AppliedState& applied) {
  std::unique_ptr<services::Command> command;
  if (entry.type == raft::EntryType::kCommand) {
    auto decoded = all.decode(entry.payload.view());
    if (!decoded) {
      throw std::runtime_error(decoded.error().message);
    }
    command = *std::move(decoded);
  }
  state_store.apply(entry.index, entry.term, command.get());
  if (entry.type == raft::EntryType::kConfiguration) {
    applied.configuration = {entry.index, *raft::Configuration::decode(entry.payload.view())};
  }
  applied.position = state_store.position();
}

}  // namespace

StateAt state_at(const raft::Entries& log, raft::Index index) {
  StateAt result;
  services::MapRecords records;
  services::StateStore state_store(records, {});
  for (const raft::Entry& entry : log) {
    if (entry.index <= index) {
      apply_entry(machines(), entry, state_store, result.applied);
    }
  }
  result.records = std::move(records.records);
  return result;
}

RecordMap records_of(services::Records& state) {
  services::Range range;
  range.limit = 1000;
  RecordMap records;
  while (true) {
    const std::vector<services::Record> part = state.list(range);
    for (const services::Record& record : part) {
      if (record.key <= range.after) {
        throw std::runtime_error("a list out of order at " + record.key);
      }
      records[record.key] = record.value;
      range.after = record.key;
    }
    if (part.size() < range.limit) {
      return records;
    }
  }
}

const services::StateMachines& machines() {
  static const ticket::StateMachine tickets;
  static const services::StateMachines all({&tickets});
  return all;
}

DiskOptions small_options(const std::string& path) {
  DiskOptions options;
  options.machines = &machines();
  options.path = path;
  options.map_bytes = 16 << 20;
  options.checkpoint_bytes = 64 << 10;
  options.checkpoint_interval_us = 2000;
  return options;
}

std::vector<std::string> fill_until_low(TestReplica& replica, raft::Entries& log) {
  std::vector<std::string> all;
  while (!replica.disk().space().low) {
    std::vector<std::string> names;
    while (names.size() < 200) {
      names.push_back(std::to_string(1'000'000 + all.size()) + std::string(240, 'x'));
      all.push_back(names.back());
    }
    log.push_back(take_entry(log.size() + 1, 1, names));
    replica.append_and_apply({log.back()});
    replica.checkpoint();
  }
  return all;
}

const raft::Entry& touch_every_page(raft::Entries& log, const std::vector<std::string>& names,
                                    ticket::Kind kind, std::size_t round) {
  constexpr std::size_t kStride = 7;  // a page has at least this many records
  std::vector<ticket::Operation> operations;
  for (std::size_t i = round % kStride; i < names.size(); i += kStride) {
    operations.push_back({kind, names[i], {kind == ticket::Kind::kTake ? 1U : 0U}, ""});
  }
  return log.emplace_back(command_entry(log.size() + 1, 1, std::move(operations)));
}

Result<std::unique_ptr<LmdbDisk>> open_disk(const DiskOptions& options, TestLoop& loop) {
  Result<std::optional<DirectoryLock>> lock = DirectoryLock::acquire(options.path, true);
  if (!lock) {
    return lock.error();
  }
  if (!*lock) {
    return Error{"a different process holds the directory"};
  }
  return LmdbDisk::open(**std::move(lock), options, [&loop](std::function<void()> function) {
    loop.post(std::move(function));
  });
}

TestReplica::TestReplica(const DiskOptions& options) : machines_(*options.machines) {
  Result<std::unique_ptr<LmdbDisk>> disk = open_disk(options, loop_);
  if (!disk) {
    throw std::runtime_error(disk.error().message);
  }
  disk_ = *std::move(disk);
  applied_ = disk_->opened().applied;
  compacted_ = disk_->opened().restored.compacted.index;
  term_ = disk_->opened().restored.hard_state.current_term;
  state_store_.emplace(disk_->state(), applied_.position);
  disk_->on_compacted([this](raft::Index index) { compacted_ = index; });
}

void TestReplica::save(raft::Save save) {
  term_ = save.hard_state ? save.hard_state->current_term : term_;
  bool done = false;
  disk_->save(std::move(save), [&] { done = true; });
  loop_.run_until([&] { return done; });
}

void TestReplica::apply(const raft::Entries& entries) {
  for (const raft::Entry& entry : entries) {
    apply_entry(machines_, entry, *state_store_, applied_);
  }
  disk_->applied(applied_);
}

void TestReplica::append_and_apply(const raft::Entries& entries) {
  save(save_of(entries));
  apply(entries);
}

void TestReplica::checkpoint() {
  // A checkpoint that is already running may not include everything, so wait for a second one.
  for (int i = 0; i < 2; ++i) {
    const std::uint64_t before = disk_->counters().checkpoints;
    disk_->applied(applied_);  // gives the checkpoint something to store
    loop_.run_until([&] { return disk_->counters().checkpoints > before; });
  }
}

int TestReplica::verify() {
  int steps = 0;
  for (std::optional<bool> finished; finished != true; ++steps) {
    finished.reset();
    disk_->verify_step([&](bool last) { finished = last; });
    loop_.run_until([&] { return finished.has_value(); });
  }
  return steps;
}

void TestReplica::prefetch(std::vector<std::string> keys) {
  bool done = false;
  disk_->prefetch(std::move(keys), [&] { done = true; });
  loop_.run_until([&] { return done; });
}

void TestReplica::prefetch(const services::Range& range) {
  bool done = false;
  disk_->prefetch(range, [&] { done = true; });
  loop_.run_until([&] { return done; });
}

raft::Entries TestReplica::fetch(std::uint64_t from, std::uint64_t to, std::size_t max_bytes) {
  raft::FetchEntries request;
  request.from = raft::Index(from);
  request.to = raft::Index(to);
  request.max_bytes = max_bytes;
  std::optional<raft::Entries> result;
  disk_->fetch(request, [&](raft::Entries entries) { result = std::move(entries); });
  loop_.run_until([&] { return result.has_value(); });
  return *result;
}

raft::Entries TestReplica::fetch_all(std::uint64_t from, std::uint64_t to) {
  raft::Entries entries;
  while (from + entries.size() <= to) {
    const raft::Entries more = fetch(from + entries.size(), to);
    if (more.empty()) {
      break;
    }
    entries.insert(entries.end(), more.begin(), more.end());
  }
  return entries;
}

std::optional<raft::SnapshotChunk> TestReplica::fetch_chunk(const raft::FetchChunk& request) {
  bool done = false;
  std::optional<raft::SnapshotChunk> result;
  disk_->fetch(request, [&](std::optional<raft::SnapshotChunk> chunk) {
    result = std::move(chunk);
    done = true;
  });
  loop_.run_until([&] { return done; });
  return result;
}

std::vector<raft::SnapshotChunk> TestReplica::fetch_snapshot(std::size_t chunk_bytes) {
  std::vector<raft::SnapshotChunk> chunks;
  raft::FetchChunk request;
  request.max_bytes = chunk_bytes;
  while (true) {
    std::optional<raft::SnapshotChunk> chunk = fetch_chunk(request);
    if (!chunk) {
      return {};
    }
    chunks.push_back(*chunk);
    if (chunk->last()) {
      return chunks;
    }
    request.snapshot_id = chunk->snapshot_id;
    request.file_id = chunk->file_id;
    request.offset = chunk->offset + chunk->data.size();
  }
}

Result<bool> TestReplica::make_snapshot() {
  std::optional<Result<bool>> result;
  disk_->make_snapshot([&](const Result<bool>& made) { result = made; });
  loop_.run_until([&] { return result.has_value(); });
  return *result;
}

std::uint64_t TestReplica::stage(raft::SnapshotChunk chunk) {
  std::optional<std::uint64_t> held;
  disk_->stage(std::move(chunk), [&](std::uint64_t bytes) { held = bytes; });
  loop_.run_until([&] { return held.has_value(); });
  return *held;
}

Result<AppliedState> TestReplica::install(raft::SnapshotId snapshot_id) {
  if (term_ < snapshot_id.term) {
    raft::Save term;
    term.hard_state = hard_state_of(snapshot_id.term.value);
    save(term);
  }
  std::optional<Result<AppliedState>> result;
  disk_->install(snapshot_id, [&](Result<AppliedState> state) { result = std::move(state); });
  loop_.run_until([&] { return result.has_value(); });
  if (result->ok()) {
    applied_ = **result;
    state_store_->reset(applied_.position);
  }
  return *std::move(result);
}

namespace {

/// Drops the configurations that were replaced at or before index `applied`. Always keeps the first
/// configuration in the list.
void forget_replaced(std::vector<raft::ConfigurationAt>& configurations, raft::Index applied) {
  while (configurations.size() > 2 && configurations[2].index <= applied) {
    configurations.erase(configurations.begin() + 1);
  }
}

/// Computes the expected Restored from the complete log.
raft::Restored restored_from(const raft::Entries& log, const raft::Restored& opened) {
  raft::Restored expected;
  expected.hard_state = opened.hard_state;
  expected.compacted = opened.compacted;
  expected.last_index = opened.last_index;
  expected.applied_index = opened.applied_index;
  expected.configurations.push_back({});
  for (const raft::Entry& entry : log) {
    if (entry.index > opened.last_index) {
      break;
    }
    if (entry.type == raft::EntryType::kConfiguration) {
      if (entry.index <= opened.compacted.index) {
        expected.configurations.clear();
      }
      expected.configurations.push_back(
          {entry.index, *raft::Configuration::decode(entry.payload.view())});
    }
    if (entry.index == opened.compacted.index) {
      expected.compacted.term = entry.term;
    }
    if (entry.index > opened.compacted.index &&
        (expected.term_starts.empty() || expected.term_starts.back().term != entry.term)) {
      expected.term_starts.push_back({entry.index, entry.term});
    }
    if (entry.index > opened.applied_index) {
      expected.entries.push_back(entry);
    }
  }
  forget_replaced(expected.configurations, opened.applied_index);
  return expected;
}

}  // namespace

std::string difference(LmdbDisk& disk, const raft::Entries& log) {
  std::ostringstream out;
  const raft::Restored& restored = disk.opened().restored;
  const raft::Restored expected = restored_from(log, restored);
  if (!log.empty() && restored.last_index > log.back().index) {
    out << "the log ends at " << restored.last_index << ", not " << log.back().index << "; ";
  }
  if (restored.compacted != expected.compacted) out << "compacted term; ";
  if (restored.term_starts != expected.term_starts) out << "term starts; ";
  if (restored.configurations != expected.configurations) out << "configurations; ";
  if (restored.entries != expected.entries) out << "entries; ";
  const StateAt state = state_at(log, restored.applied_index);
  if (disk.opened().applied.position != state.applied.position) out << "position; ";
  if (disk.opened().applied.configuration != state.applied.configuration) out << "configuration; ";
  for (const auto& [key, value] : state.records) {
    if (disk.state().find(key) != value) out << "record " << key << "; ";
  }
  if (records_of(disk.state()) != state.records) out << "the list of records; ";
  if (state.applied.configuration.configuration.log_format() >= raft::kSegmentsSince &&
      !disk.counters().has_checksums) {
    out << "segments; ";
  }
  return out.str();
}

Ended in_a_child(const std::function<void()>& run) {
  std::array<int, 2> pipe{};
  if (::pipe(pipe.data()) != 0) {
    throw std::runtime_error("no pipe");
  }
  const pid_t child = ::fork();
  if (child == 0) {
    ::dup2(pipe[1], STDERR_FILENO);
    // With doctest's signal handlers, a crash of the child would be reported as a crash of the
    // test.
    for (const int crash : {SIGSEGV, SIGABRT}) ::signal(crash, SIG_DFL);
    run();
    ::_exit(0);
  }
  ::close(pipe[1]);
  Ended ended;
  std::array<char, 512> text{};
  for (ssize_t count = 0; (count = ::read(pipe[0], text.data(), text.size())) > 0;) {
    ended.said.append(text.data(), static_cast<std::size_t>(count));
  }
  ::close(pipe[0]);
  int status = 0;
  ::waitpid(child, &status, 0);
  ended.code = WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
  return ended;
}

int stop_at_every_step(const DiskOptions& options,
                       const std::function<void(const DiskOptions&)>& work,
                       const std::function<void(const DiskOptions&)>& check) {
  constexpr int kStopped = 9;
  static std::atomic<int> steps_left;
  for (int steps = 0;; ++steps) {
    const TemporaryDirectory copy;
    std::filesystem::copy(options.path, copy.path());
    DiskOptions copied = options;
    copied.path = copy.path();
    rot(copy.path(), [](std::string&) {});  // seals the copy
    steps_left = steps;
    const Ended ended = in_a_child([&] {
      set_durable_step_hook([](const char*) { steps_left-- == 0 ? ::_exit(kStopped) : void(); });
      do_or_end([&] { work(copied); });
    });
    if (ended.code != 0 && ended.code != kStopped) throw std::runtime_error(ended.said);
    check(copied);
    if (ended.code == 0) return steps;
  }
}

void rot(const std::string& directory, const std::function<void(std::string& bytes)>& damage) {
  const std::string path = in_directory(directory, kDatabaseFile);
  std::string bytes = read_text(path);
  damage(bytes);
  (void)File::open(path, File::Mode::kReadWrite).value().write(0, bytes);
  const int database = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  (void)Seal(in_directory(directory, kSealFile), database, "");
  ::close(database);
}

std::string read_text(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  return std::string(std::istreambuf_iterator<char>(in), {});
}

std::vector<std::string> snapshot_files(const std::string& path) {
  std::vector<std::string> names;
  for (const auto& entry : std::filesystem::directory_iterator(path)) {
    if (entry.path().extension() == ".snap" || entry.path().extension() == ".new") {
      names.push_back(entry.path().filename());
    }
  }
  return names;
}

void flip_byte(const std::string& path, std::uint64_t offset) {
  std::fstream file(path, std::ios::binary | std::ios::in | std::ios::out);
  file.seekg(static_cast<std::streamoff>(offset));
  const int byte = file.get();
  file.seekp(static_cast<std::streamoff>(offset));
  file.put(static_cast<char>(byte ^ 0x40));
}

}  // namespace ticketd::store::testing
