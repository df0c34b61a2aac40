// The table of cases in docs/internals/members.md, without time or messages.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

namespace ticketd::replica::testing {

/// Predicts which of two clusters issues numbers: a site of three voters, or a copy at the address
/// of their learner. Change the public fields, then call settle().
struct TwoClustersModel {
  struct Voter {
    bool runs = true;
    /// Voters in the same part of the network reach each other.
    int part = 0;
    bool reaches_copy = true;
    /// The number of a copy, or 0.
    int fenced_by = 0;
    std::set<int> prevailed_over{};
  };

  std::map<std::uint64_t, Voter> voters{{1, {}}, {2, {}}, {3, {}}};
  /// Counts the recoveries.
  int copy = 0;
  bool copy_runs = false;
  bool copy_has_served = false;
  bool site_issues = true;
  bool has_served_throughout = false;

  bool copy_issues() const {
    return copy_runs && std::ranges::none_of(voters, [](const auto& each) {
             const Voter& voter = each.second;
             return voter.runs && voter.reaches_copy && voter.fenced_by == 0;
           });
  }
  bool meets_copy(const Voter& voter) const {
    return voter.runs && voter.reaches_copy && copy_runs && copy_has_served;
  }
  void take_from_copy() {
    if (copy_has_served || !copy_issues()) return;
    copy_has_served = true;
    has_served_throughout = site_issues;
  }
  void end_service() { site_issues = has_served_throughout = false; }

  void settle() {
    std::map<int, std::vector<Voter*>> parts;
    for (auto& [id, voter] : voters) {
      if (voter.runs) parts[voter.part].push_back(&voter);
    }
    bool has_unfenced_majority = false;
    for (const auto& [part, members] : parts) {
      const bool is_majority = members.size() >= 2;
      agree(members, is_majority && site_issues);
      if (is_majority) has_unfenced_majority = members.front()->fenced_by == 0;
    }
    site_issues = has_unfenced_majority;
    if (!site_issues) end_service();
  }

 private:
  void agree(const std::vector<Voter*>& members, bool is_in_service) const {
    const bool copy_answers =
        std::ranges::any_of(members, [this](const Voter* each) { return meets_copy(*each); });
    std::set<int> prevailed_over;
    std::set<int> replacements;
    for (Voter* each : members) {
      prevailed_over.merge(each->prevailed_over);
      if (!is_in_service) replacements.insert(each->fenced_by);
    }
    if (copy_answers) {
      (is_in_service && has_served_throughout ? prevailed_over : replacements).insert(copy);
    }
    std::erase_if(replacements, [&](int each) { return prevailed_over.contains(each); });
    for (Voter* each : members) {
      each->prevailed_over = prevailed_over;
      each->fenced_by = replacements.empty() ? 0 : *replacements.rbegin();
    }
  }
};

}  // namespace ticketd::replica::testing
