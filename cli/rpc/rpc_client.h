// The interface between commands and the network. Tests substitute a fake with scripted replies.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/text/format.h"
#include "net/client.h"
#include "net/clock.h"

namespace ticketd::cli {

/// Sends the requests of a command to members. The timeout of the command limits the total time of
/// all requests.
class RpcClient {
 public:
  virtual ~RpcClient() = default;
  // See net::Client.
  virtual void expect_cluster(std::uint64_t cluster_id) = 0;
  /// Sends a request to one member. The member may be silent for 1/`parts` of the remaining time.
  virtual Result<net::Reply> call(const std::string& address, const net::Call& call,
                                  std::size_t parts) = 0;
  virtual Result<net::Reply> call_leader(const std::vector<std::string>& addresses,
                                         const net::Call& call) = 0;
  /// Sends the calls together to the member that has answered the last call_leader(), each at most
  /// once, and returns the replies in the same order. Calls beyond the last reply were not sent.
  /// The timeout applies to each reply, and a lost one becomes an error with Reason::kUnknown.
  virtual std::vector<net::Reply> call_together(const std::vector<net::Call>& /*calls*/) {
    return {};
  }
  /// Announces a later call to the member that has answered last, to save its round trip. See
  /// net::KeptConnection::send_ahead().
  virtual void send_ahead(const net::Call& /*call*/) {}
  /// Sleeps between two attempts.
  virtual void pause(std::chrono::milliseconds time) = 0;
  /// Returns true if the timeout has passed. All calls fail from then on.
  virtual bool is_over() const = 0;
  /// Restarts the timeout.
  virtual void renew() = 0;
  /// Returns true if the caller authenticates with a token. The access file then limits what the
  /// caller may do.
  virtual bool has_token() const { return false; }
  /// Returns true if a member refused the connection because the key is missing or wrong.
  virtual bool was_barred() const { return false; }
};

class PeerRpcClient : public RpcClient {
 public:
  PeerRpcClient(std::chrono::milliseconds time, net::Security security)
      : time_(time), security_(std::move(security)) {
    renew();
  }

  void expect_cluster(std::uint64_t cluster_id) override { cluster_id_ = cluster_id; }
  Result<net::Reply> call(const std::string& address, const net::Call& call,
                          std::size_t parts) override;
  Result<net::Reply> call_leader(const std::vector<std::string>& addresses,
                                 const net::Call& call) override;
  std::vector<net::Reply> call_together(const std::vector<net::Call>& calls) override;
  void send_ahead(const net::Call& call) override;
  void pause(std::chrono::milliseconds time) override;
  bool is_over() const override { return left() <= std::chrono::milliseconds(0); }
  void renew() override { deadline_ = net::Clock::now() + time_; }
  bool has_token() const override { return !security_.token.empty(); }
  bool was_barred() const override { return barred_; }
  const net::Security& security() const { return security_; }

 private:
  std::chrono::milliseconds left() const;
  net::Client client(std::chrono::milliseconds time) const;
  /// Returns the error for calls after the deadline.
  Error over() const;

  const std::chrono::milliseconds time_;
  const net::Security security_;
  net::Clock::time_point deadline_;
  std::optional<std::uint64_t> cluster_id_;
  net::Conversation conversation_;
  bool barred_ = false;
  /// Why the credentials were refused, until a member replies. A ServiceCall is repeated up to the
  /// deadline, so its last attempt may have too little time to hear the refusal again.
  std::optional<Error> refusal_;
};

/// Returns the message of an error reply, with advice on what to do next.
std::string error_text(const net::ErrorReply& error);

/// Extracts a reply of type T. Fails if the call failed, or if the reply is an error or has a
/// different type.
template <class T>
Result<T> expect(Result<net::Reply> reply) {
  if (!reply) return std::move(reply).error();
  if (T* wanted = std::get_if<T>(&*reply)) return std::move(*wanted);
  if (const auto* error = std::get_if<net::ErrorReply>(&*reply)) return Error{error_text(*error)};
  return Error{"unexpected reply from the member; check that all members run the same version"};
}

/// Returns the encoded answer in the reply to a ServiceCall, or the reason why there is none.
services::Answer<std::string> service_answer(const Result<net::Reply>& reply);

/// Returns true if the caller lacks a permission. Asking another member is useless, because all
/// members have the same access file.
bool is_forbidden(const Result<net::Reply>& reply);

/// Asks the members in turn, and returns the first reply of type T. Each member gets an equal share
/// of the remaining time.
template <class T>
Result<T> first_answer(RpcClient& rpc, const std::vector<std::string>& contacts,
                       const net::Call& call) {
  std::string failures;
  for (std::size_t i = 0; i < contacts.size(); ++i) {
    Result<net::Reply> reply = rpc.call(contacts[i], call, contacts.size() - i);
    const bool is_final = is_forbidden(reply);
    Result<T> answer = expect<T>(std::move(reply));
    if (answer || is_final) return answer;
    failures += (failures.empty() ? "" : "; ") + answer.error().message;
  }
  return Error{
      formatted("no member responds: {}; use --peer HOST:PORT to try another member", failures)};
}

}  // namespace ticketd::cli
