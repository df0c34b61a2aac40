#include "jepsen/cluster/security.h"

#include <chrono>
#include <fstream>

#include "base/text/format.h"
#include "jepsen/cluster/process.h"
#include "net/tls/cluster_key.h"

namespace ticketd::jepsen {

namespace {

constexpr const char* kCertificate = "clients.pem";
constexpr const char* kPrivateKey = "clients.key";
constexpr const char* kClusterKey = "cluster.key";

/// Creates a self-signed certificate.
Status make_certificate(const std::filesystem::path& certificate, const std::filesystem::path& key,
                        const std::vector<std::string>& hosts) {
  constexpr std::chrono::seconds kTimeout(30);
  std::string names = "subjectAltName=";
  for (const std::string& host : hosts) names += (&host == &hosts.front() ? "IP:" : ",IP:") + host;
  Launch launch;
  // The certificate is valid for ten years, because the clocks of nodes may be a year off.
  launch.command = {"/usr/bin/env",
                    "openssl",
                    "req",
                    "-x509",
                    "-newkey",
                    "ec",
                    "-pkeyopt",
                    "ec_paramgen_curve:P-256",
                    "-nodes",
                    "-days",
                    "3650",
                    "-subj",
                    "/CN=ticketd-jepsen",
                    "-addext",
                    names,
                    "-out",
                    certificate.string(),
                    "-keyout",
                    key.string()};
  launch.log = certificate.string() + ".log";
  auto process = Process::start(launch);
  if (!process.ok()) return process.error();
  if (process->wait(kTimeout) == Ending{}) return {};
  return Error{"openssl did not create a certificate; see " + launch.log.string()};
}

}  // namespace

Result<Security> Security::create(const std::filesystem::path& directory,
                                  const std::vector<std::string>& hosts) {
  Security made(directory);
  const auto certificate = made.file(kCertificate), key = made.file(kPrivateKey);
  if (Status done = make_certificate(certificate, key, hosts); !done.ok()) return done.error();
  std::ofstream(made.file(kClusterKey)) << tls::new_cluster_key() << "\n";
  std::error_code error;
  std::filesystem::permissions(made.file(kClusterKey), std::filesystem::perms::owner_read, error);
  if (error) return Error{"cannot create a cluster key: " + error.message()};
  // The certificate is self-signed, so it also serves as the CA's certificate.
  auto context = tls::Context::for_clients({certificate, key, certificate});
  if (!context.ok()) return context.error();
  made.context_ = *context;
  if (Status done = made.set_peer_tls(tls::Mode::kRequire); !done.ok()) return done.error();
  return made;
}

Status Security::set_peer_tls(tls::Mode mode) {
  const std::filesystem::path now = file("ticketd.conf"), next = file("ticketd.conf.new");
  std::ofstream out(next);
  out << "cluster_key = " << file(kClusterKey).string() << "\npeer_tls = " << tls::to_string(mode)
      << "\ntls_cert = " << file(kCertificate).string()
      << "\ntls_key = " << file(kPrivateKey).string() << "\nclient_tls = require\n";
  out.close();
  if (!out) return Error{"cannot write " + next.string()};
  // Replace the file atomically, so that no node reads an incomplete one.
  std::error_code error;
  std::filesystem::rename(next, now, error);
  if (error) return Error{formatted("cannot write {}: {}", now.string(), error.message())};
  peer_tls_ = mode;
  return {};
}

}  // namespace ticketd::jepsen
