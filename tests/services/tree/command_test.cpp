#include "services/tree/command.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "base/digest.h"

namespace ticketd::tree {
namespace {

const Identities kClient{{"ip", "127.0.0.1"}, {"digest", "ann:hash"}};
const std::vector<Operation> kOperations{
    Open{std::string(kPasswordBytes, 'p'), 10'000},
    Attach{77, std::string(kPasswordBytes, 'p'), 5, 10'000},
    Write{77,
          2,
          3,
          kClient,
          {Create{"/a", "data", {{1, {"digest", "ann:hash"}}}, Node::Kind::kTtl, true, 9},
           Create{"/a", std::nullopt, {}, Node::Kind::kEphemeral, false, 0}, Delete{"/a", 7},
           SetData{"/a", std::nullopt, 7}, SetData{"/a", "", kAnyVersion}, SetAcl{"/a", {}, 7},
           Check{"/a", 7}, Refuse{Code::kBadArguments}, Advance{"/a", 9}}},
    Close{77, 2, 4},
    Sweep{"/a", 5},
    Skip{}};

TEST_CASE("every operation survives encoding and decoding") {
  std::vector<std::string> encoded;
  for (const Operation& operation : kOperations) {
    encoded.push_back(encode(operation));
    const auto decoded = decode_operation(encoded.back());
    REQUIRE(decoded.ok());
    CHECK(*decoded == operation);
  }
  for (const int version : {1, 2, 3}) {
    std::string entry = encode_batch(1, 2, encoded, version == 3);
    if (version == 1) entry[1] = 1;
    CHECK(entry[1] == version);
    const auto batch = decode_batch(entry);
    REQUIRE(batch.ok());
    CHECK(*batch == Batch{1, 2, kOperations, version > 1, version > 2});
  }
}

TEST_CASE("every operation has the same bytes as in the logs of earlier releases") {
  const std::string write =
      "024d020302026970093132372e302e302e310664696765737408616e6e3a6861736809"
      "00022f61056461746101010664696765737408616e6e3a68617368030109"
      "00022f610000010000"
      "01022f6107000000"
      "02022f610007000000"
      "02022f6101ffffffff"
      "03022f610007000000"
      "04022f6107000000"
      "05f8ffffff"
      "06022f6109";
  const std::vector<std::string> released{
      "001070707070707070707070707070707070904e",
      "014d10707070707070707070707070707070700500000000000000904e",
      write,
      "034d0204",
      "04022f6105",
      "05"};
  REQUIRE(released.size() == kOperations.size());
  for (std::size_t i = 0; i < released.size(); ++i) {
    CHECK(hexadecimal(encode(kOperations[i])) == released[i]);
  }
}

TEST_CASE("a truncated operation, or one with trailing bytes, is refused") {
  for (const Operation& operation : kOperations) {
    const std::string bytes = encode(operation);
    CAPTURE(operation.index());
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      CAPTURE(size);
      CHECK_FALSE(decode_operation(bytes.substr(0, size)).ok());
    }
    CHECK_FALSE(decode_operation(bytes + '\0').ok());
  }
}

}  // namespace
}  // namespace ticketd::tree
