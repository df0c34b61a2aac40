#include "net/tls/signers.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <memory>

#include "base/check.h"
#include "net/tls/certificate.h"

namespace ticketd::tls {

namespace {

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

}  // namespace

std::string authority_signed_by(const std::string& file, const std::string& signers) {
  const Store lower = read_store(file);
  const Store upper = read_store(signers);
  const auto* const authorities = X509_STORE_get0_objects(lower.get());
  const auto* const others = X509_STORE_get0_objects(upper.get());
  for (int i = 0; i < sk_X509_OBJECT_num(authorities); ++i) {
    X509* const authority = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(authorities, i));
    for (int j = 0; authority != nullptr && j < sk_X509_OBJECT_num(others); ++j) {
      X509* const signer = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(others, j));
      if (signer != nullptr && has_signed(*signer, *authority)) {
        return in_words(*X509_get_subject_name(authority));
      }
    }
  }
  ERR_clear_error();
  return {};
}

}  // namespace ticketd::tls
