// Locking and deleting data directories.
#include "store/directory.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "store/files/durable.h"
#include "store/files/file.h"
#include "store/lmdb/schema.h"
#include "store/lmdb/verify.h"
#include "tests/store/fixture.h"

namespace {

/// Paths that this thread has passed to fsync(). Null disables recording.
thread_local std::vector<std::string>* synced = nullptr;

}  // namespace

/// Overrides fsync() from the C library to record the synced paths.
extern "C" int fsync(int descriptor) {
  if (synced != nullptr) {
    synced->push_back(
        std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(descriptor)).string());
  }
  return static_cast<int>(::syscall(SYS_fsync, descriptor));
}

namespace ticketd::store::testing {
namespace {

int steps_left = 0;

/// Runs destroy() in a child process that dies before the k-th durable step. Returns true if it
/// finished before that.
bool destroy_in_child(const std::string& path, int k) {
  const pid_t child = ::fork();
  if (child == 0) {
    steps_left = k;
    set_durable_step_hook([](const char*) {
      if (--steps_left == 0) {
        ::_exit(9);
      }
    });
    Result<std::optional<DirectoryLock>> lock = DirectoryLock::acquire(path, false);
    ::_exit(lock.ok() && lock->has_value() && destroy(**std::move(lock)).ok() ? 0 : 1);
  }
  int status = 0;
  ::waitpid(child, &status, 0);
  REQUIRE(WIFEXITED(status));
  REQUIRE(WEXITSTATUS(status) != 1);
  return WEXITSTATUS(status) == 0;
}

void fill(const DiskOptions& options) {
  TestReplica replica(options);
  replica.append_and_apply({take_entry(1, 1, {""})});
  replica.checkpoint();
  replica.fetch_snapshot();
}

}  // namespace

TEST_CASE("only one process can lock a directory, and others can read its process id and address") {
  TemporaryDirectory directory;
  const std::string path = directory.path() + "/deep/er";
  CHECK_FALSE(DirectoryLock::holder(path).has_value());
  CHECK_FALSE(DirectoryLock::acquire(path, false).ok());
  std::optional<DirectoryLock> lock = std::move(DirectoryLock::acquire(path, true).value());
  REQUIRE(lock.has_value());
  CHECK(lock->path() == path);
  CHECK_FALSE(DirectoryLock::acquire(path, true).value().has_value());
  std::optional<Holder> holder = DirectoryLock::holder(path);
  REQUIRE(holder.has_value());
  CHECK(holder->pid == ::getpid());
  CHECK(holder->peer_address == "");
  CHECK(lock->announce("node-1.example:7001").ok());
  CHECK(lock->announce("node-1:7001").ok());
  CHECK(DirectoryLock::holder(path)->peer_address == "node-1:7001");
  lock.reset();
  CHECK_FALSE(DirectoryLock::holder(path).has_value());
  CHECK(DirectoryLock::acquire(path, false).value().has_value());
}

TEST_CASE("a directory stays locked when its lock file is deleted") {
  TemporaryDirectory directory;
  std::optional<DirectoryLock> lock =
      std::move(DirectoryLock::acquire(directory.path(), true).value());
  REQUIRE(lock.has_value());
  REQUIRE(std::filesystem::remove(directory.path() + "/lock"));
  CHECK_FALSE(DirectoryLock::acquire(directory.path(), true).value().has_value());
  CHECK_FALSE(std::filesystem::exists(directory.path() + "/lock"));
  lock.reset();
  CHECK(DirectoryLock::acquire(directory.path(), true).value().has_value());
}

/// Returns true if a child of this process is sleeping.
bool child_sleeps() {
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
    std::ifstream children(task.path() / "children");
    for (pid_t child = 0; children >> child;) {
      std::ifstream stat("/proc/" + std::to_string(child) + "/stat");
      std::string number, name, state;
      stat >> number >> name >> state;
      if (state == "S") return true;
    }
  }
  return false;
}

TEST_CASE("the child process that verifies a database does not inherit the lock") {
  TemporaryDirectory directory;
  std::optional<DirectoryLock> lock =
      std::move(DirectoryLock::acquire(directory.path(), true).value());
  REQUIRE(lock);
  // Pass a FIFO as the database, so that the child process blocks when it opens the file.
  const std::string pipe = directory.path() + "/pipe";
  REQUIRE(::mkfifo(pipe.c_str(), 0600) == 0);
  std::thread verifying([&] { CHECK_FALSE(verify_database(pipe, machines()).ok()); });
  while (!child_sleeps()) std::this_thread::yield();
  // Closes the lock's descriptors, as the death of this process would.
  lock.reset();
  CHECK(DirectoryLock::acquire(directory.path(), false).value().has_value());
  ::close(::open(pipe.c_str(), O_WRONLY | O_CLOEXEC));
  verifying.join();
}

TEST_CASE("the lock is released when its holder is killed") {
  TemporaryDirectory directory;
  int pipe_ends[2];
  REQUIRE(::pipe(pipe_ends) == 0);
  const pid_t child = ::fork();
  if (child == 0) {
    const Result<std::optional<DirectoryLock>> lock =
        DirectoryLock::acquire(directory.path(), true);
    const char taken = lock.ok() && lock->has_value() ? 'y' : 'n';
    if (::write(pipe_ends[1], &taken, 1) != 1) {
      ::_exit(1);
    }
    while (true) {
      ::pause();
    }
  }
  char taken = 0;
  REQUIRE(::read(pipe_ends[0], &taken, 1) == 1);
  CHECK(taken == 'y');
  CHECK_FALSE(DirectoryLock::acquire(directory.path(), true).value().has_value());
  CHECK(DirectoryLock::holder(directory.path())->pid == child);
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  CHECK_FALSE(DirectoryLock::holder(directory.path()).has_value());
  CHECK(DirectoryLock::acquire(directory.path(), true).value().has_value());
  ::close(pipe_ends[0]);
  ::close(pipe_ends[1]);
}

