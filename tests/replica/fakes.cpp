#include "tests/replica/fakes.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "services/limits.h"
#include "store/lmdb/schema.h"

namespace ticketd::replica::testing {

// --- World ---------------------------------------------------------------------------------------

void World::after(raft::Micros delay, std::function<void()> event) {
  events_.emplace(std::pair(now_ + delay, ++sequence_), std::move(event));
}

void World::step() {
  auto event = events_.extract(events_.begin());
  // Detect a node that keeps scheduling work for the current instant, which would freeze time.
  at_this_instant_ = event.key().first == now_ ? at_this_instant_ + 1 : 0;
  ENSURE_LT(at_this_instant_, 1'000'000);
  now_ = event.key().first;
  event.mapped()();
}

bool World::run_until(const std::function<bool()>& condition, raft::Micros timeout) {
  const raft::Time end = now_ + timeout;
  while (!condition()) {
    if (events_.empty() || events_.begin()->first.first > end) return false;
    step();
  }
  return true;
}

void World::run_for(raft::Micros time) {
  const raft::Time end = now_ + time;
  while (!events_.empty() && events_.begin()->first.first <= end) step();
  now_ = end;
}

// --- Freezer -------------------------------------------------------------------------------------

void Freezer::run(std::function<void()> event) {
  is_frozen_ ? waiting_.push_back(std::move(event)) : event();
}

void Freezer::thaw() {
  is_frozen_ = false;
  for (const auto& event : std::exchange(waiting_, {})) event();
}

// --- FakeLoop ------------------------------------------------------------------------------------

void FakeLoop::defer(std::function<void()> turn) {
  world_.after(0, [this, alive = alive_, turn = std::move(turn)] {
    if (*alive) freezer.run(turn);
  });
}

void FakeLoop::defer_turn() {
  defer([this] { turn_handler_(); });
}

void FakeLoop::set_alarm(raft::Time when) {
  const std::uint64_t alarm = ++alarm_;
  when = when + alarm_delay;
  const raft::Micros delay = when > world_.now() ? when - world_.now() : 0;
  world_.after(delay, [this, alive = alive_, alarm] {
    if (*alive && alarm == alarm_) freezer.run([this] { handler_(); });
  });
}

// --- FakeDisk ------------------------------------------------------------------------------------

FakeDisk::FakeDisk(World& world, std::shared_ptr<DurableState> durable)
    : world_(world), durable_(std::move(durable)), applied_(durable_->applied) {
  memory_.records = durable_->records;
}

std::optional<std::string> FakeDisk::Memory::find(std::string_view key) {
  if (!is_cached(key)) ++blocking_reads;
  return MapRecords::find(key);
}

std::vector<services::Record> FakeDisk::Memory::list(const services::Range& range) {
  if (cached && !cached_prefixes.contains(range.prefix)) ++blocking_reads;
  std::vector<services::Record> listed = MapRecords::list(range);
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < listed.size() && bytes < range.bytes_max; ++count) {
    bytes += listed[count].value.size();
  }
  listed.resize(count);
  return listed;
}

void FakeDisk::Memory::put(std::string_view key, std::string_view value) {
  MapRecords::put(key, value);
  if (cached) cached->emplace(key);
}

void FakeDisk::prefetch(std::vector<std::string> keys, Done done) {
  prefetched += keys.size();
  largest_prefetch = std::max(largest_prefetch, keys.size());
  if (reads_hang_) return;
  later(prefetch_time, [this, keys = std::move(keys), done = std::move(done)] {
    if (memory_.cached) memory_.cached->insert(keys.begin(), keys.end());
    done();
  });
}

void FakeDisk::prefetch(services::Range range, Done done) {
  ++prefetched;
  if (reads_hang_) return;
  later(prefetch_time, [this, prefix = std::move(range.prefix), done = std::move(done)] {
    memory_.cached_prefixes.insert(prefix);
    done();
  });
}

