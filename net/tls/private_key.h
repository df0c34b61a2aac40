// Loads private keys and certificates into an OpenSSL context.
#pragma once

#include <openssl/types.h>

#include <string>

#include "base/result.h"
#include "net/tls/certificate_files.h"

namespace ticketd::tls {

/// Loads the private key for the certificate that `context` already has. Errors name the file and
/// say what to do. They may suggest `option`, the command-line option for a separate key file.
/// `option` may be empty.
Status use_private_key(SSL_CTX* context, const CertificateFiles& files, const std::string& option);

/// Loads the certificate and the private key from one file.
Status use_certificate(SSL_CTX* context, const std::string& file);

}  // namespace ticketd::tls
