// Kills a process before its k-th durable step, for every k. After a restart, everything that was
// acknowledged must be there, and no change may be partially applied.
#include <doctest/doctest.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cstring>
#include <new>

#include "store/files/durable.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

constexpr int kDied = 9;

/// Lives in shared memory, so that the parent can read it after the child has died.
struct Progress {
  /// Number of operations that were acknowledged.
  std::atomic<std::uint64_t> acknowledged{0};
  std::atomic<long> steps_left{0};
  std::atomic<std::uint64_t> steps{0};
  char step[64] = {};
};

class SharedProgress {
 public:
  SharedProgress()
      : progress_(new (::mmap(nullptr, sizeof(Progress), PROT_READ | PROT_WRITE,
                              MAP_SHARED | MAP_ANONYMOUS, -1, 0)) Progress) {}
  ~SharedProgress() { ::munmap(progress_, sizeof(Progress)); }
  Progress* operator->() { return progress_; }
  Progress* get() { return progress_; }

 private:
  Progress* progress_;
};

Progress* child_progress = nullptr;

/// The expected contents of the directory.
struct Model {
  raft::Entries log;
  raft::HardState hard_state;
  bool identity = false;
};

struct Operation {
  std::function<void(std::optional<TestReplica>&)> run;
  std::function<void(Model&)> model;
};

using Script = std::vector<Operation>;

void run_script(const DiskOptions& options, const Script& script, Progress& progress) {
  child_progress = &progress;
  set_durable_step_hook([](const char* step) {
    ++child_progress->steps;
    if (--child_progress->steps_left == 0) {
      std::strncpy(child_progress->step, step, sizeof child_progress->step - 1);
      ::_exit(kDied);
    }
  });
  std::optional<TestReplica> replica(std::in_place, options);
  for (const Operation& operation : script) {
    operation.run(replica);
    ++progress.acknowledged;
  }
}

Model model_after(const Script& script, std::uint64_t operations) {
  Model model;
  for (std::uint64_t i = 0; i < operations && i < script.size(); ++i) {
    script[i].model(model);
  }
  return model;
}

std::string difference_from(LmdbDisk& disk, const Model& model) {
  if (disk.opened().restored.last_index !=
      (model.log.empty() ? raft::Index(0) : model.log.back().index)) {
    return "last index " + std::to_string(disk.opened().restored.last_index.value);
  }
  if (disk.opened().restored.hard_state != model.hard_state) {
    return "hard state";
  }
  if (disk.opened().identity.has_value() != model.identity) {
    return "identity";
  }
  return difference(disk, model.log);
}

/// Runs the script repeatedly, and kills the process one durable step later each time. Returns the
/// number of steps.
std::uint64_t crash_everywhere(const DiskOptions& base, const Script& script) {
  SharedProgress progress;
  for (long k = 1;; ++k) {
    TemporaryDirectory directory;
    DiskOptions options = base;
    options.path = directory.path();
    new (progress.get()) Progress;
    progress->steps_left = k;
    const pid_t child = ::fork();
    if (child == 0) {
      try {
        run_script(options, script, *progress.get());
      } catch (const std::exception& error) {
        std::fprintf(stderr, "%s\n", error.what());
        ::_exit(1);
      }
      ::_exit(0);
    }
    int status = 0;
    ::waitpid(child, &status, 0);
    REQUIRE(WIFEXITED(status));
    const bool died = WEXITSTATUS(status) == kDied;
    REQUIRE((died || WEXITSTATUS(status) == 0));

    // Check twice, because opening the directory after the crash also changes its files.
    for (int i = 0; i < 2; ++i) {
      TestReplica replica(options);
      const std::string before =
          difference_from(replica.disk(), model_after(script, progress->acknowledged));
      const std::string after =
          difference_from(replica.disk(), model_after(script, progress->acknowledged + 1));
      CAPTURE(k);
      CAPTURE(progress->step);
      CAPTURE(progress->acknowledged);
      CAPTURE(before);
      CAPTURE(after);
      CHECK((before.empty() || after.empty()));
    }
    if (!died) {
      return progress->steps;
    }
  }
}

