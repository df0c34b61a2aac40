#include "net/tls/channel.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"
#include "net/tls/validity.h"

namespace ticketd::tls {

namespace {

/// Maximum size of the data in a TLS record.
constexpr std::size_t kRecordBytes = 16UL * 1024;

struct FreeSession {
  void operator()(SSL_SESSION* session) const { SSL_SESSION_free(session); }
};

const unsigned char* raw(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

/// Clears OpenSSL's error queue, which all channels of a thread share. Peeks first, because
/// clearing is slow even if the queue is empty.
void clear_old_errors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
}

/// Returns the TLS session for a pre-shared key, or null if OpenSSL cannot create it.
SSL_SESSION* session_of(SSL* ssl, const ClusterKey& key) {
  constexpr std::array<unsigned char, 2> kAes128GcmSha256{0x13, 0x01};
  std::unique_ptr<SSL_SESSION, FreeSession> session(SSL_SESSION_new());
  const SSL_CIPHER* suite = SSL_CIPHER_find(ssl, kAes128GcmSha256.data());
  const bool made =
      session != nullptr && suite != nullptr &&
      SSL_SESSION_set1_master_key(session.get(), raw(key.token), key.token.size()) == 1 &&
      SSL_SESSION_set_cipher(session.get(), suite) == 1 &&
      SSL_SESSION_set_protocol_version(session.get(), TLS1_3_VERSION) == 1;
  return made ? session.release() : nullptr;
}

/// Explains a TLS alert with which the peer rejected our certificate. Null for other alerts.
const char* complaint_of(int reason) {
  switch (reason) {
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return "the peer does not trust the issuer of our certificate";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return "the peer considers our certificate expired; check its clock";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
      return "the peer considers our certificate revoked";
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
      return "the peer does not accept our certificate for this purpose";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
      return "the peer rejects our certificate";
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    case SSL_R_SSLV3_ALERT_NO_CERTIFICATE:
      return "the peer requires a certificate from us";
    default:
      return nullptr;
  }
}

/// Describes our certificate. Used when a peer refuses it without a reason.
std::string described(const CertificateFacts& facts) {
  return formatted("{} is for {}, issued by {}, and valid from {} to {}; the time here is {}",
                   facts.file, format_names(facts), facts.issuer, in_words(facts.begins),
                   in_words(facts.ends), in_words(now()));
}

}  // namespace

/// Callbacks for OpenSSL. The SSL object of a connection points to its Channel.
struct Channel::Callbacks {
  static Channel& channel_of(const SSL* ssl) {
    return *static_cast<Channel*>(SSL_get_app_data(ssl));
  }

  // --- Input and output --------------------------------------------------------------------------
  static int receive(BIO* bio, char* data, std::size_t size, std::size_t* taken) {
    Wire& wire = *static_cast<Wire*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    *taken = std::min(size, wire.received.size());
    std::copy_n(wire.received.data(), *taken, data);
    wire.received.remove_prefix(*taken);
    if (*taken == 0) BIO_set_retry_read(bio);
    return *taken == 0 ? 0 : 1;
  }
  static int send(BIO* bio, const char* data, std::size_t size, std::size_t* taken) {
    const Wire& wire = *static_cast<Wire*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    wire.to_send->append(data, size);
    *taken = size;
    return 1;
  }
  static long control(BIO*, int what, long, void*) { return what == BIO_CTRL_FLUSH ? 1 : 0; }

  static const BIO_METHOD* method() {
    static const BIO_METHOD* const kMethod = [] {
      BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "memory");
      ENSURE(made != nullptr);
      BIO_meth_set_read_ex(made, receive);
      BIO_meth_set_write_ex(made, send);
      BIO_meth_set_ctrl(made, control);
      return made;
    }();
    return kMethod;
  }

  // --- Keys --------------------------------------------------------------------------------------
  /// Called when a client names a key. If no session is returned, the handshake continues and fails
  /// because there is no certificate.
  static int find_key(SSL* ssl, const unsigned char* name, std::size_t size,
                      SSL_SESSION** session) {
    Channel& channel = channel_of(ssl);
    const std::string_view identity(reinterpret_cast<const char*>(name), size);
    const std::vector<ClusterKey>& keys = channel.context_->keys()->keys;
    const auto found = std::find_if(
        keys.begin(), keys.end(), [&](const ClusterKey& key) { return key.identity == identity; });
    *session = nullptr;
    if (found == keys.end()) {
      channel.unknown_key_ = identity_in_words(identity);
      return 1;
    }
    channel.key_ = found->identity;
    *session = session_of(ssl, *found);
    return *session == nullptr ? 0 : 1;
  }
  /// Returns the peer's key id for messages. The peer is not authenticated, so only ids in our own
  /// format are shown.
  static std::string identity_in_words(std::string_view identity) {
    const bool ours = identity.size() == ClusterKey::kIdentityBytes &&
                      identity.starts_with("ticketd-") &&
                      std::all_of(identity.begin(), identity.end(),
                                  [](char letter) { return letter > ' ' && letter <= '~'; });
    return ours ? std::string(identity) : "unknown to ticketd";
  }
  static int use_key(SSL* ssl, const EVP_MD* hash, const unsigned char** name, std::size_t* size,
                     SSL_SESSION** session) {
    Channel& channel = channel_of(ssl);
    const ClusterKey& key = channel.context_->keys()->keys.front();
    channel.key_ = key.identity;
    *session = nullptr;
    if (hash != nullptr && EVP_MD_get_type(hash) != NID_sha256) return 1;
    *session = session_of(ssl, key);
    *name = raw(key.identity);
    *size = key.identity.size();
    return *session == nullptr ? 0 : 1;
  }

