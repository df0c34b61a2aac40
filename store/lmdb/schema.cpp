#include "store/lmdb/schema.h"

#include <sstream>

#include "base/address.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/text/format.h"
#include "store/files/durable.h"
#include "store/journaling/journal_format.h"

namespace ticketd::store {
namespace {

constexpr std::size_t kHashBytes = 8;
constexpr std::size_t kContactsBytesMax = 64 << 10;
/// Flags of an identity.
constexpr std::uint8_t kReplace = 1, kLearner = 2;

std::uint64_t value_hash(std::string_view key, std::string_view value) {
  return hash64(value, hash64(key));
}

std::string required_value(const Transaction& transaction, Table meta, std::string_view key) {
  std::optional<std::string> value = require_intact(get_value(transaction, meta, key));
  if (!value) {
    fatal_damage(formatted("the database lacks the value \"{}\"", key));
  }
  return *std::move(value);
}

}  // namespace

Tables open_tables(WriteTransaction& transaction) {
  Tables tables;
  tables.meta = transaction.open_table("meta");
  tables.logs[0] = transaction.open_table("log.0");
  tables.logs[1] = transaction.open_table("log.1");
  tables.states[0] = transaction.open_table("state.0");
  tables.states[1] = transaction.open_table("state.1");
  return tables;
}

void put_value(WriteTransaction& transaction, Table meta, std::string_view key,
               std::string_view value) {
  ByteWriter out;
  out.bytes(value);
  out.u64(value_hash(key, value));
  transaction.put(meta, key, out.view());
}

Result<std::optional<std::string>> get_value(const Transaction& transaction, Table meta,
                                             std::string_view key) {
  const std::optional<std::string_view> stored = transaction.get(meta, key);
  if (!stored) {
    return std::optional<std::string>();
  }
  const std::size_t length = stored->size() < kHashBytes ? 0 : stored->size() - kHashBytes;
  ByteReader in(*stored);
  const std::string_view value = in.bytes(length);
  if (in.u64() != value_hash(key, value) || !in.at_end()) {
    return Error{formatted("its value \"{}\" does not match its hash", key)};
  }
  return std::optional<std::string>(value);
}

Status check_values(const Transaction& transaction, Table meta) {
  Cursor cursor(transaction, meta);
  std::size_t count = 0;
  std::string_view previous;
  for (bool more = cursor.first(); more && cursor.key() > previous; more = cursor.next()) {
    previous = cursor.key();
    const Result<std::optional<std::string>> value = get_value(transaction, meta, cursor.key());
    if (!value) return value.error();
    if (*value) ++count;
  }
  if (count == transaction.stat(meta).ms_entries) return {};
  return Error{"a value of its table \"meta\" is missing"};
}

void put_doubt(WriteTransaction& transaction, Table meta, std::string_view why) {
  put_value(transaction, meta, kDoubtKey, why);
  put_value(transaction, meta, kUnflushedKey, "an unknown boot");
}

std::string encode_schema(raft::LogFormat version) {
  ByteWriter out;
  out.u32(version);
  return out.take();
}

Status check_schema(std::string_view value) {
  ByteReader in(value);
  const std::uint32_t version = in.u32();
  if (!in.ok() || version == 0) {
    return Error{"its schema version is malformed"};
  }
  if (version < kOldestSchema) {
    return Error{formatted(
        "it has schema version {}, which was only used by a pre-release of ticketd and is no "
        "longer supported: remove the data with `ticketd drop`, and start or join again",
        version)};
  }
  if (version > raft::kNewestLogFormat) {
    return Error{
        formatted("it has schema version {}, but this ticketd only reads versions up to {}: start "
                  "the newer ticketd that wrote it",
                  version, raft::kNewestLogFormat)};
  }
  return {};
}

void raise_schema(WriteTransaction& transaction, Table meta, raft::LogFormat version) {
  const Result<std::optional<std::string>> stored = get_value(transaction, meta, kSchemaKey);
  ENSURE(stored && *stored);
  if (ByteReader(**stored).u32() < version) {
    put_value(transaction, meta, kSchemaKey, encode_schema(version));
  }
}

std::string encode_identity(const Identity& identity) {
  ByteWriter out;
  out.u64(identity.node.value);
  out.u64(identity.incarnation.value);
  out.u64(identity.cluster_id);
  out.u64(identity.join_token);
  out.u8(static_cast<std::uint8_t>((identity.replace ? kReplace : 0) |
                                   (identity.learner ? kLearner : 0)));
  out.string(with_commas(identity.contacts));
  return out.take();
}

Result<Identity> decode_identity(std::string_view value) {
  ByteReader in(value);
  Identity identity;
  identity.node = raft::NodeId(in.u64());
  identity.incarnation = raft::Incarnation(in.u64());
  identity.cluster_id = in.u64();
  identity.join_token = in.u64();
  const std::uint8_t flags = in.u8();
  identity.replace = (flags & kReplace) != 0;
  identity.learner = (flags & kLearner) != 0;
  std::istringstream contacts{std::string(in.string(kContactsBytesMax))};
  for (std::string each; std::getline(contacts, each, ',');) identity.contacts.push_back(each);
  if (!in.at_end() || flags > (kReplace | kLearner)) {
    return Error{"its value \"identity\" is malformed"};
  }
  return identity;
}

std::string encode_record(const MetaRecord& record) {
  ByteWriter out;
  out.u64(record.generation);
  encode_hard_state(out, record.hard_state);
  write_position(out, record.position);
  out.u64(record.compacted.index.value);
  out.u64(record.compacted.term.value);
  out.u64(record.compacted_chain);
  out.u64(record.last_index.value);
  out.u64(record.last_chain);
  out.u64(record.log_bytes);
  out.u64(record.journal_id);
  out.u64(record.journal.epoch);
  out.u64(record.journal.sequence);
  out.u64(record.journal.checkpoint);
  if (record.segments != 0) out.u64(record.segments);
  return out.take();
}

Result<MetaRecord> decode_meta_record(std::string_view value) {
  ByteReader in(value);
  MetaRecord record;
  record.generation = in.u64();
  record.hard_state = decode_hard_state(in);
  read_position(in, record.position);
  record.compacted.index = raft::Index(in.u64());
  record.compacted.term = raft::Term(in.u64());
  record.compacted_chain = in.u64();
  record.last_index = raft::Index(in.u64());
  record.last_chain = in.u64();
  record.log_bytes = in.u64();
  record.journal_id = in.u64();
  record.journal.epoch = in.u64();
  record.journal.sequence = in.u64();
  record.journal.checkpoint = in.u64();
  if (in.remaining() > 0) record.segments = in.u64();
  if (!in.at_end()) {
    return Error{"its value \"record\" is malformed"};
  }
  if (record.last_index < record.compacted.index || record.last_index < record.position.index ||
      record.position.index < record.compacted.index) {
    return Error{"its value \"record\" is inconsistent"};
  }
  return record;
}

void put_record(WriteTransaction& transaction, Table meta, const MetaRecord& record) {
  put_value(transaction, meta, kRecordKey, encode_record(record));
  ByteWriter mark;
  mark.u64(record.position.index.value);
  mark.u64(record.position.changed.index.value);
  mark.u64(record.position.changed.term.value);
  put_value(transaction, meta, kMarkKey, mark.view());
}

void write_position(ByteWriter& out, const services::Position& position) {
  out.u64(position.index.value);
  out.u64(position.term.value);
  out.u64(position.digest);
  out.u64(position.counters[0]);
  out.u64(position.time_us);
  for (std::size_t i = 1; i < position.counters.size(); ++i) {
    out.u64(position.counters[i]);
  }
}

void read_position(ByteReader& in, services::Position& position) {
  position.index = raft::Index(in.u64());
  position.term = raft::Term(in.u64());
  position.digest = in.u64();
  position.counters[0] = in.u64();
  position.time_us = in.u64();
  for (std::size_t i = 1; i < position.counters.size(); ++i) {
    position.counters[i] = in.u64();
  }
}

std::string encode_configuration(const raft::ConfigurationAt& configuration) {
  ByteWriter out;
  out.u64(configuration.index.value);
  // An empty (unknown) configuration is encoded as zero bytes. That is unambiguous, because all
  // other configurations have a voter.
  if (!configuration.configuration.empty()) {
    out.bytes(configuration.configuration.encode());
  }
  return out.take();
}

Result<raft::ConfigurationAt> decode_configuration(std::string_view value) {
  ByteReader in(value);
  raft::ConfigurationAt configuration;
  configuration.index = raft::Index(in.u64());
  if (!in.ok()) {
    return Error{"a configuration is malformed"};
  }
  if (in.remaining() > 0) {
    Result<raft::Configuration> members = raft::Configuration::decode(in.bytes(in.remaining()));
    if (!members) {
      return members.error();
    }
    configuration.configuration = *std::move(members);
  }
  return configuration;
}

MetaRecord read_record(const Transaction& transaction, const Tables& tables) {
  MetaRecord record =
      require_intact(decode_meta_record(required_value(transaction, tables.meta, kRecordKey)));
  const std::string stored =
      require_intact(get_value(transaction, tables.meta, kMarkKey)).value_or("");
  if (ByteReader mark(stored); mark.u64() == record.position.index.value) {
    record.position.changed = {raft::Index(mark.u64()), raft::Term(mark.u64())};
  }
  return record;
}

raft::ConfigurationAt read_configuration(const Transaction& transaction, const Tables& tables,
                                         std::string_view key) {
  return require_intact(decode_configuration(required_value(transaction, tables.meta, key)));
}

}  // namespace ticketd::store
