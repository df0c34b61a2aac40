#include "tests/sim/command.h"

/// Makes jemalloc keep all freed memory, because the next seed needs about the same amount.
extern "C" const char* malloc_conf;
const char* malloc_conf = "lg_tcache_max:20,dirty_decay_ms:-1,muzzy_decay_ms:-1";

int main(int count, char** arguments) { return ticketd::sim::run_command(count, arguments); }
