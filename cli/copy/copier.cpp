#include "cli/copy/copier.h"

#include <algorithm>
#include <future>
#include <iterator>
#include <utility>

#include "base/text/format.h"

namespace ticketd::copy {

namespace {

constexpr std::size_t kDataBytesAtOnce = 8 << 20;

Acl sorted(Acl acl) {
  std::sort(acl.begin(), acl.end());
  return acl;
}

/// Returns true if the server has hidden a password digest in the ACL. Servers hide digests from
/// clients that lack the ADMIN permission.
bool is_masked(const Acl& acl) {
  return std::any_of(acl.begin(), acl.end(), [](const AclEntry& entry) {
    return entry.scheme == "digest" && entry.id.ends_with(":x");
  });
}

std::string at_source(std::int32_t code) {
  return formatted("the source returned {}{}", describe_code(code),
                   code == kNoAuth ? " (--from-auth)" : "");
}
std::string at_target(std::int32_t code) {
  return formatted("the target returned {}{}", describe_code(code),
                   code == kNoAuth ? " (--to-auth)" : "");
}

}  // namespace

Copier::Copier(Options options, std::function<void(const Report&)> on_progress)
    : options_(std::move(options)),
      on_progress_(std::move(on_progress)),
      from_(options_.from),
      to_(options_.to) {}

Result<Copier::Answers> Copier::ask_both(const std::vector<Request>& from,
                                         const std::vector<Request>& to) {
  auto others = std::async(std::launch::async, [&] { return to_.ask(to); });
  Result<std::vector<Answer>> ours = from_.ask(from);
  Result<std::vector<Answer>> theirs = others.get();
  if (!ours) return Error{"the source is unavailable: " + ours.error().message};
  if (!theirs) return Error{"the target is unavailable: " + theirs.error().message};
  return Answers{*std::move(ours), *std::move(theirs)};
}

void Copier::fail(const std::string& path, std::string why) {
  ++report_.failed;
  if (report_.failures.size() < kFailuresKept) report_.failures.push_back({path, std::move(why)});
}

// --- Nodes ---------------------------------------------------------------------------------------

Status Copier::scan(const std::vector<std::string>& paths, Reach reach) {
  std::vector<Request> requests(paths.size());
  std::ranges::transform(paths, requests.begin(), get_acl);
  const Result<Answers> answers = ask_both(requests, requests);
  if (!answers) return answers.error();
  std::vector<Node> nodes;
  for (std::size_t i = 0; i < paths.size(); ++i) {
    auto node = compare(paths[i], answers->from[i], answers->to[i]);
    if (node) nodes.push_back(*std::move(node));
  }
  // Copy in batches, so that at most about kDataBytesAtOnce of data are in memory.
  for (std::size_t begin = 0; begin < nodes.size();) {
    std::size_t end = begin;
    std::size_t bytes = 0;
    do {
      const Node& node = nodes[end];
      const std::int32_t there = node.to ? node.to->stat.data_bytes : 0;
      bytes += static_cast<std::size_t>(std::max(node.from.stat.data_bytes, there));
    } while (++end < nodes.size() && bytes < kDataBytesAtOnce);
    if (Status copied = copy_nodes(std::span(nodes).subspan(begin, end - begin)); !copied) {
      return copied;
    }
    begin = end;
  }
  std::erase_if(nodes, [](const Node& node) { return !node.exists_at_target; });
  report_.compared += paths.size();
  if (on_progress_) on_progress_(report_);
  return reach == Reach::kNone ? Status() : scan_below(nodes, reach);
}

/// Returns nullopt if the node must be skipped, for instance because it is ephemeral or was
/// deleted.
std::optional<Copier::Node> Copier::compare(const std::string& path, const Answer& from,
                                            const Answer& to) {
  if (from.code == kNoNode) return std::nullopt;  // deleted since it was listed
  const auto refuse = [&](std::string why) {
    fail(path, std::move(why));
    return std::nullopt;
  };
  if (from.code != kOk) return refuse(at_source(from.code));
  std::optional<NodeAcl> found = read_acl(from.body);
  if (!found) return refuse("malformed reply from the source");
  if (found->stat.owner != 0) {
    ++report_.ephemeral;
    if (to.code == kOk) extras_.push_back(path);
    return std::nullopt;
  }
  if (path != options_.top) ++found_;
  if (keeps_record()) record_->add(path);
  if (is_masked(found->acl)) {
    return refuse(
        "the source hides the password digests in this node's ACL: reading them requires ADMIN "
        "permission (see --from-auth)");
  }
  Node node{path, *std::move(found), std::nullopt};
  if (to.code == kNoNode) return node;
  if (to.code != kOk) return refuse(at_target(to.code));
  node.to = read_acl(to.body);
  if (!node.to) return refuse("malformed reply from the target");
  if (node.to->stat.owner != 0) return refuse("the target has an ephemeral node at this path");
  return node;
}

Result<std::string> Copier::refusal_reason(const Node& node) {
  const Stat& stat = node.from.stat;
  if (!node.to || node.to->stat.data_bytes != stat.data_bytes) {
    const Result<bool> taken = takes(bytes_of(create(node.path, "", node.from.acl, {})) +
                                     static_cast<std::size_t>(stat.data_bytes));
    if (!taken) return taken.error();
    if (!*taken) {
      return formatted("the node has {} bytes of data, more than the target accepts in a request",
                       stat.data_bytes);
    }
  }
  // Only a dry run has to test the ACL. In a real run, the write itself reports a refused ACL.
  if (!options_.dry_run) return std::string();
  if (node.to && sorted(node.to->acl) == sorted(node.from.acl)) return std::string();
  const auto [refused, is_new] = refused_acls_.try_emplace(node.from.acl, false);
  if (is_new) {
    const Result<Answer> tried = to_.ask(try_acl(node.from.acl));
    if (!tried) return tried.error();
    refused->second = is_acl_refused(tried->body);
  }
  return refused->second ? at_target(kInvalidAcl) : std::string();
}

/// Returns true if the target accepts requests of that size. To find out, tries to read a node with
/// a very long name.
Result<bool> Copier::takes(std::size_t request_bytes) {
  // First try one byte more than the default limit. Most servers refuse that size, which rules out
  // all larger sizes too.
  for (const std::size_t bytes : {kRequestBytesMax + 1, request_bytes}) {
    if (request_bytes <= accepted_bytes_ || bytes <= accepted_bytes_ || bytes >= refused_bytes_)
      continue;
    const std::string name(bytes - bytes_of(get_stat("/")), 'x');
    const Result<Answer> answer = to_.ask(get_stat("/" + name));
    if (!answer) return answer.error();
    (answer->code == kConnectionLoss ? refused_bytes_ : accepted_bytes_) = bytes;
  }
  return request_bytes < refused_bytes_;
}

Status Copier::copy_nodes(std::span<Node> all) {
  std::vector<Node*> nodes;
  std::vector<Request> from, to;
  for (Node& node : all) {
    const Result<std::string> objection = refusal_reason(node);
    if (!objection) return objection.error();
    if (!objection->empty()) {
      fail(node.path, *objection);
      node.exists_at_target = node.to.has_value();
      continue;
    }
    nodes.push_back(&node);
    // For a new node, a dry run only checks that the node is readable. Listing the children is
    // enough: it needs the same permission as reading the data, but transfers no data.
    const bool is_planned = options_.dry_run && !node.to;
    from.push_back(is_planned ? get_children(node.path) : get_data(node.path));
    if (node.to) to.push_back(from.back());
  }
  const Result<Answers> answers = ask_both(from, to);
  if (!answers) return answers.error();
  std::vector<Request> requests;
  std::vector<Node*> writes;  // the node of each request
  const auto add = [&](Node& node, Request request) {
    requests.push_back(std::move(request));
    writes.push_back(&node);
  };
  auto theirs = answers->to.begin();
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    Node& node = *nodes[i];
    const Answer* const other = node.to ? &*theirs++ : nullptr;
    const Answer& own = answers->from[i];
    if (options_.dry_run && other == nullptr && own.code == kOk) {
      ++report_.created;
      continue;
    }
    const std::optional<NodeData> data = own.code == kOk ? read_data(own.body) : std::nullopt;
    if (!data) {
      node.exists_at_target = false;
      if (own.code != kNoNode) fail(node.path, at_source(own.code));
      continue;
    }
    const Kind kind = kind_of(node.path, options_.kinds);
    if (other == nullptr) {
      add(node, create(node.path, data->data, node.from.acl, kind));
      continue;
    }
    const std::optional<NodeData> old = other->code == kOk ? read_data(other->body) : std::nullopt;
    const bool same_data = old && old->data == data->data;
    const bool same_acl = sorted(node.from.acl) == sorted(node.to->acl);
    if (same_data && same_acl) ++report_.unchanged;
    // If the node has a time to live, write it even if its data is unchanged. The write restarts
    // the timer, so the copy does not expire while a client keeps the original alive.
    const bool renews = same_data && kind.ttl_ms > 0 && !options_.dry_run;
    if (!same_data || renews) add(node, client::set_data(node.path, data->data));
    if (!same_acl) add(node, set_acl(node.path, node.from.acl));
    node.differs = !same_data || !same_acl;
  }
  if (Status written = write(requests, writes); !written) return written;
  report_.changed += static_cast<std::uint64_t>(
      std::count_if(nodes.begin(), nodes.end(), [](const Node* node) { return node->differs; }));
  return {};
}

