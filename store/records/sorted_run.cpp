#include "store/records/sorted_run.h"

#include <algorithm>
#include <iterator>

#include "base/bytes.h"
#include "base/key_order.h"
#include "store/records/change_format.h"

namespace ticketd::store {
namespace {

constexpr std::size_t kChangesPerOffset = 16;

class RunWalk final : public RecordWalk {
 public:
  RunWalk(std::shared_ptr<const SortedRun> owner, std::string_view bytes)
      : owner_(std::move(owner)), at_(bytes) {}

  std::optional<Change> next() override {
    std::optional<Change> change;
    if (!at_) return change;
    // A merge reads more runs at a time than the processor can follow by itself.
    constexpr std::size_t kAheadBytes = 256;
    if (at_.rest().size() > kAheadBytes) __builtin_prefetch(at_.rest().data() + kAheadBytes);
    change.emplace().key = at_.key();
    if (!at_.is_removal()) change->value = at_.value();
    at_.advance();
    return change;
  }

 private:
  const std::shared_ptr<const SortedRun> owner_;
  ChangeCursor at_;
};

}  // namespace

[[gnu::flatten]] std::shared_ptr<const SortedRun> SortedRun::of(std::string bytes) {
  auto run = std::make_shared<SortedRun>(std::move(bytes));
  std::vector<std::uint64_t> hashes;
  std::string_view previous;
  for (ByteReader in(run->bytes_); !in.at_end();) {
    if (hashes.size() % kChangesPerOffset == 0) {
      run->index_.push_back(run->bytes_.size() - in.remaining());
    }
    const std::optional<Change> change = read_change(in);
    if (!change || !kKeyLess(previous, change->key)) return nullptr;
    previous = change->key;
    hashes.push_back(HashedKey(change->key).hash());
  }
  run->filter_ = KeyFilter(hashes.size());
  run->filter_.add_all(hashes);
  return run;
}

std::string_view SortedRun::from(std::string_view key) const {
  const auto after = std::ranges::partition_point(index_, [&](std::size_t offset) {
    ByteReader in(bytes().substr(offset));
    return in.bytes(in.varint()) <= key;
  });
  ByteReader in(bytes().substr(after == index_.begin() ? 0 : *std::prev(after)));
  while (true) {
    const std::size_t remaining = in.remaining();
    const std::optional<Change> change = read_change(in);
    if (!change || change->key >= key) return bytes().substr(bytes_.size() - remaining);
  }
}

std::optional<Change> SortedRun::find(const HashedKey& key) const {
  if (!filter_.may_contain(key.hash())) return std::nullopt;
  ByteReader in(from(key.text));
  const std::optional<Change> change = read_change(in);
  return change && change->key == key.text ? change : std::nullopt;
}

bool SortedRun::has_key_between(std::string_view first, std::string_view last) const {
  ByteReader in(from(first));
  const std::optional<Change> change = read_change(in);
  return change && change->key <= last;
}

std::unique_ptr<RecordWalk> SortedRun::walk(std::shared_ptr<const SortedRun> run,
                                            const services::Range& range) {
  const std::string_view bytes = run->from(std::max(range.prefix, range.after + '\0'));
  return std::make_unique<RunWalk>(std::move(run), bytes);
}

}  // namespace ticketd::store
