// An ordinary client: it sends its requests to one node, follows redirects, and gives up at a
// deadline.
#pragma once

#include <asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/address.h"
#include "jepsen/cluster/security.h"
#include "jepsen/ticket/connection.h"
#include "jepsen/ticket/protocol.h"
#include "jepsen/ticket/ticket_client.h"

namespace ticketd::jepsen {

/// Keeps one connection to each node. Sockets belong to the network namespace of the thread that
/// runs the loop. A batch of requests follows a redirect as a whole. Once part of the batch has
/// been answered, redirects are no longer followed, and the redirected requests fail.
class NodeClient : public TicketClient {
 public:
  /// `nodes` are IP addresses for this protocol, starting with node 1.
  NodeClient(asio::io_context& loop, const Protocol& protocol, std::vector<Address> nodes,
             Credentials credentials = {});
  ~NodeClient() override;

  void ask(std::uint32_t node, Requests requests, Clock::time_point deadline,
           Callback on_reply) override;
  bool keeps_order() const override { return protocol_.keeps_order; }
  void cut() override;

 private:
  struct Attempt;

  void ask_node(std::uint32_t node);
  void answered(std::uint32_t node, std::size_t which, const Answer& answer);
  void follow(std::uint32_t node);
  void failed(Connection::Failure failure, const std::string& why);
  /// Reports the replies that were held back in Attempt::unchanged. Call this once it is clear that
  /// their requests will not be sent again.
  void report_unchanged();
  /// Reports the reply to one request. The attempt ends when all replies have been reported.
  void report(std::size_t which, const Reply& reply);
  std::uint32_t node_at(const std::string& address) const;

  asio::io_context& loop_;
  const Protocol& protocol_;
  std::vector<Address> nodes_;
  const Credentials credentials_;
  std::vector<std::shared_ptr<Connection>> connections_;
  std::unique_ptr<Attempt> attempt_;
};

}  // namespace ticketd::jepsen
