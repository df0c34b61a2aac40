// Checks the ids of sequences that are taken before, during and after the time that a disaster
// loses.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/text/format.h"
#include "cli/protocol_clients/http.h"

namespace ticketd::jepsen::series {

/// The takes follow each other, so each must get higher ids than all earlier ones of its sequence.
class IssuedIds {
 public:
  /// `output` is what `ticketd next` has printed for a take of `count` ids.
  Status add(const std::string& sequence, std::uint64_t count, std::string_view output) {
    if (output.ends_with('\n')) output.remove_suffix(1);
    const std::string issued = formatted("the sequence {} issued {}", sequence, output);
    // Notes of the command may precede the ids.
    const auto ids = client::parse_tickets(output.substr(output.rfind('\n') + 1));
    if (!ids || ids->last - ids->first + 1 != count) {
      return Error{formatted("{} for a count of {}", issued, count)};
    }
    const auto before = last_.find(sequence);
    if (before != last_.end() && ids->first <= before->second) {
      return Error{formatted("{} after {}", issued, before->second)};
    }
    last_[sequence] = ids->last;
    return {};
  }

  /// Requires a successful add() for this sequence.
  std::uint64_t last(const std::string& sequence) const { return last_.at(sequence); }

 private:
  std::map<std::string, std::uint64_t> last_;
};

}  // namespace ticketd::jepsen::series
