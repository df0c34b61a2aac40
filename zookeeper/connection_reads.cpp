// Requests that change nothing in the tree.
#include <algorithm>
#include <memory>
#include <utility>

#include "base/digest.h"
#include "base/text/format.h"
#include "net/access/token.h"
#include "services/tree/path.h"
#include "zookeeper/connection.h"
#include "zookeeper/server.h"

namespace ticketd::zookeeper {

using tree::Code;

namespace {

/// Returns the identity that represents a user in ACLs. It stays the same when the user's token or
/// certificate changes, and it never equals the digest of a password.
tree::Identity identity_of(const access::User& user) { return {"digest", user.name + ":ticketd"}; }

}  // namespace

/// Answers the first request in the queue.
template <class Write>
void Connection::answer_with(Write write) {
  if (stage_ != Stage::kServing) return;
  {
    const jute::Frame frame(ready_);
    jute::Writer out(ready_);
    put_header(out, queue_.front().xid, last_zxid(), Code::kOk);
    write(out);
  }
  reading_ = false;
  finish_front(Code::kOk);
  advance();
  connection_.write_soon();
}

void Connection::start_read(const Request& request, const tree::FindNode& find) {
  jute::Reader in(request.body);
  const Op op = request.op;
  switch (op) {
    case Op::kPing:
      return answer(Code::kOk);
    case Op::kExists:
    case Op::kGetData:
    case Op::kGetChildren:
    case Op::kGetChildren2: {
      Read read{op, in.text(), false};
      read.watch = in.boolean();
      if (!in.ok()) return answer(Code::kMarshallingError);
      if (op == Op::kExists) return exists(read, find);
      return op == Op::kGetData ? get_data(read, find) : get_children(read);
    }
    case Op::kGetAcl:
    case Op::kSync:
    case Op::kGetEphemerals:
    case Op::kCountDescendants: {
      const std::string path = in.text();
      if (!in.ok()) return answer(Code::kMarshallingError);
      if (op == Op::kGetAcl) return get_acl(path);
      if (op == Op::kSync) return sync(path);
      return op == Op::kGetEphemerals ? get_ephemerals(path) : count_descendants(path);
    }
    case Op::kMultiRead: {
      auto reads = read_multi_read(in);
      if (!reads) return answer(Code::kMarshallingError);
      return continue_multi_read(std::make_shared<MultiRead>(*std::move(reads)));
    }
    case Op::kSetWatches:
    case Op::kSetWatches2:
      return set_watches(in, op == Op::kSetWatches2);
    case Op::kAddWatch:
      return add_watch(in);
    case Op::kCheckWatches:
    case Op::kRemoveWatches:
      return find_watch(in, op == Op::kRemoveWatches);
    case Op::kAuth:
      return authenticate(in);
    case Op::kWhoAmI:
      return who_am_i();
    case Op::kReconfig:
      return reconfigure(in);
    case Op::kSasl:
      answer(Code::kAuthFailed);
      return end("it requested SASL, which is not supported");
    default:
      answer(Code::kUnimplemented);
      return end(formatted("a request of unknown type: {}", static_cast<std::int32_t>(op)));
  }
}

bool Connection::may_read(const tree::Node& node) const {
  return tree::permits(node.acl, tree::kRead, identities_);
}

/// Adds a watch. Call this right after reading the node, so that no change can be missed. Returns
/// false if the client has too many watches.
bool Connection::watch(const std::string& path, std::uint8_t kinds) {
  return stage_ != Stage::kServing || owner_.tree().watches().add(*this, path, kinds);
}

// --- Nodes ---------------------------------------------------------------------------------------

void Connection::get_data(const Read& read, const tree::FindNode& find) {
  if (!tree::is_valid_path(read.path)) return answer(Code::kNoNode);
  auto tell = [this, read](const tree::Found& found) {
    if (!found.node) return answer(Code::kNoNode);
    if (!may_read(*found.node)) return answer(Code::kNoAuth);
    if (read.watch && !watch(read.path, tree::kDataWatch)) return answer(Code::kSystemError);
    answer_with([&](jute::Writer& out) {
      out.buffer(found.data);
      put_stat(out, tree::stat_of(*found.node));
    });
  };
  if (!find) return reader_->node(read.path, std::move(tell));
  const std::optional<tree::Node> node = find(read.path);
  tell({node, node ? node->data : std::nullopt, nullptr});
}

void Connection::exists(const Read& read, const tree::FindNode& find) {
  if (!tree::is_valid_path(read.path)) return answer(Code::kNoNode);
  auto tell = [this, read](const std::vector<std::optional<tree::Stat>>& found) {
    if (read.watch && !watch(read.path, tree::kDataWatch)) return answer(Code::kSystemError);
    if (!found.front()) return answer(Code::kNoNode);
    answer_with([&](jute::Writer& out) { put_stat(out, *found.front()); });
  };
  if (!find) return reader_->stats({read.path}, std::move(tell));
  const std::optional<tree::Node> node = find(read.path);
  tell({node ? std::optional(tree::stat_of(*node)) : std::nullopt});
}

void Connection::get_children(const Read& read) {
  if (!tree::is_valid_path(read.path)) return answer(Code::kNoNode);
  reader_->children(read.path, [this, read](const tree::Found& found) {
    if (stage_ != Stage::kServing) return;
    // Hundreds of clients may have waited for this list. Begin again when there is time, but only
    // once, because the list may leave the cache meanwhile.
    if (connection_.is_slice_over() && !std::exchange(queue_.front().was_restarted, true)) {
      reading_ = false;
      return connection_.write_soon();
    }
    if (!found.node) return answer(Code::kNoNode);
    if (!may_read(*found.node)) return answer(Code::kNoAuth);
    if (found.names == nullptr) return answer(Code::kSystemError);
    if (read.watch && !watch(read.path, tree::kChildWatch)) return answer(Code::kSystemError);
    answer_with([&](jute::Writer& out) {
      out.count(found.names->size());
      for (const std::string& name : *found.names) out.text(name);
      if (read.op == Op::kGetChildren2) put_stat(out, tree::stat_of(*found.node));
    });
  });
}

void Connection::get_acl(const std::string& path) {
  if (!tree::is_valid_path(path)) return answer(Code::kNoNode);
  reader_->bare_node(path, [this](const std::optional<tree::Node>& found) {
    if (!found) return answer(Code::kNoNode);
    const tree::Acl& acl = found->acl;
    if (!tree::permits(acl, tree::kRead | tree::kAdmin, identities_)) return answer(Code::kNoAuth);
    answer_with([&](jute::Writer& out) {
      put_acl(out, acl, !tree::permits(acl, tree::kAdmin, identities_));
      put_stat(out, tree::stat_of(*found));
    });
  });
}

void Connection::count_descendants(const std::string& path) {
  if (!tree::is_valid_path(path)) return answer(Code::kNoNode);
  reader_->bare_node(path, [this, path](const std::optional<tree::Node>& found) {
    if (!found) return answer(Code::kNoNode);
    if (!may_read(*found)) return answer(Code::kNoAuth);
    reader_->count(path, [this](std::optional<std::uint64_t> count) {
      if (!count) return answer(Code::kNoNode);
      answer_with([&](jute::Writer& out) { out.i32(static_cast<std::int32_t>(*count)); });
    });
  });
}

void Connection::get_ephemerals(const std::string& prefix) {
  reader_->ephemerals(session_, [this, prefix](std::optional<tree::Reader::Paths> paths) {
    if (!paths) return answer(Code::kSystemError);
    std::erase_if(*paths, [&](const std::string& path) { return !path.starts_with(prefix); });
    answer_with([&](jute::Writer& out) {
      out.count(paths->size());
      for (const std::string& path : *paths) out.text(path);
    });
  });
}

void Connection::sync(const std::string& path) {
  // The connection may end before the leader answers.
  owner_.tree().sync(lifetime_.guard([this, path](bool done) {
    if (stage_ != Stage::kServing) return;
    if (!done) return end("no leader answered a sync");
    answer_with([&](jute::Writer& out) { out.text(path); });
  }));
}

// --- Several reads in one request ----------------------------------------------------------------

struct Connection::MultiRead {
  explicit MultiRead(std::vector<Read> all) : reads(std::move(all)) {}

