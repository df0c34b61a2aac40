// The parameters of a request to the series, or to their pages.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http/request.h"
#include "http/response.h"

namespace ticketd::http {

/// Collects the parameters from the query, and from a form or a JSON object in the body. Keeps the
/// first error, so that a handler can read all parameters and then check refusal() once.
class StrictParameters {
 public:
  /// A parameter is an error if it is not in `known`, or if it occurs twice.
  StrictParameters(const Request& request, std::initializer_list<std::string_view> known);
  /// For pages: reads only the query. Checks a parameter only when it is read, and so ignores
  /// unknown ones.
  explicit StrictParameters(const Request& request);

  /// Both return nullopt if the parameter is missing.
  std::optional<std::string> text(std::string_view name);
  std::optional<std::uint64_t> number(std::string_view name, std::uint64_t least,
                                      std::uint64_t most);
  /// Returns true if a JSON body has any field, even if it is null and so counts as missing.
  bool has_json_field() const { return has_json_field_; }
  /// Decodes a segment of the path. `what` names it in an error.
  std::string segment(std::string_view encoded, std::string_view what);

  void require(const ticketd::Status& valid);
  void fail(const std::string& message, Status status = Status::kBadRequest);
  const std::optional<Response>& refusal() const { return refusal_; }

 private:
  using Names = std::initializer_list<std::string_view>;
  struct Decoded {
    std::string name;
    std::string value;
  };

  void add_form(std::string_view form, Names known);
  void add_json(std::string_view body, Names known);
  void add(std::string name, std::string value);
  void check_known(const std::string& name, Names known);

  std::vector<Decoded> decoded_;
  bool has_json_field_ = false;
  /// The query of a page, as it was sent.
  std::string form_;
  const ContentType refusal_type_ = ContentType::kUtf8;
  std::optional<Response> refusal_;
};

}  // namespace ticketd::http