store::Opened FakeDisk::opened() const {
  store::Opened opened;
  opened.identity = durable_->identity;
  opened.applied = durable_->applied;
  raft::Restored& restored = opened.restored;
  restored.hard_state = durable_->hard_state;
  restored.compacted = durable_->compacted;
  restored.last_index = durable_->compacted.index + durable_->log.size();
  restored.applied_index = durable_->applied.position.index;
  restored.entries = durable_->log;
  if (durable_->compacted.index.value > 0) {
    restored.configurations.push_back(durable_->compacted_configuration);
  }
  raft::Term term = durable_->compacted.term;
  for (const raft::Entry& entry : durable_->log) {
    if (entry.term != term || restored.term_starts.empty()) {
      restored.term_starts.push_back({entry.index, entry.term});
    }
    term = entry.term;
    if (entry.type != raft::EntryType::kConfiguration) continue;
    restored.configurations.push_back(
        {entry.index, raft::Configuration::decode(entry.payload.view()).value()});
  }
  return opened;
}

void FakeDisk::later(raft::Micros delay, std::function<void()> job) {
  if (hung_) return;
  world_.after(delay, [alive = alive_, job = std::move(job)] {
    if (*alive) job();
  });
}

void FakeDisk::save(raft::Save save, Done done) {
  later(flush, [this, save = std::move(save), done = std::move(done)] {
    if (save.hard_state) durable_->hard_state = *save.hard_state;
    if (!save.entries.empty()) {
      const std::uint64_t kept = save.entries.front().index - (durable_->compacted.index + 1);
      REQUIRE(kept <= durable_->log.size());
      durable_->log.resize(kept);
      durable_->log.insert(durable_->log.end(), save.entries.begin(), save.entries.end());
    }
    done();
  });
}

void FakeDisk::checkpoint(std::size_t keep) {
  durable_->applied = applied_;
  durable_->records = memory_.records;
  const std::uint64_t applied = applied_.position.index.value;
  const std::uint64_t from = durable_->compacted.index.value;
  if (applied <= from + keep) return;
  const std::size_t dropped = applied - from - keep;
  for (std::size_t i = 0; i < dropped; ++i) {
    const raft::Entry& entry = durable_->log[i];
    if (entry.type != raft::EntryType::kConfiguration) continue;
    durable_->compacted_configuration = {entry.index,
                                         raft::Configuration::decode(entry.payload.view()).value()};
  }
  durable_->compacted = {durable_->log[dropped - 1].index, durable_->log[dropped - 1].term};
  durable_->log.erase(durable_->log.begin(),
                      durable_->log.begin() + static_cast<std::ptrdiff_t>(dropped));
  later(0, [this, index = durable_->compacted.index] { compacted_(index); });
}

void FakeDisk::fetch(const raft::FetchEntries& request, std::function<void(raft::Entries)> done) {
  if (reads_hang_) return;
  later(200, [this, request, done = std::move(done)] {
    raft::Entries entries;
    for (const raft::Entry& entry : durable_->log) {
      if (entry.index < request.from || entry.index > request.to) continue;
      entries.push_back(entry);
    }
    if (!entries.empty() && entries.front().index != request.from) entries.clear();
    done(std::move(entries));
  });
}

std::string FakeDisk::snapshot_file() const {
  ByteWriter out;
  store::write_position(out, durable_->applied.position);
  out.u64(durable_->applied.configuration.index.value);
  out.string(durable_->applied.configuration.configuration.encode());
  for (const auto& [key, value] : durable_->records) {
    out.string(key);
    out.string(value);
  }
  return out.take();
}

