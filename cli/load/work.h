// Describes the requests of a benchmark.
#pragma once

#include <cstdint>
#include <string>

namespace ticketd::load {

enum class Protocol : std::uint8_t { kHttp, kRedis, kZookeeper };

/// Describes the request to send. Successive requests differ at most in the sequence name and in
/// UUIDs. If `command` and `target` are empty, the requests take tickets. Otherwise the given
/// command or target is sent, and the answer is only checked for the text `expect`.
struct Work {
  Protocol protocol = Protocol::kHttp;
  /// Secret for authentication. May be empty.
  std::string token{};

  /// Name of the sequence. Empty for the unnamed one.
  std::string sequence;
  /// Number of sequences, from 1 to kKeysMax. A value above 1 requires a `sequence`, and adds a
  /// suffix to it: -00000000, -00000001 and so on. The benchmark cycles through all these sequences
  /// in a scattered order.
  std::uint64_t keys = 1;
  /// Number of tickets per request. If 0, requests omit the count and take one ticket each.
  std::uint64_t count = 0;
  /// If true, each request has a random UUID as its idempotency key.
  bool idempotent = false;
  /// Name of a series to use instead of a sequence. Each request has a random UUID as its
  /// reference. Excludes the four fields above.
  std::string series{};
  /// Number of references in each request for a series. If 0, the requests are single takes.
  std::uint64_t batch = 0;
  /// If true, the references ascend with the time, instead of being random.
  bool ascending = false;
  /// If true, the tickets are timestamps. Excludes a sequence, a key and a series.
  bool timestamps = false;

  /// For Redis, the command to send, with spaces between the words. For ZooKeeper, either
  /// "create PATH" to create sequential nodes, or "get PATH" to read a node.
  std::string command;
  /// Path and query of a custom HTTP request.
  std::string target;
  std::string method = "GET";
  std::string body;
  /// Text that a successful answer must contain. If empty, any answer except an error is accepted.
  std::string expect;

  /// Number of locks. If nonzero, each client takes and releases one of these locks instead of
  /// taking tickets (see Locker).
  std::uint64_t locks = 0;

  bool takes_tickets() const { return command.empty() && target.empty() && locks == 0; }
  /// Each number of a batch counts as an operation.
  std::uint64_t operations_per_request() const { return batch == 0 ? 1 : batch; }
};

inline constexpr std::uint64_t kKeysMax = 100'000'000;
/// How many digits a key's index has in a sequence name.
inline constexpr std::size_t kKeyDigits = 8;

}  // namespace ticketd::load