Status Copier::write(const std::vector<Request>& requests, const std::vector<Node*>& nodes) {
  if (options_.dry_run) return {};
  const Result<std::vector<Answer>> answers = to_.ask(requests);
  if (!answers) return Error{"the target is unavailable: " + answers.error().message};
  for (std::size_t i = 0; i < nodes.size(); ++i) record_outcome(*nodes[i], (*answers)[i]);
  return {};
}

void Copier::record_outcome(Node& node, const Answer& answer) {
  const bool creates = !node.to;
  if (answer.code == kOk) {
    if (creates) ++report_.created;
    return;
  }
  node.differs = false;
  if (creates) node.exists_at_target = false;
  // The node already exists: another client created it, or an earlier attempt succeeded and its
  // reply was lost. Queue the node for one more comparison.
  if (creates && answer.code == kNodeExists && already_existed_.insert(node.path).second) {
    waiting_.push_back(node.path);
    return;
  }
  fail(node.path, at_target(answer.code));
}

Status Copier::scan_below(std::span<const Node> nodes, Reach reach) {
  std::vector<Request> from, to;
  for (const Node& node : nodes) {
    const std::uint32_t known = node.to ? children_created(node.to->stat) : 0;
    const std::uint32_t number = children_created(node.from.stat);
    if (number > known) behind_.push_back({node.path, number});
    if (node.from.stat.children > 0) from.push_back(get_children(node.path));
    if (node.to && node.to->stat.children > 0) to.push_back(get_children(node.path));
  }
  const Result<Answers> answers = ask_both(from, to);
  if (!answers) return answers.error();
  auto ours = answers->from.begin();
  auto theirs = answers->to.begin();
  const auto names_in = [this](const Node& node, const Answer& answer, const auto& explain) {
    auto names = answer.code == kOk ? read_children(answer.body) : std::nullopt;
    // kNoNode is not a failure: the node was just deleted, and the next pass will notice that.
    if (!names && answer.code != kNoNode) fail(node.path, explain(answer.code));
    if (names) std::sort(names->begin(), names->end());
    return names;
  };
  for (const Node& node : nodes) {
    using Names = std::vector<std::string>;
    const auto own = node.from.stat.children > 0 ? names_in(node, *ours++, at_source) : Names();
    const bool is_full = node.to && node.to->stat.children > 0;
    const auto other = is_full ? names_in(node, *theirs++, at_target) : Names();
    if (!own || !other) continue;
    const auto add = [&](const Names& names, std::vector<std::string>& paths) {
      const std::string above = node.path == "/" ? "/" : node.path + "/";
      for (const std::string& name : names) {
        if (above + name != "/zookeeper") paths.push_back(above + name);
      }
    };
    const auto less = [](const Names& some, const Names& others) {
      Names left;
      std::set_difference(some.begin(), some.end(), others.begin(), others.end(),
                          std::back_inserter(left));
      return left;
    };
    add(reach == Reach::kAll ? *own : less(*own, *other), waiting_);
    add(less(*other, *own), extras_);
  }
  return {};
}

}  // namespace ticketd::copy
