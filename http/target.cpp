#include "http/target.h"

#include <algorithm>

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

}  // namespace ticketd::http
