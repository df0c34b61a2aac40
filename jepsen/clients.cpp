#include "jepsen/clients.h"

#include "jepsen/plugin.h"

namespace ticketd::jepsen {

StepClients::StepClients(const Plugin& plugin, const ClientSetup& setup)
    : plugin_(plugin),
      file_(setup.options.directory / plugin.format().file),
      recorder_(file_, setup.begin, plugin.format().title) {}

const Subject& StepClients::subject() const { return plugin_.subject(); }

Status StepClients::check_history(RunResult& result) {
  if (Status closed = recorder_.close(); !closed.ok()) return closed;
  return plugin_.check_file(file_, result);
}

}  // namespace ticketd::jepsen
