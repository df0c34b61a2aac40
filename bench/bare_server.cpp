// The least that any replicated, durable counter has to do. bench/compare measures ticketd against
// this server.
//
//   ticketd-bare DIRECTORY http|redis PORT|SOCKET_PATH
//
// The leader gathers requests, and sends the last number of the batch to two follower processes
// over loopback TCP. All three write a block and flush it. The leader answers when it and one
// follower have flushed. There are no elections, timeouts, limits or recovery, and any unexpected
// error aborts the process.
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/wait_for_events.h"

namespace {

using Number = std::uint64_t;
/// A message between the processes. The padding lets bench/timeline tell it from a reply.
struct Message {
  Number last;
  std::array<char, 56> padding;
};

constexpr std::size_t kBlockBytes = 4096;
constexpr std::size_t kJournalBlocks = 4096;
constexpr std::size_t kReadBytes = 64UL * 1024;
constexpr int kEventsMax = 256;
/// A batch stops waiting for more requests after this pause, like services::BatchDelay.
constexpr timespec kPause{0, 200'000};

/// Returns the result of a system call, which must have succeeded.
template <class T>
T must(T result) {
  ENSURE_MSG(result >= 0, std::strerror(errno));
  return result;
}

/// A ring of blocks. As in store::Journal, all blocks exist from the start, so that a flush has no
/// metadata to write.
class Journal {
 public:
  explicit Journal(const std::string& path)
      : file_(must(::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC, 0600))) {
    for (std::size_t i = 0; i < kJournalBlocks; ++i) write_block();
    must(::fsync(file_));
  }

  void save(Number last) {
    std::memcpy(block_.data(), &last, sizeof last);
    write_block();
    must(::fdatasync(file_));
  }

 private:
  void write_block() {
    const auto offset = static_cast<off_t>(written_++ % kJournalBlocks * kBlockBytes);
    ENSURE_EQ(::pwrite(file_, block_.data(), kBlockBytes, offset), kBlockBytes);
  }

  const int file_;
  std::size_t written_ = 0;
  std::array<char, kBlockBytes> block_{};
};

// --- Sockets -------------------------------------------------------------------------------------

template <class Address>
sockaddr* generic(Address& address) {
  return reinterpret_cast<sockaddr*>(&address);
}

int tcp_socket() {
  const int socket = must(::socket(AF_INET, SOCK_STREAM, 0));
  const int on = 1;  // accepted sockets inherit the option
  must(::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on));
  return socket;
}

/// Listens on a Unix socket if `where` contains a slash, otherwise on that port of 127.0.0.1.
int listen_on(const std::string& where) {
  const bool is_path = where.contains('/');
  const int socket = is_path ? must(::socket(AF_UNIX, SOCK_STREAM, 0)) : tcp_socket();
  if (is_path) {
    sockaddr_un address{AF_UNIX, {}};
    ENSURE_LT(where.size(), sizeof address.sun_path);
    where.copy(address.sun_path, where.size());
    must(::bind(socket, generic(address), sizeof address));
  } else {
    const auto port = static_cast<std::uint16_t>(std::stoi(where));
    sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    must(::bind(socket, generic(address), sizeof address));
  }
  must(::listen(socket, SOMAXCONN));
  return socket;
}

/// Ignores errors, because the next receive_number() notices that the peer has exited.
void send_number(int socket, Number last) {
  const Message message{last, {}};
  ::send(socket, &message, sizeof message, MSG_NOSIGNAL);
}

/// Returns the last of the numbers that have arrived, or 0 if the peer has exited.
Number receive_number(int socket) {
  std::array<Message, kEventsMax> messages;
  const ssize_t bytes = ::recv(socket, messages.data(), sizeof messages, 0);
  if (bytes <= 0) return 0;
  ENSURE_EQ(static_cast<std::size_t>(bytes) % sizeof(Message), 0);
  return messages[static_cast<std::size_t>(bytes) / sizeof(Message) - 1].last;
}

// --- Followers -----------------------------------------------------------------------------------

/// Starts a follower, and returns the connection to it. The follower exits with the leader. If it
/// falls behind, it saves several batches with one flush.
int start_follower(const std::string& path) {
  Journal journal(path);
  const int listener = listen_on("0");
  sockaddr_in address{};
  socklen_t bytes = sizeof address;
  must(::getsockname(listener, generic(address), &bytes));
  const int to_follower = tcp_socket();
  must(::connect(to_follower, generic(address), bytes));
  const int to_leader = must(::accept(listener, nullptr, nullptr));
  ::close(listener);
  if (const pid_t pid = must(::fork()); pid != 0) {
    std::fprintf(stderr, "follower %d\n", pid);
    ::close(to_leader);
    return to_follower;
  }
  ::close(to_follower);
  while (const Number last = receive_number(to_leader)) {
    journal.save(last);
    send_number(to_leader, last);
  }
  ::_exit(0);
}

// --- The leader ----------------------------------------------------------------------------------

