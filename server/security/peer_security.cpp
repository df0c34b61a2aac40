#include "server/security/peer_security.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>
#include <utility>
#include <vector>

#include "base/log/logger.h"
#include "base/text/format.h"
#include "net/tls/validity.h"

namespace ticketd::server {

namespace {

/// Names of the two groups of reloaded files, as shown in the log and in metrics.
constexpr const char *kPeerGroup = "peer", *kCallerGroup = "callers";
/// Maximum size of a key file. Enough for all keys with comments.
constexpr std::size_t kKeyFileBytesMax = 64 << 10;

/// Returns true if the peer port accepts callers that lack the cluster key. The node checks such
/// callers against the access file, and shows them the certificate of its client ports.
bool takes_callers(const SecurityOptions& options) {
  return !options.access.empty() && options.client_tls != Tls::kOff;
}

std::vector<std::string> peer_files(const SecurityOptions& options) {
  if (!options.cluster_key.empty()) return {options.cluster_key};
  return options.peer_certificate.paths();
}

/// Returns the certificate files for callers without a key. Returns an empty list if such callers
/// are refused.
std::vector<std::string> caller_files(const SecurityOptions& options) {
  return takes_callers(options) ? options.client_certificate.paths() : std::vector<std::string>();
}

Result<tls::ClusterKeys> read_cluster_keys(const std::string& name) {
  const auto close = [](std::FILE* file) { std::fclose(file); };
  const std::unique_ptr<std::FILE, decltype(close)> file(std::fopen(name.c_str(), "re"), close);
  if (!file) {
    const char* how = errno == EACCES
                          ? ". Run ticketd as a user with permission to read it, or as root (sudo)"
                          : "";
    return Error{
        formatted("cannot read the cluster key {}: {}{}", name, std::strerror(errno), how)};
  }
  std::string content(kKeyFileBytesMax, '\0');
  content.resize(std::fread(content.data(), 1, content.size(), file.get()));
  if (std::ferror(file.get()) != 0) {
    return Error{
        formatted("cannot read the cluster key {}: {}: set --cluster-key to a copy of the other "
                  "members' key file",
                  name, std::strerror(errno))};
  }
  return tls::parse_cluster_keys(content, name);
}

/// Logs a warning if every user can read the key file. This is not an error, because it is common
/// in containers, which have no other users.
void warn_if_public(const std::string& key_file) {
  struct stat found {};
  if (::stat(key_file.c_str(), &found) == 0 && (found.st_mode & S_IROTH) != 0) {
    logger::warn("every user on this machine can read the cluster key {}: run `chmod o= {}`",
                 key_file, key_file);
  }
}

}  // namespace

Result<net::Security> read_peer_security(const SecurityOptions& options) {
  net::Security security;
  security.mode = options.peer_tls;
  security.names = options.peer_names;
  if (!options.cluster_key.empty()) {
    Result<tls::ClusterKeys> keys = read_cluster_keys(options.cluster_key);
    if (!keys) return keys.error();
    security.context = tls::Context::for_members(*std::move(keys));
  } else if (!options.peer_certificate.certificate.empty()) {
    const tls::Context::Made made = tls::Context::for_members(options.peer_certificate);
    if (!made) return made.error();
    security.context = *made;
  }
  return security;
}

PeerSecurity::PeerSecurity(Reloads& reloads, TrustedAuthorities& authorities,
                           std::function<void(const net::Security&)> changed)
    : reloads_(reloads), authorities_(authorities), changed_(std::move(changed)) {}

PeerSecurity::~PeerSecurity() {
  reloads_.forget(kPeerGroup);
  reloads_.forget(kCallerGroup);
}

Status PeerSecurity::open(const SecurityOptions& options) {
  options_ = options;
  Status opened;
  if (!peer_files(options).empty()) {
    opened = reloads_.set(kPeerGroup, peer_files(options), loader(options));
  }
  if (opened && !caller_files(options).empty()) {
    opened = reloads_.set(kCallerGroup, caller_files(options), callers_loader(options));
  }
  return opened;
}

void PeerSecurity::change(const SecurityOptions& options) {
  const SecurityOptions before = std::exchange(options_, options);
  if (peer_files(options) != peer_files(before) || options.peer_names != before.peer_names ||
      options.peer_tls != before.peer_tls) {
    if (!peer_files(options).empty()) {
      reloads_.replace(kPeerGroup, peer_files(options), loader(options));
    } else {
      reloads_.forget(kPeerGroup);
      authorities_.forget_members();
      install({});
    }
  }
  if (caller_files(options) == caller_files(before)) return;
  if (!caller_files(options).empty()) {
    return reloads_.replace(kCallerGroup, caller_files(options), callers_loader(options));
  }
  reloads_.forget(kCallerGroup);
  install_callers(nullptr);
}

net::Security PeerSecurity::now() const {
  const std::lock_guard lock(mutex_);
  return now_;
}

Reloads::Load PeerSecurity::loader(const SecurityOptions& options) {
  return [this, options]() -> Status {
    Result<net::Security> security = read_peer_security(options);
    if (!security) return security.error();
    if (Status valid = tls::check_successor(*security->context, now().context.get(), tls::now());
        !valid) {
      return valid;
    }
    if (Status apart = authorities_.set_members(security->context->authorities(), options);
        !apart) {
      return apart;
    }
    if (!options.cluster_key.empty()) warn_if_public(options.cluster_key);
    install(*std::move(security));
    return {};
  };
}

Reloads::Load PeerSecurity::callers_loader(const SecurityOptions& options) {
  return [this, options]() -> Status {
    const tls::Context::Made made = tls::Context::for_clients(options.client_certificate);
    if (!made) return made.error();
    if (Status valid = tls::check_successor(**made, now().callers.get(), tls::now()); !valid) {
      return valid;
    }
    install_callers(*made);
    return {};
  };
}

void PeerSecurity::install(net::Security security) {
  {
    const std::lock_guard lock(mutex_);
    security.callers = now_.callers;
    now_ = security;
  }
  changed_(security);
}

void PeerSecurity::install_callers(std::shared_ptr<const tls::Context> callers) {
  net::Security security;
  {
    const std::lock_guard lock(mutex_);
    now_.callers = std::move(callers);
    security = now_;
  }
  changed_(security);
}

}  // namespace ticketd::server
