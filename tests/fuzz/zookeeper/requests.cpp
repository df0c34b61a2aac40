// libFuzzer target for requests of ZooKeeper clients. Checks that every accepted request can be
// written to the log, read back, and applied.
#include "zookeeper/requests.h"

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "tests/services/tree/nodes.h"

namespace ticketd::zookeeper {
namespace {

void take(tree::Nodes& nodes, std::uint64_t session, std::string_view frame) {
  (void)read_connect_request(frame);
  jute::Reader in(frame);
  in.i32();
  const Op op{in.i32()};
  if (op == Op::kMultiRead) (void)read_multi_read(in);
  if (!writes(op)) return;
  const tree::Identities client{{"ip", "127.0.0.1"}, {"digest", "ann:x"}};
  const auto written = read_changes(op, in, client);
  if (!written) return;
  ENSURE_EQ(written->changes.size(), written->ops.size());
  const tree::Write write = nodes.write(session, written->changes, client);
  const auto decoded = tree::decode_operation(tree::encode(write));
  ENSURE(decoded.ok());
  ENSURE(std::get<tree::Write>(*decoded) == write);
  const tree::Outcome outcome = nodes.apply_one(write);
  ENSURE_EQ(outcome.results.size(), written->changes.size());
  ENSURE(nodes.agrees());
}

}  // namespace
}  // namespace ticketd::zookeeper

/// The input is a sequence of frames with their lengths, as on a connection.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  ticketd::tree::Nodes nodes;
  const std::uint64_t session = nodes.open();
  while (rest.size() >= 4) {
    const auto length = static_cast<std::uint32_t>(ticketd::jute::Reader(rest).i32());
    rest.remove_prefix(4);
    const std::string_view frame = rest.substr(0, length);
    ticketd::zookeeper::take(nodes, session, frame);
    rest.remove_prefix(frame.size());
  }
  return 0;
}
