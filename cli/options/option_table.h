// The table of all options. A row defines an option's names, accepted values, help text and the
// field for its value. The parser, the help, the manual pages, the shell completions and the sample
// configuration file are generated from this table.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>

#include "cli/options/command_table.h"
#include "cli/options/option_row.h"
#include "net/io/limits.h"
#include "services/lock/request.h"

namespace ticketd::cli {

namespace rows {

using enum CommandName;

constexpr OptionGroup membership(CommandSet commands) {
  return {"Membership", Scope::kCommandLine, commands};
}
constexpr OptionGroup client(CommandSet commands, Scope scope = Scope::kCommandLine) {
  return {"Client commands", scope, commands};
}
constexpr OptionGroup general(Scope scope) { return {"General", scope, kEveryCommand}; }
constexpr OptionGroup node(Scope scope) {
  return {"Node (accepted by every command)", scope, kEveryCommand};
}
inline constexpr OptionGroup kNode = node(Scope::kSetting);
inline constexpr OptionGroup kReloadedNode = node(Scope::kReloaded);
inline constexpr OptionGroup kSecurity{"Security (accepted by every command)", Scope::kReloaded,
                                       kEveryCommand};
inline constexpr OptionGroup kProcess{"Process", Scope::kSetting, kEveryCommand};
inline constexpr OptionGroup kLocking{"Running a command with a lock", Scope::kCommandLine,
                                      only(kLock)};
inline constexpr OptionGroup kOfSeries{"Series", Scope::kCommandLine, only(kSeries)};
inline constexpr OptionGroup kBenchmark{"Benchmark", Scope::kCommandLine, only(kBench)};
inline constexpr OptionGroup kCopying{"Copying a tree", Scope::kCommandLine, only(kCopyTree)};

/// Commands that can authenticate with a token.
inline constexpr CommandSet kProven = kClientCommands | only(kLeave, kBench);
/// Maximum duration of a measurement.
inline constexpr load::Nanos kDay = 86'400 * load::kSecond;

/// For options whose text the command parses itself.
inline constexpr Accepted kNoField;
inline constexpr Accepted kSeriesNumber{.most = series::kNumberMax};
inline constexpr Accepted kManyTexts{.repeats = true};
inline constexpr Accepted kDateSpellings{.choices = "dmy mdy ymd"};
inline constexpr Accepted kRestarts{.choices = "never yearly monthly daily"};
inline constexpr Accepted kDateOrders{.choices = "any ordered"};
inline constexpr Accepted kSeparators{.choices = "comma semicolon"};
#define FIELD(name, ...)                                               \
  {                                                                    \
    .field = [](Fields& to) -> Field { return &to.name; }, __VA_ARGS__ \
  }

inline constexpr OptionRow kOptions[] = {
    {membership(only(kStart, kJoin, kRestore)), "id", 'I', "ID", nullptr, FIELD(begin.node.value),
     "number of this node, 0 to 2^64-1, unique in its cluster"},
    {kNode, "path", 'P', "DIR", "store", FIELD(node.path), "data directory"},
    {kNode, "host", 'H', "HOST", "127.0.0.1", FIELD(node.host),
     "name or address to listen on. With --cluster the default is 0.0.0.0, or 127.0.0.1 if all "
     "nodes are on this machine"},
    {kNode, "advertise", 0, "HOST", nullptr, FIELD(node.advertise),
     "address at which other members and clients can reach this node, if it differs from --host. "
     "Required with 0.0.0.0 or ::, unless --cluster is set"},
    {kNode, "advertise_peer", 0, "HOST[:PORT]", nullptr, FIELD(node.advertise_peer),
     "address at which other members can reach this node, such as a mapped port; overrides "
     "--advertise and --raft-port"},
    {kNode, "advertise_http", 0, "HOST[:PORT]", nullptr, FIELD(node.advertise_http),
     "address to use in HTTP redirects to this node; overrides --advertise and --http-port"},
    {kNode, "advertise_redis", 0, "HOST[:PORT]", nullptr, FIELD(node.advertise_redis),
     "address to use in Redis redirects to this node; overrides --advertise and --redis-port"},
    {kNode, "raft_port", 'p', "PORT", "9000", FIELD(node.raft_port),
     "port for other members and for commands; 0 means any free one"},
    {kNode, "http_port", 't', "PORT", "8000", FIELD(node.http_port),
     "port for HTTP; 0 means any free one"},
    {kNode, "redis_port", 0, "PORT", nullptr, FIELD(node.redis_port),
     "port for the Redis protocol; 0 means any free one [none]"},
    {kNode, "zookeeper_port", 0, "PORT", nullptr, FIELD(node.zookeeper_port),
     "port for ZooKeeper clients; 0 means any free one [none]"},
    {kNode, "http_socket", 0, "PATH", nullptr, FIELD(node.http_socket),
     "Unix socket for HTTP clients and proxies on this machine"},
    {kNode, "redis_socket", 0, "PATH", nullptr, FIELD(node.redis_socket),
     "Unix socket for the Redis protocol, with or without --redis-port"},
    {kNode, "zookeeper_socket", 0, "PATH", nullptr, FIELD(node.zookeeper_socket),
     "Unix socket for ZooKeeper clients, with or without --zookeeper-port"},
    {kNode, "socket_owner", 0, "OWNER", nullptr, FIELD(node.socket_owner),
     "owner of the Unix sockets: USER, USER:GROUP or :GROUP [the user and group of the node]"},
    {kNode, "socket_mode", 0, "OCTAL", "660", FIELD(node.socket_mode),
     "permissions of the Unix sockets, as for chmod; a client needs write permission"},
    {kNode, "zookeeper_super", 0, "USER:DIGEST", nullptr, FIELD(node.zookeeper_super),
     "ZooKeeper user who bypasses all ACLs; the digest is base64 of the SHA-1 of USER:PASSWORD"},
    {kNode, "zookeeper_min_timeout", 0, "TIME", "4s", FIELD(node.zookeeper_timeout_min, .least = 1),
     "shortest timeout of a ZooKeeper session: at least 2s, and the same on all nodes"},
    {kNode, "zookeeper_max_timeout", 0, "TIME", "40s",
     FIELD(node.zookeeper_timeout_max, .least = 1),
     "longest timeout of a ZooKeeper session, at most 3600s"},
    {kNode, "zookeeper_client_connections", 0, "N", nullptr,
     FIELD(node.zookeeper_connections_of_address, .most = io::kConnectionsMax),
     "maximum number of ZooKeeper connections from one address, 0 to 10000; 0 "
     "means no limit [half of all connections]"},
    {kNode, "redis_admin", 0, nullptr, nullptr, FIELD(node.redis_admin),
     "let Redis clients change the cluster, although the node has a --cluster list. Not with "
     "--access"},
    {kNode, "redis_forward", 0, nullptr, nullptr, FIELD(node.redis_forward),
     "as a follower, forward Redis requests to the leader instead of replying MOVED"},
    {kNode, "redis_counters", 0, "KEYS", nullptr, FIELD(node.redis_counters, .repeats = true),
     "Redis keys that are counters for INCR instead of locks, such as orders,number_range:*. "
     "Use the same list on every node"},
    {kNode, "web_pages", 0, "SITE", nullptr, FIELD(node.web_pages, .repeats = true),
     "let web pages of this site, such as http://shop.example, use the HTTP interface; may be "
     "repeated, or a list separated by commas"},
    {kNode, "http_idle_timeout", 0, "TIME", "620s", FIELD(node.http_idle_time, .unit = 1'000),
     "close an HTTP connection after this long without a request; 0 means never. Must be longer "
     "than the load balancer's timeout"},
    {kNode, "redis_idle_timeout", 0, "TIME", "0", FIELD(node.redis_idle_time, .unit = 1'000),
     "close a Redis connection after this long without a request; 0 means never"},
    {kNode, "db_size", 's', "MB", "1000",
     FIELD(node.map_bytes, .least = 10, .most = 1 << 20, .unit = 1 << 20),
     "maximum size of log and state: 10 to 1048576 megabytes, or with a unit, such as 10G"},
    {kNode, "durability", 0, "LEVEL", "high", FIELD(node.durability, .choices = "high medium low"),
     "when writes reach the disk: high (before the reply), medium (within 200 ms) or low (by the "
     "next checkpoint). With medium or low, a node must rejoin after a power cut"},
    {kNode, "election_timeout", 0, "MS", "500",
     FIELD(node.election_timeout, .least = 10, .most = 600'000, .unit = 1'000),
     "longest wait for a silent leader, 10 to 600000; each node picks a random time between half "
     "and all of it. Unless you set it, it grows by two round trips between the nodes"},
    {kNode, "heartbeat", 0, "MS", "50",
     FIELD(node.heartbeat, .least = 1, .most = 300'000, .unit = 1'000),
     "interval of the leader's heartbeats, 1 to 300000, and at most a third of --election-timeout"},
    {kNode, "request_timeout", 0, "MS", "5000",
     FIELD(node.request_timeout, .least = 10, .most = 3'600'000, .unit = 1'000),
     "time limit for each request and each client command: 10 to 3600000 milliseconds, or with a "
     "unit, such as 5s"},
    {kNode, "redirect", 0, "HOW", nullptr, FIELD(node.redirect, .choices = "301 307 308 proxy"),
     "how a follower handles requests that need the leader: 301, 307 or 308 to redirect, or proxy "
     "to forward [301 for /, proxy for /seq]"},
    {kReloadedNode, "idempotency_age", 0, "TIME", "1h",
     FIELD(node.idempotency_age, .least = 1, .unit = 1'000'000),
     "minimum time to remember an idempotency key, at least 1s"},
    {kReloadedNode, "idempotency_keys", 0, "N", "2000000",
     FIELD(node.idempotency_keys, .most = 100'000'000),
     "maximum number of idempotency keys to remember, 0 to 100000000; 0 refuses requests with a "
     "key"},
    {kNode, "allow_delete", 0, nullptr, nullptr, FIELD(node.allow_delete),
     "let clients delete sequences, which then repeat their numbers. Both the node that gets the "
     "request and the leader need it"},
    {kNode, "verify_interval", 0, "TIME", "1d", FIELD(node.verify_interval, .unit = 1'000'000),
     "how often to verify all data in the background; 0 means never"},
    {kNode, "hold_format", 0, nullptr, nullptr, FIELD(node.hold_format),
     "never switch to a newer log format automatically; wait for `ticketd upgrade`"},
    {kNode, "cluster", 0, "HOST:PORT", nullptr, FIELD(node.cluster, .repeats = true),
     "peer addresses of all nodes (at most 9), including this one, separated by commas. Use the "
     "same list on every node. Nodes without data join the cluster, or wait for `ticketd found`"},
    {kNode, "found", 0, "ANSWER", nullptr, FIELD(node.found, .choices = "yes no"),
     "no: not even `start` begins a new cluster. yes, only on the command line of a first start: "
     "empty nodes of --cluster begin one without `ticketd found`"},
    {kNode, "shutdown_delay", 0, "TIME", "0", FIELD(node.shutdown_delay),
     "after SIGTERM, serve for this long while /readyz returns 503, so that load balancers notice "
     "first"},
    {kSecurity, "cluster_key", 0, "FILE", nullptr, FIELD(node.security.cluster_key),
     "file with the key that all members and their operators share (see `ticketd key`). Turns on "
     "TLS for the peer port, which then requires this key"},
    {kSecurity, "peer_cert", 0, "FILE", nullptr, FIELD(node.security.peer_certificate.certificate),
     "certificate of this node for other members, instead of --cluster-key (PEM, followed by "
     "intermediate certificates). Needs --peer-ca"},
    {kSecurity, "peer_key", 0, "FILE", nullptr, FIELD(node.security.peer_certificate.key),
     "private key of --peer-cert [read from the --peer-cert file]"},
    {kSecurity, "peer_ca", 0, "FILE", nullptr, FIELD(node.security.peer_certificate.ca),
     "CA certificates for verifying other members; an intermediate one is enough"},
    {kSecurity, "peer_names", 0, "PATTERN", nullptr,
     FIELD(node.security.peer_names, .repeats = true),
     "hosts that may be members, such as *.tickets.example, where * is one label; may be repeated, "
     "or a list separated by commas"},
    {kSecurity, "peer_tls", 0, "MODE", nullptr,
     FIELD(node.security.peer_tls, .choices = "off accept prefer require"),
     "TLS between members: off, accept (only incoming connections may use TLS), prefer (outgoing "
     "ones use it too) or require [require if a key or certificate is set, otherwise off]"},
    {kSecurity, "tls_cert", 0, "FILE", nullptr, FIELD(node.security.client_certificate.certificate),
     "certificate of this node for clients of all protocols (PEM, followed by intermediate "
     "certificates)"},
    {kSecurity, "tls_key", 0, "FILE", nullptr, FIELD(node.security.client_certificate.key),
     "private key of --tls-cert [read from the --tls-cert file]"},
    {kSecurity, "client_ca", 0, "FILE", nullptr, FIELD(node.security.client_certificate.ca),
     "CA certificates for verifying clients that authenticate with a certificate; an intermediate "
     "one is enough"},
    {kSecurity, "client_tls", 0, "MODE", nullptr,
     FIELD(node.security.client_tls, .choices = "off accept require"),
     "TLS for clients: off, accept (TLS and plain text on the same port) or require [require "
     "with --tls-cert, otherwise off]"},
    {kSecurity, "access", 0, "FILE", nullptr, FIELD(node.security.access),
     "file with users and permissions, the same on all nodes. Needs --cluster-key or --peer-cert"},
    {kSecurity, "open_access", 0, nullptr, nullptr, FIELD(node.security.open_access),
     "make everybody who can reach a port an admin. Without it, a node that listens beyond "
     "loopback needs --access"},
    {kProcess, "daemonize", 'd', nullptr, nullptr, FIELD(run.daemonize),
     "run in the background once the node is ready, and log to DIR/ticketd.log"},
    {kProcess, "pid_file", 'i', "FILE", nullptr, FIELD(run.pid_file),
     "write the process id to this file while the node is running"},
    {membership(only(kStart, kJoin)), "force", 0, nullptr, nullptr, FIELD(begin.force),
     "destroy the data in the directory first"},
    {membership(only(kStart)), "at_once", 0, nullptr, nullptr, FIELD(begin.at_once),
     "for tests: do not first listen for the members of an existing cluster"},
    {membership(only(kJoin, kSeries)), "replace", 0, nullptr, nullptr, FIELD(begin.replace),
     "join: take over the id of a member whose data is lost for good. series import: start over, "
     "with the options of create"},
    {membership(only(kJoin)), "learner", 0, nullptr, nullptr, FIELD(begin.learner),
     "only receive a copy of the data, and never become a voter"},
    {membership(only(kDrop, kRecover, kRestore, kKeep, kSeries)), "yes", 0, nullptr, nullptr,
     kNoField, "do not ask for confirmation"},
    {membership(only(kRecover, kRestore, kKeep)), "forward", 0, "N", nullptr, kNoField,
     "how many numbers every sequence skips, or clock to raise it to the microseconds since 1970. "
     "recover and restore require it"},
    {membership(only(kRecover, kRestore, kKeep)), "floor", 0, "LIST", nullptr, kNoField,
     "file with the last issued numbers of some sequences, in a form that `import` reads. "
     "These sequences continue after those numbers instead of using --forward"},
    {client(only(kRemove)), "unlisted", 0, nullptr, nullptr, kNoField,
     "instead of one ID, remove all voters that are not on the --cluster list"},
    {client(only(kBackup)), "verify", 0, nullptr, nullptr, kNoField,
     "check an existing backup instead of making one"},
    {client(only(kImport, kCopyTree, kSeries)), "dry_run", 0, nullptr, nullptr,
     FIELD(copy.copy.dry_run), "change nothing, and print what would happen"},
    {client(only(kImport, kSeries)), "never_used", 0, nullptr, nullptr, kNoField,
     "import: the names are new, so they may begin low. "
     "series resume: nobody used the numbers of the other cluster or copy"},
    {client(kClientCommands), "peer", 0, "HOST:PORT", nullptr, FIELD(peers, .repeats = true),
     "peer addresses of members, repeated or separated by commas"},
    {client(kProven), "token_file", 0, "FILE", nullptr, FIELD(token.file),
     "file with a user's token, as printed by `ticketd token`, for users without the cluster key "
     "[the variable TICKETD_TOKEN]"},
    {client(kProven | only(kCopyTree), Scope::kEnvironment), "tls_ca", 0, "FILE", nullptr,
     FIELD(token.authorities),
     "CA certificates for verifying the nodes when using a token or --tls [the system's CAs]. For "
     "copy-tree, this option turns on TLS with the target"},
    {client(only(kNext, kTimestamp, kBench)), "count", 0, "N", "1",
     FIELD(next.count, .least = 1, .most = ticket::kMaxCount),
     "take N consecutive numbers, 1 to 1000000, or up to 1000 timestamps"},
    {client(only(kNext)), "idempotency_key", 0, "K", nullptr, FIELD(next.idempotency_key),
     "1 to 64 visible ASCII characters; a retry with the same key prints the same tickets instead "
     "of taking new ones"},
    {client(only(kNext, kSeries)), "highest", 0, "TEXT", nullptr, kNoField,
     "refuse a take unless this number was already reached"},
    {client(only(kGet)), "stale", 0, nullptr, nullptr, kNoField,
     "let any member answer from its own data, which may be old"},
    {client(only(kList)), "prefix", 0, "P", nullptr, FIELD(list.prefix),
     "only keys that start with P"},
    {client(only(kList)), "after", 0, "A", nullptr, FIELD(list.after),
     "only keys after A, ordered by their bytes"},
    {client(only(kList)), "limit", 0, "N", nullptr, FIELD(list.limit, .least = 1),
     "at most N sequences"},
    {client(only(kList, kStatus, kBench, kCopyTree, kSeries)), "output", 'o', "FORMAT", "text",
     FIELD(output, .choices = "text json"), "text or json"},
    {client(only(kStatus)), "check", 0, nullptr, nullptr, kNoField,
     "print only the health and the warnings, and exit with 1 unless the cluster is healthy"},
    {client(only(kStatus)), "live", 0, nullptr, nullptr, kNoField,
     "check only that the node responds, like GET /livez, and exit with 1 if not. Works without "
     "the cluster key"},
    {kOfSeries, "format", 0, "FORMAT", "{number}", kNoField,
     "create, reformat: text with {number} or {number:5}, and maybe {year}, {yy}, {month}, {day} "
     "or {period}"},
    {kOfSeries, "start", 0, "N", "1", kSeriesNumber, "create: the first number of each period"},
    {kOfSeries, "max", 0, "N", nullptr, kSeriesNumber,
     "create, reformat: the last number of each period [no limit]"},
    {kOfSeries, "restart", 0, "WHEN", nullptr, kRestarts,
     "create: when the counter begins again: never, yearly, monthly or daily [yearly if the format "
     "prints only the year]"},
    {kOfSeries, "dates", 0, "ORDER", nullptr, kDateOrders,
     "create: with ordered, dates never go back as numbers rise [any]"},
    {kOfSeries, "file", 0, "FILE", nullptr, kNoField,
     "take: a file of references; - is standard input"},
    {kOfSeries, "no_header", 0, nullptr, nullptr, kNoField,
     "with --file: every line is one reference, even the first"},
    {kOfSeries, "date", 0, "YYYY-MM-DD", nullptr, kNoField, "take: the date of the document"},
    {kOfSeries, "fingerprint", 0, "TEXT", nullptr, kNoField,
     "take, void: what tells documents apart, such as a SHA-256"},
    {kOfSeries, "period", 0, "LABEL", nullptr, kNoField,
     "the period, such as 2026. take: only if the format has {period}"},
    {kOfSeries, "last", 0, "N", nullptr, kSeriesNumber,
     "close: the period's last number, as your application knows it"},
    {kOfSeries, "until", 0, "YYYY-MM-DD", nullptr, kNoField,
     "close: close the books up to and including this day"},
    {kOfSeries, "instead_of", 0, "N", nullptr, kSeriesNumber,
     "continue: correct this mistyped number, before any take"},
    {kOfSeries, "reason", 0, "TEXT", nullptr, kNoField, "void: the reason, for the register"},
    {kOfSeries, "csv", 0, nullptr, nullptr, kNoField, "list: print the register for a spreadsheet"},
    {kOfSeries, "nearly_full", 0, nullptr, nullptr, kNoField,
     "list: the open periods that have used 90% of their numbers"},
    {kOfSeries, "separator", 0, "WHICH", "comma", kSeparators,
     "with --csv or --file: print a comma or a semicolon"},
    {kOfSeries, "ignore_last", 0, "TIME", "10m", kNoField,
     "check: ignore takes and voids that are this recent"},
    {kOfSeries, "column", 0, "ROLE=TITLE", nullptr, kManyTexts,
     "take, import, check, resume: which column is the number, reference, date, state, reason, "
     "fingerprint, series or period"},
    {kOfSeries, "void", 0, "WORD", nullptr, kManyTexts,
     "a state in FILE that means void; may be repeated"},
    {kOfSeries, "draft", 0, "WORD", nullptr, kManyTexts,
     "a state in FILE that means draft; may be repeated"},
    {kOfSeries, "date_order", 0, "ORDER", nullptr, kDateSpellings,
     "dmy, mdy or ymd, if the dates in FILE allow several orders"},
    {kOfSeries, "where", 0, "TITLE=VALUE", nullptr, kManyTexts,
     "read only the lines with this value; may be repeated"},
    {client(only(kImport, kSeries, kRecover, kRestore, kKeep)), "encoding", 0, "NAME", nullptr,
     kNoField, "the encoding of a list that is not UTF-8, such as windows-1250"},
    {kOfSeries, "no_strict", 0, nullptr, nullptr, kNoField,
     "check, resume: read an old system's export, and merge its items"},
    {kOfSeries, "strict", 0, nullptr, nullptr, kNoField,
     "check, resume: the opposite of --no-strict, and the default"},
    {kOfSeries, "all", 0, nullptr, nullptr, kNoField,
     "check, resume: all series; FILE needs the column series"},
    {kLocking, "no_wait", 0, nullptr, nullptr, kNoField,
     "do not wait: exit with code 75 if someone else holds the lock"},
    {kLocking, "wait", 0, "TIME", nullptr, kNoField,
     "exit with code 75 if the lock cannot be taken within this time [no limit]"},
    {kLocking, "hold", 0, "TIME", "0", FIELD(lock.hold, .most = lock::kTtlMsMax / 1000),
     "keep the lock for at least this long, 0s to 30d, even if the command ends sooner. This keeps "
     "a machine with a slow clock from repeating a scheduled job"},
    {kLocking, "time_to_live", 0, "TIME", "30s",
     FIELD(lock.ttl, .least = 1, .most = lock::kTtlMsMax / 1000),
     "the lock expires this long after its last renewal, 1s to 30d. The command keeps running "
     "through a cluster outage of up to half this time"},
    {kLocking, "text", 0, "TEXT", nullptr, FIELD(lock.text),
     "up to 255 bytes that others see while the lock is held, such as an address"},
    {kLocking, "quiet", 0, nullptr, nullptr, FIELD(lock.quiet),
     "print nothing if somebody else holds the lock"},
    {client(only(kUnlock, kSeries)), "number", 0, "N", nullptr, kNoField,
     "unlock: only if `ticketd status` shows this holder's number. series get, void: a number's "
     "whole text, instead of a reference"},
    {kBenchmark, "http", 0, "ADDRESS", nullptr, FIELD(bench.load.nodes, .repeats = true),
     "HTTP address of a node, HOST:PORT or unix:PATH; may be repeated, or a list separated by "
     "commas [127.0.0.1:8000]"},
    {kBenchmark, "redis", 0, "ADDRESS", nullptr, FIELD(bench.load.nodes, .repeats = true),
     "like --http, for the Redis protocol"},
    {kBenchmark, "zookeeper", 0, "ADDRESS", nullptr, FIELD(bench.load.nodes, .repeats = true),
     "like --http, for ZooKeeper's protocol. Use --command \"create PATH\" to create sequential "
     "nodes, or \"get PATH\" to read a node [create /t-]"},
    {kBenchmark, "tls", 0, nullptr, nullptr, FIELD(bench.tls),
     "use TLS, which a token requires except on this machine"},
    {kBenchmark, "clients", 0, "N", "1",
     FIELD(bench.load.clients, .least = 1, .most = load::kClientsMax),
     "number of connections, 1 to 20000"},
    {kBenchmark, "pipeline", 0, "N", "1",
     FIELD(bench.load.pipeline, .least = 1, .most = load::kPipelineMax),
     "pending requests per connection, 1 to 10000"},
    {kBenchmark, "time", 0, "S", "10",
     FIELD(bench.load.time, .least = load::kMillisecond, .most = kDay),
     "seconds to measure, 0.001 to 86400, or a time such as 5m; no limit if only --requests is "
     "given"},
    {kBenchmark, "requests", 0, "N", nullptr,
     FIELD(bench.load.requests, .least = 1, .most = 1'000'000'000'000),
     "number of requests to measure, 1 to 1000000000000; --time may end the run earlier"},
    {kBenchmark, "rate", 0, "R", nullptr,
     FIELD(bench.load.rate, .least = 1, .most = load::kRateMax),
     "send R requests per second, 1 to 10000000, on a fixed schedule, and measure latency from the "
     "scheduled time [send the next request when a response arrives]"},
    {kBenchmark, "warmup", 0, "S", "1", FIELD(bench.load.warm_up, .most = kDay),
     "seconds to run before the measurement, 0 to 86400"},
    {kBenchmark, "sequence", 0, "KEY", nullptr, FIELD(bench.load.work.sequence),
     "name of the sequence, at most 246 bytes [the unnamed one]"},
    {kBenchmark, "keys", 0, "N", "1",
     FIELD(bench.load.work.keys, .least = 1, .most = load::kKeysMax),
     "spread the requests over N sequences, 1 to 100000000, named KEY-00000000 and so on"},
    {kBenchmark, "idempotent", 0, nullptr, nullptr, FIELD(bench.load.work.idempotent),
     "send a random UUID as the idempotency key of each request"},
    {kBenchmark, "timestamps", 0, nullptr, nullptr, FIELD(bench.load.work.timestamps),
     "take timestamps instead of tickets"},
    {kBenchmark, "series", 0, "NAME", nullptr, FIELD(bench.load.work.series),
     "use this series, with a random UUID as each reference; it keeps these numbers forever"},
    {kBenchmark, "batch", 0, "N", nullptr,
     FIELD(bench.load.work.batch, .least = 1, .most = series::TakeList::kTakesMax),
     "with --series: take N numbers in each request, 1 to 10000"},
    {kBenchmark, "ascending", 0, nullptr, nullptr, FIELD(bench.load.work.ascending),
     "with --series: use ascending UUIDs (version 7)"},
    {kBenchmark, "locks", 0, "N", nullptr,
     FIELD(bench.load.work.locks, .least = 1, .most = load::kClientsMax),
     "measure locks instead of tickets: the clients share N locks, 1 to 20000. Add --target /v3 "
     "for etcd"},
    {kBenchmark, "command", 0, "WORDS", nullptr, FIELD(bench.load.work.command),
     "with --redis: send this command to any server, such as \"INCR k\""},
    {kBenchmark, "target", 0, "PATH", nullptr, FIELD(bench.load.work.target),
     "with --http: request this path from any server"},
    {kBenchmark, "method", 0, "NAME", "GET", FIELD(bench.load.work.method),
     "with --target; not HEAD or CONNECT"},
    {kBenchmark, "body", 0, "TEXT", nullptr, FIELD(bench.load.work.body), "with --target"},
    {kBenchmark, "expect", 0, "TEXT", nullptr, FIELD(bench.load.work.expect),
     "with --command or --target: text that a correct response contains [anything but an error]"},
    {kCopying, "from", 0, "HOST:PORT", nullptr, FIELD(copy.copy.from.servers, .repeats = true),
     "client address of the source, a ZooKeeper or ticketd server; may be repeated, or a list "
     "separated by commas"},
    {kCopying, "to", 0, "HOST:PORT", nullptr, FIELD(copy.copy.to.servers, .repeats = true),
     "client address of the target; like --from"},
    {kCopying, "from_auth", 0, "FILE", nullptr, FIELD(copy.from_auth),
     "file with USER:PASSWORD on each line: credentials for the source. Reading its ACLs requires "
     "ADMIN permission"},
    {kCopying, "to_auth", 0, "FILE", nullptr, FIELD(copy.to_auth),
     "like --from-auth, but with credentials for the target"},
    {kCopying, "from_tls_ca", 0, "FILE", nullptr, FIELD(copy.from_tls.ca),
     "connect to the source with TLS, and verify it with these CA certificates. For the target, "
     "use --tls-ca"},
    {kCopying, "from_tls_cert", 0, "FILE", nullptr, FIELD(copy.from_tls.certificate),
     "client certificate for the source, with its private key in the same file; ZooKeeper usually "
     "requires one"},
    {kCopying, "to_tls_cert", 0, "FILE", nullptr, FIELD(copy.to_tls.certificate),
     "client certificate for the target"},
    {kCopying, "subtree", 0, "PATH", "/", FIELD(copy.copy.top),
     "copy this node and all below it, and create missing parents"},
    {kCopying,
     "container",
     0,
     "PATTERN",
     nullptr,
     {.repeats = true},
     "create nodes that match PATTERN as containers, since ZooKeeper does not report which nodes "
     "are containers. * matches any part of a name. May be repeated"},
    {kCopying,
     "ttl",
     0,
     "PATTERN=TIME",
     nullptr,
     {.repeats = true},
     "create nodes that match PATTERN with a time to live, which starts again with each copy"},
    {kCopying,
     "delete",
     0,
     "WHICH",
     nullptr,
     {.choices = "copied all"},
     "delete nodes that exist only at the target, unless they are ephemeral. `all` deletes every "
     "such node; `copied` deletes only nodes that are listed in the --record file"},
    {kCopying, "record", 0, "FILE", nullptr, FIELD(copy.copy.record),
     "file in which to list the nodes seen at the source, as needed by `--delete copied`"},
    {kCopying, "follow", 0, nullptr, nullptr, FIELD(copy.copy.follow),
     "keep copying changes until SIGINT or SIGTERM, then compare everything once more"},
    {general(Scope::kEnvironment), "config", 0, "FILE", nullptr, FIELD(run.config_file),
     "read node options from this file, which has lines NAME = VALUE"},
    {general(Scope::kCommandLine), "check_config", 0, nullptr, nullptr, kNoField,
     "check all options and print them like `ticketd config`, instead of running the command"},
    {general(Scope::kReloaded), "debug", 'g', nullptr, nullptr, kNoField,
     "same as --log-level debug"},
    {general(Scope::kReloaded), "log_level", 0, "LEVEL", "info",
     FIELD(log.level, .choices = "debug info warning error"),
     "minimum level to log: debug, info, warning or error"},
    {general(Scope::kSetting), "log_format", 0, "FORMAT", "text",
     FIELD(log.format, .choices = "text json"), "text, or json for one object per line"},
    {general(Scope::kReloaded), "slow_request", 0, "MS", "250",
     FIELD(node.slow_request, .most = 3'600'000),
     "log requests that take at least this long, 0 to 3600000, with a breakdown of the time; 0 "
     "logs none. Unless you set it, it grows by two round trips between the nodes"},
    {general(Scope::kCommandLine), "version", 'v', nullptr, nullptr, kNoField, "print the version"},
    {general(Scope::kCommandLine), "help", 'h', nullptr, nullptr, kNoField,
     "list the commands, or print the help of the given command"},
    {general(Scope::kCommandLine), "help_all", 0, nullptr, nullptr, kNoField,
     "list all commands and all options"},
};

#undef FIELD

}  // namespace rows

using rows::kOptions;

/// Refers to an option by its name, as in given.has("raft_port"). Code with a name that is not in
/// the table does not compile.
class Option {
 public:
  consteval Option(const char* name)
      : row_(std::find_if(std::begin(kOptions), std::end(kOptions), [&](const OptionRow& row) {
          return std::string_view(row.name) == name;
        })) {
    if (row_ == std::end(kOptions)) throw "there is no such option";
  }
  /// `row` is one of kOptions.
  constexpr Option(const OptionRow& row) : row_(&row) {}

  constexpr const OptionRow* operator->() const { return row_; }
  constexpr std::size_t index() const { return static_cast<std::size_t>(row_ - kOptions); }
  bool operator==(const Option&) const = default;

 private:
  const OptionRow* row_;
};

/// Returns the option's long name as the help and messages show it, such as --raft-port.
std::string spelled(Option option);
/// Returns the name of the option's environment variable, such as TICKETD_RAFT_PORT.
std::string variable_of(Option option);

/// Returns the option with that long or one-letter name, or null. In long names '-' and '_' are the
/// same.
const OptionRow* find_option(std::string_view name);
const OptionRow* find_option(char letter);

}  // namespace ticketd::cli
