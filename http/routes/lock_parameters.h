// The parameters of a request to the locks.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http/request.h"
#include "http/response.h"
#include "http/routes/ignored_names.h"

namespace ticketd::http {

/// Reads parameters from the query, and from a form or a JSON object in the body. Unlike
/// StrictParameters, it checks a parameter only when a handler reads it, and ignores all others.
/// Keeps the first error, so that a handler can read all parameters and then check refusal() once.
/// The names that a handler passes must be literals.
class LockParameters {
 public:
  explicit LockParameters(const Request& request);

  /// Decodes the name of the lock from its segment of the path.
  std::string name(std::string_view segment);
  std::string owner();
  /// Returns an empty string if the parameter is missing.
  std::string text(std::string_view name);
  std::optional<std::uint64_t> number(std::string_view name, std::uint64_t least,
                                      std::uint64_t most);

  void fail(const std::string& message, Status status = Status::kBadRequest);
  /// Like fail(), for a fault of this parameter. The request may go on without the parameter.
  void reject(std::string_view name, const std::string& message);
  const std::optional<Response>& refusal() const { return refusal_; }
  /// Returns the IgnoredNames::text() of the parameters that were not used.
  std::string ignored() const;

 private:
  void read_form(std::string_view body);
  bool read_json(std::string_view body);
  std::optional<std::string> find(std::string_view name);
  void reject_field(std::string_view name, const std::string& message);

  /// The query and a form in the body, as they were sent.
  std::string form_;
  /// The fields of a JSON body, or of any body of a GET. A malformed value is unset.
  std::multimap<std::string, std::optional<std::string>, std::less<>> fields_;
  /// True if release 1.1.0 would accept the request and ignore these fields. A bad field is then
  /// ignored instead of refused.
  bool forgives_fields_ = false;
  std::vector<std::string_view> read_;
  IgnoredNames forgiven_;
  std::optional<Response> refusal_;
};

}  // namespace ticketd::http