  // --- Certificates ------------------------------------------------------------------------------
  static int verify(int good, X509_STORE_CTX* chain) {
    if (good == 1) return 1;
    Channel& channel = channel_of(static_cast<const SSL*>(
        X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx())));
    const X509* certificate = X509_STORE_CTX_get_current_cert(chain);
    channel.objection_ =
        channel.objection(X509_STORE_CTX_get_error(chain),
                          certificate == nullptr ? CertificateFacts{} : facts_of(*certificate));
    return 0;
  }
};

Channel::Channel(std::shared_ptr<const Context> context)
    : context_(std::move(context)), ssl_(SSL_new(context_->get())) {
  ENSURE(ssl_ != nullptr);
  BIO* bio = BIO_new(Callbacks::method());
  ENSURE(bio != nullptr);
  BIO_set_data(bio, &wire_);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
  SSL_set_app_data(ssl_, this);
  if (context_->keys()) {
    SSL_set_psk_find_session_callback(ssl_, Callbacks::find_key);
    SSL_set_psk_use_session_callback(ssl_, Callbacks::use_key);
  } else {
    SSL_set_verify(ssl_, SSL_get_verify_mode(ssl_), Callbacks::verify);
  }
}

Channel::~Channel() { SSL_free(ssl_); }

std::unique_ptr<Channel> Channel::accept(std::shared_ptr<const Context> context,
                                         std::shared_ptr<const Context> callers) {
  const bool only_callers = context == nullptr;
  std::unique_ptr<Channel> channel(new Channel(only_callers ? callers : std::move(context)));
  SSL_set_accept_state(channel->ssl_);
  channel->callers_ = std::move(callers);
  channel->only_callers_ = only_callers;
  return channel;
}

int Channel::check_client_hello(SSL* ssl, int* alert, void*) {
  Channel& channel = Callbacks::channel_of(ssl);
  const unsigned char* names = nullptr;
  std::size_t size = 0;
  const bool is_caller =
      SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_application_layer_protocol_negotiation, &names,
                                &size) == 1 &&
      std::string_view(reinterpret_cast<const char*>(names), size).contains(kCallerProtocol);
  if (is_caller && channel.callers_ != nullptr) {
    if (!std::exchange(channel.is_caller_, true)) return SSL_CLIENT_HELLO_RETRY;
    SSL_set_SSL_CTX(ssl, channel.callers_->get());
    SSL_set_verify(ssl, SSL_VERIFY_NONE, nullptr);
  } else if (channel.only_callers_) {
    channel.objection_ = "the peer speaks TLS, but this port does not: set --cluster-key";
    *alert = SSL_AD_HANDSHAKE_FAILURE;
    return SSL_CLIENT_HELLO_ERROR;
  }
  return SSL_CLIENT_HELLO_SUCCESS;
}

std::unique_ptr<Channel> Channel::dial(std::shared_ptr<const Context> context,
                                       const std::string& host) {
  std::unique_ptr<Channel> channel(new Channel(std::move(context)));
  channel->dialed_ = true;
  channel->host_ = host;
  SSL* const ssl = channel->ssl_;
  SSL_set_connect_state(ssl);
  // Verify certificates even when dialing with a cluster key. Otherwise a server without the key
  // could get accepted with an arbitrary certificate.
  SSL_set_verify(ssl, SSL_VERIFY_PEER, Callbacks::verify);
  if (!channel->context_->keys() &&
      X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host.c_str()) != 1) {
    SSL_set_hostflags(ssl, kHostCheckFlags);
    ENSURE_EQ(SSL_set1_host(ssl, host.c_str()), 1);
    // Equivalent to the macro SSL_set_tlsext_host_name(), which contains a C-style cast.
    SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
             const_cast<char*>(host.c_str()));
  }
  return channel;
}

Status Channel::open(std::string_view received, std::string& plain, std::string& to_send) {
  if (failed_) return Error{"the connection has already failed"};
  clear_old_errors();
  wire_ = {received, &to_send};
  Status status = open_ ? Status() : continue_handshake();
  if (status && open_) status = read(plain);
  wire_ = {};
  failed_ = !status;
  return status;
}

Status Channel::continue_handshake() {
  const int result = SSL_do_handshake(ssl_);
  paused_ = false;
  if (result != 1) {
    const int error = SSL_get_error(ssl_, result);
    if (error == SSL_ERROR_WANT_CLIENT_HELLO_CB) {
      // A correct client waits for the server's answer now. Reject any extra data, because OpenSSL
      // would lose it while the handshake is paused.
      if (!wire_.received.empty())
        return Error{"the peer sent data before the handshake was answered"};
      paused_ = true;
      return {};
    }
    return error == SSL_ERROR_WANT_READ ? Status() : Error{why()};
  }
  if (context_->keys() && !is_caller_ && SSL_session_reused(ssl_) != 1) {
    return Error{"the peer has no cluster key"};
  }
  open_ = true;
  return {};
}

