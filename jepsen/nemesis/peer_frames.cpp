#include "jepsen/nemesis/peer_frames.h"

#include <cstdint>
#include <string_view>

namespace ticketd::jepsen {

namespace {

constexpr std::string_view kMagic = "tktd";
constexpr std::size_t kTypeOffset = 5, kLengthOffset = 8, kFrameHeaderBytes = 20;
constexpr unsigned char kWelcome = 0x03, kVoteResponse = 0x11;

/// Returns the TCP payload of an IPv4 packet, or nothing if it is not TCP.
std::string_view tcp_payload(const unsigned char* packet, std::size_t bytes) {
  constexpr std::size_t kProtocolOffset = 9, kDataOffset = 12, kTcpHeaderBytes = 20;
  constexpr unsigned char kTcp = 6;
  const std::size_t ip_bytes = (packet[0] & 0x0fU) * std::size_t{4};
  if (bytes < ip_bytes + kTcpHeaderBytes || packet[kProtocolOffset] != kTcp) return {};
  const std::size_t headers = ip_bytes + (packet[ip_bytes + kDataOffset] >> 4U) * std::size_t{4};
  if (bytes < headers) return {};
  return {reinterpret_cast<const char*>(packet) + headers, bytes - headers};
}

unsigned char byte(std::string_view text, std::size_t at) {
  return static_cast<unsigned char>(text[at]);
}

/// Calls `take` for each frame of this type, and returns true as soon as one call returns true.
/// `take` gets the part of the frame's payload that is in this packet, and the full payload length.
template <class Take>
bool any_frame(const unsigned char* packet, std::size_t bytes, unsigned char type, Take take) {
  const std::string_view carried = tcp_payload(packet, bytes);
  for (std::size_t at = carried.find(kMagic); at != std::string_view::npos;
       at = carried.find(kMagic, at + kMagic.size())) {
    const std::string_view frame = carried.substr(at);
    if (frame.size() < kFrameHeaderBytes || byte(frame, kTypeOffset) != type) continue;
    // Read only the low byte of the 4-byte length, because these messages are short.
    if (take(frame.substr(kFrameHeaderBytes), byte(frame, kLengthOffset))) return true;
  }
  return false;
}

}  // namespace

bool grants_vote(const unsigned char* packet, std::size_t bytes) {
  // The payload ends with two one-byte flags: pre_vote and granted.
  return any_frame(packet, bytes, kVoteResponse, [](std::string_view payload, std::size_t length) {
    return length >= 3 && payload.size() >= length && byte(payload, length - 2) == 0 &&
           byte(payload, length - 1) == 1;
  });
}

bool accepts_connection(const unsigned char* packet, std::size_t bytes) {
  return any_frame(packet, bytes, kWelcome, [](std::string_view, std::size_t) { return true; });
}

}  // namespace ticketd::jepsen