  const std::vector<Read> reads;
  std::size_t next = 0;
  std::string results;
  /// Number of watch events that had been sent to the client when the multi-read began.
  std::uint64_t events = 0;
  /// True while the loop in continue_multi_read() runs. Prevents recursion when a read completes
  /// immediately.
  bool looping = false;
  bool answered = false;
};

void Connection::continue_multi_read(const std::shared_ptr<MultiRead>& multi) {
  multi->answered = true;
  if (multi->looping) return;
  multi->looping = true;
  while (std::exchange(multi->answered, false)) {
    if (multi->next == 0) multi->events = events_;
    if (multi->next == multi->reads.size()) {
      // If the client received an event while a read was waiting for the disk, start again. The
      // answer must not be older than that event.
      if (multi->events != events_) {
        multi->next = 0;
        multi->results.clear();
        multi->answered = true;
        continue;
      }
      return answer_with([&](jute::Writer& out) {
        ready_.append(multi->results);
        put_end(out);
      });
    }
    const Read& read = multi->reads[multi->next++];
    const auto told = [this, multi, &read](const tree::Found& found) {
      jute::Writer out(multi->results);
      if (!found.node || !may_read(*found.node)) {
        put_failed_part(out, found.node ? Code::kNoAuth : Code::kNoNode);
      } else if (read.op == Op::kGetData) {
        put_part(out, read.op, Code::kOk);
        out.buffer(found.data);
        put_stat(out, tree::stat_of(*found.node));
      } else if (found.names == nullptr) {
        put_failed_part(out, Code::kSystemError);
      } else {
        put_part(out, read.op, Code::kOk);
        out.count(found.names->size());
        for (const std::string& name : *found.names) out.text(name);
      }
      continue_multi_read(multi);
    };
    if (multi->results.size() > kMultiReadBytesMax) {
      jute::Writer out(multi->results);
      put_failed_part(out, Code::kSystemError);
      multi->answered = true;
    } else if (!tree::is_valid_path(read.path)) {
      told({});
    } else if (read.op == Op::kGetData) {
      reader_->node(read.path, told);
    } else {
      reader_->children(read.path, told);
    }
  }
  multi->looping = false;
}

// --- Watches -------------------------------------------------------------------------------------

/// Sets the watches of a client that has reconnected, and sends the events that it has missed.
void Connection::set_watches(jute::Reader& in, bool persistent_too) {
  struct Wanted {
    std::string path;
    /// Which of the request's lists the path came from. Each kind of watch has its own list.
    int list = 0;
  };
  const auto since = static_cast<tree::Zxid>(in.i64());
  std::vector<Wanted> wanted;
  for (int list = 0; list < (persistent_too ? 5 : 3); ++list) {
    for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
      wanted.push_back({in.text(), list});
      if (!tree::is_valid_path(wanted.back().path)) wanted.pop_back();
    }
  }
  if (!in.ok()) return answer(Code::kMarshallingError);
  std::vector<std::string> paths;
  paths.reserve(wanted.size());
  for (const Wanted& each : wanted) paths.push_back(each.path);
  reader_->stats(paths, [this, wanted, since](const std::vector<std::optional<tree::Stat>>& found) {
    using Kind = tree::Event::Kind;
    if (stage_ != Stage::kServing) return;
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      const std::string& path = wanted[i].path;
      const std::optional<tree::Stat>& node = found[i];
      std::optional<Kind> missed;
      std::uint8_t kind = tree::kDataWatch;
      switch (wanted[i].list) {
        case 0:
          if (!node) missed = Kind::kDeleted;
          if (node && node->modified > since) missed = Kind::kDataChanged;
          break;
        case 1:
          if (node) missed = Kind::kCreated;
          break;
        case 2:
          kind = tree::kChildWatch;
          if (!node) missed = Kind::kDeleted;
          if (node && node->children_changed > since) missed = Kind::kChildrenChanged;
          break;
        case 3:
          kind = tree::kPersistentWatch;
          break;
        default:
          kind = tree::kRecursiveWatch;
      }
      // If the watch cannot be added because the client has too many, send a fake event. The client
      // will then repeat its read, and get the error from that read.
      if (!missed && !watch(path, kind)) {
        missed = kind == tree::kChildWatch ? Kind::kChildrenChanged : Kind::kDataChanged;
      }
      if (missed) append_event(ready_, {*missed, path, {}});
    }
    answer(Code::kOk);
  });
}

