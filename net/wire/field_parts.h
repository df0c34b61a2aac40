// Fields that several messages share.
#pragma once

#include <concepts>
#include <type_traits>

#include "net/tls/mode.h"
#include "net/wire/call.h"
#include "net/wire/handshake.h"
#include "net/wire/wire.h"
#include "raft/configuration.h"
#include "raft/entry.h"
#include "raft/role.h"
#include "raft/snapshot.h"
#include "services/ticket/change.h"

namespace ticketd::net {

/// Satisfied if `M` is `T` or `const T`.
template <class M, class T>
concept Like = std::same_as<std::remove_const_t<M>, T>;

/// Returns the exclusive upper bound for terms and indexes. Pass `reads` = true when decoding,
/// because the limit for received values is stricter.
constexpr std::uint64_t number_end(bool reads) { return reads ? kReadNumberEnd : kNumberEnd; }

/// The smallest and the largest value of an enum that may occur in messages.
template <class Enum>
struct EnumRange;

template <>
struct EnumRange<Lane> {
  static constexpr Lane kFirst = Lane::kControl, kLast = Lane::kBulk;
};
template <>
struct EnumRange<fence::Stop> {
  static constexpr auto kFirst = fence::Stop::kNothing, kLast = fence::Stop::kEverything;
};
template <>
struct EnumRange<Refused::Reason> {
  static constexpr auto kFirst = Refused::Reason::kWrongCluster,
                        kLast = Refused::Reason::kTooManyConnections;
};
template <>
struct EnumRange<Probed::State> {
  static constexpr auto kFirst = Probed::State::kEmpty, kLast = Probed::State::kOpen;
};
template <>
struct EnumRange<services::Reason> {
  static constexpr auto kFirst = services::Reason::kNotLeader,
                        kLast = services::Reason::kSequenceBehind;
};
template <>
struct EnumRange<ticket::Kind> {
  static constexpr auto kFirst = ticket::Kind::kTake, kLast = ticket::Kind::kRead;
};
template <>
struct EnumRange<Durability> {
  static constexpr auto kFirst = Durability::kHigh, kLast = Durability::kLow;
};
template <>
struct EnumRange<tls::Mode> {
  static constexpr auto kFirst = tls::Mode::kOff, kLast = tls::Mode::kRequire;
};
template <>
struct EnumRange<raft::Role> {
  static constexpr auto kFirst = raft::Role::kFollower, kLast = raft::Role::kLeader;
};
template <>
struct EnumRange<raft::EntryType> {
  static constexpr auto kFirst = raft::EntryType::kNoop, kLast = raft::EntryType::kConfiguration;
};

// --- Shared parts --------------------------------------------------------------------------------

template <class A, Like<raft::MemberId> M>
void fields(A& wire, M& m) {
  wire("node", m.node);
  wire("incarnation", m.incarnation);
}

template <class A, Like<raft::FrontEnd> M>
void fields(A& wire, M& m) {
  wire.text("name", m.name, raft::Addresses::kMaxNameBytes);
  wire.text("address", m.address, raft::Addresses::kMaxAddressBytes);
}

template <class A, Like<raft::Addresses> M>
void fields(A& wire, M& m) {
  wire.text("peer", m.peer, raft::Addresses::kMaxAddressBytes);
  wire.list("front_ends", m.front_ends, raft::Addresses::kMaxFrontEnds);
  wire.require(m.is_valid(), "the list of client addresses is unsorted or has an empty field");
}

template <class A, Like<raft::SnapshotId> M>
void fields(A& wire, M& m) {
  wire("index", m.index);
  wire("term", m.term);
}

template <class A, Like<raft::Member> M>
void fields(A& wire, M& m) {
  wire("id", m.id);
  wire("voter", m.voter);
  wire("promote", m.promote);
  wire("replaces", m.replaces);
  wire.fixed("join_token", m.join_token);
  wire("addresses", m.addresses);
}

template <class A, Like<raft::ConfigurationAt> M>
void fields(A& wire, M& m) {
  wire("index", m.index);
  wire.configuration("configuration", m.configuration);
}

/// Returns true for a valid log position: index and term are either both 0 or both nonzero.
inline bool is_place(raft::Index index, raft::Term term) {
  return (index.value == 0) == (term.value == 0);
}

}  // namespace ticketd::net
