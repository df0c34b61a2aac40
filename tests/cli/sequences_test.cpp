// The commands `next`, `timestamp`, `get` and `list`.
#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

#include "base/text/escaped.h"
#include "cli/commands/commands.h"
#include "services/call_encoding.h"
#include "services/timestamp/state_machine.h"
#include "services/verdict.h"
#include "tests/cli/captured.h"
#include "tests/cli/scripted_cluster.h"

namespace ticketd::cli {
namespace {

using Calls = std::vector<std::string>;
using services::Reason;

Target impatient() {
  Target target;
  target.peers = {"127.0.0.1:9001", "127.0.0.1:9002"};
  target.timeout = std::chrono::milliseconds(700);
  return target;
}

Answer run_next(ScriptedCluster& cluster, NextCommand command) {
  command.target = impatient();
  return captured([&] { return next(command, cluster); });
}

TEST_CASE("the next command prints one number, or a range as FIRST-LAST") {
  ScriptedCluster cluster(kTwo);
  cluster.change_answer = net::ChangeReply{41, 1, false};
  CHECK(run_next(cluster, {}).out == "41\n");
  cluster.change_answer = net::ChangeReply{42, 10, false};
  const Answer answer = run_next(cluster, {{}, 10, "", ""});
  CHECK(answer.code == 0);
  CHECK(answer.out == "42-51\n");
  CHECK(answer.err.empty());
  CHECK(cluster.changes[0] == net::ChangeCall{ticket::Kind::kTake, "", 1, "", 700'000});
  CHECK(cluster.changes[1] == net::ChangeCall{ticket::Kind::kTake, "", 10, "", 700'000});
}

TEST_CASE("the next command sends the sequence name and the idempotency key") {
  ScriptedCluster cluster(kTwo);
  cluster.change_answer = net::ChangeReply{0, 1, true};
  CHECK(run_next(cluster, {{}, 1, "orders", "k-1"}).out == "0\n");
  CHECK(cluster.changes ==
        std::vector{net::ChangeCall{ticket::Kind::kTake, "orders", 1, "k-1", 700'000}});
}

TEST_CASE("the next command reports an unknown outcome, and prints no number") {
  ScriptedCluster cluster(kTwo);
  cluster.change_answer = refusal(Reason::kUnknown, "leadership was lost");
  const Answer answer = run_next(cluster, {});
  CHECK(answer.code == 1);
  CHECK(answer.out.empty());
  CHECK(answer.err == "ticketd: outcome unknown: leadership was lost\n");
  const Answer with_key = run_next(cluster, {{}, 1, "", "k"});
  CHECK(with_key.code == 1);
  CHECK(contains(with_key.err, "outcome unknown: leadership was lost; run the command again"));
}

TEST_CASE("the next command reports why a request was refused") {
  ScriptedCluster cluster(kTwo);
  for (const Reason code :
       {Reason::kOverflow, Reason::kKeyReused, Reason::kKeysFull, Reason::kNoSpace}) {
    cluster.change_answer = refusal(code, "for this reason");
    const Answer answer = run_next(cluster, {{}, 1, "", "k"});
    CHECK(answer.code == 1);
    CHECK(contains(answer.err, "for this reason"));
    CHECK_FALSE(contains(answer.err, "unknown"));
  }
}

const net::Reply kTimestampReply =
    net::ServiceReply{services::kOutcomeTag + timestamp::encode_number(1'799'501'234'567'891)};

/// The leader sends these replies in turn, and then repeats the last one.
Answer run_timestamp(std::uint64_t count, std::vector<net::Reply> replies) {
  ScriptedCluster cluster(kTwo);
  cluster.service_reply = [&](const net::ServiceCall& call) {
    CHECK(call.service == timestamp::kServiceNumber);
    CHECK(timestamp::decode_number(call.request) == count);
    CHECK(call.timeout_us == 700'000);
    return replies[std::min(cluster.calls.size(), replies.size()) - 1];
  };
  return captured([&] { return take_timestamps({impatient(), count}, cluster); });
}

TEST_CASE("the timestamp command prints one number, or a range as FIRST-LAST") {
  CHECK(run_timestamp(1, {kTimestampReply}).out == "1799501234567891\n");
  CHECK(run_timestamp(9, {kTimestampReply}).out == "1799501234567891-1799501234567899\n");
}

TEST_CASE("the timestamp command retries until its timeout, and never reports an unknown outcome") {
  for (const Reason code : {Reason::kUnknown, Reason::kNoLeader, Reason::kBusy}) {
    const net::Reply failure = refusal(code, "for this reason");
    CHECK(run_timestamp(1, {failure, failure, kTimestampReply}).code == 0);
    const Answer answer = run_timestamp(1, {failure});
    CHECK(answer.code == 1);
    CHECK(answer.out.empty());
    CHECK(answer.err.starts_with("ticketd: for this reason"));
  }
}

TEST_CASE("the timestamp command fails at once if it needs an upgrade or a permission") {
  const std::string advice(services::kNeedsNewerFormat);
  const std::string denial = "user web may not take timestamps";
  const std::vector<std::pair<net::Reply, std::string>> cases{
      {net::ServiceReply{services::kBusyTag + advice}, advice},
      {refusal(Reason::kRefused, "this ticketd has no service 117 that accepts calls"), advice},
      {refusal(Reason::kForbidden, "user web may not administer the cluster: see"), advice},
      {refusal(Reason::kForbidden, denial), denial}};
  for (const auto& [reply, message] : cases) {
    const Answer answer = run_timestamp(1, {reply, kTimestampReply});
    CHECK(answer.code == 1);
    CHECK(answer.err == "ticketd: " + message + "\n");
  }
}

TEST_CASE("a command fails if it cannot write its result") {
  ScriptedCluster cluster(kTwo);
  cluster.change_answer = net::ChangeReply{41, 1, false};
  const Answer answer = captured([&] {
    const int full = ::open("/dev/full", O_WRONLY);
    ::dup2(full, STDOUT_FILENO);
    ::close(full);
    return next({impatient(), 1, "", ""}, cluster);
  });
  CHECK(answer.code == 1);
  CHECK(contains(answer.err, "cannot write"));
}

// --- get -----------------------------------------------------------------------------------------

Answer run_get(ScriptedCluster& cluster, const std::string& sequence,
               std::optional<std::uint64_t> last, bool stale = false) {
  cluster.query_answer = [=](const ticket::Query& query) {
    CHECK(std::get<ticket::Lookup>(query).sequences == std::vector{sequence});
    return net::QueryReply{raft::Index(7), {{sequence, last}}, false};
  };
  return captured([&] { return get({impatient(), sequence, stale}, cluster); });
}

TEST_CASE("the get command prints the last issued number, or reports that there is none") {
  ScriptedCluster cluster(kTwo);
  CHECK(run_get(cluster, "orders", 17).out == "17\n");
  CHECK(run_get(cluster, "orders", 0).out == "0\n");
  CHECK(run_get(cluster, "orders", ~0ull).out == "18446744073709551615\n");
  CHECK(run_get(cluster, "orders", {}).out == "-1\n");
  CHECK(run_get(cluster, "", {}).out == "0\n");
  CHECK(run_get(cluster, "", 3).out == "3\n");
  CHECK(run_get(cluster, "orders", {}).code == 0);
  CHECK(cluster.calls == Calls(7, "query"));
  CHECK_FALSE(cluster.queries.back().stale);
  CHECK(cluster.queries.back().timeout_us == 700'000);
}

TEST_CASE("'get --stale' asks one member after another until one of them answers") {
  ScriptedCluster cluster(kTwo);
  CHECK(run_get(cluster, "orders", 17, true).out == "17\n");
  CHECK(cluster.calls == Calls{"query 127.0.0.1:9001", "query 127.0.0.1:9002"});
  CHECK(cluster.queries.back().stale);
}

TEST_CASE("the get command reports errors and invalid replies") {
  ScriptedCluster cluster(kTwo);
  cluster.query_answer = [](const ticket::Query&) {
    return refusal(Reason::kBusy, "a full queue");
  };
  const auto run = [&](bool stale) {
    return captured([&] { return get({impatient(), "orders", stale}, cluster); });
  };
  CHECK(contains(run(false).err, "a full queue; nothing was done, try again"));
  CHECK(contains(run(true).err, "no member responds: no node answers at 127.0.0.1:9001; a full"));
  cluster.query_answer = [](const ticket::Query&) { return net::QueryReply{}; };
  CHECK(contains(run(false).err, "0 sequences instead of one"));
  CHECK(run(false).code == 1);
}

// --- list ----------------------------------------------------------------------------------------

/// Serves list queries over `count` sequences. Their names contain their index.
struct Sequences {
  explicit Sequences(ScriptedCluster& cluster, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::string digits = std::to_string(i);
      names.push_back("s" + std::string(5 - digits.size(), '0') + digits);
    }
    cluster.query_answer = [this](const ticket::Query& query) { return page(query); };
  }

  net::Reply page(const ticket::Query& query) const {
    const auto& listing = std::get<ticket::Listing>(query);
    CHECK(listing.limit >= 1);
    CHECK(listing.limit <= ticket::kMaxListed);
    net::QueryReply reply;
    for (const std::string& name : names) {
      if (name <= listing.after || !name.starts_with(listing.prefix)) continue;
      if (reply.found.size() == listing.limit) {
        reply.more = true;
        break;
      }
      reply.found.push_back({name, name.size()});
    }
    return reply;
  }

  std::vector<std::string> names;
};

Answer run_list(ScriptedCluster& cluster, ListCommand command) {
  command.target = impatient();
  return captured([&] { return list(command, cluster); });
}

TEST_CASE("the list command prints one line per sequence, and fetches the sequences in pages") {
  ScriptedCluster cluster(kTwo);
  const Sequences sequences(cluster, 2500);
  const Answer answer = run_list(cluster, {});
  CHECK(answer.code == 0);
  std::string expected;
  for (const std::string& name : sequences.names) {
    expected += name + "\t6\n";
  }
  CHECK((answer.out == expected));
  CHECK(cluster.queries.size() == 3);
  CHECK(cluster.renewals == 3);  // the timeout applies to each page
}

TEST_CASE("the list command fetches and prints at most --limit sequences") {
  ScriptedCluster cluster(kTwo);
  const Sequences sequences(cluster, 2500);
  ListCommand command;
  command.limit = 2;
  CHECK(run_list(cluster, command).out == "s00000\t6\ns00001\t6\n");
  command.limit = 1500;
  const std::string out = run_list(cluster, command).out;
  CHECK(std::count(out.begin(), out.end(), '\n') == 1500);
  CHECK(cluster.queries.size() == 3);
  CHECK(std::get<ticket::Listing>(cluster.queries[2].query).limit == 500);
}

TEST_CASE("the list command prints only the sequences that --prefix and --after select") {
  ScriptedCluster cluster(kTwo);
  const Sequences sequences(cluster, 2500);
  ListCommand command;
  command.prefix = "s0001";
  command.after = "s00017";
  CHECK(run_list(cluster, command).out == "s00018\t6\ns00019\t6\n");
  command.prefix = "t";
  CHECK(run_list(cluster, command).out.empty());
}

TEST_CASE("the list command prints all pages as a single JSON object") {
  ScriptedCluster cluster(kTwo);
  const Sequences sequences(cluster, 2500);
  ListCommand command;
  command.json = true;
  auto json = nlohmann::json::parse(run_list(cluster, command).out);
  CHECK(json["sequences"].size() == 2500);
  CHECK(json["sequences"][2499] == nlohmann::json{{"key", "s02499"}, {"last", 6}});
  CHECK(json["more"] == false);
  command.limit = 1;
  CHECK(run_list(cluster, command).out ==
        "{\"sequences\": [\n  {\"key\":\"s00000\",\"last\":6}\n], \"more\": true}\n");
  command.prefix = "t";
  CHECK(run_list(cluster, command).out == "{\"sequences\": [], \"more\": false}\n");
}

TEST_CASE("the list command escapes special characters in names, in both text and JSON output") {
  ScriptedCluster cluster(kTwo);
  cluster.query_answer = [](const ticket::Query&) {
    return net::QueryReply{raft::Index(7), {{"a\tb\n\x1b[2J\xff", 1}}, false};
  };
  CHECK(run_list(cluster, {}).out == "a\\x09b\\x0a\\x1b[2J\\xff\t1\n");
  ListCommand command;
  command.json = true;
  const auto json = nlohmann::json::parse(run_list(cluster, command).out);
  CHECK(json["sequences"][0]["key"] == "a\tb\n\x1b[2J\xef\xbf\xbd");
}

TEST_CASE("the list command fails if it cannot fetch a page") {
  ScriptedCluster cluster(kTwo);
  const Sequences sequences(cluster, 2500);
  cluster.query_answer = [&](const ticket::Query& query) -> net::Reply {
    if (cluster.queries.size() == 2) return refusal(Reason::kNoLeader, "an election");
    return sequences.page(query);
  };
  const Answer answer = run_list(cluster, {});
  CHECK(answer.code == 1);
  CHECK(contains(answer.err, "an election"));
}

TEST_CASE("only control characters, backslashes and invalid UTF-8 are escaped in sequence names") {
  CHECK(escaped("").empty());
  CHECK(escaped("orders/2024 \xc3\xa9\xe2\x82\xac\xf0\x9f\x8e\xab~") ==
        "orders/2024 \xc3\xa9\xe2\x82\xac\xf0\x9f\x8e\xab~");
  CHECK(escaped("\\") == "\\x5c");
  CHECK(escaped("\x7f") == "\\x7f");
  CHECK(escaped(std::string(1, '\0')) == "\\x00");
  CHECK(escaped("\xc2\x9b") == "\\xc2\\x9b");           // a C1 control character
  CHECK(escaped("\xc2\xa0") == "\xc2\xa0");             // the first character after them
  CHECK(escaped("\xc0\x80") == "\\xc0\\x80");           // an overlong encoding
  CHECK(escaped("\xe2\x82") == "\\xe2\\x82");           // truncated
  CHECK(escaped("\xed\xa0\x80") == "\\xed\\xa0\\x80");  // a surrogate
  CHECK(escaped("\xf5\x80\x80\x80") == "\\xf5\\x80\\x80\\x80");
  CHECK(escaped("\x80z") == "\\x80z");
}

}  // namespace
}  // namespace ticketd::cli
