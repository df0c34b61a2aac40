#include "store/lmdb/log_table.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/text/format.h"

namespace ticketd::store {
namespace {

constexpr std::size_t kKeyBytes = 10;
/// Size of the header in an entry's first part: term, type, chain hash and payload length.
constexpr std::size_t kHeaderBytes = 8 + 1 + 8 + 4;
/// Two records of this size, with their keys, fill a page of 4096 bytes. Larger records would need
/// separate pages.
constexpr std::size_t kPartBytes = 2016;
constexpr std::size_t kPartsMax = 1 << 16;

/// Big-endian, so that LMDB sorts the entries by index.
std::string log_key(raft::Index index, std::size_t part) {
  std::string key(kKeyBytes, '\0');
  for (std::size_t i = 0; i < 8; ++i) {
    key[i] = static_cast<char>(index.value >> (56 - 8 * i));
  }
  key[8] = static_cast<char>(part >> 8);
  key[9] = static_cast<char>(part & 0xff);
  return key;
}

std::optional<raft::Index> key_index(std::string_view key) {
  if (key.size() != kKeyBytes) {
    return std::nullopt;
  }
  std::uint64_t index = 0;
  for (std::size_t i = 0; i < 8; ++i) {
    index = index << 8 | static_cast<unsigned char>(key[i]);
  }
  return raft::Index(index);
}

Error damaged(std::optional<raft::Index> index, const char* what) {
  return Error{formatted("the log entry {} {}",
                         index ? std::to_string(index->value) : std::string("?"), what)};
}

StoredEntry require_next(LogReader& reader, raft::Index index) {
  Result<std::optional<StoredEntry>> found = reader.next();
  if (!found) {
    throw LogDamage(index, found.error().message);
  }
  if (!*found || (*found)->entry.index != index) {
    throw LogDamage(index, "it is missing");
  }
  return **std::move(found);
}

/// Reads consecutive entries, and checks each against the chained hash of the one before.
class CheckedReader {
 public:
  /// Requires that `from` is in the log, or directly after it.
  CheckedReader(const Transaction& transaction, const Tables& tables, const MetaRecord& record,
                raft::Index from)
      : reader_(transaction, tables.log(record.generation)),
        record_(record),
        next_(from),
        chain_(record.compacted_chain) {
    const bool is_first = from == record.compacted.index + 1;
    reader_.seek(is_first ? from : from - 1);
    if (!is_first) chain_ = require_next(reader_, from - 1).chain;
  }

  StoredEntry next() {
    StoredEntry stored = require_next(reader_, next_);
    chain_ = chain_hash(chain_, stored.entry);
    if (chain_ != stored.chain || (next_ == record_.last_index && chain_ != record_.last_chain)) {
      throw LogDamage(next_, "its chained hash does not match");
    }
    ++next_;
    return stored;
  }

  /// Call this before using the entries. An outdated page may hold entries that a later leader has
  /// replaced. They match each other, so only an entry on another page reveals them.
  void confirm() {
    for (std::size_t bytes = 0; bytes <= 2 * kPartBytes && next_ <= record_.last_index;) {
      bytes += next().entry.charge();
    }
  }

