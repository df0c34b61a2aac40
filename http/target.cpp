#include "http/target.h"

#include <algorithm>
#include <utility>

namespace ticketd::http {

bool Parameter::is(std::string_view known) const {
  if (name.find_first_of("%+") == std::string_view::npos) {
    return name == known;
  }
  const auto decoded = percent_decoded(name, Plus::kSpace);
  return decoded && *decoded == known;
}

std::optional<Parameter> take_parameter(std::string_view& text) {
  while (!text.empty()) {
    const std::string_view piece = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(piece.size() + 1, text.size()));
    if (!piece.empty()) {
      const std::size_t equals = std::min(piece.find('='), piece.size());
      return Parameter{piece.substr(0, equals), piece.substr(std::min(equals + 1, piece.size()))};
    }
  }
  return std::nullopt;
}

bool has_parameter(std::string_view query, std::string_view name) {
  while (const auto parameter = take_parameter(query)) {
    if (parameter->is(name)) return true;
  }
  return false;
}

[[gnu::noinline]] Result<std::optional<std::string>> single(std::string_view query,
                                                            std::string_view name) {
  std::optional<std::string> value;
  while (const auto parameter = take_parameter(query)) {
    if (!parameter->is(name)) {
      continue;
    }
    if (value) {
      return Error{std::string(name) + " is given more than once"};
    }
    auto decoded = percent_decoded(parameter->value, Plus::kSpace);
    if (!decoded) {
      return Error{std::string(name) + " " + decoded.error().message};
    }
    value = std::move(*decoded);
  }
  return value;
}

Result<std::optional<std::uint64_t>> single_number(std::string_view query, std::string_view name,
                                                   std::uint64_t least, std::uint64_t most) {
  const auto value = single(query, name);
  if (!value) return value.error();
  return number_in(*value, name, least, most);
}

Result<std::optional<std::uint64_t>> number_in(const std::optional<std::string>& value,
                                               std::string_view name, std::uint64_t least,
                                               std::uint64_t most) {
  const std::optional<std::uint64_t> given = value ? whole_number(*value) : std::nullopt;
  if (!value || (given && *given >= least && *given <= most)) return given;
  return Error{std::string(name) + " must be a whole number from " + std::to_string(least) +
               " to " + std::to_string(most)};
}

}  // namespace ticketd::http
