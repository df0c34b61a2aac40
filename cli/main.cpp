#include "cli/commands/command_line.h"
#include "cli/console.h"

int main(int argument_count, char** arguments) {
  ticketd::cli::open_missing_streams();
  return ticketd::cli::run_command_line(argument_count, arguments);
}
