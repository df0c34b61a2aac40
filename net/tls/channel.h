// TLS for one connection, independent of its socket.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "net/tls/context.h"

namespace ticketd::tls {

/// The first byte of every TLS connection. None of our plain-text protocols (HTTP, Redis, ZooKeeper
/// and the peer protocol) begins with this byte.
inline constexpr char kFirstByte = 0x16;

/// Decrypts received data and encrypts data to send. Not thread-safe.
///
/// Each call of open() decrypts everything that was received. If data stayed in the channel, it
/// would be stuck there until the next socket event, which may never come.
class Channel {
 public:
  /// Creates the channel for an accepted connection. A client port has only `context`. The peer
  /// port uses it for members, and `callers` for callers without a key or certificate (see
  /// Context::for_callers()). If one of the contexts is null, peers of that kind are refused.
  static std::unique_ptr<Channel> accept(std::shared_ptr<const Context> context,
                                         std::shared_ptr<const Context> callers = nullptr);
  /// Creates the channel for an outgoing connection. If certificates are used, the peer's
  /// certificate must contain `host`, which is a name or an address. Call open({}, ...) to get the
  /// first bytes to send.
  static std::unique_ptr<Channel> dial(std::shared_ptr<const Context> context,
                                       const std::string& host);
  ~Channel();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  /// Decrypts `received` and continues the handshake. Appends the decrypted data to `plain`, and
  /// the bytes that must be sent to `to_send`. Send these bytes even after an error, because they
  /// tell the peer the reason. An error ends the channel.
  Status open(std::string_view received, std::string& plain, std::string& to_send);
  /// Encrypts `plain`, and appends the result to `to_send`. Requires is_open(). If the encryption
  /// fails, the next open() returns an error.
  void seal(std::string_view plain, std::string& to_send);
  /// Appends the TLS close message to `to_send`.
  void finish(std::string& to_send);

  /// Returns true if the handshake is paused before its expensive step. Handshakes of callers
  /// without a key (see is_caller()) pause to give members priority. Call open() to resume.
  bool is_paused() const { return paused_; }
  /// Returns true if the handshake is complete.
  bool is_open() const { return open_; }
  /// Returns true if the connection failed because the peer has refused our certificate.
  bool is_refused() const { return is_refused_; }
  /// Returns true if the peer has sent a close message.
  bool ended() const { return ended_; }

  /// Returns true if the peer is a caller without a key or certificate.
  bool is_caller() const { return is_caller_; }
  /// Returns the id of the cluster key that both sides use, or an empty string if they use
  /// certificates.
  const std::string& key() const { return key_; }
  /// Returns the verified certificate of the peer, or nullopt if the peer has none.
  std::optional<CertificateFacts> peer_certificate() const;
  /// Returns true if the peer's certificate contains `host`, which is a name or an address.
  bool peer_has_name(const std::string& host) const;

  /// OpenSSL's ClientHello callback. Only Context should use this function.
  static int check_client_hello(SSL* ssl, int* alert, void* unused);

 private:
  struct Wire {
    std::string_view received;
    std::string* to_send = nullptr;
  };
  struct Callbacks;

  explicit Channel(std::shared_ptr<const Context> context);
  Status continue_handshake();
  Status read(std::string& plain);
  /// Describes an OpenSSL error about the peer's certificate.
  std::string objection(int error, const CertificateFacts& facts) const;
  /// Describes why the connection failed.
  std::string why();

  const std::shared_ptr<const Context> context_;
  // For accepted connections.
  /// Null if callers are refused.
  std::shared_ptr<const Context> callers_;
  bool only_callers_ = false;
  bool is_caller_ = false;
  bool paused_ = false;
  Wire wire_;
  SSL* const ssl_;
  /// The dialed host, for messages.
  std::string host_;
  bool dialed_ = false;
  bool open_ = false;
  bool ended_ = false;
  bool failed_ = false;
  bool is_refused_ = false;
  /// Why the peer's certificate is invalid.
  std::string objection_;
  std::string key_;
  /// Id of the peer's cluster key, if this side does not have that key.
  std::string unknown_key_;
};

}  // namespace ticketd::tls
