// Checks that the layout of a published protocol version never changes, because nodes with
// different releases must understand each other. tests/fuzz/codec/corpus has every message in every
// version.
#include <doctest/doctest.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "net/wire/codec.h"
#include "tests/net/samples.h"

namespace ticketd::net {
namespace {

using std::filesystem::path;

path folder_of(std::uint8_t version) {
  return path(TICKETD_SOURCE_DIR) / "tests/fuzz/codec/corpus" / std::to_string(version);
}

/// Returns the file name for a message, such as "request-change" for "Request Change".
std::string file_name(std::string name) {
  std::transform(name.begin(), name.end(), name.begin(), [](unsigned char c) {
    return c == ' ' ? '-' : static_cast<char>(std::tolower(c));
  });
  return name;
}

/// Encodes the frame as in a recorded file: version, type and payload.
std::string recorded_form(const Frame& frame, std::uint8_t version) {
  std::string bytes;
  encode(frame, bytes, version);
  return bytes.substr(kVersionOffset, 2) + bytes.substr(kHeaderBytes);
}

std::string read(const path& file) {
  std::ifstream in(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

TEST_CASE("there is a sample of every message") {
  std::set<std::pair<FrameType, std::size_t>> found;
  for (const Sample& each : samples()) {
    const auto* request = std::get_if<Request>(&each.frame);
    const auto* response = std::get_if<Response>(&each.frame);
    found.emplace(type_of(each.frame), request    ? request->call.index()
                                       : response ? response->reply.index()
                                                  : 0);
  }
  // Count the message types. Three alternatives of Frame contain nested variants (Message, Call and
  // Reply), whose alternatives count individually.
  CHECK(found.size() == std::variant_size_v<Frame> - 3 + std::variant_size_v<raft::Message> +
                            std::variant_size_v<Call> + std::variant_size_v<Reply>);
}

TEST_CASE("the encoding of a message never changes within a protocol version") {
  for (std::uint8_t version = kOldestProtocolVersion; version <= kProtocolVersion; ++version) {
    REQUIRE((version == kProtocolVersion || std::filesystem::exists(folder_of(version))));
    for (const Sample& each : samples()) {
      const path file = folder_of(version) / file_name(each.name);
      if (!std::filesystem::exists(file)) continue;
      const bool same = read(file) == recorded_form(each.frame, version);
      CHECK_MESSAGE(
          same, "the layout of ", each.name, " in version ", int{version},
          " of the peer protocol is not what it was: nodes of different builds would "
          "close their connections. Raise kProtocolVersion in net/wire/protocol_version.h and "
          "show a new field only `if (wire.since(",
          version + 1,
          "))`. CONTRIBUTING.md has the steps, and what to do when no release "
          "speaks this version yet.");
    }
  }
}

TEST_CASE("every message type has a recorded sample for the current protocol version") {
  const path folder = folder_of(kProtocolVersion);
  std::string missing;
  for (const Sample& each : samples()) {
    const path file = folder / file_name(each.name);
    if (std::filesystem::exists(file)) continue;
    missing += (missing.empty() ? "" : ", ") + each.name;
    if (std::getenv("TICKETD_RECORD_MESSAGES") != nullptr) {
      std::filesystem::create_directories(folder);
      std::ofstream(file, std::ios::binary) << recorded_form(each.frame, kProtocolVersion);
    }
  }
  CHECK_MESSAGE(
      missing.empty(), "not recorded in version ", int{kProtocolVersion}, ": ", missing,
      "; run this test with TICKETD_RECORD_MESSAGES=1, which records them, and once more");
}

}  // namespace
}  // namespace ticketd::net
