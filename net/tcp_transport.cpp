#include "net/tcp_transport.h"

#include <utility>

#include "net/transport_core.h"

namespace ticketd::net {

Result<std::shared_ptr<TcpTransport>> TcpTransport::open(asio::io_context& loop,
                                                         TcpOptions options) {
  auto core = std::make_shared<TransportCore>(loop, std::move(options));
  if (Status status = core->listen(); !status) {
    return status.error();
  }
  // Releasing the returned pointer only closes the core. The core is destroyed later, when its last
  // pending handler has finished.
  TcpTransport* transport = core.get();
  return std::shared_ptr<TcpTransport>(
      transport, [core = std::move(core)](TcpTransport* /*transport*/) { core->close(); });
}

}  // namespace ticketd::net
