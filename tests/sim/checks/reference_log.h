// The log of all committed entries. Each entry is copied from the first node that commits it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "raft/configuration.h"
#include "raft/entry.h"
#include "services/ticket/state_machine.h"
#include "tests/sim/node/records.h"
#include "tests/sim/ticket/ticket_model.h"

namespace ticketd::sim {

/// The outcome of one request in a committed entry.
struct ExecutedRequest {
  raft::Index index;
  ticket::Kind kind = ticket::Kind::kTake;
  std::string_view sequence;  // valid as long as the reference log exists
  std::uint64_t value = 0;
  std::string_view key;  // may be empty; valid until the next append()
  ticket::Outcome outcome;
};

/// Applies every committed entry to its own copy of the replicated state, and compares the outcomes
/// with TicketModel. All replicas must have the same entries and the same state.
class ReferenceLog {
 public:
  ReferenceLog();

  raft::Index last() const { return raft::Index(entries_.size() - 1); }
  raft::Term term(raft::Index index) const { return entries_[index.value].term; }
  std::uint64_t chain(raft::Index index) const { return entries_[index.value].chain; }
  /// Returns the term in which the entry was first committed.
  raft::Term committed_in(raft::Index index) const { return entries_[index.value].committed_in; }
  /// Digest of the state after this entry.
  std::uint64_t digest(raft::Index index) const { return entries_[index.value].digest; }
  /// Replicated time after this entry.
  std::uint64_t time_us(raft::Index index) const { return entries_[index.value].time_us; }
  /// Number of tickets that the log has issued.
  std::uint64_t tickets() const { return tickets_; }
  const services::Position& position() const { return state_store_.position(); }
  /// Returns the newest configuration that was committed at or before `index`.
  const raft::ConfigurationAt& configuration(raft::Index index) const;

  /// Returns true if an entry of that term is committed.
  bool has_term(raft::Term term) const;
  /// Returns the last index that was committed in a term before `term`.
  raft::Index last_before(raft::Term term) const;

  /// Appends the next entry, which a node committed in term `committed_in`. Returns the outcomes of
  /// the entry's requests. The result is valid until the next call.
  const std::vector<ExecutedRequest>& append(const raft::Entry& entry, std::uint64_t chain,
                                             raft::Term committed_in);

  /// Recomputes the digest and the counters of the ticket service from the records. Slow.
  void recount() const;

  /// The newest timestamp in the log.
  std::uint64_t written_stamp_us() const { return written_stamp_us_; }
  /// Returns the command of the newest entry, already applied, or nullptr if the entry has none.
  const services::Command* command() const { return command_.get(); }
  /// Returns the bytes from which command() was decoded.
  std::string_view payload() const { return payload_.view(); }
  const KeyMap<std::string>& records() const { return state_.all(); }
  /// The history of every sequence, according to the model.
  const TicketModel& model() const { return model_; }

 private:
  struct EntryInfo {
    raft::Term term;
    raft::Term committed_in;  // never decreases
    std::uint64_t chain = 0;
    std::uint64_t digest = 0;
    std::uint64_t time_us = 0;
  };
  /// An in-memory store of records.
  class Records : public services::Records {
   public:
    std::optional<std::string> find(std::string_view key) override;
    void put(std::string_view key, std::string_view value) override;
    void remove(std::string_view key) override;
    std::vector<services::Record> list(const services::Range& range) override;
    bool is_cached(std::string_view) override { return true; }
    const KeyMap<std::string>& all() const { return records_; }

   private:
    KeyMap<std::string> records_;
  };

  void apply(const raft::Entry& entry);
  void check_tickets(const raft::Entry& entry, const ticket::BatchCommand& command);
  void check_configuration_step(const raft::ConfigurationAt& next) const;

  Records state_;
  services::StateStore state_store_;
  std::vector<EntryInfo> entries_;  // by index; [0] is the empty log
  std::vector<raft::ConfigurationAt> configurations_;
  TicketModel model_;
  std::uint64_t written_stamp_us_ = 0;
  std::uint64_t tickets_ = 0;
  raft::Payload payload_;
  std::unique_ptr<services::Command> command_;
  std::vector<ExecutedRequest> executed_;
};

}  // namespace ticketd::sim
