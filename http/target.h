// Parses the parameters of a query or form.
#pragma once

#include <optional>
#include <string_view>

#include "base/text/ascii.h"
#include "base/text/percent.h"

namespace ticketd::http {

/// One parameter of a query or form: NAME=VALUE or NAME, still percent-encoded.
struct Parameter {
  std::string_view name;
  std::string_view value;

  /// Returns true if the decoded name equals `known`.
  bool is(std::string_view known) const;
};

/// Removes the first parameter from `text`, and returns it. Skips empty parameters. Returns nullopt
/// if no parameter is left.
std::optional<Parameter> take_parameter(std::string_view& text);

}  // namespace ticketd::http
