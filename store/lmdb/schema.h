// The tables in LMDB, and their format. docs/internals/formats.md describes them in detail.
//
//   meta       single values by name: schema, identity, record, configuration, configuration.log,
//              and sometimes mark, readmission, unflushed, noted, doubt, exclusion and outgrown
//   log.0/1    the log entries: (index, part) -> header and payload
//   state.0/1  the records of all services, and the rows of deferred changes and of segments
//
// The log and the state belong to a generation. Installing a snapshot fills the next generation's
// tables, and one transaction then makes that generation current. Generations alternate between two
// pairs of tables, because LMDB's table handles must not be closed while other threads read.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"
#include "raft/configuration.h"
#include "raft/entry.h"
#include "services/position.h"
#include "store/disk.h"
#include "store/lmdb/database.h"
#include "store/meta_record.h"

namespace ticketd::store {

/// The schema version is the newest log format in the directory. A release that cannot read that
/// format refuses the directory before it reads anything else.
inline constexpr raft::LogFormat kOldestSchema = raft::kOldestLogFormat;

struct Tables {
  Table meta = 0;
  Table logs[2] = {};
  Table states[2] = {};

  Table log(std::uint64_t generation) const { return logs[generation % 2]; }
  Table state(std::uint64_t generation) const { return states[generation % 2]; }
};

/// Opens the tables, and creates missing ones.
Tables open_tables(WriteTransaction& transaction);

// --- Single values, each followed by a hash that includes its name -------------------------------

inline constexpr std::string_view kSchemaKey = "schema";
inline constexpr std::string_view kIdentityKey = "identity";
/// Stores the identity under which the node is rejoining (Opened::readmission).
inline constexpr std::string_view kReadmissionKey = "readmission";
/// Present while the node may acknowledge saves before they are flushed. The value is the machine's
/// boot id. Absent if all acknowledged saves are flushed.
inline constexpr std::string_view kUnflushedKey = "unflushed";
/// Stores the journal epoch in which File::note_intact() was called. The value is missing or
/// outdated if the kernel does not support that call, or if the directory was last used by an older
/// release.
inline constexpr std::string_view kNotedKey = "noted";
/// Store Opened::doubt and Opened::exclusion, unless they are empty.
inline constexpr std::string_view kDoubtKey = "doubt";
inline constexpr std::string_view kExclusionKey = "exclusion";
/// The value of --db-size, in bytes, when accepted writes last made the state larger than that.
inline constexpr std::string_view kOutgrownKey = "outgrown";
inline constexpr std::string_view kRecordKey = "record";
/// Stores Position::changed, and the applied index for which it holds. Release 1.3.0 updates only
/// the record, so the value is outdated if that index differs from the record's.
inline constexpr std::string_view kMarkKey = "mark";
/// Keys of the configuration at the applied index and at the compacted index.
inline constexpr std::string_view kConfigurationKey = "configuration";
inline constexpr std::string_view kLogConfigurationKey = "configuration.log";

void put_value(WriteTransaction& transaction, Table meta, std::string_view key,
               std::string_view value);
/// Returns the value, or nullopt if it does not exist. Fails if it is damaged.
Result<std::optional<std::string>> get_value(const Transaction& transaction, Table meta,
                                             std::string_view key);
/// Checks all values. get_value() alone would mistake a value with a damaged name for an unset one.
Status check_values(const Transaction& transaction, Table meta);

/// Sets Opened::doubt. Older releases see a node that has lost power, so they too make it rejoin.
void put_doubt(WriteTransaction& transaction, Table meta, std::string_view why);

std::string encode_schema(raft::LogFormat version = kOldestSchema);
/// Fails if this program cannot read that schema version. The error says what to do.
Status check_schema(std::string_view value);
/// Raises the schema version to `version`, but never lowers it. Call this in or before the
/// transaction that stores the first configuration with that log format.
void raise_schema(WriteTransaction& transaction, Table meta, raft::LogFormat version);

std::string encode_identity(const Identity& identity);
Result<Identity> decode_identity(std::string_view value);
std::string encode_record(const MetaRecord& record);
Result<MetaRecord> decode_meta_record(std::string_view value);
/// Stores the record and its mark.
void put_record(WriteTransaction& transaction, Table meta, const MetaRecord& record);
/// Encodes the position for the MetaRecord and for the header of a snapshot. Layout, u64 each:
/// index, term, digest, counters[0], time_us, counters[1] to counters[3].
void write_position(ByteWriter& out, const services::Position& position);
void read_position(ByteReader& in, services::Position& position);
std::string encode_configuration(const raft::ConfigurationAt& configuration);
Result<raft::ConfigurationAt> decode_configuration(std::string_view value);

/// In the functions below, damage is fatal_damage().
MetaRecord read_record(const Transaction& transaction, const Tables& tables);
raft::ConfigurationAt read_configuration(const Transaction& transaction, const Tables& tables,
                                         std::string_view key);

}  // namespace ticketd::store
