// The kinds of requests of the tree service.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "services/tree/command.h"
#include "tests/sim/request_kind.h"

namespace ticketd::sim {

class Simulation;

/// Each request, except for a sync, opens its own session, makes one write, and closes the
/// session. Owned by the tree workload.
class TreeRequestKinds {
 public:
  explicit TreeRequestKinds(Simulation& simulation);
  ~TreeRequestKinds();

  RequestKinds all();

 private:
  class SingleWriteClient;

  RequestKind changing(std::string name, Need need, const std::vector<tree::Change>& changes);

  Simulation& simulation_;
  /// Members refer to clients until their sessions end, so all are kept.
  std::vector<std::unique_ptr<SingleWriteClient>> clients_;
};

}  // namespace ticketd::sim
