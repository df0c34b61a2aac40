// Runs the tree service on a single member, and sends it operations as another member would.
#pragma once

#include <doctest/doctest.h>

#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "services/tree/reader.h"
#include "services/tree/tree.h"
#include "tests/services/tree/alone.h"

namespace ticketd::tree {

/// The wall clock of the tests: December 22, 2026.
inline constexpr std::uint64_t kNowMs = 1'797'900'000'000;

struct Leader {
  Leader() : tree({.random = [] { return 7; }, .wall_clock_ms = [] { return kNowMs; }}) {
    tree.start(host);
  }
  /// Sends operations as another member would. Returns true if they are accepted.
  bool takes(const std::vector<std::string>& operations) {
    std::string answer;
    REQUIRE(tree.serve(Outbox::kCall + pack(operations), 0, [&](services::LeaderReply reply) {
      answer = std::get<std::string>(reply);
    }));
    return !answer.empty();
  }

  Alone host;
  Tree tree;
};

/// A Leader with helpers that act as a client.
struct Used : Leader {
  std::uint64_t open() {
    REQUIRE(takes({encode(Open{std::string(kPasswordBytes, 'p'), 10'000})}));
    host.turn(tree);
    return tree.totals().next_session - 1;
  }
  void create(std::uint64_t session, const std::string& path, const std::string& data,
              Node::Kind kind = Node::Kind::kPersistent) {
    write(session, Create{path, data, {}, kind, false, 0});
  }
  void write(std::uint64_t session, const Change& change) {
    const std::vector<Change> changes{change};
    REQUIRE(takes({encode(Write{session, 1, ++ordinals[session], {}, changes})}));
    host.turn(tree);
  }

  std::map<std::uint64_t, std::uint64_t> ordinals;
  Reader reader{host, tree.listings()};
};

}  // namespace ticketd::tree
