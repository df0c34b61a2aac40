#include "cli/load/locker.h"

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "base/text/format.h"
#include "cli/load/request.h"
#include "cli/protocol_clients/http.h"
#include "cli/protocol_clients/redis.h"
#include "cli/protocol_clients/zookeeper.h"

namespace ticketd::load {
namespace {

/// Time to live of a lock, and also the maximum wait for it. Equals the session timeout that the
/// ZooKeeper benchmark uses.
constexpr const char* kTtlMs = "30000";

/// Base of the lockers that use HTTP.
class HttpLocker : public Locker {
 protected:
  HttpLocker(const Work& work, const LockNames& names) : host_(names.host), token_(work.token) {}

  std::string request(std::string_view method, std::string_view target,
                      std::string_view body = {}) const {
    return to_string(client::HttpRequest{
        .method = method, .target = target, .host = host_, .token = token_, .body = body});
  }

 private:
  const std::string host_;
  const std::string token_;
};

/// Takes and releases a lock through ticketd's HTTP API. Waiting clients queue on the server.
class TicketdLocker final : public HttpLocker {
 public:
  TicketdLocker(const Work& work, const LockNames& names)
      : HttpLocker(work, names),
        target_("/lock/" + names.lock + "?owner=" + names.owner),
        take_(request("POST", target_ + "&ttl_ms=" + kTtlMs + "&wait_ms=" + kTtlMs)) {}

  void take(std::string& out) override {
    is_releasing_ = false;
    out += take_;
  }
  void release(std::string& out) override {
    is_releasing_ = true;
    out += request("DELETE", formatted("{}&number={}", target_, number()));
  }
  Step on_reply(const Reply& reply, std::string& /*out*/) override {
    if (reply.outcome != Outcome::kDone) return Step::kFailed;
    return is_releasing_ ? Step::kReleased : held_with(reply.body);
  }

 private:
  const std::string target_;
  const std::string take_;
  bool is_releasing_ = false;
};

/// Uses etcd's lock service through its JSON gateway, with one lease for all cycles. The fencing
/// number is the revision at which the client got the lock.
class EtcdLocker final : public HttpLocker {
 public:
  EtcdLocker(const Work& work, const LockNames& names)
      : HttpLocker(work, names), prefix_(work.target), name_(base64(names.lock)) {}

