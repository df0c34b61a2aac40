#include "jepsen/nemesis/choose.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <numeric>

#include "base/text/format.h"

namespace ticketd::jepsen {

Nodes all_nodes(const FaultContext& context) {
  Nodes nodes(context.cluster.size());
  std::iota(nodes.begin(), nodes.end(), 1U);
  return nodes;
}

Nodes shuffled_nodes(FaultContext& context) {
  Nodes nodes = all_nodes(context);
  context.random.shuffle(nodes);
  return nodes;
}

Nodes minority(FaultContext& context) {
  Nodes nodes = shuffled_nodes(context);
  nodes.resize(std::max<std::size_t>(1, (nodes.size() - 1) / 2));
  return nodes;
}

Nodes random_node(FaultContext& context) { return {shuffled_nodes(context).front()}; }

Nodes leader(FaultContext& context) {
  const std::uint32_t found = context.cluster.leader(std::chrono::milliseconds(500));
  return found != 0 ? Nodes{found} : random_node(context);
}

bool all_running(FaultContext& context) {
  return std::ranges::all_of(shuffled_nodes(context),
                             [&](std::uint32_t node) { return context.cluster.running(node); });
}

bool stop_cleanly(FaultContext& context, std::uint32_t node) {
  if (context.cluster.stop(node) == Ending{}) return true;
  context.failures.push_back(
      formatted("node {} did not exit cleanly; see {}", node, context.cluster.log(node).string()));
  return false;
}

std::string node_names(const Nodes& nodes) {
  std::string text;
  for (const std::uint32_t node : nodes) {
    text += (text.empty() ? "node " : ", node ") + std::to_string(node);
  }
  return text;
}

Nodes all_except(FaultContext& context, const Nodes& some) {
  Nodes others = shuffled_nodes(context);
  std::erase_if(others,
                [&](std::uint32_t node) { return std::ranges::find(some, node) != some.end(); });
  return others;
}

Nodes random_nodes(FaultContext& context) {
  Nodes nodes = shuffled_nodes(context);
  nodes.resize(static_cast<std::size_t>(context.random.between(1, nodes.size())));
  return nodes;
}

}  // namespace ticketd::jepsen
