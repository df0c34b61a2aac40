#include "net/tls/context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"
#include "net/tls/channel.h"
#include "net/tls/private_key.h"

namespace ticketd::tls {

namespace {

/// OpenSSL's preferred SHA-256 cipher suites. A pre-shared key works only with suites that use the
/// same hash function as the key.
constexpr const char* kSuitesForKeys = "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256";

/// Returns the reason why the last OpenSSL call failed.
std::string last_failure() {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  return reason == nullptr ? "unknown reason" : reason;
}

Status readable(const std::string& file) {
  std::FILE* opened = std::fopen(file.c_str(), "re");
  if (opened == nullptr) return Error{formatted("cannot read {}: {}", file, std::strerror(errno))};
  std::fclose(opened);
  return {};
}

/// ALPN callback for client ports: chooses HTTP/1.1 if the client offers it.
int choose_protocol(SSL*, const unsigned char** chosen, unsigned char* size,
                    const unsigned char* offered, unsigned offered_size, void*) {
  constexpr std::string_view kHttp = "\x08http/1.1";
  const int outcome =
      SSL_select_next_proto(const_cast<unsigned char**>(chosen), size,
                            reinterpret_cast<const unsigned char*>(kHttp.data()),
                            static_cast<unsigned>(kHttp.size()), offered, offered_size);
  return outcome == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

}  // namespace

Context::Context() : context_(SSL_CTX_new(TLS_method())) {
  ENSURE(context_ != nullptr);
  SSL_CTX_set_options(context_, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  // Reduces the memory of an idle connection from 46 to 14 KiB.
  SSL_CTX_set_mode(context_, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_session_cache_mode(context_, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_client_hello_cb(context_, Channel::check_client_hello, nullptr);
}

Context::~Context() { SSL_CTX_free(context_); }

std::shared_ptr<const Context> Context::for_members(ClusterKeys keys) {
  ENSURE(!keys.keys.empty());
  const std::shared_ptr<Context> made(new Context);
  made->keys_ = std::move(keys);
  SSL_CTX_set_min_proto_version(made->context_, TLS1_3_VERSION);
  ENSURE_EQ(SSL_CTX_set_ciphersuites(made->context_, kSuitesForKeys), 1);
  SSL_CTX_set_num_tickets(made->context_, 0);
  return made;
}

Context::Made Context::for_members(const CertificateFiles& files) {
  const std::shared_ptr<Context> made(new Context);
  if (Status loaded = made->load(files); !loaded) return loaded.error();
  if (Status used = use_private_key(made->context_, files, "--peer-key"); !used)
    return used.error();
  SSL_CTX_set_min_proto_version(made->context_, TLS1_3_VERSION);
  SSL_CTX_set_num_tickets(made->context_, 0);
  SSL_CTX_set_verify(made->context_, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  // Let the dialing member present a server certificate, because public CAs no longer issue client
  // certificates.
  SSL_CTX_set_purpose(made->context_, X509_PURPOSE_ANY);
  return std::shared_ptr<const Context>(made);
}

Context::Made Context::for_clients(const CertificateFiles& files) {
  const std::shared_ptr<Context> made(new Context);
  if (Status loaded = made->load(files); !loaded) return loaded.error();
  if (Status used = use_private_key(made->context_, files, "--tls-key"); !used) return used.error();
  SSL_CTX_set_min_proto_version(made->context_, TLS1_2_VERSION);
  SSL_CTX_set_num_tickets(made->context_, 1);
  constexpr std::string_view kService =
      "ticketd";  // session id context; clients with a certificate need it to resume sessions
  SSL_CTX_set_session_id_context(made->context_,
                                 reinterpret_cast<const unsigned char*>(kService.data()),
                                 static_cast<unsigned>(kService.size()));
  SSL_CTX_set_alpn_select_cb(made->context_, choose_protocol, nullptr);
  if (!files.ca.empty()) SSL_CTX_set_verify(made->context_, SSL_VERIFY_PEER, nullptr);
  return std::shared_ptr<const Context>(made);
}

Context::Made Context::for_load(const std::string& ca) {
  const std::shared_ptr<Context> made(new Context);
  if (Status trusted = made->trust_server(ca); !trusted) return trusted.error();
  SSL_CTX_set_min_proto_version(made->context_, TLS1_2_VERSION);
  return std::shared_ptr<const Context>(made);
}

Context::Made Context::for_callers(const std::string& ca) {
  const std::shared_ptr<Context> made(new Context);
  if (Status trusted = made->trust_server(ca); !trusted) return trusted.error();
  SSL_CTX_set_min_proto_version(made->context_, TLS1_3_VERSION);
  const std::string protocols =
      static_cast<char>(kCallerProtocol.size()) + std::string(kCallerProtocol);
  ENSURE_EQ(SSL_CTX_set_alpn_protos(made->context_,
                                    reinterpret_cast<const unsigned char*>(protocols.data()),
                                    static_cast<unsigned>(protocols.size())),
            0);
  return std::shared_ptr<const Context>(made);
}

Status Context::trust_server(const std::string& ca) {
  if (ca.empty()) {
    SSL_CTX_set_default_verify_paths(context_);
    return {};
  }
  if (Status status = readable(ca); !status) return status;
  return trust(ca);
}

Status Context::trust(const std::string& ca) {
  ERR_clear_error();
  if (SSL_CTX_load_verify_file(context_, ca.c_str()) != 1) {
    return Error{formatted("{} contains no certificate in PEM format: {}", ca, last_failure())};
  }
  // Trust an intermediate authority in the CA file even if the file lacks its root.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context_), X509_V_FLAG_PARTIAL_CHAIN);
  authorities_ = authorities_of(*SSL_CTX_get_cert_store(context_), ca);
  return {};
}

Status Context::load(const CertificateFiles& files) {
  ERR_clear_error();
  for (const std::string& file : files.paths()) {
    if (Status status = readable(file); !status) return status;
  }
  if (SSL_CTX_use_certificate_chain_file(context_, files.certificate.c_str()) != 1) {
    const int reason = ERR_GET_REASON(ERR_peek_last_error());
    if (reason == SSL_R_EE_KEY_TOO_SMALL || reason == SSL_R_CA_KEY_TOO_SMALL ||
        reason == SSL_R_CA_MD_TOO_WEAK) {
      return Error{
          formatted("a certificate in {} is too weak ({}): use one with a SHA-256 signature. Its "
                    "key must have at least 2048 bits (RSA) or 256 bits (EC)",
                    files.certificate, last_failure())};
    }
    return Error{formatted("{} contains no certificate in PEM format: {}", files.certificate,
                           last_failure())};
  }
  certificate_ = facts_of(*SSL_CTX_get0_certificate(context_));
  certificate_->file = files.certificate;
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context_, &chain);
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    const CertificateFacts issuer = facts_of(*sk_X509_value(chain, i));
    certificate_->begins = std::max(certificate_->begins, issuer.begins);
    certificate_->ends = std::min(certificate_->ends, issuer.ends);
  }
  if (!files.ca.empty()) {
    if (Status trusted = trust(files.ca); !trusted) return trusted;
    SSL_CTX_set_client_CA_list(context_, SSL_load_client_CA_file(files.ca.c_str()));
  }
  return {};
}

}  // namespace ticketd::tls