TEST_CASE("an open LmdbDisk keeps its directory locked until it is closed") {
  TemporaryDirectory directory;
  const DiskOptions options = small_options(directory.path());
  TestReplica replica(options);
  TestLoop loop;
  CHECK_FALSE(open_disk(options, loop).ok());
  replica.close();
  CHECK(open_disk(options, loop).ok());
}

TEST_CASE("destroy() deletes only the node's files") {
  TemporaryDirectory directory;
  const std::string path = directory.path() + "/node";
  const DiskOptions options = small_options(path);
  CHECK_FALSE(holds_data(path));
  fill(options);
  CHECK(holds_data(path));
  SUBCASE("destroy() deletes a directory that contains only the node's files") {
    CHECK(destroy(**DirectoryLock::acquire(path, false)).ok());
    CHECK_FALSE(exists(path));
  }
  SUBCASE("destroy() keeps an unrelated file in the data directory") {
    std::ofstream(path + "/notes.txt") << "mine";
    CHECK(destroy(**DirectoryLock::acquire(path, false)).ok());
    CHECK(list_directory(path) == std::vector<std::string>{"notes.txt"});
  }
}

namespace {

/// Creates a database of a different program that also uses LMDB.
void make_foreign_database(const std::string& path) {
  std::filesystem::create_directories(path);
  Environment environment({path, 1 << 20});
  WriteTransaction transaction(environment);
  // Imitate a ticketd database: store the schema key, but omit the hash from its value.
  transaction.put(transaction.open_table("meta"), kSchemaKey, encode_schema());
  transaction.commit();
}

}  // namespace

TEST_CASE("destroy() refuses to delete the data of a different program") {
  TemporaryDirectory directory;
  const std::string path = directory.path() + "/theirs";
  std::filesystem::create_directories(path);
  SUBCASE("destroy() keeps another program's LMDB database") { make_foreign_database(path); }
  SUBCASE("destroy() keeps an unrelated file named data.mdb") {
    std::ofstream(path + "/data.mdb") << "mine";
  }
  SUBCASE("destroy() keeps an empty file named data.mdb") { std::ofstream(path + "/data.mdb"); }
  SUBCASE("destroy() keeps an unrelated file named journal") {
    std::ofstream(path + "/journal") << "Dear diary";
  }
  SUBCASE("destroy() keeps both files if neither data.mdb nor journal is ticketd's") {
    make_foreign_database(path);
    std::ofstream(path + "/journal") << "tkj";
  }
  CHECK(holds_data(path));
  std::optional<DirectoryLock> lock = std::move(DirectoryLock::acquire(path, false).value());
  REQUIRE(lock.has_value());
  const std::vector<std::string> before = list_directory(path);
  const Status destroyed = destroy(*std::move(lock));
  REQUIRE_FALSE(destroyed.ok());
  CHECK(destroyed.error().message.find("do not belong to ticketd") != std::string::npos);
  CHECK(destroyed.error().message.find(path) != std::string::npos);
  CHECK(list_directory(path) == before);
}

TEST_CASE("destroy() deletes the data if at least one file belongs to ticketd") {
  TemporaryDirectory directory;
  const std::string path = directory.path() + "/node";
  const DiskOptions options = small_options(path);
  fill(options);
  SUBCASE("destroy() works if the journal is missing") {
    std::filesystem::remove(path + "/journal");
  }
  SUBCASE("destroy() works if data.mdb is missing") { std::filesystem::remove(path + "/data.mdb"); }
  SUBCASE("destroy() works if the database is damaged but the journal is intact") {
    std::ofstream(path + "/data.mdb") << "gone";
  }
  SUBCASE("destroy() recognizes a database with an old schema if the journal is damaged") {
    std::ofstream(path + "/journal") << "gone";
    Environment environment({path, options.map_bytes});
    WriteTransaction transaction(environment);
    const std::string_view schema("\x01\0\0\0", 4);
    put_value(transaction, open_tables(transaction).meta, kSchemaKey, schema);
    transaction.commit();
  }
  CHECK(destroy(**DirectoryLock::acquire(path, false)).ok());
  CHECK_FALSE(exists(path));
}

TEST_CASE("an interrupted destroy() leaves a directory that is either intact or treated as empty") {
  TemporaryDirectory directory;
  bool finished = false;
  int complete = 0;
  int empty = 0;
  for (int k = 1; !finished; ++k) {
    const std::string path = directory.path() + "/node-" + std::to_string(k);
    const DiskOptions options = small_options(path);
    fill(options);
    finished = destroy_in_child(path, k);
    if (finished) {
      CHECK_FALSE(exists(path));
      break;
    }
    const bool has_data = holds_data(path);
    ++(has_data ? complete : empty);
    TestReplica replica(options);
    CHECK(replica.opened().restored.last_index == raft::Index(has_data ? 1 : 0));
  }
  CHECK(complete == 1);
  CHECK(empty > 2);
}

TEST_CASE("creating a data directory also syncs every parent that gets a new entry") {
  TemporaryDirectory directory;
  const std::string root = std::filesystem::canonical(directory.path()).string();
  std::vector<std::string> paths;
  synced = &paths;
  const bool acquired = DirectoryLock::acquire(root + "/a/b/c", true).ok();
  synced = nullptr;
  CHECK(acquired);
  CHECK(paths == std::vector<std::string>{root, root + "/a", root + "/a/b"});
}

}  // namespace ticketd::store::testing