void FakeDisk::fetch(const raft::FetchChunk& request,
                     std::function<void(std::optional<raft::SnapshotChunk>)> done) {
  if (reads_hang_) return;
  later(200, [this, request, done = std::move(done)] {
    const std::string file = snapshot_file();
    raft::SnapshotChunk chunk;
    chunk.snapshot_id = {durable_->applied.position.index, durable_->applied.position.term};
    chunk.file_id = durable_->identity.node.value * 1000 + chunk.snapshot_id.index.value;
    if (request.snapshot_id &&
        (*request.snapshot_id != chunk.snapshot_id || request.file_id != chunk.file_id)) {
      return done(std::nullopt);
    }
    chunk.total_bytes = file.size();
    chunk.offset = request.offset;
    chunk.data = raft::Payload(file.substr(request.offset, request.max_bytes));
    done(std::move(chunk));
  });
}

void FakeDisk::make_snapshot(std::function<void(Result<bool>)> done) {
  const raft::SnapshotId snapshot_id{applied_.position.index, applied_.position.term};
  const bool any = snapshot_id > snapshot_;
  later(200, [this, snapshot_id, any, done = std::move(done)] {
    snapshot_ = std::max(snapshot_, snapshot_id);
    done(any);
  });
}

void FakeDisk::stage(raft::SnapshotChunk chunk, std::function<void(std::uint64_t)> done) {
  later(200, [this, chunk = std::move(chunk), done = std::move(done)] {
    if (chunk.offset == 0) incoming_.clear();
    if (chunk.offset == incoming_.size()) incoming_ += chunk.data.view();
    done(incoming_.size());
  });
}

void FakeDisk::install(raft::SnapshotId snapshot_id,
                       std::function<void(Result<store::AppliedState>)> done) {
  later(500, [this, snapshot_id, done = std::move(done)] {
    ByteReader in(incoming_);
    store::AppliedState state;
    store::read_position(in, state.position);
    state.configuration.index = raft::Index(in.u64());
    state.configuration.configuration = raft::Configuration::decode(in.string(1 << 20)).value();
    memory_.records.clear();
    while (in.ok() && !in.at_end()) {
      const std::string key(in.string(services::kMaxKeyBytes));
      memory_.records[key] = in.string(services::kMaxValueBytes);
    }
    REQUIRE(in.ok());
    durable_->compacted = snapshot_id;
    durable_->compacted_configuration = state.configuration;
    durable_->log.clear();
    durable_->applied = applied_ = state;
    durable_->records = memory_.records;
    done(state);
  });
}

// --- FakeTransport -------------------------------------------------------------------------------

FakeTransport::~FakeTransport() {
  const auto found = network_.listening.find(address_);
  if (found != network_.listening.end() && found->second == this) network_.listening.erase(found);
}

void FakeTransport::start(net::TransportEvents& events) {
  events_ = &events;
  network_.listening[address_] = this;
}

void FakeTransport::set_peers(std::vector<net::Peer> peers) {
  peers_ = std::move(peers);
  const auto before = std::exchange(links_, {});
  for (const net::Peer& peer : peers_) {
    const auto known = before.find(peer.id);
    if (known != before.end() && known->second->address == peer.address) {
      links_.insert(*known);
    } else {
      links_.emplace(peer.id, std::make_shared<Link>(Link{peer.address}));
      reach(peer.id, [](FakeTransport&) {});
    }
  }
}

bool FakeTransport::is_connected(raft::MemberId peer) const {
  const auto found = links_.find(peer);
  return found != links_.end() && found->second->is_connected;
}

bool FakeTransport::has_failed_to_dial(raft::MemberId peer, raft::Micros within) const {
  const auto found = links_.find(peer);
  if (found == links_.end() || !found->second->failed_dial_at) return false;
  return network_.world().now() - *found->second->failed_dial_at <= within;
}

void FakeTransport::Link::fail(raft::Time sent, bool was_dial) {
  if (accepted_at > sent) return;
  is_connected = false;
  if (was_dial && failed_dial_at < sent) failed_dial_at = sent;
}

