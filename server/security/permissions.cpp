#include "server/security/permissions.h"

#include <asio/post.hpp>
#include <utility>

#include "base/log/logger.h"
#include "base/text/text_file.h"
#include "net/access/file.h"

namespace ticketd::server {

namespace {

using access::Permission;
using access::Rules;

constexpr const char* kAccessGroup = "access";

Rules rules_without_file(bool is_open, bool by_list) {
  if (is_open || !by_list) return Rules::without_file({Permission::kAdmin});
  // This node listens on loopback. But a list suggests production, where a proxy may bring remote
  // clients. They may not advance a sequence, because a single request could exhaust it.
  return Rules::without_file({Permission::kTake, Permission::kRead, Permission::kLock,
                              Permission::kObserve, Permission::kTree});
}

}  // namespace

Result<Rules> read_access_file(const std::string& file) {
  const Result<std::string> content = read_text_file(file);
  if (!content) return content.error();
  return access::parse_rules(*content, file);
}

Status Permissions::install(const SecurityOptions& options, Reloads& reloads) {
  if (!options.access.empty()) return reloads.set(kAccessGroup, {options.access}, loader(options));
  change(options, reloads);
  return {};
}

void Permissions::change(const SecurityOptions& options, Reloads& reloads) {
  if (!options.access.empty())
    return reloads.replace(kAccessGroup, {options.access}, loader(options));
  reloads.forget(kAccessGroup);
  put(rules_without_file(options.open_access, by_list_));
}

Reloads::Load Permissions::loader(const SecurityOptions& options) {
  return [this, file = options.access,
          asks_for_certificates = !options.client_certificate.ca.empty()]() -> Status {
    Result<Rules> rules = read_access_file(file);
    if (!rules) return rules.error();
    if (!rules->certificates.empty() && !asks_for_certificates) {
      logger::warn(
          "{} identifies users by certificate (cert:), but clients are not asked for one: set "
          "--client-ca",
          file);
    }
    put(*std::move(rules));
    return {};
  };
}

void Permissions::put(Rules rules) {
  asio::post(loop_, [guard = guard_, rules = std::move(rules)]() mutable {
    guard->install(std::move(rules));
  });
}

}  // namespace ticketd::server
