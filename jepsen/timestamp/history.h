// What the clients of timestamps record, as steps (jepsen/history/step.h):
//
//   {:process 2, :type :invoke, :f :take, :count 3, :highest 1799501234500000, :node 1, :time 1200}
//   {:process 2, :type :ok, :f :take, :number 1799501234567891, :count 3,
//    :highest 1799501234500000, :clock 1799501234568002, :node 1, :time 3400}        (on one line)
//
// The number is the first timestamp.
#pragma once

#include <string_view>

#include "jepsen/history/step_history.h"

namespace ticketd::jepsen::timestamp {

inline constexpr HistoryFormat kFormat{"timestamps.edn", "; what clients of timestamps did",
                                       "timestamp"};

/// Step::error if the first timestamp would not be above Step::highest.
inline constexpr std::string_view kBehind = "behind";
/// Step::error if the node's release or the active log format has no timestamps.
inline constexpr std::string_view kTooOld = "too old";

}  // namespace ticketd::jepsen::timestamp
