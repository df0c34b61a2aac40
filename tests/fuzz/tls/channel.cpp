// libFuzzer target for TLS records that are damaged, or arrive in pieces of any size.
//
// If the first byte of an input is 0, the rest is the beginning of a handshake. Otherwise, the
// first byte is the size of the pieces in which an open channel receives its data. A list of
// records follows, with 4 bytes for each (its size and its first letter), then a size of 0 to end
// the list, then the bytes to damage.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/check.h"
#include "tests/fuzz/input.h"
#include "tests/net/tls/pair.h"

namespace ticketd::tls {
namespace {

constexpr std::size_t kRecordsMax = 16;

std::shared_ptr<const Context> context() {
  static const std::shared_ptr<const Context> kContext =
      Context::for_members(*parse_cluster_keys(new_cluster_key(), "fuzz.key"));
  return kContext;
}

/// Returns true if a server accepts these bytes as the beginning of a handshake.
bool begins(std::string_view bytes, std::size_t piece) {
  const std::unique_ptr<Channel> channel = Channel::accept(context());
  std::string plain;
  std::string to_send;
  for (std::size_t at = 0; at < bytes.size(); at += piece) {
    if (!channel->open(bytes.substr(at, piece), plain, to_send)) return false;
  }
  ENSURE(!channel->is_open() && plain.empty());
  return true;
}

void exchange(ByteReader& in, std::size_t piece) {
  static Pair pair = [] {
    Pair made(context(), context(), "fuzz.example");
    made.carry();
    return made;
  }();
  if (!pair.dialed.status) {  // the previous input damaged the channel
    pair = Pair(context(), context(), "fuzz.example");
    pair.carry();
  }
  ENSURE(pair.is_open());
  std::string sent;
  for (std::size_t record = 0; record < kRecordsMax; ++record) {
    const std::size_t size = in.u16();
    if (size == 0) break;
    std::string text(size, 'a');
    text.front() = static_cast<char>(in.u16());
    pair.dialer.channel->seal(text, pair.dialer.to_send);
    sent += text;
  }
  const std::string whole = pair.dialer.to_send;
  damage(in, pair.dialer.to_send);
  const bool damaged = pair.dialer.to_send != whole;
  pair.dialed.plain.clear();
  pair.carry(piece);
  if (damaged) {
    ENSURE(sent.starts_with(pair.dialed.plain));
  } else {
    ENSURE(pair.dialed.status.ok() && pair.dialed.plain == sent);
  }
  // Do not reuse a damaged channel: it might still be waiting for the rest of a record.
  if (damaged) pair.dialed.status = Error{"damaged"};
}

}  // namespace
}  // namespace ticketd::tls

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ticketd;
  ByteReader in(as_text(data, size));
  const std::size_t piece = in.u8();
  if (piece != 0) {
    tls::exchange(in, piece);
  } else if (in.ok()) {
    const std::string_view bytes = in.bytes(in.remaining());
    ENSURE(tls::begins(bytes, 1) == tls::begins(bytes, bytes.size() + 1));
  }
  return 0;
}