void Connection::add_watch(jute::Reader& in) {
  const std::string path = in.text();
  const std::int32_t mode = in.i32();
  if (!in.ok() || mode < 0 || mode > 1) return answer(Code::kMarshallingError);
  if (!tree::is_valid_path(path)) return answer(Code::kBadArguments);
  if (!watch(path, mode == 0 ? tree::kPersistentWatch : tree::kRecursiveWatch)) {
    return answer(Code::kSystemError);
  }
  answer_with([](jute::Writer& out) { out.i32(0); });
}

void Connection::find_watch(jute::Reader& in, bool remove) {
  const std::string path = in.text();
  const std::int32_t type = in.i32();
  if (!in.ok()) return answer(Code::kMarshallingError);
  constexpr std::uint8_t kKinds[] = {tree::kChildWatch, tree::kDataWatch, tree::kAnyWatch,
                                     tree::kPersistentWatch, tree::kRecursiveWatch};
  if (type < 1 || type > 5) return answer(Code::kBadArguments);
  const std::uint8_t kinds = kKinds[type - 1];
  tree::Watches& watches = owner_.tree().watches();
  if (!watches.has(*this, path, kinds)) return answer(Code::kNoWatcher);
  if (remove) watches.remove(*this, path, kinds);
  answer(Code::kOk);
}

