#include "jepsen/nemesis/peer_frames.h"

#include <doctest/doctest.h>

#include <string>

#include "jepsen/cluster/router.h"

namespace ticketd::jepsen {
namespace {

/// A VoteResponse of version 2 of the peer protocol, with a term of one byte.
std::string vote(bool pre_vote, bool granted) {
  std::string frame("tktd\x02\x11\x19\x73\x03\0\0\0\x06\xd8\x98\x22\x91\xd9\xc2\x55\x07", 21);
  frame += static_cast<char>(pre_vote);
  frame += static_cast<char>(granted);
  return frame;
}

/// Runs `test` on an IPv4 packet with this payload. The IP and TCP headers both have options.
bool seen(const std::string& payload, char protocol = 6, Router::PacketTest test = grants_vote) {
  std::string packet(24 + 32, '\0');
  packet[0] = 0x46;
  packet[9] = protocol;
  packet[24 + 12] = static_cast<char>(0x80);
  packet += payload;
  return test(reinterpret_cast<const unsigned char*>(packet.data()), packet.size());
}

TEST_CASE("a granted vote is recognized anywhere in a packet") {
  CHECK(seen(vote(false, true)));
  CHECK(seen("tkt" + vote(true, true) + vote(false, true) + "more"));
}

TEST_CASE("pre-votes, refused votes and incomplete frames are not mistaken for granted votes") {
  CHECK_FALSE(seen(vote(true, true)));
  CHECK_FALSE(seen(vote(false, false)));
  CHECK_FALSE(seen(""));
  CHECK_FALSE(seen(vote(false, true), 17));
  for (std::size_t size = 0; size < vote(false, true).size(); ++size) {
    CHECK_FALSE(seen(vote(false, true).substr(0, size)));
  }
  std::string other = vote(false, true);
  other[5] = 0x10;
  CHECK_FALSE(seen(other));
}

TEST_CASE("only a Welcome frame is recognized as the acceptance of a connection") {
  std::string welcome = vote(false, true);
  welcome[5] = 0x03;
  CHECK(seen(vote(true, true) + welcome, 6, accepts_connection));
  CHECK_FALSE(seen(welcome));
  CHECK_FALSE(seen(vote(false, true), 6, accepts_connection));
}

}  // namespace
}  // namespace ticketd::jepsen
