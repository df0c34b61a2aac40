// What lock clients record. They use the same format as the tree clients (jepsen/history/step.h):
//
//   {:process 2, :type :invoke, :f :take, :path "long", :node 1, :time 1200}
//   {:process 2, :type :ok, :f :take, :path "long", :number 17, :node 1, :time 3400}
//   {:process 2, :type :fail, :f :uses, :path "long", :number 17, :time 3000000000}
//   {:process 2, :type :invoke, :f :renew, :path "long", :number 17, :node 3, :time 3000001000}
//   {:process 2, :type :fail, :f :renew, :path "long", :error "refused", :number 17, :node 3,
//    :time 3000002000}                                                             (on one line)
//
// The path is the name of the lock. Each process uses the same owner for the whole run.
#pragma once

#include <chrono>
#include <string_view>

#include "jepsen/history/step_history.h"

namespace ticketd::jepsen::lock {

inline constexpr HistoryFormat kFormat{"locks.edn", "; what clients of the locks did", "lock"};

/// Time to live in all requests.
inline constexpr std::chrono::milliseconds kTtl{2000};
/// A client relies on its lock for this long after sending a successful request. This leaves the
/// 10% safety margin that docs/locks/rules.md recommends.
inline constexpr std::chrono::milliseconds kTrustTime = kTtl * 9 / 10;

/// Step::error for HTTP status 409, which means that the client does not hold the lock. Other
/// errors say nothing about who holds it.
inline constexpr std::string_view kRefused = "refused";

}  // namespace ticketd::jepsen::lock
