// Encoding shared by the records and commands of the tree.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "services/tree/acl.h"

namespace ticketd::tree {

/// A varint of at most 32 bits.
std::uint32_t take_u32(ByteReader& in);

/// Encodes a node's data. The encoding distinguishes null (nullopt) from empty data.
void put_data(ByteWriter& out, const std::optional<std::string>& data);
std::optional<std::string> take_data(ByteReader& in);

void put_acl(ByteWriter& out, const Acl& acl);
Acl take_acl(ByteReader& in);

void put_identities(ByteWriter& out, const Identities& identities);
Identities take_identities(ByteReader& in);

}  // namespace ticketd::tree
