#include "net/tls/authorities.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <array>
#include <memory>

#include "base/check.h"
#include "net/tls/certificate.h"

namespace ticketd::tls {

namespace {

std::string digest_of_key(const X509& certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  ENSURE_EQ(X509_pubkey_digest(&certificate, EVP_sha256(), digest.data(), &size), 1);
  return {reinterpret_cast<const char*>(digest.data()), size};
}

}  // namespace

Authorities authorities_of(const X509_STORE& store, const std::string& file) {
  Authorities found{file, {}};
  const STACK_OF(X509_OBJECT)* const objects = X509_STORE_get0_objects(&store);
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i) {
    const X509* certificate = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i));
    if (certificate == nullptr) continue;  // the entry is a revocation list
    found.names.emplace(digest_of_key(*certificate), in_words(*X509_get_subject_name(certificate)));
  }
  return found;
}

Authorities read_authorities(const std::string& file) {
  const std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)> store(X509_STORE_new(),
                                                                      &X509_STORE_free);
  ENSURE(store != nullptr);
  X509_STORE_load_file(store.get(), file.c_str());
  ERR_clear_error();
  return authorities_of(*store, file);
}

std::string common_authority(const Authorities& one, const Authorities& other) {
  for (const auto& [key, name] : one.names) {
    if (other.names.contains(key)) return name;
  }
  return {};
}

}  // namespace ticketd::tls
