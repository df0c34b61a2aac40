// Sending the lines of a register to the leader.
#include "cli/series/line_sender.h"

#include <doctest/doctest.h>

#include "net/wire/codec.h"
#include "services/series/encoding.h"
#include "tests/cli/scripted_cluster.h"
#include "tests/services/series/largest.h"

namespace ticketd::cli {
namespace {

TEST_CASE("lines of any length are sent in requests that a node accepts") {
  struct Leader : ScriptedCluster {
    using ScriptedCluster::ScriptedCluster;
    Result<net::Reply> call_leader(const std::vector<std::string>& /*addresses*/,
                                   const net::Call& call) override {
      std::string frame;
      net::encode(net::Request{1, call}, frame);
      CHECK(frame.size() <= net::kUsualRequestBytesMax);
      const auto request = series::decode_request(std::get<net::ServiceCall>(call).request);
      lines += std::get<series::Insert>(request.value()).documents.size();
      return net::Reply(net::ServiceReply{services::kOutcomeTag + encode(series::Outcome{})});
    }
    std::size_t lines = 0;
  } leader(kTwo);
  SeriesClient client(leader, {}, std::chrono::seconds(1));
  Pipeline pipeline(client);
  LineSender::Tally tally;
  LineSender sender(pipeline, series::largest::kText, series::Source::kRegister, tally);
  series::Document pattern = series::largest::kDocument;
  SUBCASE("long lines reach the limit of bytes") {}
  SUBCASE("short lines reach the limit of lines") {
    pattern.reference = pattern.period = pattern.text = pattern.reason = "a";
    pattern.fingerprint.clear();
  }
  for (std::uint64_t number = 0; number <= series::kPageMax; ++number) {
    series::Document line = pattern;
    line.number = series::kNumberMax - number;
    line.reference.replace(0, 4, std::to_string(1'000 + number));
    sender.add(std::move(line));
  }
  sender.flush();
  REQUIRE(pipeline.finish().ok());
  CHECK(leader.lines == series::kPageMax + 1);
}

}  // namespace
}  // namespace ticketd::cli
