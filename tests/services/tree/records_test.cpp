// The bytes of the tree's records, which the databases and backups of all releases contain. Each
// field has a value of its own, so that two fields cannot change places unnoticed.
#include "services/tree/records.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "base/digest.h"

namespace ticketd::tree {
namespace {

void check_released_bytes(const auto& record, auto decode, std::string_view digits) {
  CHECK(hexadecimal(encode(record)) == digits);
  CHECK(decode(from_hexadecimal(digits).value()) == record);
}

TEST_CASE("a node has the same bytes as in earlier releases") {
  Node node{.kind = Node::Kind::kTtl,
            .owner = 1,
            .slot = 2,
            .created = 4,
            .modified = 9,
            .children_changed = 10,
            .created_ms = 7,
            .modified_ms = 15,
            .used_us = 9,
            .version = -10,
            .acl_version = 11,
            .creations = 12,
            .children = 13,
            .free_from = 14,
            .acl = {{kAll, {"ip", "::1"}}},
            .data = "data",
            .long_name = "name"};
  check_released_bytes(
      node, decode_node,
      "0301020405060708f6ffffff0f0b0c0d0e011f026970033a3a31000564617461046e616d6509");

  node.kind = Node::Kind::kEphemeral;
  node.used_us = 0;
  node.data.reset();
  node.external_data_bytes = 2'000;
  check_released_bytes(node, decode_node,
                       "0101020405060708f6ffffff0f0b0c0d0e011f026970033a3a31d00f046e616d65");
}

TEST_CASE("sessions and totals have the same bytes as in earlier releases") {
  check_released_bytes(
      Session{.timeout_ms = 1, .epoch = 2, .ordinal = 3, .ephemerals = 4, .ephemeral_bytes = 5},
      decode_session, "0102030405");
  check_released_bytes(Pass{.password = std::string(kPasswordBytes, 'p'), .nonce = 1}, decode_pass,
                       "707070707070707070707070707070700100000000000000");
  check_released_bytes(Totals{.zxid = 1,
                              .time_ms = 2,
                              .next_session = 3,
                              .sessions = 4,
                              .nodes = 5,
                              .ephemerals = 6,
                              .data_bytes = 7},
                       decode_totals, "01020304050607");
}

}  // namespace
}  // namespace ticketd::tree