class Leader {
 public:
  Leader(const std::string& directory, bool speaks_http, const std::string& where)
      : speaks_http_(speaks_http),
        followers_{start_follower(directory + "/journal2"),
                   start_follower(directory + "/journal3")},
        journal_(directory + "/journal1"),
        listener_(listen_on(where)) {
    for (const int socket : {followers_[0], followers_[1], listener_}) watch(socket);
  }

  [[noreturn]] void run() {
    while (true) {
      while (!saving_.empty() || gathered_.empty()) take_events(nullptr);
      // Wait for the clients that were just answered, so that all of them share the next flush.
      while (missing_ > 0 && take_events(&kPause)) continue;
      save();
    }
  }

 private:
  struct Client {
    /// The beginning of an incomplete request.
    std::string input;
    /// Distinguishes the connections that have used the same descriptor.
    std::uint64_t generation = 0;
  };
  /// The requests that one read has returned.
  struct Requests {
    int socket;
    std::uint64_t generation;
    std::size_t count;
  };

  Client& client_of(int socket) { return clients_[static_cast<std::size_t>(socket)]; }

  void watch(int socket) {
    clients_.resize(std::max(clients_.size(), static_cast<std::size_t>(socket) + 1));
    epoll_event event{EPOLLIN, {.fd = socket}};
    must(::epoll_ctl(epoll_, EPOLL_CTL_ADD, socket, &event));
  }

  /// Returns false if the timeout has expired without an event.
  bool take_events(const timespec* timeout) {
    std::array<epoll_event, kEventsMax> events;
    const int count = ticketd::wait_for_events(epoll_, events.data(), kEventsMax, timeout);
    ENSURE(count >= 0 || errno == EINTR);
    for (int i = 0; i < count; ++i) {
      const int socket = events[static_cast<std::size_t>(i)].data.fd;
      if (socket == listener_) {
        watch(must(::accept(listener_, nullptr, nullptr)));
      } else if (socket == followers_[0] || socket == followers_[1]) {
        const Number flushed = receive_number(socket);
        ENSURE_MSG(flushed != 0, "a follower has exited");
        if (flushed == saved_) answer();
      } else {
        read(socket);
      }
    }
    return count != 0;
  }

  /// Only finds the ends of the requests that `ticketd bench` sends.
  void read(int socket) {
    Client& client = client_of(socket);
    const ssize_t bytes = ::recv(socket, buffer_.data(), buffer_.size(), 0);
    if (bytes <= 0) {
      client = {"", client.generation + 1};
      ::close(socket);
      return;
    }
    client.input.append(buffer_.data(), static_cast<std::size_t>(bytes));
    const std::string_view end = speaks_http_ ? "\r\n\r\n" : "TICKET\r\n";
    std::size_t count = 0;
    std::size_t taken = 0;
    for (std::size_t at = 0; (at = client.input.find(end, taken)) != std::string::npos; ++count) {
      taken = at + end.size();
    }
    client.input.erase(0, taken);
    if (count > 0) gathered_.push_back({socket, client.generation, count});
    missing_ -= std::min(missing_, count);
  }

  void save() {
    saving_.swap(gathered_);
    for (const Requests& requests : saving_) saved_ += requests.count;
    for (const int follower : followers_) send_number(follower, saved_);
    journal_.save(saved_);
  }

  void answer() {
    if (saving_.empty()) return;  // the other follower was faster
    missing_ = saved_ - answered_;
    for (const Requests& requests : saving_) {
      output_.clear();
      for (std::size_t i = 0; i < requests.count; ++i) append_reply(std::to_string(++answered_));
      if (client_of(requests.socket).generation != requests.generation) continue;
      // Ignore errors, because the next read closes a broken connection.
      ::send(requests.socket, output_.data(), output_.size(), MSG_NOSIGNAL);
    }
    saving_.clear();
  }

  void append_reply(const std::string& number) {
    if (speaks_http_) {
      output_.append("HTTP/1.1 200 OK\r\nContent-Length: ").append(std::to_string(number.size()));
      output_.append("\r\n\r\n").append(number);
    } else {
      output_.append(":").append(number).append("\r\n");
    }
  }

  const bool speaks_http_;
  const std::array<int, 2> followers_;
  Journal journal_;
  const int listener_;
  const int epoll_ = must(::epoll_create1(0));
  /// Indexed by descriptor.
  std::vector<Client> clients_;
  std::vector<Requests> gathered_;
  /// The batch that the leader has flushed, until a follower has flushed it too.
  std::vector<Requests> saving_;
  Number saved_ = 0;
  Number answered_ = 0;
  /// Number of requests that the clients of the last batch are expected to send.
  std::size_t missing_ = 0;
  std::array<char, kReadBytes> buffer_{};
  std::string output_;
};

}  // namespace

int main(int count, char** values) {
  const std::vector<std::string> arguments(values + 1, values + count);
  if (arguments.size() != 3 || (arguments[1] != "http" && arguments[1] != "redis")) {
    std::fputs("usage: ticketd-bare DIRECTORY http|redis PORT|SOCKET_PATH\n", stderr);
    return 2;
  }
  Leader leader(arguments[0], arguments[1] == "http", arguments[2]);
  std::fputs("serving\n", stderr);
  leader.run();
}
