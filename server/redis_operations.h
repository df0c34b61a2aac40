// Implements the Redis commands that need the replica, such as INFO and CLUSTER.
#pragma once

#include <functional>
#include <utility>

#include "redis/operations.h"
#include "replica/replica.h"

namespace ticketd::server {

class RedisOperations final : public redis::Operations {
 public:
  /// `replica` must outlive this object.
  explicit RedisOperations(replica::Replica& replica) : replica_(replica) {}

  redis::NodeView view() override;
  bool has_cached_sequence(std::string_view name) override;
  void find_leader(std::function<void(services::Leader)> done) override {
    replica_.find_leader(std::move(done));
  }
  void add_voter(redis::MemberChange call, Done done) override;
  void remove_server(redis::MemberChange call, Done done) override;
  void make_snapshot(Done done) override;

 private:
  replica::Replica& replica_;
};

}  // namespace ticketd::server
