#include "raft/configuration.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::raft {

namespace {

/// The first byte of an encoded configuration says which layout it has. The first layout is used
/// with the oldest log format, and can store only the front ends in kFirstFrontEnds.
constexpr std::uint8_t kFirstLayout = 1, kSecondLayout = 2;
constexpr std::string_view kFirstFrontEnds[] = {"http", "redis"};

enum Flags : std::uint8_t { kVoter = 1, kPromote = 2, kReplaces = 4, kAllFlags = 7 };

bool id_below(const Member& member, MemberId id) { return member.id < id; }

void write_id(ByteWriter& out, MemberId id) {
  out.varint(id.node.value);
  out.varint(id.incarnation.value);
}

MemberId read_id(ByteReader& in) {
  const NodeId node(in.varint());
  const Incarnation incarnation(in.varint());
  return {node, incarnation};
}

void write_front_ends(ByteWriter& out, const Addresses& addresses, bool first_layout) {
  if (first_layout) {
    for (const std::string_view name : kFirstFrontEnds) {
      out.string(addresses.of(name));
    }
    return;
  }
  out.varint(addresses.front_ends.size());
  for (const FrontEnd& front_end : addresses.front_ends) {
    out.string(front_end.name);
    out.string(front_end.address);
  }
}

void read_front_ends(ByteReader& in, Addresses& addresses, bool first_layout) {
  if (first_layout) {
    for (const std::string_view name : kFirstFrontEnds) {
      addresses.set(name, std::string(in.string(Addresses::kMaxAddressBytes)));
    }
    return;
  }
  const std::uint64_t count = in.varint();
  if (count > Addresses::kMaxFrontEnds) {
    in.fail();
  }
  for (std::uint64_t i = 0; in.ok() && i < count; ++i) {
    std::string name(in.string(Addresses::kMaxNameBytes));
    std::string address(in.string(Addresses::kMaxAddressBytes));
    addresses.front_ends.push_back({std::move(name), std::move(address)});
  }
}

void write_member(ByteWriter& out, const Member& member, bool first_layout) {
  write_id(out, member.id);
  out.u8(static_cast<std::uint8_t>((member.voter ? kVoter : 0) | (member.promote ? kPromote : 0) |
                                   (member.replaces ? kReplaces : 0)));
  if (member.replaces) {
    write_id(out, *member.replaces);
  }
  out.u64(member.join_token);
  out.string(member.addresses.peer);
  write_front_ends(out, member.addresses, first_layout);
}

void write_founders(ByteWriter& out, const std::vector<std::string>& founders) {
  out.varint(founders.size());
  for (const std::string& address : founders) {
    out.string(address);
  }
}

std::vector<std::string> read_founders(ByteReader& in) {
  std::vector<std::string> founders;
  const std::uint64_t count = in.varint();
  if (count > Configuration::kMaxFounders) {
    in.fail();
  }
  for (std::uint64_t i = 0; in.ok() && i < count; ++i) {
    founders.emplace_back(in.string(Addresses::kMaxAddressBytes));
    if (founders.back().empty()) {
      in.fail();
    }
  }
  return founders;
}

Member read_member(ByteReader& in, bool first_layout) {
  Member member;
  member.id = read_id(in);
  const std::uint8_t flags = in.u8();
  if ((flags & ~kAllFlags) != 0) {
    in.fail();
  }
  member.voter = (flags & kVoter) != 0;
  member.promote = (flags & kPromote) != 0;
  if ((flags & kReplaces) != 0) {
    member.replaces = read_id(in);
  }
  member.join_token = in.u64();
  member.addresses.peer = in.string(Addresses::kMaxAddressBytes);
  read_front_ends(in, member.addresses, first_layout);
  if (!member.addresses.is_valid()) {
    in.fail();
  }
  return member;
}

}  // namespace

const std::string& Addresses::of(std::string_view front_end) const {
  static const std::string none;
  const auto found = std::find_if(front_ends.begin(), front_ends.end(),
                                  [&](const FrontEnd& each) { return each.name == front_end; });
  return found == front_ends.end() ? none : found->address;
}

void Addresses::set(std::string_view front_end, std::string address) {
  auto place = std::find_if(front_ends.begin(), front_ends.end(),
                            [&](const FrontEnd& each) { return each.name >= front_end; });
  const bool known = place != front_ends.end() && place->name == front_end;
  if (address.empty()) {
    if (known) {
      front_ends.erase(place);
    }
  } else if (known) {
    place->address = std::move(address);
  } else {
    front_ends.insert(place, {std::string(front_end), std::move(address)});
  }
}

bool Addresses::is_valid() const {
  std::string_view before;
  for (const FrontEnd& each : front_ends) {
    if (each.name <= before || each.name.size() > kMaxNameBytes || each.address.empty() ||
        each.address.size() > kMaxAddressBytes) {
      return false;
    }
    before = each.name;
  }
  return peer.size() <= kMaxAddressBytes && front_ends.size() <= kMaxFrontEnds;
}