Operation save_operation(raft::Save save) {
  return {[save](std::optional<TestReplica>& replica) { replica->save(save); },
          [save](Model& model) {
            if (save.hard_state) {
              model.hard_state = *save.hard_state;
            }
            for (const raft::Entry& entry : save.entries) {
              model.log.resize(entry.index.value - 1);
              model.log.push_back(entry);
            }
          }};
}

/// An operation that does not change the expected contents.
Operation unmodeled(std::function<void(std::optional<TestReplica>&)> run) {
  return {std::move(run), [](Model&) {}};
}

/// A command that creates records, and removes some that earlier entries have created.
raft::Entry any_command(std::uint64_t index, std::uint64_t term) {
  const std::string number = std::to_string(index % 5);
  return command_entry(index, term,
                       {{ticket::Kind::kTake, "", {1}, "key-" + std::to_string(index)},
                        {ticket::Kind::kTake, "s" + number, {1}, ""},
                        {ticket::Kind::kRemove, "s" + std::to_string(index % 3), {0}, ""}},
                       {.age_us = 5000, .keys = 100});
}

raft::Save entries_save(std::uint64_t from, std::uint64_t to, std::uint64_t term) {
  raft::Save save;
  for (std::uint64_t i = from; i <= to; ++i) {
    save.entries.push_back(i % 7 == 3 ? configuration_entry(i, term, i % 5 + 1)
                                      : any_command(i, term));
  }
  return save;
}

raft::Save vote_save(std::uint64_t term) {
  raft::Save save;
  save.hard_state = hard_state_of(term);
  save.hard_state->has_voted = true;
  save.hard_state->voted_for = {raft::NodeId(term), raft::Incarnation(1)};
  return save;
}

Operation apply_operation(raft::Save save) {
  return unmodeled([save](std::optional<TestReplica>& replica) { replica->apply(save.entries); });
}

Operation wait_for_checkpoint() {
  return unmodeled([](std::optional<TestReplica>& replica) { replica->checkpoint(); });
}

DiskOptions crash_options() {
  DiskOptions options = small_options("");
  options.map_bytes = 8 << 20;
  options.checkpoint_interval_us = 1000;
  options.log_tail_bytes = 2000;
  return options;
}

Operation identity_operation() {
  return {[](std::optional<TestReplica>& replica) {
            Identity identity;
            identity.node = raft::NodeId(1);
            const auto members = configuration_of(1).in_format(raft::kNewestLogFormat);
            REQUIRE(replica->disk().bootstrap(identity, members).ok());
          },
          [](Model& model) {
            model.identity = true;
            model.hard_state = hard_state_of(1);
            model.log = {configuration_entry(1, 1, 1)};
          }};
}

}  // namespace

TEST_CASE("a crash at any step of creating a data directory loses no acknowledged data") {
  Script script;
  script.push_back(identity_operation());
  script.push_back(save_operation(entries_save(2, 4, 1)));
  script.push_back(save_operation(vote_save(2)));
  CHECK(crash_everywhere(crash_options(), script) > 8);
}

TEST_CASE("a crash at any step of saves, truncations, checkpoints and compaction loses no data") {
  Script script;
  script.push_back(identity_operation());
  script.push_back(save_operation(entries_save(2, 20, 1)));
  script.push_back(unmodeled(
      [](std::optional<TestReplica>& replica) { replica->apply({configuration_entry(1, 1, 1)}); }));
  script.push_back(apply_operation(entries_save(2, 10, 1)));
  script.push_back(save_operation(vote_save(2)));
  script.push_back(wait_for_checkpoint());
  script.push_back(save_operation(entries_save(15, 30, 2)));
  script.push_back(apply_operation(entries_save(11, 14, 1)));
  script.push_back(wait_for_checkpoint());
  script.push_back(save_operation(vote_save(3)));
  script.push_back(save_operation(entries_save(16, 40, 3)));
  script.push_back(save_operation(entries_save(41, 41, 3)));
  script.push_back(wait_for_checkpoint());
  script.push_back(apply_operation(entries_save(15, 15, 2)));
  script.push_back(apply_operation(entries_save(16, 41, 3)));
  script.push_back(save_operation(entries_save(42, 60, 3)));
  script.push_back(wait_for_checkpoint());
  script.push_back(save_operation(entries_save(61, 90, 3)));
  script.push_back(unmodeled([](std::optional<TestReplica>& replica) { replica->close(); }));
  CHECK(crash_everywhere(crash_options(), script) > 20);
}

