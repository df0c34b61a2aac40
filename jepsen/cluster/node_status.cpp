#include "jepsen/cluster/node_status.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/text/format.h"

namespace ticketd::jepsen {

namespace {

std::string member_name(const MemberStatus& member) {
  return formatted("node {} (incarnation {})", member.id, member.incarnation);
}

}  // namespace

std::string difference(const std::vector<MemberStatus>& members,
                       const std::vector<MemberStatus>& processes) {
  for (const MemberStatus& member : members) {
    if (std::ranges::count(members, member.id, &MemberStatus::id) > 1) {
      return formatted("node {} is listed more than once", member.id);
    }
    if (std::ranges::count(processes, member.id, &MemberStatus::id) > 1) {
      return formatted("more than one process runs as node {}", member.id);
    }
    if (!member.voter) return member_name(member) + " is not a voter";
    const auto runs = [&](const MemberStatus& process) {
      return process.id == member.id && process.incarnation == member.incarnation;
    };
    if (std::ranges::none_of(processes, runs)) {
      return member_name(member) + " is a voter, but is not running";
    }
  }
  for (const MemberStatus& process : processes) {
    if (std::ranges::count(members, process.id, &MemberStatus::id) == 0) {
      return member_name(process) + " is running, but is not a member";
    }
  }
  return "";
}

std::optional<NodeStatus> parse_status(std::string_view json) {
  try {
    const auto root = nlohmann::json::parse(json);
    NodeStatus status;
    root.at("id").get_to(status.id);
    root.at("incarnation").get_to(status.incarnation);
    status.leads = root.at("role") == "leader";
    root.at("term").get_to(status.term);
    // The field is null if the node knows no leader.
    if (root.at("leader").is_number()) root.at("leader").get_to(status.leader);
    root.at("applied_index").get_to(status.applied_index);
    root.at("last_index").get_to(status.last_index);
    root.at("compacted_index").get_to(status.compacted_index);
    root.at("digest").get_to(status.digest);
    status.used_percent = 100 * root.at("space").at("used_bytes").get<std::uint64_t>() /
                          root.at("space").at("map_bytes").get<std::uint64_t>();
    for (const auto& member : root.at("members")) {
      if (member.at("id") == status.id && member.contains("repaired_s")) {
        status.repairs = member.at("repaired_s").size();
      }
      status.members.push_back({member.at("id").get<std::uint64_t>(),
                                member.at("incarnation").get<std::uint64_t>(),
                                member.at("suffrage") == "voter"});
    }
    return status;
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

}  // namespace ticketd::jepsen
