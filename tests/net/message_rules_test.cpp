// The values that each message may have, and its longest form.
#include <doctest/doctest.h>

#include "net/wire/codec.h"
#include "net/wire/frame_decoder.h"
#include "tests/net/filler.h"
#include "tests/net/samples.h"

namespace ticketd::net {
namespace {

/// Decodes a payload that consists of these bytes, and returns the error. A varint below 128 is a
/// single byte with that value.
std::string fault_of(FrameType type, std::initializer_list<int> bytes) {
  std::string payload;
  for (const int byte : bytes) {
    payload.push_back(static_cast<char>(byte));
  }
  return fault(decode(type, payload));
}

TEST_CASE("an AppendRequest with impossible values is refused") {
  constexpr FrameType kType = FrameType::kAppendRequest;
  // The fields are term, prev_log_index, prev_log_term, commit_index and the number of entries,
  // then the term step, type and payload of each entry.
  CHECK(fault_of(kType, {5, 9, 4, 8, 1, 1, 0, 0}) == "");
  CHECK(fault_of(kType, {0, 0, 0, 0, 0}).find("term is 0") != std::string::npos);
  CHECK(fault_of(kType, {5, 0, 4, 8, 0}).find("prev_log_* is 0") != std::string::npos);
  CHECK(fault_of(kType, {5, 9, 0, 8, 0}).find("prev_log_* is 0") != std::string::npos);
  CHECK(fault_of(kType, {5, 9, 6, 8, 0}).find("prev_log_term is above") != std::string::npos);
  CHECK(fault_of(kType, {5, 9, 4, 8, 1, 2, 0, 0}).find("entry is above") != std::string::npos);
  CHECK(fault_of(kType, {5, 0, 0, 0, 1, 0, 0, 0}).find("entry is 0") != std::string::npos);
  CHECK(fault_of(kType, {5, 9, 4, 8, 1, 1, 3, 0}).find("type is 3") != std::string::npos);
  CHECK(fault_of(kType, {5, 9, 4, 8, 1, 1, 2, 2, 9, 9}).find("log format 9") != std::string::npos);
  CHECK(fault_of(kType, {5, 9, 4, 8, 1, 1, 2, 2, 1, 0}).find("without members") !=
        std::string::npos);
  // The entry count exceeds the number of remaining bytes.
  CHECK(fault_of(kType, {5, 9, 4, 8, 0x7f, 1, 0, 0}).find("entry_count is 127") !=
        std::string::npos);
  // The entry's term is 2^64 - 1 above the previous term.
  CHECK(fault_of(kType, {5, 9, 4, 8, 1, 255, 255, 255, 255, 255, 255, 255, 255, 255, 1, 0, 0})
            .find("entry is above") != std::string::npos);
  // The last index would be 2^62.
  CHECK(fault_of(kType, {5, 255, 255, 255, 255, 255, 255, 255, 255, 63, 4, 8, 1, 1, 0, 0})
            .find("index is too large") != std::string::npos);
}

TEST_CASE("votes, heartbeats and other messages with impossible values are refused") {
  CHECK(fault_of(FrameType::kVoteRequest, {0, 1, 1, 0, 0}).find("term is 0") != std::string::npos);
  CHECK(fault_of(FrameType::kVoteRequest, {2, 1, 3, 0, 0}).find("term is above") !=
        std::string::npos);
  CHECK(fault_of(FrameType::kVoteRequest, {2, 0, 1, 0, 0}).find("last_log_* is 0") !=
        std::string::npos);
  CHECK(fault_of(FrameType::kVoteRequest, {2, 1, 1, 2, 0}).find("pre_vote is 2") !=
        std::string::npos);
  CHECK(fault_of(FrameType::kAppendResponse, {2, 0, 9, 9, 3}).find("conflict_term is above") !=
        std::string::npos);
  CHECK(fault_of(FrameType::kHeartbeatRequest, {0, 1, 1}).find("term is 0") != std::string::npos);
  CHECK(fault_of(FrameType::kTimeoutNowRequest, {0, 0}).find("term is 0") != std::string::npos);
  // The fields are the message's term, the snapshot's index and term, file_id, total_bytes, offset
  // and data.
  const auto chunk = [](int index, int term, int total, int offset) {
    return fault_of(FrameType::kSnapshotRequest,
                    {5, index, term, 0, 0, 0, 0, 0, 0, 0, 0, total, offset, 2, 'a', 'b'});
  };
  CHECK(chunk(9, 5, 10, 8) == "");
  CHECK(chunk(0, 5, 10, 8).find("is 0") != std::string::npos);
  CHECK(chunk(9, 0, 10, 8).find("is 0") != std::string::npos);
  CHECK(chunk(9, 6, 10, 8).find("term is above") != std::string::npos);
  CHECK(chunk(9, 5, 10, 9).find("beyond total_bytes") != std::string::npos);
  CHECK(chunk(9, 5, 10, 11).find("beyond total_bytes") != std::string::npos);
  CHECK(fault_of(FrameType::kRequest, {1, 0}).find("kind is 0") != std::string::npos);
  CHECK(fault_of(FrameType::kRequest, {1, 99}).find("kind is 99") != std::string::npos);
  CHECK(fault_of(FrameType::kResponse, {1, 99}).find("kind is 99") != std::string::npos);
  CHECK(fault_of(FrameType::kResponse, {1, 7, 13, 0, 0, 0}).find("code is 13") !=
        std::string::npos);
}

TEST_CASE("a received term or index is refused if it is too large to be incremented safely") {
  // The limit for sending is higher than for receiving, so that a node can send any accepted number
  // plus one.
  const auto taken = [](std::uint64_t number) {
    return fault(decode(FrameType::kHeartbeatResponse,
                        payload_of(raft::Message(raft::HeartbeatResponse{raft::Term(number), 9}))));
  };
  CHECK(taken(kReadNumberEnd - 1).empty());
  CHECK(taken(kReadNumberEnd).find("term is 4611686018427387904, which is not in [0, ") !=
        std::string::npos);
  CHECK(!taken(kNumberEnd - 1).empty());
}

TEST_CASE("an invalid change is refused by both the sender and the receiver") {
  using ticket::Kind;
  const auto refused = [](ChangeCall call, const std::string& why) {
    CAPTURE(why);
    const Status status = check(call);
    REQUIRE(!status);
    CHECK(status.error().message.find(why) != std::string::npos);
  };
  const std::string longest(ticket::kMaxKeyBytes, '~');
  CHECK(check(ChangeCall{Kind::kTake, "", 1, "", 0}).ok());
  CHECK(check(ChangeCall{Kind::kTake, "a", ticket::kMaxCount, longest, 0}).ok());
  CHECK(check(ChangeCall{Kind::kAdvance, "a", 0, "!", 0}).ok());
  CHECK(check(ChangeCall{Kind::kAdvance, "", ~0ull, "", 0}).ok());
  CHECK(check(ChangeCall{Kind::kRemove, "a", 0, "", 0}).ok());
  refused({Kind::kTake, "", 0, "", 0}, "value is not in [1, 1000000]");
  refused({Kind::kTake, "", ticket::kMaxCount + 1, "", 0}, "value is not in [1, 1000000]");
  refused({Kind::kTake, "", 1, "a b", 0}, "key is not visible ASCII");
  refused({Kind::kTake, "", 1, longest + "~", 0}, "key is longer than 64 bytes");
  refused({Kind::kRemove, "", 0, "", 0}, "the unnamed sequence cannot be deleted");
  refused({Kind::kRemove, "a", 1, "", 0}, "a value or a key");
  refused({Kind::kRemove, "a", 0, "k", 0}, "a value or a key");
  refused({Kind::kRaiseBeginning, "", 1, "", 0}, "only a recovery or an import");
  refused({Kind::kCreate, "a", 1, "", 0}, "only a recovery or an import");
  for (const Kind kind : {Kind::kIncrement, Kind::kExceed, Kind::kInitialize, Kind::kRead}) {
    const std::uint64_t value = kind == Kind::kRead ? 0 : 1;
    CHECK(check(ChangeCall{kind, "a", value, "", 0}).ok());
    refused({kind, "", value, "", 0}, "a counter needs a name");
    refused({kind, "a", value, "k", 0}, "has no key");
  }
  refused({Kind::kIncrement, "a", 0, "", 0}, "value is not in [1, 1000000]");
  refused({Kind::kRead, "a", 1, "", 0}, "a read must not have a value");
  // The fields are id, kind, change, sequence, value, key, highest, user and timeout_us.
  const auto change = [](std::initializer_list<int> rest) {
    std::string payload = {5, 1};
    for (const int byte : rest) payload.push_back(static_cast<char>(byte));
    return fault(decode(FrameType::kRequest, payload));
  };
  CHECK(change({1, 0, 1, 0, 0, 0, 0}).empty());
  CHECK(change({1, 0, 1, 0, 1, 7, 0, 0}).empty());
  CHECK(change({2, 0, 1, 0, 1, 7, 0, 0}).find("only a take") != std::string::npos);
  CHECK(change({0, 0, 1, 0, 0, 0, 0}).find("change is 0") != std::string::npos);
  CHECK(change({10, 0, 1, 0, 0, 0, 0}).find("change is 10") != std::string::npos);
  CHECK(change({1, 0, 0, 0, 0, 0, 0}).find("value is not in") != std::string::npos);
  CHECK(change({1, 0, 1, 1, 127, 0, 0, 0}).find("key is not visible") != std::string::npos);
  CHECK(change({3, 0, 0, 0, 0, 0, 0}).find("unnamed sequence") != std::string::npos);
  CHECK(change({3, 1, 'a', 1, 0, 0, 0, 0}).find("a value or a key") != std::string::npos);
}

TEST_CASE("a ForwardCall is refused if its requests are invalid or exceed one log entry") {
  const auto is_valid = [](std::vector<ticket::Request> requests, std::uint64_t number = 1) {
    return check(ForwardCall{std::move(requests), 0, {9, number, raft::Term(1)}}).ok();
  };
  const ticket::Request run{.times = ticket::kMaxTimes};
  CHECK(is_valid({run, run, run, run}));
  CHECK_FALSE(is_valid({run, run, run, run, {}}));
  CHECK_FALSE(is_valid({}));
  CHECK_FALSE(is_valid({run}, 0));
  CHECK_FALSE(is_valid({run, {.times = 0}}));
  CHECK_FALSE(is_valid({run, {.times = ticket::kMaxTimes + 1}}));
  CHECK_FALSE(is_valid({run, {.value = 0}}));
  CHECK_FALSE(is_valid({run, {.key = "k", .times = 2}}));
  CHECK_FALSE(is_valid({run, {.kind = ticket::Kind::kAdvance, .times = 2}}));
}

TEST_CASE("a ForwardReply may contain only errors that come from the state machine") {
  const auto is_valid = [](services::Reason code) {
    // The fields are id, kind, the number of answers, and one Error.
    const std::string payload = {5, 11, 1, 2, static_cast<char>(code), 0, 0, 0, 0};
    return fault(decode(FrameType::kResponse, payload)).empty();
  };
  CHECK(is_valid(services::Reason::kKeysFull));
  CHECK_FALSE(is_valid(services::Reason::kUnknown));
  CHECK_FALSE(is_valid(services::Reason::kBusy));
}

TEST_CASE("an invalid query is refused by both the sender and the receiver") {
  const auto why = [](ticket::Query query) {
    const Status status = check(QueryCall{std::move(query), false, 0});
    return status ? "" : status.error().message;
  };
  const std::string name(ticket::kMaxNameBytes, 'x');
  CHECK(why(ticket::Lookup{}).empty());
  CHECK(why(ticket::Lookup{{name, ""}}).empty());
  CHECK(why(ticket::Lookup{{name + "x"}}) == "sequence is longer than 255 bytes");
  CHECK(why(ticket::Lookup{std::vector<std::string>(ticket::kMaxLookupNames, "abcd")}).empty());
  CHECK(why(ticket::Lookup{std::vector<std::string>(ticket::kMaxLookupNames + 1)}) ==
        "sequence_count is above 16384");
  CHECK(why(ticket::Lookup{std::vector<std::string>(257, name)}).empty());
  CHECK(why(ticket::Lookup{std::vector<std::string>(258, name)}) ==
        "the total length of the names exceeds 65536 bytes");
  CHECK(why(ticket::Listing{name, name, ticket::kMaxListed}).empty());
  CHECK(why(ticket::Listing{name + "x", "", 1}) == "prefix is longer than 255 bytes");
  CHECK(why(ticket::Listing{"", name + "x", 1}) == "after is longer than 255 bytes");
  CHECK(why(ticket::Listing{"", "", 0}) == "limit is 0");
  CHECK(why(ticket::Listing{"", "", ticket::kMaxListed + 1}) == "limit is above 1000");
  // The fields are id, kind, stale, timeout_us and the type of the query, followed by the fields of
  // the query.
  const auto query = [](std::initializer_list<int> rest) {
    std::string payload = {5, 2};
    for (const int byte : rest) payload.push_back(static_cast<char>(byte));
    return fault(decode(FrameType::kRequest, payload));
  };
  CHECK(query({1, 0, 1, 1, 1, 'a'}).empty());
  CHECK(query({2, 0, 1, 0}).find("stale is 2") != std::string::npos);
  CHECK(query({1, 0, 3, 0}).find("query is 3") != std::string::npos);
  CHECK(query({1, 0, 1, 2, 0}).find("sequence_count is 2") != std::string::npos);
  CHECK(query({1, 0, 2, 0, 0, 1}).empty());
  CHECK(query({1, 0, 2, 0, 0, 0}).find("limit is 0") != std::string::npos);
  CHECK(query({1, 0, 2, 0, 0, 0xe9, 7}).find("limit is 1001") != std::string::npos);
}

TEST_CASE("an overlong name is refused, but an overlong error message is truncated") {
  const auto named = [](std::size_t bytes) {
    return check(ChangeCall{ticket::Kind::kTake, std::string(bytes, 'x'), 1, "", 0});
  };
  CHECK(named(ticket::kMaxNameBytes).ok());
  const Status status = named(ticket::kMaxNameBytes + 1);
  CHECK(status.error().message == "sequence is longer than 255 bytes");
  JoinCall join;
  join.addresses.peer = std::string(raft::Addresses::kMaxAddressBytes + 1, 'x');
  CHECK(!check(join).ok());

  const Frame longest = Response{1, DoneReply{std::string(2 * kProseBytesMax, 'x')}};
  const Result<Frame> decoded = decode(FrameType::kResponse, payload_of(longest));
  REQUIRE(decoded.ok());
  CHECK(std::get<DoneReply>(std::get<Response>(*decoded).reply).message ==
        std::string(kProseBytesMax, 'x'));
}

TEST_CASE("the longest messages fit into their frames") {
  const std::string address(raft::Addresses::kMaxAddressBytes, 'x');
  raft::Addresses addresses{address, {}};
  for (std::size_t i = 0; i < raft::Addresses::kMaxFrontEnds; ++i) {
    addresses.set(std::string(raft::Addresses::kMaxNameBytes, static_cast<char>('a' + i)), address);
  }
  const raft::MemberId id{raft::NodeId(~0ull), raft::Incarnation(~0ull)};
  CHECK(payload_of(Hello{~0ull, id, id, Lane::kBulk, addresses, ~0u, raft::Index(kNumberEnd - 1)})
            .size() <= kHandshakeBytesMax);
  CHECK(payload_of(Refused{Refused::Reason::kRemoved, ~0ull, raft::Index(kNumberEnd - 1),
                           std::string(kProseBytesMax, 'x')})
            .size() <= kHandshakeBytesMax);
  StatusReply status;
  raft::Configuration configuration;
  for (std::size_t i = 0; i < raft::Configuration::kMaxMembers; ++i) {
    const raft::MemberId each{raft::NodeId(~0ull - i), raft::Incarnation(~0ull)};
    const raft::Member member{each, true, true, id, ~0ull, addresses};
    configuration = configuration.with(member);
    status.members.push_back({member, raft::Index(kNumberEnd - 1), ~0ull,
                              MemberStatus{raft::Index(kNumberEnd - 1), 0, ~0ull, ~0ull, true, 1,
                                           Durability::kHigh, addresses}});
  }
  CHECK(payload_of(Response{~0ull, status}).size() <= kResponseBytesMax);
  CHECK(payload_of(Response{~0ull, JoinReply{0, id, {raft::Index(1), configuration}}}).size() <=
        kResponseBytesMax);
}

/// Returns the reply to a query for `names` sequences, whose names have `bytes` bytes each.
QueryReply answer_of(std::size_t names, std::size_t bytes) {
  return {raft::Index(kNumberEnd - 1), {names, {std::string(bytes, 'x'), ~0ull}}, true};
}

TEST_CASE("the longest query and the longest answer each fit into a frame") {
  const ticket::Lookup lookup{std::vector<std::string>(ticket::kMaxLookupNames, "abcd")};
  CHECK(payload_of(Request{~0ull, QueryCall{lookup, true, ~0ull}}).size() <= kUsualRequestBytesMax);
  const std::size_t looked_up =
      payload_of(Response{~0ull, answer_of(ticket::kMaxLookupNames, 4)}).size();
  CHECK(looked_up > 128 << 10);
  CHECK(looked_up <= kResponseBytesMax);
  const Frame page = Response{~0ull, answer_of(ticket::kMaxListed, ticket::kMaxNameBytes)};
  CHECK(payload_of(page).size() <= kResponseBytesMax);
  std::string too_long;
  Writer writer(too_long);
  const QueryReply beyond = answer_of(ticket::kMaxListed + 1, ticket::kMaxNameBytes);
  fields(writer, beyond);
  CHECK(writer.fault() == "the total length of the names exceeds 255000 bytes");
}

TEST_CASE("an answer with too many sequences is invalid, even if their names are short") {
  std::string bytes;
  Writer writer(bytes);
  const QueryReply beyond = answer_of(ticket::kMaxLookupNames + 1, 1);
  fields(writer, beyond);
  CHECK_FALSE(writer.ok());
}

}  // namespace
}  // namespace ticketd::net
