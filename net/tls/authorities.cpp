#include "net/tls/authorities.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <memory>
#include <vector>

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

using Store = std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)>;

Store read_store(const std::string& file) {
  Store store(X509_STORE_new(), &X509_STORE_free);
  ENSURE(store != nullptr);
  X509_STORE_load_file(store.get(), file.c_str());
  ERR_clear_error();
  return store;
}

bool has_signed(X509& signer, X509& authority) {
  return X509_check_issued(&signer, &authority) == X509_V_OK &&
         X509_verify(&authority, X509_get0_pubkey(&signer)) == 1;
}

/// The store owns the certificates.
std::vector<X509*> certificates_in(const X509_STORE& store) {
  std::vector<X509*> certificates;
  const STACK_OF(X509_OBJECT)* const objects = X509_STORE_get0_objects(&store);
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i) {
    X509* const certificate = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i));
    if (certificate == nullptr) continue;  // the entry is a revocation list
    certificates.push_back(certificate);
  }
  return certificates;
}

}  // namespace

Authorities authorities_of(const X509_STORE& store, const std::string& file) {
  Authorities found{file, {}};
  for (const X509* certificate : certificates_in(store)) {
    found.names.emplace(digest_of_key(*certificate), in_words(*X509_get_subject_name(certificate)));
    found.ends = std::max(found.ends, std::optional(facts_of(*certificate).ends));
  }
  return found;
}

Authorities read_authorities(const std::string& file) {
  return authorities_of(*read_store(file), file);
}

std::string common_authority(const Authorities& one, const Authorities& other) {
  for (const auto& [key, name] : one.names) {
    if (other.names.contains(key)) return name;
  }
  return {};
}

std::string authority_signed_by(const std::string& file, const std::string& signers) {
  const Store lower = read_store(file);
  const Store upper = read_store(signers);
  for (X509* const authority : certificates_in(*lower)) {
    for (X509* const signer : certificates_in(*upper)) {
      if (has_signed(*signer, *authority)) return in_words(*X509_get_subject_name(authority));
    }
  }
  ERR_clear_error();
  return {};
}

}  // namespace ticketd::tls
