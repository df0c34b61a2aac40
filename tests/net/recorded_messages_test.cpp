// Checks that the layout of a published protocol version never changes, because nodes with
// different releases must understand each other. tests/fuzz/codec/corpus has every message that
// this release or the last one sends.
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
std::string recorded_form(const Frame& frame) {
  std::string bytes;
  encode(frame, bytes);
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
  for (const Sample& each : samples()) {
    const path file = folder_of(kProtocolVersion) / file_name(each.name);
    if (!std::filesystem::exists(file)) continue;
    CHECK_MESSAGE(read(file) == recorded_form(each.frame), "the layout of ", each.name,
                  " is not what it was: nodes of different builds would close their connections. "
                  "CONTRIBUTING.md says how to add a field to a peer message.");
  }
}

TEST_CASE("the frames that the last release sends in version 9 are decoded") {
  for (Sample each : samples()) {
    auto* refused = std::get_if<Refused>(&each.frame);
    if (refused == nullptr && !std::holds_alternative<raft::Message>(each.frame)) continue;
    CAPTURE(each.name);
    if (refused != nullptr) refused->introduction.reset();  // it precedes the dialer's Hello
    const std::string recorded = read(folder_of(kQueuedFramesVersion) / file_name(each.name));
    const auto decoded = decode(type_of(each.frame), recorded.substr(2), kQueuedFramesVersion);
    CHECK((decoded && *decoded == each.frame));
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
      std::ofstream(file, std::ios::binary) << recorded_form(each.frame);
    }
  }
  CHECK_MESSAGE(
      missing.empty(), "not recorded in version ", int{kProtocolVersion}, ": ", missing,
      "; run this test with TICKETD_RECORD_MESSAGES=1, which records them, and once more");
}

}  // namespace
}  // namespace ticketd::net
