#include "base/log/log_writer.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <future>
#include <string>

namespace ticketd {
namespace {

std::string note(std::uint64_t lines) { return "lost: " + std::to_string(lines) + "\n"; }

constexpr std::size_t kPipeBytes = 4096;
constexpr std::size_t kLineBytes = 1024;
constexpr std::size_t kQueuedLines = LogWriter::kWaitingBytesMax / kLineBytes;

/// A pipe with a buffer of one page.
class Pipe {
 public:
  Pipe() {
    REQUIRE(::pipe(ends_.data()) == 0);
    REQUIRE(::fcntl(ends_[1], F_SETPIPE_SZ, kPipeBytes) == kPipeBytes);
  }
  ~Pipe() {
    stop_reading();
    close_writing();
  }
  Pipe(const Pipe&) = delete;
  Pipe& operator=(const Pipe&) = delete;

  int writing() const { return ends_[1]; }
  void stop_reading() { close(ends_[0]); }
  void close_writing() { close(ends_[1]); }

  std::string read(std::size_t bytes) const {
    std::string text(bytes, '\0');
    for (std::size_t at = 0; at < bytes;) {
      const ssize_t count = ::read(ends_[0], &text[at], bytes - at);
      REQUIRE(count > 0);
      at += static_cast<std::size_t>(count);
    }
    return text;
  }

  /// Reads until the text ends with `end`.
  std::string read_until(const std::string& end) const {
    std::string text;
    while (!text.ends_with(end)) text += read(1);
    return text;
  }

 private:
  static void close(int& end) {
    if (end >= 0) ::close(end);
    end = -1;
  }

  std::array<int, 2> ends_{};
};

TEST_CASE("log lines are written in order, and flushed by the destructor") {
  Pipe pipe;
  {
    LogWriter log(pipe.writing(), note);
    log.write("one\n");
    log.write("two\nthree\n");
  }
  pipe.close_writing();
  CHECK(pipe.read_until("three\n") == "one\ntwo\nthree\n");
}

/// Blocks the writer thread in a line that is longer than the pipe, and then writes three times as
/// many lines as the queue holds. Returns what a reader gets until the queue is empty.
std::string overfill(LogWriter& log, const Pipe& pipe) {
  std::string accepted = std::string(3 * kPipeBytes, 'x') + "\n";
  log.write("!" + accepted);
  pipe.read_until("!");
  const std::string line = std::string(kLineBytes - 1, 'y') + "\n";
  for (std::size_t i = 0; i < 3 * kQueuedLines; ++i) {
    log.write(line);
    if (i < kQueuedLines) accepted += line;
  }
  return accepted;
}

TEST_CASE("if the log's reader stalls, lines are dropped and counted instead of blocking") {
  const Pipe pipe;
  LogWriter log(pipe.writing(), note);
  const std::string accepted = overfill(log, pipe);
  CHECK_FALSE(log.flush());
  CHECK(pipe.read(accepted.size()) == accepted);
  CHECK(pipe.read_until("\n") == note(2 * kQueuedLines));
  log.write("and on\n");
  CHECK(pipe.read_until("\n") == "and on\n");
}

TEST_CASE("the destructor does not wait forever for a stalled reader") {
  const Pipe pipe;
  LogWriter log(::dup(pipe.writing()), note);  // the descriptor must stay open
  log.write(std::string(3 * kPipeBytes, 'x') + "\n");
}

TEST_CASE("write_and_flush() delivers its line even if the queue is full") {
  const Pipe pipe;
  LogWriter log(pipe.writing(), note);
  const std::string accepted = overfill(log, pipe);
  log.write_and_flush("the end\n");
  CHECK(pipe.read(accepted.size()) == accepted);
  CHECK(pipe.read_until("\n") == "the end\n");
}

TEST_CASE("logging resumes when a new reader replaces one that has exited") {
  Pipe pipe;
  LogWriter log(pipe.writing(), note);
  pipe.stop_reading();
  log.write("nobody\nreads\nthis\n");
  CHECK(log.flush());
  // Swap in a fresh pipe, to simulate a new reader that opens a named pipe.
  const Pipe next;
  std::promise<void> put_in_place;
  log.do_after([&] {
    ::dup2(next.writing(), pipe.writing());
    put_in_place.set_value();
  });
  put_in_place.get_future().wait();
  log.write("back\n");
  CHECK(next.read_until("3\n") == "back\nlost: 3\n");
}

TEST_CASE("log lines are complete even if another process made the descriptor non-blocking") {
  const Pipe pipe;
  REQUIRE(::fcntl(pipe.writing(), F_SETFL, O_NONBLOCK) == 0);
  LogWriter log(pipe.writing(), note);
  const std::string text = std::string(5 * kPipeBytes, 'x') + "\n";
  log.write(text);
  CHECK(pipe.read_until("\n") == text);
}

TEST_CASE("log lines that several processes write to one pipe are not mixed") {
  const Pipe pipe;
  LogWriter one(pipe.writing(), note);
  LogWriter other(pipe.writing(), note);
  const std::string a = std::string(99, 'a') + "\n";
  const std::string b = std::string(99, 'b') + "\n";
  for (int i = 0; i < 500; ++i) {
    one.write(a);
    other.write(b);
  }
  for (int i = 0; i < 1000; ++i) {
    const std::string line = pipe.read_until("\n");
    REQUIRE((line == a || line == b));
  }
}

TEST_CASE("a forked child process can write log lines") {
  const Pipe pipe;
  LogWriter log(pipe.writing(), note);
  const pid_t child = ::fork();
  if (child == 0) {
    log.write("a line\n");
    ::_exit(0);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(status == 0);
  CHECK(pipe.read_until("\n") == "a line\n");
}

}  // namespace
}  // namespace ticketd