Status Channel::read(std::string& plain) {
  std::array<char, kRecordBytes> record;
  while (!ended_) {
    std::size_t size = 0;
    const int result = SSL_read_ex(ssl_, record.data(), record.size(), &size);
    if (result != 1) {
      const int error = SSL_get_error(ssl_, result);
      ended_ = error == SSL_ERROR_ZERO_RETURN;
      if (ended_) return {};
      if (error != SSL_ERROR_WANT_READ) return Error{why()};
      // Reject a partial handshake message, because seal() would fail until the rest arrives. Real
      // peers do not split these messages.
      if (SSL_in_init(ssl_) != 0) return Error{"the peer sent an incomplete TLS handshake message"};
      return {};
    }
    plain.append(record.data(), size);
    // Stop if no input is left, because another read would allocate a buffer for nothing.
    if (wire_.received.empty() && SSL_has_pending(ssl_) == 0 && SSL_in_init(ssl_) == 0) break;
  }
  return {};
}

void Channel::seal(std::string_view plain, std::string& to_send) {
  ENSURE(open_);
  if (plain.empty() || failed_) return;
  clear_old_errors();
  wire_ = {{}, &to_send};
  std::size_t taken = 0;
  // Writing to memory fails only if the peer has put OpenSSL into an error state. Do not assert
  // success, or a peer could crash this process. The next open() reports the failure.
  failed_ = SSL_write_ex(ssl_, plain.data(), plain.size(), &taken) != 1;
  wire_ = {};
}

void Channel::finish(std::string& to_send) {
  if (!open_ || failed_) return;
  clear_old_errors();
  wire_ = {{}, &to_send};
  SSL_shutdown(ssl_);
  wire_ = {};
}

// --- The peer ------------------------------------------------------------------------------------

std::optional<CertificateFacts> Channel::peer_certificate() const {
  const X509* certificate = open_ ? SSL_get0_peer_certificate(ssl_) : nullptr;
  return certificate == nullptr ? std::nullopt : std::optional(facts_of(*certificate));
}

bool Channel::peer_has_name(const std::string& host) const {
  X509* certificate = open_ ? SSL_get0_peer_certificate(ssl_) : nullptr;
  return certificate != nullptr && matches_host(*certificate, host);
}

// --- Error messages ------------------------------------------------------------------------------

std::string Channel::objection(int error, const CertificateFacts& facts) const {
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return formatted("the peer's certificate expired at {}; the time here is {}",
                       in_words(facts.ends), in_words(now()));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return formatted("the peer's certificate is not valid before {}; the time here is {}",
                       in_words(facts.begins), in_words(now()));
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return formatted("the peer's certificate is for {}, not for {}", format_names(facts), host_);
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return formatted("the peer's certificate was issued by {}, which {}", facts.issuer,
                       context_->authorities().file.empty()
                           ? "is not trusted here"
                           : "is not in " + context_->authorities().file);
    case X509_V_ERR_INVALID_PURPOSE:
      return formatted("the peer's certificate is not for {}: see its key usage extensions",
                       dialed_ ? "servers" : "clients");
    default:
      return std::string("the peer's certificate is invalid: ") +
             X509_verify_cert_error_string(error);
  }
}

std::string Channel::why() {
  const std::optional<ClusterKeys>& keys = context_->keys();
  const std::string ours = keys ? keys->file + " (" + keys->identities() + ")" : "";
  if (!unknown_key_.empty()) {
    return formatted("the peer has the cluster key {}, which is not in {}", unknown_key_, ours);
  }
  if (!objection_.empty()) return objection_;
  const unsigned long error = ERR_peek_error();
  if (const char* complaint = complaint_of(ERR_GET_REASON(error))) {
    const std::optional<CertificateFacts>& shown =
        (is_caller_ ? callers_ : context_)->certificate();
    is_refused_ = shown.has_value();
    return complaint + (shown ? ": " + described(*shown) : ", but we sent none");
  }
  switch (ERR_GET_REASON(error)) {
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_HTTP_REQUEST:
    case SSL_R_HTTPS_PROXY_REQUEST:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
    case SSL_R_UNEXPECTED_MESSAGE:
      return "the peer does not speak TLS";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
      return "the peer only supports outdated versions of TLS";
    case SSL_R_NO_SHARED_CIPHER:
    case SSL_R_NO_SUITABLE_SIGNATURE_ALGORITHM:
      if (keys) return "the peer has no cluster key";
      break;
    case SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE:
      if (keys) return "the peer does not have the cluster key in " + ours;
      break;
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "the peer sent no certificate";
    default:
      break;
  }
  const char* reason = ERR_reason_error_string(error);
  return reason == nullptr ? "the peer closed the connection during the handshake" : reason;
}

}  // namespace ticketd::tls
