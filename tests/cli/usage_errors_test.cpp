// Every usage error has a message that explains it.
#include <doctest/doctest.h>

#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

struct Bad {
  const char* line;
  /// Text that the message must contain.
  const char* message;
};

TEST_CASE("every usage error is reported with its cause") {
  constexpr Bad kBad[] = {
      {"strat", "unknown command 'strat'; did you mean 'start'?"},
      {"stauts", "unknown command 'stauts'; did you mean 'status'?"},
      {"--raft-prt 1", "unknown option '--raft-prt'; did you mean --raft-port?"},
      {"--advertize=a", "unknown option '--advertize'; did you mean --advertise?"},
      {"start --id 1 now", "unexpected argument 'now' after 'start'"},
      {"remove 1 2", "unexpected argument '2' after 'remove'"},
      {"leave start", "unexpected argument 'start' after 'leave'"},
      {"start --id 1 -", "unexpected argument '-'"},
      {"--bogus", "unknown option '--bogus'"},
      {"--bog-us=3", "unknown option '--bog-us'"},
      {"-x", "unknown option '-x'"},
      {"-dx", "unknown option '-x'"},
      {"--debug=3", "--debug only accepts yes or no"},
      {"--path", "--path needs a value: DIR"},
      {"start --id", "--id needs a value: ID"},
      {"-dp", "--raft-port needs a value: PORT"},
      {"--path=", "--path needs a value: DIR"},
      {"--path a -P b", "--path is given more than once"},
      {"start", "start needs --id ID"},
      {"join a:1", "join needs --id ID"},
      {"join --id 1", "join needs the peer address"},
      {"join a --id 1", "join: 'a' is not an address: the port is missing"},
      {"join a:0 --id 1", "the port must be a number from 1 to 65535"},
      {"join ::1:9000 --id 1", "brackets"},
      {"start --id -1", "--id: must be a whole number from 0 to 18446744073709551615"},
      {"start --id 18446744073709551616", "--id: must be a whole number"},
      {"start --id 1x", "not '1x'"},
      {"start --id 0x1", "--id: must be"},
      {"start --id +1", "--id: must be"},
      {"--id 1", "--id is only valid with 'start', 'join', 'restore'"},
      {"leave --id 1", "--id is only valid with 'start', 'join', 'restore'"},
      {"start --id 1 --replace", "--replace is only valid with 'join'"},
      {"leave --force", "--force is only valid with"},
      {"leave --yes", "--yes is only valid with 'drop', 'recover', 'restore'"},
      {"start --id 1 --forward 5", "--forward is only valid with 'recover', 'restore'"},
      {"recover", "recover needs --forward clock or --forward N. Nothing was changed"},
      {"recover --yes", "recover needs --forward clock or --forward N"},
      {"recover --forward -1", "--forward: must be clock or a whole number, not '-1'"},
      {"recover --forward auto", "--forward: must be clock or a whole number, not 'auto'"},
      {"restore b --id 1 --yes", "restore needs --forward clock or --forward N"},
      {"restore b --id 1 --forward auto", "--forward: must be clock or a whole number, not 'auto'"},
      {"restore b --forward clock", "restore needs --id ID"},
      {"restore --id 1 --forward clock", "restore needs the name of a file: ticketd restore FILE"},
      {"backup", "backup needs the name of a file"},
      {"import", "import needs the name of a file"},
      {"restore b --verify", "--verify is only valid with 'backup'"},
      {"--durability lower", "--durability: must be high, medium or low, not 'lower'"},
      {"start --id 1 --peer a:1",
       "--peer is only valid with 'backup', 'export', 'import', 'next', 'get', 'list', 'status', "
       "'remove', "
       "'transfer', 'upgrade'"},
      {"status --count 2", "--count is only valid with 'next'"},
      {"next -o json", "--output is only valid with 'list', 'status', 'bench', 'copy-tree'"},
      {"next --stale", "--stale is only valid with 'get'"},
      {"get --idempotency-key k", "--idempotency-key is only valid with 'next'"},
      {"get --limit 1", "--limit is only valid with 'list'"},
      {"next a -- b", "unexpected argument 'b' after 'next'"},
      {"list -- orders", "unexpected argument 'orders' after 'list'"},
      {"list orders", "unexpected argument 'orders' after 'list'"},
      {"get a b", "unexpected argument 'b' after 'get'"},
      {"list --limit 0", "--limit: must be a whole number from 1 to"},
      {"next --idempotency-key \xc3\xa9", "--idempotency-key: must be 1 to 64 visible ASCII"},
      {"--idempotency-age 0",
       "--idempotency-age: must be whole seconds (as a number, or with ms, s, m, h or d)"},
      {"--idempotency-age 0h", "from 1s to 3650d, not '0h'"},
      {"--idempotency-age 3651d", "--idempotency-age: must be"},
      {"--idempotency-age 1w", "--idempotency-age: must be"},
      {"--idempotency-age h", "--idempotency-age: must be"},
      {"--idempotency-age 1ms", "--idempotency-age: must be"},
      {"--idempotency-keys 100000001", "--idempotency-keys: must be a whole number from 0 to"},
      {"next --idempotency-age x", "--idempotency-age: must be"},
      {"-p 65536", "--raft-port: must be a whole number from 0 to 65535"},
      {"-t -1", "--http-port: must be"},
      {"-p 9000 -t 9000", "--raft-port and --http-port are both 9000"},
      {"--redis_port 8000", "--http-port and --redis-port are both 8000"},
      {"--redis_port 7000 -p 7000", "--raft-port and --redis-port are both 7000"},
      {"--redis_port x", "--redis-port: must be"},
      {"--redis-counters a", "--redis-counters requires --redis-port or --redis-socket"},
      {"--redis-port 1 --redis-counters a,*:b", "'*:b' has a * that is not at its end"},
      {"--redis-port 1 --redis-counters a,,b", "the list has an empty entry"},
      {"--redis-forward", "--redis-forward requires --redis-port"},
      {"--redis_admin", "--redis-admin requires --redis-port"},
      {"--http-socket a --redis-socket a", "--http-socket and --redis-socket are both 'a'"},
      {"--socket-mode 668", "--socket-mode: must be three octal digits, such as 660, not '668'"},
      {"--socket-mode 66", "--socket-mode: must be"},
      {"--socket-mode 4755", "--socket-mode: must be"},
      {"bench --redis unix:", "--redis: the path of the socket is missing"},
      {"bench --http unix:a --tls", "--tls cannot be combined with unix:PATH"},
      {"next --peer unix:a", "--peer: 'unix:a' is not an address"},
      {"-s 9", "--db-size: must be a whole number from 10 to 1048576"},
      {"-s 1048577", "--db-size: must be"},
      {"-s 9MB", "--db-size: must be"},
      {"--http-idle-timeout -1", "--http-idle-timeout: must be whole seconds"},
      {"--redis-idle-timeout 1w", "from 0s to 3650d, not '1w'"},
      {"--advertise-peer a:0", "the port must be a number from 1 to 65535"},
      {"--advertise-peer a:", "the port must be a number from 1 to 65535"},
      {"--advertise-peer ::1:x", "write an IPv6 address in brackets"},
      {"--advertise-http [x]", "brackets must contain an IPv6 address"},
      {"--advertise-http a/b", "a host name may only contain letters"},
      {"--advertise-http 0.0.0.0:80",
       "--advertise-http: cannot advertise the wildcard address 0.0.0.0"},
      {"--advertise-peer ::", "--advertise-peer: cannot advertise the wildcard address ::"},
      {"--advertise-redis a", "--advertise-redis requires --redis-port"},
      {"-H a:1", "--host: 'a:1' is not an address"},
      {"-H 300.1.1.1", "--host: '300.1.1.1' is not an address"},
      {"--advertise [::]", "--advertise: cannot advertise the wildcard address ::"},
      {"--advertise 0.0.0.0", "--advertise: cannot advertise the wildcard address 0.0.0.0"},
      {"--advertise a_b:1", "--advertise: 'a_b:1' is not an address"},
      {"--election-timeout 9", "--election-timeout: must be a whole number from 10 to 600000"},
      {"--heartbeat 0", "--heartbeat: must be"},
      {"--heartbeat 251",
       "--heartbeat: 251 ms is more than a third of --election-timeout (500 ms)"},
      {"--election_timeout 99", "--heartbeat: 50 ms is more than a third"},
      {"--request-timeout 9", "--request-timeout: must be a whole number from 10 to 3600000"},
      {"--redirect 302", "--redirect: must be 301, 307, 308 or proxy, not '302'"},
      {"next --count 0", "--count: must be a whole number from 1 to 1000000"},
      {"next --count 1000001", "--count: must be"},
      {"next --peer a", "--peer: 'a' is not an address"},
      {"next --peer a:1,", "--peer: the list has an empty entry"},
      {"status -o xml", "--output: must be text or json, not 'xml'"},
      {"remove", "remove needs the id of a member"},
      {"transfer x", "transfer: the id must be a whole number"},
      {"leave -t x", "--http-port: must be"},
  };
  for (const Bad& bad : kBad) {
    const std::string message = fault(bad.line);
    const std::string line = bad.line;
    CAPTURE(line);
    CAPTURE(message);
    CHECK(message.find(bad.message) != std::string::npos);
  }
}

}  // namespace
}  // namespace ticketd::cli
