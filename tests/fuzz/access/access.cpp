// libFuzzer target for access files. If the input is rejected, the error must be one line that
// names the file. If it is accepted, unauthenticated clients must get exactly the public
// permissions.
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/check.h"
#include "base/text/ascii.h"
#include "net/access/file.h"
#include "net/access/principal.h"
#include "net/access/token.h"
#include "tests/fuzz/input.h"

namespace ticketd::access {
namespace {

void check(std::string_view content) {
  Result<Rules> rules = parse_rules(content, "f");
  if (!rules) {
    const std::string& message = rules.error().message;
    ENSURE(message.starts_with("f:") && !message.contains('\n'));
    return;
  }
  for (const auto& [digest, place] : rules->tokens) {
    ENSURE(rules->find(digest) == &rules->users[place]);
  }
  for (const auto& [name, place] : rules->certificates) {
    ENSURE(in_lower_case(name) == name && rules->find_by_certificate(name) == &rules->users[place]);
  }
  Guard guard(*std::move(rules));
  Principal anonymous(guard, "127.0.0.1");
  Principal unknown(guard, "127.0.0.1");
  unknown.set_token("", new_token());
  for (std::size_t i = 0; i < kPermissions; ++i) {
    const Permission permission = static_cast<Permission>(i);
    const Subject all{"", true};
    ENSURE_EQ(anonymous.may(permission, all), guard.rules().everybody.allow(permission, all));
    ENSURE(!unknown.may(permission, all));
  }
}

}  // namespace
}  // namespace ticketd::access

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  ticketd::access::check(ticketd::as_text(data, size));
  return 0;
}
