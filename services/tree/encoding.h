// Encoding shared by the records and commands of the tree.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "services/fields.h"
#include "services/limits.h"
#include "services/tree/acl.h"

namespace ticketd::tree {

using services::Is;

/// Only the size of the input limits the length of a list.
inline constexpr std::size_t kAnyLength = services::kFieldNumberMax;

/// Encodes a node's data. The encoding distinguishes null (nullopt) from empty data.
inline void data_field(services::FieldWriter& io, const std::optional<std::string>& data) {
  io.out.varint(data ? data->size() + 1 : 0);
  if (data) io.out.bytes(*data);
}

inline void data_field(services::FieldReader& io, std::optional<std::string>& data) {
  if (const std::uint64_t size = io.in.varint(); size > 0) data.emplace(io.in.bytes(size - 1));
}

void fields(auto& io, Is<Identity> auto& identity) {
  io.string(identity.scheme, services::kMaxValueBytes);
  io.string(identity.id, services::kMaxValueBytes);
}

void fields(auto& io, Is<AclEntry> auto& entry) {
  io.varint(entry.permissions);
  fields(io, entry.who);
}

}  // namespace ticketd::tree
