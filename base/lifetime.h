// Lets a callback find out whether the object that created it still exists.
#pragma once

#include <memory>
#include <utility>

namespace ticketd {

/// A member of any object whose callbacks may run after it was closed or destroyed. Check it only
/// on the thread that ends it.
///
///   disk.read(lifetime_.guard([this](Bytes bytes) { ... }));  // skipped after the end
///   leader.ask([this, alive = lifetime_.token(), done](Reply reply) { if (alive) ...; done(); });
class Lifetime {
 public:
  /// Converts to true until the Lifetime ends, and may outlive it.
  struct Token {
    explicit operator bool() const { return *alive; }
    std::shared_ptr<const bool> alive;
  };

  Lifetime() = default;
  ~Lifetime() { end(); }
  Lifetime(const Lifetime&) = delete;
  Lifetime& operator=(const Lifetime&) = delete;

  void end() { *alive_ = false; }
  bool has_ended() const { return !*alive_; }
  Token token() const { return {alive_}; }
  /// Wraps `callback` so that it does nothing after the end.
  template <class Callback>
  auto guard(Callback callback) const {
    return [alive = token(), callback = std::move(callback)](auto&&... arguments) mutable {
      if (alive) callback(std::forward<decltype(arguments)>(arguments)...);
    };
  }

 private:
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace ticketd
