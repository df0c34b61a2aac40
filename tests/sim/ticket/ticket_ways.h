// The kinds of requests of the ticket service.
#pragma once

#include "tests/sim/way.h"

namespace ticketd::sim {

class Simulation;

Ways ticket_ways(Simulation& simulation);

}  // namespace ticketd::sim
