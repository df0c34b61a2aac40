// Reads the parameters of a request to any route.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http/request.h"
#include "http/response.h"
#include "http/routes/mentions.h"

namespace ticketd::http {

/// The parameters that a route takes. The names must be literals.
struct Signature {
  Names names{};
  /// The parameters of all routes of the service. The route refuses any that `names` lacks.
  Names related{};
  /// The headers that the route takes. They are refused in the query and in the body.
  Names headers{};
  /// The one of `names` that may occur several times.
  std::string_view repeatable{};
  /// If true, a body must be a form or a JSON object with parameters. Otherwise it may be anything
  /// that has no field with one of `names` or `headers`.
  bool reads_body = false;
  /// If true, unknown parameters are refused. Only pages and health checks ignore them.
  bool is_strict = false;
};

/// The decoded parameters of one request. A known parameter is either passed to the handler or
/// refused, wherever it is sent and however it is spelled. Keeps the first error, so that a handler
/// can read all parameters and then check refusal() once.
class Parameters {
 public:
  Parameters(const Request& request, const Signature& signature) {
    if (!request.query().empty() || !request.body.empty()) read(request, signature);
  }

  /// text() and number() return nullopt if the parameter is missing.
  std::optional<std::string> text(std::string_view name) const;
  std::optional<std::uint64_t> number(std::string_view name, std::uint64_t least,
                                      std::uint64_t most);
  /// Returns an empty string if the parameter is missing.
  std::string short_text(std::string_view name, std::size_t bytes_max);
  /// Returns the values of Signature::repeatable, in their order.
  const std::vector<std::string>& repeated() const { return repeated_; }
  /// Returns true if a JSON body has any field, even if it is null and so counts as missing.
  bool has_json_field() const { return has_json_field_; }
  /// Decodes a segment of the path. `what` names it in an error.
  std::string segment(std::string_view encoded, std::string_view what);

  void require(const ticketd::Status& valid) {
    if (!valid) fail(valid.error().message);
  }
  void fail(const std::string& message, Status status = Status::kBadRequest);
  const std::optional<Response>& refusal() const { return refusal_; }

 private:
  struct Decoded {
    std::string_view name;  // one of Signature::names
    std::string value;
  };

  void read(const Request& request, const Signature& signature);
  void check_unread(const Request& request, std::string_view body, const Signature& signature);
  void read_form(std::string_view form, const Signature& signature);
  void read_json(std::string_view body, const Signature& signature);
  void add(std::string_view name, std::string value, const Signature& signature);
  /// `field` is the name, and what follows it in a form or is nested in it in JSON.
  void add_unknown(std::string_view name, std::string_view field, const Signature& signature);

  std::vector<Decoded> decoded_;
  std::vector<std::string> repeated_;
  bool has_json_field_ = false;
  std::optional<Response> refusal_;
};

}  // namespace ticketd::http