// --- Authentication ------------------------------------------------------------------------------

void Connection::set_certificate_names(const std::vector<std::string>& names) {
  principal_.set_certificate_names(names);
  if (const access::User* user = principal_.user()) {
    certified_ = identity_of(*user);
    identities_.push_back(*certified_);
  }
}

bool Connection::is_certificate_removed() {
  if (!certified_) return false;
  const access::User* user = principal_.user();
  return user == nullptr || identity_of(*user) != *certified_;
}

void Connection::authenticate(jute::Reader& in) {
  in.i32();
  const std::string scheme = in.text();
  const std::string credential = in.buffer().value_or("");
  if (!in.ok()) return answer(Code::kMarshallingError);
  if (scheme == "ip") return answer(Code::kOk);
  if (scheme != "digest" || credential.size() > kCredentialBytesMax ||
      identities_.size() >= kIdentitiesMax) {
    answer(Code::kAuthFailed);
    return end("a client sent invalid credentials");
  }
  const std::string name = credential.substr(0, credential.find(':'));
  const std::string password = credential.substr(std::min(name.size() + 1, credential.size()));
  // Check the password against the access file only if it has the format of a token. Other
  // passwords are used only for ACLs. Remember a token even if there is no access file, because one
  // may be added later.
  const bool is_token = access::digest_of(password).has_value();
  if (is_token) {
    principal_.set_token(name, password);
    // A token replaces the identity from the certificate.
    if (certified_) std::erase(identities_, *std::exchange(certified_, std::nullopt));
  }
  if (principal_.refuse_wrong_token()) {
    answer(Code::kAuthFailed);
    return end("it sent an invalid token");
  }
  tree::Identity who{scheme, name + ":" + base64(sha1(credential))};
  const auto add = [this](tree::Identity each) {
    const auto found = std::find(identities_.begin(), identities_.end(), each);
    if (found == identities_.end()) identities_.push_back(std::move(each));
  };
  if (!owner_.options().super.empty() && who.id == owner_.options().super) add({"super", ""});
  add(std::move(who));
  const access::User* user = is_token ? principal_.user() : nullptr;
  if (user != nullptr) add(identity_of(*user));
  answer(Code::kOk);
}

void Connection::who_am_i() {
  answer_with([&](jute::Writer& out) {
    out.count(identities_.size());
    for (const tree::Identity& each : identities_) {
      out.text(each.scheme);
      out.text(each.scheme == "digest" ? each.id.substr(0, each.id.find(':')) : each.id);
    }
  });
}

/// Refuses the request like a ZooKeeper server on which reconfiguration is disabled, because
/// ticketd has its own commands for adding and removing members.
void Connection::reconfigure(jute::Reader& in) {
  const std::string joining = in.text();
  const std::string leaving = in.text();
  const std::string all = in.text();
  if (!in.ok()) return answer(Code::kMarshallingError);
  const bool changes = !joining.empty() || !leaving.empty();
  const bool names_servers = (joining + all).empty() || (joining + all).starts_with("server.");
  if (changes != all.empty() || !names_servers) return answer(Code::kBadArguments);
  const tree::Identity super{"super", ""};
  const bool may = std::ranges::contains(identities_, super);
  answer(may ? Code::kReconfigDisabled : Code::kNoAuth);
}

}  // namespace ticketd::zookeeper