bool FakeTransport::reach(raft::MemberId to, std::function<void(FakeTransport&)> deliver) {
  const auto found = links_.find(to);
  if (found == links_.end()) return false;
  net::Hello hello = self_;
  hello.to = to;
  const raft::Micros delay =
      network_.delay + network_.distance(self_.from.node.value, to.node.value);
  network_.world().after(delay, [&network = network_, from = address_, link = found->second, hello,
                                 sent = network_.world().now(), is_dial = !is_connected(to),
                                 deliver = std::move(deliver)] {
    const auto fail = [link, sent, is_dial] { link->fail(sent, is_dial); };
    const auto time_out = [&] { network.world().after(kDialTimeout, fail); };
    const auto sender = network.listening.find(from);
    const auto receiver = network.listening.find(link->address);
    if (sender == network.listening.end()) return;
    if (!network.connected(hello.from.node, hello.to.node)) return time_out();
    if (receiver == network.listening.end()) return fail();
    FakeTransport& peer = *receiver->second;
    if (peer.freezer.is_frozen()) {
      const bool is_member = hello.cluster_id == peer.self_.cluster_id;
      if (is_member) peer.freezer.run([deliver, &peer] { deliver(peer); });
      if (is_dial || !is_member) time_out();
      return;
    }
    if (const auto refused = peer.events_->check_hello(hello)) {
      fail();
      if (sender->second->freezer.is_frozen()) return;  // its handshake times out
      return sender->second->events_->on_refused(hello.to, *refused);
    }
    link->is_connected = true;
    link->accepted_at = sent;
    deliver(peer);
  });
  return true;
}

void FakeTransport::send(const raft::Envelope& envelope) {
  reach(envelope.to, [envelope](FakeTransport& peer) { peer.events_->on_message(envelope); });
}

void FakeTransport::send(raft::MemberId to, const net::MemberStatus& status) {
  if (network_.hides_reports) return;
  reach(to, [status, from = self_.from](FakeTransport& peer) {
    peer.events_->on_status(from, status);
  });
}

void FakeTransport::call(raft::MemberId to, net::Call call, raft::Micros timeout,
                         std::function<void(net::CallResult)> done) {
  auto once = std::make_shared<std::function<void(net::CallResult)>>(std::move(done));
  const auto finish = [once](net::CallResult result) {
    if (*once) std::exchange(*once, nullptr)(std::move(result));
  };
  World& world = network_.world();
  if (network_.status && std::holds_alternative<net::StatusCall>(call)) {
    return world.after(0, [finish, status = *network_.status] { finish(net::Reply(status)); });
  }
  const bool to_service = std::holds_alternative<net::ChangeCall>(call) ||
                          std::holds_alternative<net::ForwardCall>(call) ||
                          std::holds_alternative<net::QueryCall>(call);
  network_.service_calls += to_service ? 1 : 0;
  const bool is_lost = to_service && network_.lost_replies > 0;
  const bool is_silent = to_service && network_.silent;
  if (is_lost) --network_.lost_replies;
  raft::Micros delay =
      network_.reply_delay + network_.distance(to.node.value, self_.from.node.value);
  const auto* service_call = std::get_if<net::ServiceCall>(&call);
  if (service_call != nullptr && service_call->service == LinkTrial::kService) {
    ++network_.paddings;
    delay += network_.padding_delay(self_.from.node.value, to.node.value);
  }
  const auto deliver = [finish, call = std::move(call), is_lost, is_silent, delay,
                        &world](FakeTransport& peer) {
    peer.events_->on_request(call, [finish, is_lost, is_silent, delay, &world](net::Reply reply) {
      if (is_silent) return;
      net::CallResult result = std::move(reply);
      if (is_lost) result = net::CallFailure::kNoReply;
      world.after(delay, [finish, result = std::move(result)] { finish(result); });
    });
  };
  const bool is_unsent = to_service && network_.unsent_calls > 0;
  if (is_unsent) --network_.unsent_calls;
  if (is_unsent || !reach(to, deliver)) {
    world.after(0, [finish] { finish(net::CallFailure::kNotSent); });
    return;
  }
  world.after(timeout, [finish] { finish(net::CallFailure::kNoReply); });
}

}  // namespace ticketd::replica::testing