Configuration::Configuration(std::vector<Member> members, LogFormat log_format)
    : log_format_(log_format) {
  std::sort(members.begin(), members.end(),
            [](const Member& a, const Member& b) { return a.id < b.id; });
  const auto twin =
      std::adjacent_find(members.begin(), members.end(),
                         [](const Member& a, const Member& b) { return a.id == b.id; });
  ENSURE_MSG(twin == members.end(), "two members with the same id");
  voter_count_ = static_cast<std::size_t>(std::count_if(
      members.begin(), members.end(), [](const Member& member) { return member.voter; }));
  if (!members.empty()) {
    members_ = std::make_shared<const std::vector<Member>>(std::move(members));
  }
}

const std::vector<Member>& Configuration::members() const {
  static const std::vector<Member> none;
  return members_ ? *members_ : none;
}

const Member* Configuration::find(MemberId id) const {
  const std::vector<Member>& all = members();
  const auto found = std::lower_bound(all.begin(), all.end(), id, id_below);
  return found != all.end() && found->id == id ? &*found : nullptr;
}

const Member* Configuration::find_node(NodeId node) const {
  const Member* newest = nullptr;
  for (const Member& member : members()) {
    if (member.id.node == node) {
      newest = &member;
    }
  }
  return newest;
}

bool Configuration::is_voter(MemberId id) const {
  const Member* member = find(id);
  return member != nullptr && member->voter;
}

const std::vector<std::string>& Configuration::founders() const {
  static const std::vector<std::string> none;
  return founders_ ? *founders_ : none;
}

std::size_t Configuration::voters_and_vacancies() const {
  std::size_t count = voter_count();
  for (const Member& member : members()) count += has_vacancy_for(member) ? 1U : 0U;
  return count;
}

bool Configuration::is_full() const {
  std::uint64_t place = 1;
  for (const Member& member : members()) {  // in the order of their ids
    place += member.voter && member.id.node.value == place ? 1U : 0U;
  }
  return !is_open() && place > founders_->size();
}

Configuration Configuration::closed_for(std::vector<std::string> founders) const {
  ENSURE(!founders.empty() && founders.size() <= kMaxFounders);
  ENSURE_GE(log_format_, kAnyFrontEndSince);
  Configuration changed = *this;
  changed.founders_ = std::make_shared<const std::vector<std::string>>(std::move(founders));
  return changed;
}

Configuration Configuration::opened() const {
  Configuration changed = *this;
  changed.founders_.reset();
  return changed;
}

Configuration Configuration::with_members(std::vector<Member> members) const {
  Configuration changed(std::move(members), log_format_);
  changed.founders_ = founders_;
  return changed;
}

Configuration Configuration::with(Member member) const {
  std::vector<Member> changed = without(member.id).members();
  changed.push_back(std::move(member));
  return with_members(std::move(changed));
}

Configuration Configuration::without(MemberId id) const {
  std::vector<Member> changed = members();
  std::erase_if(changed, [id](const Member& member) { return member.id == id; });
  return with_members(std::move(changed));
}

Configuration Configuration::in_format(LogFormat log_format) const {
  Configuration changed = *this;
  changed.log_format_ = log_format;
  return changed;
}

std::string Configuration::encode() const {
  ENSURE_LE(members().size(), kMaxMembers);
  const bool first_layout = log_format_ < kAnyFrontEndSince;
  ByteWriter out;
  out.u8(first_layout ? kFirstLayout : kSecondLayout);
  if (!first_layout) {
    out.varint(log_format_);
    write_founders(out, founders());
  }
  out.varint(members().size());
  for (const Member& member : members()) {
    ENSURE(member.addresses.is_valid());
    write_member(out, member, first_layout);
  }
  return out.take();
}

Result<Configuration> Configuration::decode(std::string_view bytes) {
  ByteReader in(bytes);
  const std::uint8_t layout = in.u8();
  const bool first_layout = layout == kFirstLayout;
  const std::uint64_t log_format = first_layout ? kOldestLogFormat : in.varint();
  if (in.ok() && (layout > kSecondLayout || log_format > kNewestLogFormat)) {
    return Error{
        formatted("this cluster uses log format {}, but this ticketd only reads formats up to {}: "
                  "start the newer ticketd that the other members run",
                  log_format, kNewestLogFormat)};
  }
  if (in.ok() && !first_layout && (layout == 0 || log_format < kAnyFrontEndSince)) {
    in.fail();
  }
  std::vector<std::string> founders;
  if (!first_layout) {
    founders = read_founders(in);
  }
  const std::uint64_t count = in.varint();
  if (count > kMaxMembers) {
    return Error{formatted("a configuration of {} members; the maximum is {}", count, kMaxMembers)};
  }
  std::vector<Member> members;
  for (std::uint64_t i = 0; in.ok() && i < count; ++i) {
    members.push_back(read_member(in, first_layout));
  }
  if (!in.at_end()) {
    return Error{"a truncated or malformed configuration"};
  }
  const bool ordered = std::adjacent_find(members.begin(), members.end(),
                                          [](const Member& a, const Member& b) {
                                            return a.id >= b.id;
                                          }) == members.end();
  if (!ordered) {
    return Error{"a configuration whose members are not sorted by id"};
  }
  Configuration configuration(std::move(members), static_cast<LogFormat>(log_format));
  if (!configuration.empty() && configuration.voter_count() == 0) {
    return Error{"a configuration without voters"};
  }
  return founders.empty() ? configuration : configuration.closed_for(std::move(founders));
}

}  // namespace ticketd::raft
