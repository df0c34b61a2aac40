#include "tests/net/tls/authority.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/check.h"

namespace ticketd::tls {

namespace {

constexpr long kDaySeconds = 86'400;

std::shared_ptr<EVP_PKEY> new_key() { return {EVP_EC_gen("P-256"), EVP_PKEY_free}; }

void extend(X509* certificate, int what, const std::string& value) {
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, nullptr, what, value.c_str());
  ENSURE(extension != nullptr);
  X509_add_ext(certificate, extension, -1);
  X509_EXTENSION_free(extension);
}

std::shared_ptr<X509> unsigned_certificate(EVP_PKEY* key, const std::string& name, int begins,
                                           int ends) {
  static long serial = 0;
  std::shared_ptr<X509> made(X509_new(), X509_free);
  X509_set_version(made.get(), 2);
  ASN1_INTEGER_set(X509_get_serialNumber(made.get()), ++serial);
  X509_gmtime_adj(X509_getm_notBefore(made.get()), begins * kDaySeconds);
  X509_gmtime_adj(X509_getm_notAfter(made.get()), ends * kDaySeconds);
  X509_set_pubkey(made.get(), key);
  X509_NAME_add_entry_by_txt(X509_get_subject_name(made.get()), "CN", MBSTRING_ASC,
                             reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0);
  return made;
}

void save(const std::string& path, X509* certificate, EVP_PKEY* key) {
  std::FILE* file = std::fopen(path.c_str(), "we");
  ENSURE(file != nullptr);
  PEM_write_X509(file, certificate);
  if (key != nullptr) PEM_write_PrivateKey(file, key, nullptr, nullptr, 0, nullptr, nullptr);
  std::fclose(file);
}

}  // namespace

std::string content_of(const std::string& file) {
  std::ostringstream text;
  text << std::ifstream(file).rdbuf();
  return text.str();
}

Authority::Authority(const std::string& name, const Authority* above) : key_(new_key()) {
  std::string pattern = std::filesystem::temp_directory_path() / "ticketd-tls-XXXXXX";
  ENSURE(mkdtemp(pattern.data()) != nullptr);
  directory_ = pattern;
  certificate_ = unsigned_certificate(key_.get(), name, -1, 30);
  const Authority& signer = above == nullptr ? *this : *above;
  X509_set_issuer_name(certificate_.get(), X509_get_subject_name(signer.certificate_.get()));
  extend(certificate_.get(), NID_basic_constraints, "critical,CA:TRUE");
  ENSURE(X509_sign(certificate_.get(), signer.key_.get(), EVP_sha256()) != 0);
  save(file(), certificate_.get(), nullptr);
}

Authority::~Authority() { std::filesystem::remove_all(directory_); }

std::string Authority::path() { return directory_ + "/" + std::to_string(++files_) + ".pem"; }

std::string Authority::issue(const Wanted& wanted) {
  const std::shared_ptr<EVP_PKEY> key =
      wanted.rsa_bits
          ? std::shared_ptr<EVP_PKEY>(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", *wanted.rsa_bits),
                                      EVP_PKEY_free)
          : new_key();
  const std::shared_ptr<X509> made =
      unsigned_certificate(key.get(), "ignored.example", wanted.begins, wanted.ends);
  X509_set_issuer_name(made.get(), X509_get_subject_name(certificate_.get()));
  if (!wanted.names.empty()) extend(made.get(), NID_subject_alt_name, wanted.names);
  // The extended key usage defaults to "serverAuth", because public authorities no longer sign
  // client certificates.
  extend(made.get(), NID_ext_key_usage, wanted.use);
  ENSURE(X509_sign(made.get(), key_.get(), EVP_sha256()) != 0);
  std::string file = path();
  save(file, made.get(), key.get());
  return file;
}

std::string Authority::write(const std::string& content) {
  std::string file = path();
  std::ofstream(file) << content;
  return file;
}

}  // namespace ticketd::tls
