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
  CHECK(fault_of(kType, {0, 0, 0, 0, 0}).contains("term is 0"));
  CHECK(fault_of(kType, {5, 0, 4, 8, 0}).contains("prev_log_* is 0"));
  CHECK(fault_of(kType, {5, 9, 0, 8, 0}).contains("prev_log_* is 0"));
  CHECK(fault_of(kType, {5, 9, 6, 8, 0}).contains("prev_log_term is above"));
  CHECK(fault_of(kType, {5, 9, 4, 8, 1, 2, 0, 0}).contains("entry is above"));
  CHECK(fault_of(kType, {5, 0, 0, 0, 1, 0, 0, 0}).contains("entry is 0"));
  CHECK(fault_of(kType, {5, 9, 4, 8, 1, 1, 3, 0}).contains("type is 3"));
  CHECK(fault_of(kType, {5, 9, 4, 8, 1, 1, 2, 2, 9, 9}).contains("log format 9"));
  CHECK(fault_of(kType, {5, 9, 4, 8, 1, 1, 2, 2, 1, 0}).contains("without members"));
  // The entry count exceeds the number of remaining bytes.
  CHECK(fault_of(kType, {5, 9, 4, 8, 0x7f, 1, 0, 0}).contains("entry_count is 127"));
  // The entry's term is 2^64 - 1 above the previous term.
  CHECK(fault_of(kType, {5, 9, 4, 8, 1, 255, 255, 255, 255, 255, 255, 255, 255, 255, 1, 0, 0})
            .contains("entry is above"));
  // The last index would be 2^62.
  CHECK(fault_of(kType, {5, 255, 255, 255, 255, 255, 255, 255, 255, 63, 4, 8, 1, 1, 0, 0})
            .contains("index is too large"));
}

TEST_CASE("votes, heartbeats and other messages with impossible values are refused") {
  CHECK(fault_of(FrameType::kVoteRequest, {0, 1, 1, 0, 0}).contains("term is 0"));
  CHECK(fault_of(FrameType::kVoteRequest, {2, 1, 3, 0, 0}).contains("term is above"));
  CHECK(fault_of(FrameType::kVoteRequest, {2, 0, 1, 0, 0}).contains("last_log_* is 0"));
  CHECK(fault_of(FrameType::kVoteRequest, {2, 1, 1, 2, 0}).contains("pre_vote is 2"));
  CHECK(fault_of(FrameType::kAppendResponse, {2, 0, 9, 9, 3}).contains("conflict_term is above"));
  CHECK(fault_of(FrameType::kHeartbeatRequest, {0, 1, 1}).contains("term is 0"));
  CHECK(fault_of(FrameType::kTimeoutNowRequest, {0, 0}).contains("term is 0"));
  // The fields are the message's term, the snapshot's index and term, file_id, total_bytes, offset
  // and data.
  const auto chunk = [](int index, int term, int total, int offset) {
    return fault_of(FrameType::kSnapshotRequest,
                    {5, index, term, 0, 0, 0, 0, 0, 0, 0, 0, total, offset, 2, 'a', 'b'});
  };
  CHECK(chunk(9, 5, 10, 8) == "");
  CHECK(chunk(0, 5, 10, 8).contains("is 0"));
  CHECK(chunk(9, 0, 10, 8).contains("is 0"));
  CHECK(chunk(9, 6, 10, 8).contains("term is above"));
  CHECK(chunk(9, 5, 10, 9).contains("beyond total_bytes"));
  CHECK(chunk(9, 5, 10, 11).contains("beyond total_bytes"));
  CHECK(fault_of(FrameType::kRequest, {1, 0}).contains("kind is 0"));
  CHECK(fault_of(FrameType::kRequest, {1, 99}).contains("kind is 99"));
  CHECK(fault_of(FrameType::kResponse, {1, 99}).contains("kind is 99"));
  CHECK(fault_of(FrameType::kResponse, {1, 7, 13, 0, 0, 0}).contains("code is 13"));
}

TEST_CASE("a received term or index is refused if it is too large to be incremented safely") {
  // The limit for sending is higher than for receiving, so that a node can send any accepted number
  // plus one.
  const auto taken = [](std::uint64_t number) {
    return fault(decode(FrameType::kHeartbeatResponse,
                        payload_of(raft::Message(raft::HeartbeatResponse{raft::Term(number), 9}))));
  };
  CHECK(taken(kReadNumberEnd - 1).empty());
  CHECK(taken(kReadNumberEnd).contains("term is 4611686018427387904, which is not in [0, "));
  CHECK(!taken(kNumberEnd - 1).empty());
}

TEST_CASE("an invalid change is refused by both the sender and the receiver") {
  using ticket::Kind;
  const auto refused = [](ChangeCall call, const std::string& why) {
    CAPTURE(why);
    const Status status = check(call);
    REQUIRE(!status);
    CHECK(status.error().message.contains(why));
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
  CHECK(change({2, 0, 1, 0, 1, 7, 0, 0}).contains("only a take"));
  CHECK(change({0, 0, 1, 0, 0, 0, 0}).contains("change is 0"));
  CHECK(change({10, 0, 1, 0, 0, 0, 0}).contains("change is 10"));
  CHECK(change({1, 0, 0, 0, 0, 0, 0}).contains("value is not in"));
  CHECK(change({1, 0, 1, 1, 127, 0, 0, 0}).contains("key is not visible"));
  CHECK(change({3, 0, 0, 0, 0, 0, 0}).contains("unnamed sequence"));
  CHECK(change({3, 1, 'a', 1, 0, 0, 0, 0}).contains("a value or a key"));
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
  CHECK(query({2, 0, 1, 0}).contains("stale is 2"));
  CHECK(query({1, 0, 3, 0}).contains("query is 3"));
  CHECK(query({1, 0, 1, 2, 0}).contains("sequence_count is 2"));
  CHECK(query({1, 0, 2, 0, 0, 1}).empty());
  CHECK(query({1, 0, 2, 0, 0, 0}).contains("limit is 0"));
  CHECK(query({1, 0, 2, 0, 0, 0xe9, 7}).contains("limit is 1001"));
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
