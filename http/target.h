// Parses the parameters of a query or form.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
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

/// Returns true if the query has the parameter, with or without a value.
bool has_parameter(std::string_view query, std::string_view name);

/// Returns the decoded value of a parameter, or nullopt if it is missing. Fails if it occurs more
/// than once.
Result<std::optional<std::string>> single(std::string_view query, std::string_view name);
/// Like single(), for a whole number from `least` to `most`.
Result<std::optional<std::uint64_t>> single_number(std::string_view query, std::string_view name,
                                                   std::uint64_t least, std::uint64_t most);
/// Like single_number(), for the result of single().
Result<std::optional<std::uint64_t>> number_in(const std::optional<std::string>& value,
                                               std::string_view name, std::uint64_t least,
                                               std::uint64_t most);

}  // namespace ticketd::http
