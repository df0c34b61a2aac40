// Simulated clients of the ticket service. They send every kind of request to any node, through its
// front end or its peer port, follow redirects, retry with idempotency keys, give up, and check the
// answers.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "services/ticket/query.h"
#include "services/ticket/request.h"
#include "tests/sim/checks/refusal_checks.h"
#include "tests/sim/plan.h"
#include "tests/sim/ticket/audit.h"

namespace ticketd::sim {

class Process;
class Simulation;

class Clients {
 public:
  explicit Clients(Simulation& simulation);

  void begin();
  /// Runs the client's next step.
  void wake(std::uint32_t client);
  /// Ends all requests that were sent to this process and are still unanswered.
  void process_died(std::uint32_t process, std::uint32_t life);
  /// Checks the answers that arrived during the event that just ended.
  void check_answers() {
    if (!answers_.empty()) process_answers();
  }
  /// Throws a Violation if a request has been pending for longer than its timeout.
  void check_deadlines() const;

  /// Total number of successful requests.
  std::uint64_t done() const { return done_; }
  bool enough() const { return done_ >= wanted_; }
  /// Makes each client stop after `more` additional successful requests.
  void require_more(std::uint64_t more);
  bool all_finished() const;
  /// From now on, clients send no new requests and only finish those that they have begun.
  void stop_new_requests() { stopped_ = true; }
  bool has_pending() const { return !attempts_.empty() || open_groups_ > 0; }
  std::string describe_unfinished() const;

 private:
  using Answer = std::variant<ticket::Answer, ticket::QueryAnswer>;

  /// Tolerance for a timeout that an event loop handles late.
  static constexpr Micros kSlack = 50'000;
  static constexpr Micros kMaxRetryDelay = 300'000;
  /// Maximum size of used_keys_.
  static constexpr std::size_t kMaxUsedKeys = 200;
  /// One request sent to one process. There is at most one answer.
  struct Attempt {
    std::uint32_t client = 0;
    std::uint32_t process = 0, life = 0;
    Micros started = 0;
    raft::Time started_local;
    bool reached = false;
    std::variant<SentRequest, SentQuery> asked;
    /// True once the front end has passed the request to a replica.
    bool reached_replica = false;
    /// The client's connection, if it sent the request to a peer port.
    std::optional<std::uint32_t> session{};
    /// True if the member was asked to forward the request instead of redirecting the client.
    bool forwards = false;
    RequestTraits traits{};
  };
  struct Client {
    std::uint32_t process = 0;
    /// The pending attempt, or 0.
    std::uint64_t attempt = 0;
    /// A request with an idempotency key, retried until its outcome is final.
    std::optional<ticket::Request> keyed;
    /// A sequence that the client has just changed. The client's next request reads it.
    std::optional<std::string> read_back;
    bool failed = false;  // the last request failed, so the client may try another node
    std::uint64_t keys = 0;
    std::uint64_t done = 0, wanted = 0;
    /// When the client's next event is due, and when it gives up on the pending attempt.
    Micros wakes_at = 0;
    Micros give_up_at = 0;
  };

  void ask(std::uint32_t client);
  Process* choose_process(Client& client);
  Process& choose_reader(Process& usual);
  ticket::Request draw_request(std::uint32_t client);
  ticket::Request draw_plain_request();
  ticket::Request draw_known_key();
  std::vector<ticket::Request> draw_group();
  ticket::Query draw_query();
  std::string sequence_name(std::uint64_t number) const;
  void send_change(std::uint32_t client, Process& process, ticket::Request request);
  void send_group(Process& process);
  void send_query(std::uint32_t client, Process& process, ticket::Query query, bool stale);
  std::uint64_t begin_attempt(std::uint32_t client, Process& process,
                              std::variant<SentRequest, SentQuery> asked);
  void reached(const Process& process, std::uint64_t attempt);
  void at_front_end(Process& process, std::uint64_t attempt, ticket::Request request);
  void at_front_end(Process& process, std::uint64_t attempt, ticket::Read read);
  std::optional<std::uint64_t> number_to_await(std::uint64_t attempt,
                                               const ticket::Query& query) const;
  void at_peer_port(Process& process, std::uint64_t attempt, ticket::Request request);
  void at_peer_port(Process& process, std::uint64_t attempt, ticket::Query query, bool stale);
  void note_redirect(const Process& process, std::uint64_t attempt,
                     const services::Refusal* refusal);
  void note(std::uint64_t attempt, Answer answer);
  void process_answers();
  void handle_answer(std::uint64_t id, const Answer& answer);
  void check_refusal(const Attempt& attempt, const Answer& answer) const;
  void check_redirect(const Attempt& attempt, const services::Refusal& refusal) const;
  void check_group(const std::vector<ticket::Request>& requests, raft::Index committed,
                   const ticket::GroupAnswer& answers);
  void check_repeats(const SentRequest& asked, const ticket::Answer& answer);
  void check_permission(const ticket::Request& request, const ticket::Answer& answer) const;
  void follow_key(Client& client, const ticket::Request& request, const ticket::Answer& answer,
                  bool done);
  void follow(Client& client, std::uint32_t number, const SentRequest& asked,
              const ticket::Answer& answer);
  void no_reply(std::uint64_t attempt, std::uint32_t process, std::uint32_t life, Micros since);
  void note_lost(std::uint64_t attempt, const char* why);
  void sleep(std::uint32_t client, Micros span);

  Simulation& simulation_;
  Random& random_;
  std::vector<Client> clients_;
  std::unordered_map<std::uint64_t, Attempt> attempts_;
  std::uint64_t last_attempt_ = 0;
  std::size_t open_groups_ = 0;
  /// Completed requests with idempotency keys. Clients sometimes repeat one of them.
  std::vector<ticket::Request> used_keys_;
  std::uint64_t distinct_ = 0;  // number of requests that used a unique batch size
  /// Counts the requests that could be made for a Redis counter.
  std::uint64_t turn_ = 0;
  std::vector<std::pair<std::uint64_t, Answer>> answers_;
  std::uint64_t done_ = 0;
  std::uint64_t wanted_ = 0;
  bool stopped_ = false;
};

}  // namespace ticketd::sim
