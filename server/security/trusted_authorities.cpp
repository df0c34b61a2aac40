#include "server/security/trusted_authorities.h"

#include <utility>

#include "base/text/format.h"

namespace ticketd::server {

namespace {

/// Fails if a certificate could be valid for both `members` and `others`.
Status check_apart(const tls::Authorities& members, const tls::Authorities& others,
                   const std::string& danger) {
  const std::string in_members = formatted(" in {} (--peer-ca)", members.file);
  std::string found;
  if (const std::string both = tls::common_authority(members, others); !both.empty()) {
    found = formatted("{} is{} and in ", both, in_members);
  } else if (const std::string below = tls::authority_signed_by(members.file, others.file);
             !below.empty()) {
    found = formatted("{}{} is signed by an authority in ", below, in_members);
  } else if (const std::string other = tls::authority_signed_by(others.file, members.file);
             !other.empty()) {
    found = formatted("{} is signed by an authority{} and is listed in ", other, in_members);
  }
  if (found.empty()) return {};
  return Error{
      formatted("the authority {}{}{}. List the members' hosts with --peer-names, or use a "
                "separate authority for members",
                found, others.file, danger)};
}

constexpr const char* kByClients = " (--client-ca), so any client could pose as a member";
constexpr const char* kByAnybody = ", a public trust store, so anyone could pose as a member";

}  // namespace

TrustedAuthorities::TrustedAuthorities(std::vector<std::string> public_stores)
    : public_stores_(std::move(public_stores)) {}

std::vector<std::string> TrustedAuthorities::system_stores() {
  return {"/etc/ssl/certs/ca-certificates.crt", "/etc/ssl/cert.pem", "/etc/ssl/ca-bundle.pem",
          "/etc/pki/tls/certs/ca-bundle.crt", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"};
}

Status TrustedAuthorities::set_members(const tls::Authorities& members,
                                       const SecurityOptions& options) {
  const std::lock_guard lock(mutex_);
  if (!options.peer_names.empty() || members.names.empty()) {
    members_ = {};
    return {};
  }
  // Check the clients' CA file even if the client ports do not use TLS at the moment, because
  // clients may still hold certificates from that CA.
  const tls::Authorities named = tls::read_authorities(options.client_certificate.ca);
  for (const tls::Authorities* clients : {&named, &std::as_const(clients_)}) {
    if (Status apart = check_apart(members, *clients, kByClients); !apart) return apart;
  }
  for (const std::string& store : public_stores_) {
    Status apart = check_apart(members, tls::read_authorities(store), kByAnybody);
    if (!apart) return apart;
  }
  members_ = members;
  return {};
}

Status TrustedAuthorities::set_clients(const tls::Authorities& clients) {
  const std::lock_guard lock(mutex_);
  if (Status apart = check_apart(members_, clients, kByClients); !apart) return apart;
  clients_ = clients;
  return {};
}

void TrustedAuthorities::forget_members() {
  const std::lock_guard lock(mutex_);
  members_ = {};
}

void TrustedAuthorities::forget_clients() {
  const std::lock_guard lock(mutex_);
  clients_ = {};
}

}  // namespace ticketd::server
