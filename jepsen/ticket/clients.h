// The ticket clients of a run.
#pragma once

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

#include "base/result.h"
#include "jepsen/clients.h"
#include "jepsen/history/history.h"
#include "jepsen/history/recorder.h"
#include "jepsen/ticket/check.h"
#include "jepsen/ticket/workload.h"

namespace ticketd::jepsen {

struct CheckedHistory {
  History history;
  Verdict verdict;
};

/// Connects a Workload to the nodes of a cluster. Its history also shows how soon service recovers
/// after each fault.
class TicketClients : public Clients {
 public:
  /// `protocol` is the value of --protocol. check_history() stores its result in `checked`.
  TicketClients(const ClientSetup& setup, const std::filesystem::path& file,
                WorkloadOptions options, const std::string& protocol, CheckedHistory& checked);

  const Subject& subject() const override { return kSequencesSubject; }
  Status start(std::chrono::milliseconds /*timeout*/) override { return workload_.start(); }
  Tally tally() const override { return workload_.tally(); }
  void cut(double share) override { workload_.cut(share); }
  void fault(const std::string& name, const std::string& what) override {
    recorder_.fault(name, what);
  }
  void flush() override { recorder_.flush(); }
  std::vector<std::string> finish(std::chrono::milliseconds timeout) override;
  Status check_history(RunResult& result) override;

 private:
  const std::chrono::milliseconds election_timeout_;
  CheckedHistory& checked_;
  Recorder recorder_;
  Workload workload_;
};

}  // namespace ticketd::jepsen
