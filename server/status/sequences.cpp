#include "server/status/sequences.h"

#include "base/text/format.h"
#include "services/series/text/words.h"
#include "services/ticket/command.h"
#include "services/ticket/troubles.h"

namespace ticketd::status {

namespace {

ticket::Troubles troubles_of(const StatusView& view) {
  const auto reported = [](const net::StatusReply& node) {
    return ticket::decode_troubles(node.status_of(ticket::kCommandType));
  };
  return {view.leader && reported(*view.leader).are_keys_full, reported(view.node).behind};
}

}  // namespace

std::vector<std::string> sequence_notes(const StatusView& view) {
  const auto [are_keys_full, behind] = troubles_of(view);
  std::vector<std::string> notes;
  if (are_keys_full) {
    notes.emplace_back(
        "the table of idempotency keys is full, so requests with a new key are refused: send keys "
        "only where gaps matter, or raise --idempotency-keys");
  }
  if (!behind.empty()) {
    notes.push_back(
        formatted("in the last hour, an application had a number that sequence {} had not reached: "
                  "see \"sequence-behind\" in docs/errors.md",
                  series::some_names({behind.begin(), behind.end()})));
  }
  return notes;
}

void add_sequence_troubles(const StatusView& view, Json& status) {
  const auto [are_keys_full, behind] = troubles_of(view);
  status.add("keys_full", are_keys_full);
  status.add("sequences_behind", Json::array(behind));
}

}  // namespace ticketd::status
