#include "net/tls/private_key.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <memory>

#include "base/text/format.h"

namespace ticketd::tls {

namespace {

/// Passphrase callback. Without it, OpenSSL would prompt on the terminal.
int no_passphrase(char*, int, int, void* asked) {
  *static_cast<bool*>(asked) = true;
  return -1;
}

/// Returns true if the key matches a certificate in the chain other than the first.
bool fits_a_later_one(SSL_CTX* context, const EVP_PKEY* key) {
  STACK_OF(X509)* later = nullptr;
  SSL_CTX_ctrl(context, SSL_CTRL_GET_CHAIN_CERTS, 0, &later);
  for (int i = 0; i < sk_X509_num(later); ++i) {
    if (X509_check_private_key(sk_X509_value(later, i), key) == 1) return true;
  }
  return false;
}

}  // namespace

Status use_private_key(SSL_CTX* context, const CertificateFiles& files, const std::string& option) {
  ERR_clear_error();
  const std::string& file = files.key.empty() ? files.certificate : files.key;
  const std::unique_ptr<BIO, decltype(&BIO_free)> opened(BIO_new_file(file.c_str(), "r"),
                                                         &BIO_free);
  bool wants_passphrase = false;
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      opened ? PEM_read_bio_PrivateKey(opened.get(), nullptr, no_passphrase, &wants_passphrase)
             : nullptr,
      &EVP_PKEY_free);
  if (wants_passphrase) {
    return Error{
        formatted("the key in {} is encrypted. Decrypt it with `openssl pkey -in {}`, and use the "
                  "output as the key file",
                  file, file)};
  }
  if (!key) {
    return Error{formatted("{} contains no private key in PEM format: {}", file,
                           option.empty() ? "append the key" : "set its file with " + option)};
  }
  if (X509_check_private_key(SSL_CTX_get0_certificate(context), key.get()) != 1) {
    return Error{fits_a_later_one(context, key.get())
                     ? formatted("the first certificate in {} does not match the key in {}, but a "
                                 "later one does: put the node's own certificate first",
                                 files.certificate, file)
                     : formatted("the key in {} does not match the certificate in {}", file,
                                 files.certificate)};
  }
  if (SSL_CTX_use_PrivateKey(context, key.get()) != 1) {
    const char* reason = ERR_reason_error_string(ERR_peek_last_error());
    return Error{formatted("the key in {} cannot be used: {}", file,
                           reason == nullptr ? "unknown reason" : reason)};
  }
  return {};
}

Status use_certificate(SSL_CTX* context, const std::string& file) {
  ERR_clear_error();
  if (SSL_CTX_use_certificate_chain_file(context, file.c_str()) != 1) {
    const char* reason = ERR_reason_error_string(ERR_peek_last_error());
    return Error{formatted("{} contains no certificate in PEM format: {}", file,
                           reason == nullptr ? "unknown reason" : reason)};
  }
  return use_private_key(context, {file, "", ""}, "");
}

}  // namespace ticketd::tls
