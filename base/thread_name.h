// Names for threads, which `top -H`, debuggers and profilers show.
#pragma once

#include <sys/prctl.h>

namespace ticketd {

/// Call this first in each new thread. Linux keeps 15 characters. Never rename the main thread: its
/// name is the process name, which `ps`, `pgrep` and `pidof` search.
inline void name_this_thread(const char* name) { ::prctl(PR_SET_NAME, name); }

}  // namespace ticketd
