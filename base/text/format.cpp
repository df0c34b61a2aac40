#include "base/text/format.h"

namespace ticketd {

std::string vformatted(std::string_view format, std::format_args arguments) {
  return std::vformat(format, arguments);
}

}  // namespace ticketd