TEST_CASE("a crash at any step of a save larger than the journal loses no acknowledged data") {
  raft::Save save;
  for (std::uint64_t i = 1; i <= 4; ++i) {
    save.entries.push_back(large_entry(i, 1, 100'000));
  }
  save.hard_state = hard_state_of(1);
  Script script;
  script.push_back(save_operation(vote_save(1)));
  script.push_back(save_operation(save));
  raft::Save next = entries_save(5, 6, 1);
  script.push_back(save_operation(next));
  CHECK(crash_everywhere(crash_options(), script) > 8);
}

TEST_CASE("a crash at any step of making a snapshot loses no data") {
  Script script;
  script.push_back(save_operation(vote_save(1)));
  for (std::uint64_t i = 0; i < 3; ++i) {
    const raft::Save save = entries_save(1 + i * 50, 50 + i * 50, 1);
    script.push_back(save_operation(save));
    script.push_back(apply_operation(save));
    script.push_back(wait_for_checkpoint());
    script.push_back(unmodeled([](std::optional<TestReplica>& replica) {
      const std::vector<raft::SnapshotChunk> chunks = replica->fetch_snapshot(1000);
      REQUIRE_FALSE(chunks.empty());
    }));
  }
  CHECK(crash_everywhere(crash_options(), script) > 10);
}

TEST_CASE("a crash at any step of receiving and installing a snapshot loses no data") {
  raft::Entries sent = {configuration_entry(1, 1, 3)};
  for (std::uint64_t i = 2; i <= 120; ++i) {
    std::vector<std::string> names;
    for (std::uint64_t j = 0; j < 400; ++j) {
      names.push_back("sequence-" + std::to_string(i * 400 + j));
    }
    sent.push_back(take_entry(i, 1, names));
  }
  std::vector<raft::SnapshotChunk> chunks;
  {
    TemporaryDirectory directory;
    DiskOptions options = small_options(directory.path());
    options.map_bytes = 64 << 20;
    TestReplica sender(options);
    sender.append_and_apply(sent);
    sender.checkpoint();
    chunks = sender.fetch_snapshot(1 << 20);
  }
  Script script;
  script.push_back(save_operation(vote_save(1)));
  const raft::Save old = entries_save(1, 40, 1);
  script.push_back(save_operation(old));
  script.push_back(apply_operation(entries_save(1, 30, 1)));
  for (const raft::SnapshotChunk& chunk : chunks) {
    script.push_back(unmodeled([chunk](std::optional<TestReplica>& replica) {
      REQUIRE(replica->stage(chunk) == chunk.offset + chunk.data.size());
    }));
  }
  script.push_back(save_operation(vote_save(2)));
  script.push_back(
      {[snapshot_id = chunks.front().snapshot_id](std::optional<TestReplica>& replica) {
         REQUIRE(replica->install(snapshot_id).ok());
       },
       [sent](Model& model) { model.log = sent; }});
  script.push_back(save_operation(vote_save(3)));
  const raft::Save next = entries_save(121, 130, 3);
  script.push_back(save_operation(next));
  script.push_back(apply_operation(next));
  script.push_back(wait_for_checkpoint());
  script.push_back(unmodeled([](std::optional<TestReplica>& replica) { replica->close(); }));
  DiskOptions options = crash_options();
  options.map_bytes = 32 << 20;
  CHECK(crash_everywhere(options, script) > 20);
}

}  // namespace ticketd::store::testing
