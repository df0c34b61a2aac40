// Fields that a later release adds to the end of a type.
#include "services/fields.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace ticketd::services {
namespace {

struct Extended {
  std::uint64_t first = 0;
  std::string name{};
  bool flag = false;
  std::optional<std::uint64_t> number{};
  /// Stands for whatever follows the type.
  std::uint64_t next = 0;

  bool operator==(const Extended&) const = default;
};

void fields(auto& io, Is<Extended> auto& value) {
  io.number(value.first);
  io.added(value.name, value.flag, value.number);
  io.number(value.next);
}

using namespace std::string_literals;

TEST_CASE("added fields take no bytes while they have their default values") {
  CHECK(encoded(Extended{.first = 1, .next = 2}) == "\1\2");
  CHECK(encoded(Extended{1, "n", true, 0, 2}) == "\1\x87\0\1n\0\2"s);
}

TEST_CASE("added fields are read back, whatever number follows them") {
  for (unsigned present = 0; present < 8; ++present) {
    Extended value{.name = present % 2 == 1 ? "n" : "", .flag = present / 2 % 2 == 1};
    if (present >= 4) value.number = 0;
    for (; value.next < 1'000; ++value.next) REQUIRE(decoded<Extended>(encoded(value)) == value);
  }
}

TEST_CASE("added fields are refused if they are empty, unknown or truncated") {
  const std::string valid = "\1\x81\0\1n\2"s;
  REQUIRE(decoded<Extended>(valid));
  for (const std::string& damaged :
       {"\1\x80\0\2"s, "\1\x81\0\0\2"s, "\1\x88\0\2"s, "\1\x81\0\1\xff\2"s, "\1\x84\0\x80\0\2"s}) {
    CHECK_FALSE(decoded<Extended>(damaged));
  }
  for (std::size_t size = 0; size < valid.size(); ++size) {
    CHECK_FALSE(decoded<Extended>(valid.substr(0, size)));
  }
}

TEST_CASE("a long list is read, but its claimed length alone reserves little memory") {
  const std::vector<std::string> names(3 * kReservedMax, "n");
  FieldWriter writer;
  writer.list(names, kFieldNumberMax);
  std::string bytes = writer.out.take();
  const auto read = [&bytes] {
    std::vector<std::string> list;
    FieldReader{ByteReader(bytes)}.list(list, kFieldNumberMax);
    return list;
  };
  CHECK(read() == names);
  bytes[bytes.find('n')] = '\xff';
  CHECK(read().capacity() <= kReservedMax);
}

}  // namespace
}  // namespace ticketd::services
