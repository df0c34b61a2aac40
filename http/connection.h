// The HTTP protocol of one client connection.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/metrics/requests.h"
#include "http/exchange.h"
#include "http/options.h"
#include "http/parser/parser.h"
#include "http/pipeline.h"
#include "http/response.h"
#include "http/router.h"
#include "net/access/principal.h"
#include "net/io/connection.h"
#include "net/io/protocol.h"
#include "net/io/slow_requests.h"

namespace ticketd::http {

class Server;

/// Parses requests, calls the handlers of their routes, and writes the responses in the order of
/// the requests. Handlers access the connection through an Exchange and a Reply. Use only on the
/// event loop's thread.
class Connection final : public io::Protocol {
 public:
  /// `connection` owns this object. `owner` must either outlive this object, or close the
  /// connection before being destroyed.
  Connection(io::Connection& connection, Server& owner);

 private:
  friend class Exchange;
  friend class Reply;

  // --- io::Protocol ---------------------------------------------------------------------------
  void set_certificate_names(const std::vector<std::string>& names) override {
    principal_.set_certificate_names(names);
  }
  bool is_unauthenticated() override { return principal_.is_unauthenticated(); }
  void take(std::string_view& input) override;
  io::Load load() const override {
    return {pipeline_.size(), pipeline_.held_bytes(), parser_.in_request()};
  }
  void write_ready(std::string& out) override;
  void send_close_reason(io::Reason why) override;
  /// The essential routes work even while the server refuses clients.
  bool answers_refused() const override { return true; }
  void mark_last() override { pipeline_.close_after_last(); }
  void release_memory() override {
    parser_.release_memory();
    pipeline_.release_memory();
  }

  bool is_secure() const { return connection_.transport() == io::Transport::kTls; }
  /// Returns the site in --web-pages that equals `origin`, or an empty string.
  std::string_view known_site(std::string_view origin) const;
  bool is_open_to_rebinding(std::string_view host) const;
  bool admit_large(const Request& head, std::uint64_t bytes);
  void begin(const Request& request);
  void begin_refused(const Request& request, Framing framing);
  void answer(const Request& request, const Route& route, Framing framing);
  Response words_for(io::Reason why) const;
  void push(const Response& response, Framing framing);
  std::string written(const Response& response, Framing framing);

  // --- For handlers ------------------------------------------------------------------------------
  /// Passes the credentials in `request` to the connection's principal, and returns the principal.
  access::Principal& principal_of(const Request& request);
  /// Records the outcome of a request. Call this before writing the response. Returns false if the
  /// connection has ended, in which case no response is needed.
  bool begin_answer(std::uint64_t place, metrics::Outcome outcome);
  void write_answer(std::uint64_t place, const Response& response);
  /// `next` is null for the last part.
  void write_part(std::uint64_t place, std::string bytes, Reply::NextPart next);
  void ask_for_part();
  void probe(std::uint64_t place);
  /// Removes the bytes that probe() has sent from the front of a response.
  void drop_probed(std::uint64_t place, std::string& bytes);
  /// May destroy the connection.
  void end_answer() { connection_.call_ended(); }
  [[gnu::cold, gnu::noinline]] void log_slow(io::SlowRequests& slow, std::uint64_t place);

  io::Connection& connection_;
  Server& owner_;
  access::Principal principal_;
  /// The last Authorization header that was passed to principal_. Most requests repeat the header,
  /// and comparing it with this copy avoids hashing the token again.
  std::string authorization_;
  io::BudgetShare share_;
  /// Set once a batch was refused before the end of its body. This is the response, unless the head
  /// gives another reason.
  std::unique_ptr<Response> body_refusal_;
  Parser parser_;
  Pipeline pipeline_;
  /// The responses in parts that are not asking for a part at the moment, by their places.
  std::map<std::uint64_t, Reply::NextPart> next_parts_;
  /// Number of calls of probe() for the first pending response.
  std::size_t probes_ = 0;
};

}  // namespace ticketd::http