  void take(std::string& out) override {
    if (take_.empty()) {
      // The lease lasts for two days, so even the longest run does not have to renew it.
      asked_ = Asked::kLease;
      out += request("POST", prefix_ + "/lease/grant", R"({"TTL":172800})");
    } else {
      asked_ = Asked::kLock;
      out += take_;
    }
  }
  void release(std::string& out) override {
    asked_ = Asked::kUnlock;
    out += request("POST", prefix_ + "/lock/unlock", R"({"key":")" + key_ + R"("})");
  }
  Step on_reply(const Reply& reply, std::string& out) override {
    if (reply.outcome != Outcome::kDone) return Step::kFailed;
    if (asked_ == Asked::kUnlock) return Step::kReleased;
    if (asked_ == Asked::kLock) {
      key_ = field(reply.body, R"("key":")");
      return key_.empty() ? Step::kFailed : held_with(field(reply.body, R"("revision":")"));
    }
    const std::string lease(field(reply.body, R"("ID":")"));
    if (lease.empty()) return Step::kFailed;
    take_ = request("POST", prefix_ + "/lock/lock",
                    R"({"name":")" + name_ + R"(","lease":")" + lease + R"("})");
    take(out);
    return Step::kPending;
  }

 private:
  enum class Asked : std::uint8_t { kLease, kLock, kUnlock };

  /// Returns the text between `opening` and the next quote, or an empty string. A real JSON parser
  /// would cost CPU time and make the comparison unfair to etcd.
  static std::string_view field(std::string_view json, std::string_view opening) {
    const std::size_t at = json.find(opening);
    if (at == std::string_view::npos) return {};
    json.remove_prefix(at + opening.size());
    return json.substr(0, json.find('"'));
  }

  const std::string prefix_;
  const std::string name_;
  /// Empty until the client has a lease.
  std::string take_;
  std::string key_;
  Asked asked_ = Asked::kLease;
};

/// Takes a lock with SET NX PX, and releases it with a script that compares the owner first.
class RedisLocker final : public Locker {
 public:
  explicit RedisLocker(LockNames names)
      : names_(std::move(names)),
        take_(client::redis_command({"SET", names_.lock, names_.owner, "NX", "PX", kTtlMs})) {}

  void take(std::string& out) override {
    asked_ = release_.empty() ? Asked::kLoad : Asked::kSet;
    out += release_.empty() ? client::redis_command({"SCRIPT", "LOAD", kScript}) : take_;
  }
  void release(std::string& out) override {
    asked_ = Asked::kRelease;
    out += release_;
  }
  Step on_reply(const Reply& reply, std::string& out) override {
    if (asked_ == Asked::kSet && reply.body == "+OK\r\n") return Step::kHeld;
    if (asked_ == Asked::kSet && reply.body == "$-1\r\n") return Step::kBusy;
    if (asked_ == Asked::kRelease && reply.body == ":1\r\n") return Step::kReleased;
    if (asked_ == Asked::kLoad && reply.body.starts_with(kDigestHeader)) {
      const std::string digest(reply.body.substr(kDigestHeader.size(), kDigestBytes));
      release_ = client::redis_command({"EVALSHA", digest, "1", names_.lock, names_.owner});
      take(out);
      return Step::kPending;
    }
    release_.clear();  // load the script again, because a new leader may not have it
    return Step::kFailed;
  }

 private:
  enum class Asked : std::uint8_t { kLoad, kSet, kRelease };

  static constexpr const char* kScript =
      "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0";
  static constexpr std::string_view kDigestHeader = "$40\r\n";
  static constexpr std::size_t kDigestBytes = 40;

  const LockNames names_;
  const std::string take_;
  /// Empty until the script is loaded.
  std::string release_;
  Asked asked_ = Asked::kLoad;
};

/// Sends the same requests as kazoo's Lock. The client creates an ephemeral sequential node, and
/// lists its siblings. If any sibling has a lower number, the client watches its immediate
/// predecessor, and lists the siblings again when the predecessor is gone.
class ZookeeperLocker final : public Locker {
 public:
  explicit ZookeeperLocker(const LockNames& names)
      : parent_("/" + names.lock), prefix_(parent_ + "/" + names.owner + "__lock__") {}

  void take(std::string& out) override {
    if (has_parent_) {
      ask(Asked::kNode, create(prefix_, client::kEphemeral | client::kSequential), out);
    } else {
      ask(Asked::kParent, create(parent_, client::kPersistent), out);
    }
  }
  void release(std::string& out) override { ask(Asked::kDelete, client::remove(node_), out); }

  Step on_reply(const Reply& reply, std::string& out) override {
    const auto header = client::read_header(reply.body);
    if (!header) return Step::kFailed;
    if (asked_ == Asked::kWatch) {
      if (header->xid == client::kEventXid || header->code == client::kNoNode) return list(out);
      return header->code == client::kOk ? Step::kPending : Step::kFailed;
    }
    if (asked_ == Asked::kParent &&
        (header->code == client::kOk || header->code == client::kNodeExists)) {
      has_parent_ = true;
      take(out);
      return Step::kPending;
    }
    if (reply.outcome != Outcome::kDone) return Step::kFailed;
    if (asked_ == Asked::kDelete) return Step::kReleased;
    jute::Reader in(header->body);
    if (asked_ == Asked::kChildren) return on_children(in, out);
    node_ = in.text();
    return list(out);
  }

 private:
  enum class Asked : std::uint8_t { kParent, kNode, kChildren, kWatch, kDelete };

  static client::Request create(const std::string& path, std::int32_t mode) {
    return client::create(jute::Op::kCreate, path, "", client::open_acl(), mode);
  }
  /// Returns the digits that the server has appended to the name of a sequential node.
  static std::string_view digits_of(std::string_view node) {
    constexpr std::size_t kDigits = 10;
    return node.substr(node.size() - std::min(node.size(), kDigits));
  }

  void ask(Asked asked, const client::Request& request, std::string& out) {
    asked_ = asked;
    out += client::message(kZookeeperXid, request);
  }
  Step list(std::string& out) {
    ask(Asked::kChildren, client::read(jute::Op::kGetChildren, parent_), out);
    return Step::kPending;
  }
  Step on_children(jute::Reader& in, std::string& out) {
    const std::string_view own = digits_of(node_);
    bool is_listed = false;
    std::string before;
    for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
      std::string child = in.text();
      const std::string_view digits = digits_of(child);
      is_listed = is_listed || digits == own;
      if (digits < own && digits > digits_of(before)) before = std::move(child);
    }
    if (!in.ok() || !is_listed) return Step::kFailed;
    if (before.empty()) return held_with(own);
    ask(Asked::kWatch, client::read(jute::Op::kGetData, parent_ + "/" + before, true), out);
    return Step::kPending;
  }

  const std::string parent_;
  const std::string prefix_;
  bool has_parent_ = false;
  /// Path of this client's node.
  std::string node_;
  Asked asked_ = Asked::kParent;
};

}  // namespace

Locker::Step Locker::held_with(std::string_view digits) {
  const auto number = whole_number<std::uint64_t>(digits);
  number_ = number.value_or(0);
  return number ? Step::kHeld : Step::kFailed;
}

std::unique_ptr<Locker> make_locker(const Work& work, const LockNames& names) {
  if (work.protocol == Protocol::kRedis) return std::make_unique<RedisLocker>(names);
  if (work.protocol == Protocol::kZookeeper) return std::make_unique<ZookeeperLocker>(names);
  if (work.target.empty()) return std::make_unique<TicketdLocker>(work, names);
  return std::make_unique<EtcdLocker>(work, names);
}

}  // namespace ticketd::load
