#include "net/tls/certificate.h"

#include <arpa/inet.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <array>
#include <ctime>
#include <memory>

#include "base/text/times.h"

namespace ticketd::tls {

namespace {

/// Replaces unprintable characters, because the text comes from unauthenticated peers.
std::string printable(std::string_view text) {
  std::string clean;
  for (const char letter : text.substr(0, 256))
    clean += letter < ' ' || letter > '~' ? '?' : letter;
  return clean;
}

Time time_of(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return {};
  return std::chrono::time_point_cast<std::chrono::seconds>(
      std::chrono::system_clock::from_time_t(timegm(&parts)));
}

std::string text_of(const ASN1_STRING* string) {
  return printable({reinterpret_cast<const char*>(ASN1_STRING_get0_data(string)),
                    static_cast<std::size_t>(ASN1_STRING_length(string))});
}

std::string address_of(const ASN1_STRING* address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  const int family = ASN1_STRING_length(address) == 4 ? AF_INET : AF_INET6;
  if (family == AF_INET6 && ASN1_STRING_length(address) != 16) return "?";
  inet_ntop(family, ASN1_STRING_get0_data(address), text.data(), text.size());
  return text.data();
}

}  // namespace

CertificateFacts facts_of(const X509& certificate) {
  CertificateFacts facts;
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(
          X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)),
      &GENERAL_NAMES_free);
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type == GEN_DNS) facts.names.push_back(text_of(name->d.dNSName));
    if (name->type == GEN_IPADD) facts.names.push_back(address_of(name->d.iPAddress));
  }
  facts.issuer = in_words(*X509_get_issuer_name(&certificate));
  facts.begins = time_of(X509_get0_notBefore(&certificate));
  facts.ends = time_of(X509_get0_notAfter(&certificate));
  return facts;
}

std::string in_words(const X509_NAME& name) {
  std::array<char, 256> text{};
  X509_NAME_oneline(&name, text.data(), text.size());
  return printable(text.data());
}

std::string format_names(const CertificateFacts& facts) {
  std::string words;
  for (const std::string& name : facts.names) words += (words.empty() ? "" : ", ") + name;
  return words.empty() ? "no host" : words;
}

std::string in_words(Time time) { return utc_as("%F %R UTC", time); }

}  // namespace ticketd::tls
