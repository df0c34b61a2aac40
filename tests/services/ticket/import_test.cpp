// Wire format of imports.
#include "services/ticket/import.h"

#include <doctest/doctest.h>

namespace ticketd::ticket {
namespace {

TEST_CASE("decoding an import yields one advance request for each sequence") {
  const std::string name("a\0\t\xff", 4);
  const auto requests = decode_import(encode_import(std::vector<Move>{{"", 7}, {name, ~0ull}}));
  REQUIRE(requests.ok());
  REQUIRE(requests->size() == 2);
  CHECK((*requests)[0].kind == Kind::kAdvance);
  CHECK((*requests)[0].sequence.empty());
  CHECK((*requests)[0].value == 7);
  CHECK((*requests)[1].sequence == name);
  CHECK((*requests)[1].value == ~0ull);
}

TEST_CASE("an import of names that were never used has a version of its own") {
  const std::vector<Move> moves{{"a", 0}};
  const std::string request = encode_import(moves, Kind::kCreate);
  CHECK(request.front() != encode_import(moves).front());
  CHECK(decode_import(request).value().at(0).kind == Kind::kCreate);
}

TEST_CASE("a malformed import request is refused") {
  const std::string whole = encode_import(std::vector<Move>{{"a", 300}, {"b", 7}});
  for (std::size_t length = 0; length < whole.size(); ++length) {
    CHECK_FALSE(decode_import(whole.substr(0, length)).ok());
  }
  CHECK_FALSE(decode_import(whole + "x").ok());
  CHECK_FALSE(decode_import(std::string("\x03") + whole.substr(1)).ok());
  CHECK_FALSE(decode_import(std::string("\x01\xff\xff\x03", 4)).ok());
  CHECK_FALSE(decode_import(std::string("\x01\x00", 2)).ok());
}

TEST_CASE("the reply to an import has either the number of skipped sequences or an error message") {
  const Refusal behind{Reason::kBehind, "the sequence is already at 9", false};
  const std::vector<Answer> answers = {Done{7, 0, false}, behind, behind};
  CHECK(imported(answers) == Imported{2, ""});
  CHECK(imported(Refusal{Reason::kNoSpace, "full", false}) == Imported{0, "full"});
  CHECK(imported(Unknown{"lost"}) == Imported{0, "lost"});
  const Imported result{2, "lost"};
  CHECK(*decode_imported(encode(result)) == result);
  CHECK_FALSE(decode_imported("").ok());
}

}  // namespace
}  // namespace ticketd::ticket