 private:
  LogReader reader_;
  const MetaRecord& record_;
  raft::Index next_;
  std::uint64_t chain_;
};

StoredEntry entry_at(const Transaction& transaction, const Tables& tables, const MetaRecord& record,
                     raft::Index index) {
  CheckedReader reader(transaction, tables, record, index);
  StoredEntry stored = reader.next();
  reader.confirm();
  return stored;
}

std::uint64_t chain_at(const Transaction& transaction, const Tables& tables,
                       const MetaRecord& record, raft::Index index) {
  if (index == record.compacted.index) {
    return record.compacted_chain;
  }
  return entry_at(transaction, tables, record, index).chain;
}

/// Like chain_at(), but checks nothing.
std::uint64_t claimed_chain(const Transaction& transaction, const Tables& tables,
                            const MetaRecord& record, raft::Index index) {
  if (index == record.compacted.index) return record.compacted_chain;
  ByteReader in(transaction.get(tables.log(record.generation), log_key(index, 0)).value_or(""));
  in.u64();
  in.u8();
  return in.u64();
}

/// Returns the chained hash at the applied index, unchecked. The entry there states it, and its
/// contents yield it too. One of the two may be damaged, so the next entry decides.
std::uint64_t applied_chain(const Transaction& transaction, const Tables& tables,
                            const MetaRecord& record) {
  const raft::Index applied = record.position.index;
  if (applied == record.last_index) return record.last_chain;
  const std::uint64_t claimed = claimed_chain(transaction, tables, record, applied);
  LogReader reader(transaction, tables.log(record.generation));
  reader.seek(applied + 1);
  const StoredEntry next = require_next(reader, applied + 1);
  if (applied == record.compacted.index || chain_hash(claimed, next.entry) == next.chain) {
    return claimed;
  }
  reader.seek(applied);
  return chain_hash(claimed_chain(transaction, tables, record, applied - 1),
                    require_next(reader, applied).entry);
}

raft::Entries all_entries(const Transaction& transaction, const Tables& tables,
                          const MetaRecord& record) {
  return read_entries(transaction, tables, record, record.compacted.index + 1, record.last_index,
                      std::numeric_limits<std::size_t>::max());
}

}  // namespace

LogDamage::LogDamage(raft::Index index, const std::string& why)
    : DatabaseError(formatted("the database is damaged at log entry {}: {}", index.value, why)) {}

std::uint64_t chain_hash(std::uint64_t previous, const raft::Entry& entry) {
  thread_local std::string room;  // every entry of a checkpoint passes through here
  ByteWriter header(std::move(room));
  header.u64(entry.index.value);
  header.u64(entry.term.value);
  header.u8(static_cast<std::uint8_t>(entry.type));
  header.u64(entry.payload.size());
  room = header.take();
  return hash64(entry.payload.view(), hash64(room, previous));
}

void LogReader::seek(raft::Index from) { more_ = cursor_.seek(log_key(from, 0)); }

Result<std::optional<StoredEntry>> LogReader::next() {
  if (!more_) {
    return std::optional<StoredEntry>();
  }
  const std::optional<raft::Index> index = key_index(cursor_.key());
  if (!index || cursor_.key() != log_key(*index, 0)) {
    return damaged(index, "has lost its first part");
  }
  StoredEntry stored;
  stored.entry.index = *index;
  ByteReader in(cursor_.value());
  stored.entry.term = raft::Term(in.u64());
  const std::uint8_t type = in.u8();
  stored.entry.type = static_cast<raft::EntryType>(type);
  stored.chain = in.u64();
  const std::size_t length = in.u32();
  if (!in.ok() || type > static_cast<std::uint8_t>(raft::EntryType::kConfiguration)) {
    return damaged(index, "is malformed");
  }
  std::string payload(in.bytes(in.remaining()));
  more_ = cursor_.next();
  for (std::size_t part = 1; payload.size() < length; ++part) {
    if (!more_ || cursor_.key() != log_key(*index, part)) {
      return damaged(index, "lacks a part");
    }
    payload.append(cursor_.value());
    more_ = cursor_.next();
  }
  if (payload.size() != length) {
    return damaged(index, "has a wrong length");
  }
  stored.entry.payload = raft::Payload(std::move(payload));
  return std::optional<StoredEntry>(std::move(stored));
}

raft::Term term_at(const Transaction& transaction, const Tables& tables, const MetaRecord& record,
                   raft::Index index) {
  if (index == record.compacted.index) {
    return record.compacted.term;
  }
  return entry_at(transaction, tables, record, index).entry.term;
}

raft::Entries read_entries(const Transaction& transaction, const Tables& tables,
                           const MetaRecord& record, raft::Index from, raft::Index to,
                           std::size_t max_bytes) {
  raft::Entries entries;
  to = std::min(to, record.last_index);
  if (from <= record.compacted.index || from > to) {
    return entries;
  }
  CheckedReader reader(transaction, tables, record, from);
  std::size_t bytes = 0;
  for (raft::Index index = from; index <= to; ++index) {
    raft::Entry entry = reader.next().entry;
    bytes += entry.charge();
    if (!entries.empty() && bytes > max_bytes) {
      break;
    }
    entries.push_back(std::move(entry));
  }
  reader.confirm();
  return entries;
}

void append_entry(WriteTransaction& transaction, const Tables& tables, MetaRecord& record,
                  const raft::Entry& entry) {
  ENSURE_EQ(entry.index, record.last_index + 1);
  const Table log = tables.log(record.generation);
  record.last_index = entry.index;
  record.last_chain = chain_hash(record.last_chain, entry);
  record.log_bytes += entry.charge();

  if (entry.type == raft::EntryType::kConfiguration) {
    const auto configuration = raft::Configuration::decode(entry.payload.view());
    ENSURE(configuration.ok());
    raise_schema(transaction, tables.meta, configuration->log_format());
  }

  std::string_view rest = entry.payload.view();
  thread_local std::string room;
  ByteWriter first(std::move(room));
  first.u64(entry.term.value);
  first.u8(static_cast<std::uint8_t>(entry.type));
  first.u64(record.last_chain);
  first.u32(static_cast<std::uint32_t>(rest.size()));
  first.bytes(rest.substr(0, kPartBytes - kHeaderBytes));
  room = first.take();
  transaction.append(log, log_key(entry.index, 0), room);
  rest.remove_prefix(std::min(rest.size(), kPartBytes - kHeaderBytes));
  for (std::size_t part = 1; !rest.empty(); ++part) {
    ENSURE_LT(part, kPartsMax);
    transaction.append(log, log_key(entry.index, part), rest.substr(0, kPartBytes));
    rest.remove_prefix(std::min(rest.size(), kPartBytes));
  }
}

void truncate_log(WriteTransaction& transaction, const Tables& tables, MetaRecord& record,
                  raft::Index first) {
  ENSURE_GT(first, record.compacted.index);
  ENSURE_GT(first, record.position.index);
  record.last_chain = chain_at(transaction, tables, record, first - 1);
  record.last_index = first - 1;
  Cursor cursor(transaction, tables.log(record.generation));
  bool more = cursor.seek(log_key(first, 0));
  while (more) {
    // Subtract the entry's size (Entry::charge()) one part at a time. Each part counts its payload
    // bytes, and part 0 also counts the fixed overhead.
    const bool part_0 = cursor.key().substr(8) == std::string_view("\0\0", 2);
    record.log_bytes -= part_0 ? cursor.value().size() - kHeaderBytes + raft::Entry::kFlatCharge
                               : cursor.value().size();
    cursor.remove();
    more = cursor.next();
  }
}

void compact_log(WriteTransaction& transaction, const Tables& tables, MetaRecord& record,
                 raft::Index limit, std::uint64_t bytes) {
  ENSURE_LE(limit, record.position.index);
  std::optional<raft::ConfigurationAt> configuration;
  {
    // The term and the configuration of these entries outlive them, so they must be checked.
    CheckedReader reader(transaction, tables, record, record.compacted.index + 1);
    for (std::uint64_t removed = 0; removed < bytes && record.compacted.index < limit;) {
      const auto [entry, chain] = reader.next();
      if (entry.type == raft::EntryType::kConfiguration) {
        configuration = {entry.index, raft::Configuration::decode(entry.payload.view()).value()};
      }
      record.compacted = {entry.index, entry.term};
      record.compacted_chain = chain;
      record.log_bytes -= entry.charge();
      removed += entry.charge();
    }
    reader.confirm();
  }
  Cursor cursor(transaction, tables.log(record.generation));
  const std::string first_kept = log_key(record.compacted.index + 1, 0);
  for (bool more = cursor.first(); more && cursor.key() < first_kept; more = cursor.next()) {
    cursor.remove();
  }
  if (configuration) {
    put_value(transaction, tables.meta, kLogConfigurationKey, encode_configuration(*configuration));
  }
}

MetaRecord without_applied_log(const Transaction& transaction, const Tables& tables,
                               MetaRecord record) {
  record.compacted_chain = applied_chain(transaction, tables, record);
  record.compacted = {record.position.index, record.position.term};
  record.log_bytes = 0;
  for (const raft::Entry& kept : all_entries(transaction, tables, record)) {
    record.log_bytes += kept.charge();
  }
  return record;
}

void drop_applied_log(WriteTransaction& transaction, const Tables& tables, MetaRecord& record) {
  record = without_applied_log(transaction, tables, record);
  const raft::Entries unapplied = all_entries(transaction, tables, record);
  // Removing single entries would make LMDB work on damaged pages.
  for (const Table log : tables.logs) transaction.clear(log);
  record.last_index = record.compacted.index;
  record.last_chain = record.compacted_chain;
  record.log_bytes = 0;
  for (const raft::Entry& entry : unapplied) append_entry(transaction, tables, record, entry);
  put_value(transaction, tables.meta, kLogConfigurationKey,
            encode_configuration(read_configuration(transaction, tables, kConfigurationKey)));
}

}  // namespace ticketd::store
