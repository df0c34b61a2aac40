#include "services/tree/draft.h"

#include "base/check.h"
#include "services/tree/records.h"

namespace ticketd::tree {

namespace {

void from_stored(const std::string& stored, std::optional<std::string>& value) { value = stored; }
void from_stored(const std::string& stored, std::optional<Node>& value) {
  value = decode_node(stored);
  ENSURE(value);
}
void from_stored(const std::string& stored, std::optional<Session>& value) {
  value = decode_session(stored);
  ENSURE(value);
}

std::string to_stored(std::string&& value) { return std::move(value); }
std::string to_stored(const Node& value) { return encode(value); }
std::string to_stored(const Session& value) { return encode(value); }

}  // namespace

template <class Value>
typename Draft<Value>::Slot& Draft<Value>::slot(const std::string& key) {
  const auto [place, is_new] = slots_.try_emplace(key);
  Slot& found = place->second;
  if (is_new) {
    found.before = state_.find(key);
    if (found.before) from_stored(*found.before, found.content.now);
  }
  return found;
}

template <class Value>
void Draft<Value>::add(std::string key, Value value) {
  put(slots_.try_emplace(std::move(key)).first->second, std::move(value));
}

template <class Value>
void Draft<Value>::put(Slot& slot, std::optional<Value>&& value) {
  if (std::exchange(slot.write, write_) != write_) {
    undo_.emplace_back(&slot, std::move(slot.content));
  }
  slot.content.is_changed = true;
  slot.content.now = std::move(value);
}

template <class Value>
void Draft<Value>::roll_back() {
  for (; !undo_.empty(); undo_.pop_back()) {
    undo_.back().first->content = std::move(undo_.back().second);
  }
}

template <class Value>
void Draft<Value>::finish() {
  for (auto& [key, slot] : slots_) {
    if (!slot.content.is_changed) continue;
    std::optional<std::string> after;
    if (slot.content.now) after = to_stored(*std::move(slot.content.now));
    if (after != slot.before) state_.change(key, slot.before, after);
  }
}

template <class Value>
void Draft<Value>::rewind() {
  for (auto& [key, slot] : slots_) {
    if (!slot.content.is_changed) continue;
    slot.content = {};
    if (slot.before) from_stored(*slot.before, slot.content.now);
  }
  begin();
}

template class Draft<Node>;
template class Draft<Session>;
template class Draft<std::string>;

}  // namespace ticketd::tree
