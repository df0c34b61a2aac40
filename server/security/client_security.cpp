#include "server/security/client_security.h"

#include <asio/post.hpp>
#include <utility>

#include "base/log/logger.h"
#include "net/tls/validity.h"
#include "server/security/security_check.h"

namespace ticketd::server {

namespace {

/// Name of this group of reloaded files, as shown in the log and in metrics.
constexpr const char* kCertificateGroup = "client certificate";
constexpr const char* kUse = "clients";

}  // namespace

ClientSecurity::ClientSecurity(asio::io_context& loop, Reloads& reloads, CertificateExpiry& expiry,
                               TrustedAuthorities& authorities)
    : loop_(loop),
      reloads_(reloads),
      expiry_(expiry),
      authorities_(authorities),
      encryption_([&loop](std::function<void()> job) { asio::post(loop, std::move(job)); }) {}

ClientSecurity::~ClientSecurity() { reloads_.forget(kCertificateGroup); }

Status ClientSecurity::open(const SecurityOptions& options) {
  options_ = options;
  if (options.client_tls == Tls::kOff) return {};
  return reloads_.set(kCertificateGroup, options.client_certificate.paths(), loader(options));
}

void ClientSecurity::change(const SecurityOptions& options) {
  const SecurityOptions before = std::exchange(options_, options);
  if (options.client_tls == before.client_tls &&
      options.client_certificate == before.client_certificate) {
    return;
  }
  if (options.client_tls != Tls::kOff) {
    return reloads_.replace(kCertificateGroup, options.client_certificate.paths(), loader(options));
  }
  reloads_.forget(kCertificateGroup);
  authorities_.forget_clients();
  current_.reset();
  asio::post(loop_, [this] {
    encryption_.set(nullptr, false);
    expiry_.set(kUse, std::nullopt);
  });
}

Reloads::Load ClientSecurity::loader(const SecurityOptions& options) {
  return [this, options]() -> Status {
    const tls::Context::Made made = tls::Context::for_clients(options.client_certificate);
    if (!made) return made.error();
    if (Status valid = tls::check_successor(**made, current_.get(), tls::now()); !valid) {
      return valid;
    }
    if (Status apart = authorities_.set_clients((*made)->authorities()); !apart) return apart;
    current_ = *made;
    const std::string warning = certificate_host_warning(**made, options);
    if (!warning.empty()) logger::warn("{}", warning);
    asio::post(loop_, [this, context = *made, required = options.client_tls == Tls::kRequire] {
      encryption_.set(context, required);
      expiry_.set(kUse, context->certificate(), context->authorities());
    });
    return {};
  };
}

}  // namespace ticketd::server
