#include "net/security.h"

#include <algorithm>
#include <optional>

#include "base/address.h"
#include "base/check.h"
#include "base/text/ascii.h"
#include "base/text/format.h"
#include "net/wire/frame_decoder.h"
#include "net/wire/wire.h"

namespace ticketd::net {

namespace {

constexpr const char* kPlainText = "plain text";
constexpr const char* kByCertificate = "certificate";
constexpr const char* kByToken = "secret";
/// Maximum length of a peer's unauthenticated text that an error message quotes.
constexpr std::size_t kWordsMax = 200;

bool fits(std::string_view pattern, std::string_view host) {
  if (!pattern.starts_with("*.")) return equals_ignoring_case(pattern, host);
  const std::size_t dot = host.find('.');
  return dot != std::string_view::npos && dot > 0 &&
         equals_ignoring_case(pattern.substr(1), host.substr(dot));
}

/// Returns true if --peer-names allows one of the hosts. Without that option, it allows everybody.
bool allows_any(const std::vector<std::string>& patterns, const std::vector<std::string>& hosts) {
  if (patterns.empty()) return true;
  return std::ranges::find_first_of(patterns, hosts, fits) != patterns.end();
}

std::string host_of(const std::string& address) {
  const Result<Address> parsed = parse_address(address);
  return parsed ? parsed->host : address;
}

}  // namespace

std::unique_ptr<tls::Channel> Security::dial(const std::string& address) const {
  ENSURE(dials_tls());
  return tls::Channel::dial(context, host_of(address));
}

std::string Security::outgoing_protection() const {
  if (!dials_tls()) return kPlainText;
  return context->keys() ? context->keys()->keys.front().identity : kByCertificate;
}

bool Security::takes(const std::string& protection) const {
  if (protection == kPlainText) return mode != tls::Mode::kRequire;
  if (protection == kByToken) return callers != nullptr;
  if (!accepts_tls()) return false;
  if (!context->keys()) return protection == kByCertificate;
  const std::vector<tls::ClusterKey>& keys = context->keys()->keys;
  return std::any_of(keys.begin(), keys.end(),
                     [&](const tls::ClusterKey& key) { return key.identity == protection; });
}

Status Security::check_first_frame(const tls::Channel* channel, const Frame& frame) const {
  if (channel == nullptr) {
    if (!takes(kPlainText)) return Error{describe_accepted()};
    return {};
  }
  if (channel->is_caller()) {
    if (std::holds_alternative<ClientHello>(frame)) return {};
    return Error{"only members may send this request"};
  }
  const std::optional<tls::CertificateFacts> certificate = channel->peer_certificate();
  if (!certificate) return {};  // a cluster key needs no further checks
  const std::string is_for = "the certificate is for " + tls::format_names(*certificate);
  if (const auto* member = std::get_if<Hello>(&frame)) {
    const std::string host = host_of(member->addresses.peer);
    if (!channel->peer_has_name(host)) {
      return Error{formatted("{}, but the member's address is {}", is_for, host)};
    }
    if (!allows_any(names, {host})) {
      return Error{formatted("the host {} is not allowed by --peer-names", host)};
    }
  } else if (!allows_any(names, certificate->names)) {
    return Error{is_for + ", which --peer-names does not allow"};
  }
  return {};
}

bool Security::is_member(const tls::Channel* channel, const std::string& address) const {
  Hello as_member;
  as_member.addresses.peer = address;
  return static_cast<bool>(check_first_frame(channel, as_member));
}

std::string Security::describe_accepted() const {
  if (!accepts_tls()) {
    return "this port speaks plain text: either the node has no --cluster-key, or its --peer-tls "
           "is set to off";
  }
  if (!context->keys()) {
    return "this port requires TLS with certificates: set --peer-cert, --peer-key and --peer-ca";
  }
  return formatted(
      "this port requires TLS with the cluster key {}: pass the key file with --cluster-key{}",
      context->keys()->identities(), callers == nullptr ? "" : ", or a token with --token-file");
}

TlsReport Security::report() const {
  TlsReport report;
  report.mode = mode;
  if (context != nullptr) {
    report.keys = context->keys() ? context->keys()->identities() : kByCertificate;
  }
  return report;
}

std::string protection_of(const tls::Channel* channel) {
  if (channel == nullptr) return kPlainText;
  if (channel->is_caller()) return kByToken;
  return channel->key().empty() ? kByCertificate : channel->key();
}

std::string explanation_after_alert(std::string_view received) {
  const std::size_t begin = received.find(kMagic);
  if (begin == std::string_view::npos) return {};
  FrameDecoder decoder(Expected::kHelloAnswer);
  decoder.feed(received.substr(begin));
  const auto frame = decoder.next();
  const auto* refused = frame && *frame ? std::get_if<Refused>(&**frame) : nullptr;
  if (refused == nullptr) return {};
  return "; it says " + check_detail::quoted(refused->message.substr(0, kWordsMax));
}

std::string describe_failure(const Error& error, const tls::Channel& channel,
                             std::string_view received) {
  return error.message + (channel.is_refused() ? "" : explanation_after_alert(received));
}

}  // namespace ticketd::net
