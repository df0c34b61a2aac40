// Paths of nodes: "/", "/locks", "/locks/printer".
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace ticketd::tree {

/// Maximum length of a path. Much lower than the limit for requests, which is 1 MiB, because each
/// watch stores its path.
inline constexpr std::size_t kPathBytesMax = 32 << 10;

/// Returns true if a node may have that path. Refuses the same characters as ZooKeeper, because
/// clients rely on that.
bool is_valid_path(std::string_view path);

/// Returns true for paths that always exist and cannot be deleted.
bool is_reserved_path(std::string_view path);

/// Returns "/" for "/locks", and an empty path for "/". Requires a '/' in the path.
std::string_view parent_path(std::string_view path);

/// Returns N + 1 if the path ends with a sequence number N, like the path of a sequential node.
/// Otherwise returns 0.
std::uint64_t number_after(std::string_view path);

/// Returns the path of a sequential node: `path`, followed by the number with at least ten digits.
std::string numbered(std::string_view path, std::uint64_t number);

}  // namespace ticketd::tree
