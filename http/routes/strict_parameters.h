// The parameters of a request that must not ignore any of them.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "http/request.h"
#include "http/response.h"

namespace ticketd::http {

/// Collects the parameters from the query, and from a form or a JSON object in the body. Keeps the
/// first error, so that a handler can read all parameters and then check refusal() once.
class StrictParameters {
 public:
  /// A parameter is an error if it is not in `known`, or if it occurs twice.
  StrictParameters(const Request& request, std::initializer_list<std::string_view> known);

  /// Both return nullopt if the parameter is missing.
  std::optional<std::string> text(std::string_view name) const;
  std::optional<std::uint64_t> number(const std::string& name, std::uint64_t least,
                                      std::uint64_t most);

  void fail(const std::string& message, Status status = Status::kBadRequest);
  const std::optional<Response>& refusal() const { return refusal_; }

 private:
  using Names = std::initializer_list<std::string_view>;
  class JsonReader;

  void add_form(std::string_view form, Names known);
  void add_json(std::string_view body, Names known);
  void add(const std::string& name, std::string value);
  void check_known(const std::string& name, Names known);

  std::map<std::string, std::string, std::less<>> values_;
  std::optional<Response> refusal_;
};

}  // namespace ticketd::http
