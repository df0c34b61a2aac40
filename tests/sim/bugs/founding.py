"""Bugs in founding a cluster from a --cluster list."""

from .bug import Bug, Edit

FOUNDING = ("--founding",)

BUGS = (
    Bug("full-cluster-forgotten", "a node forgets a cluster that may be open already", (
        Edit("replica/members/founding.cpp", "  if (newest.is_full()) return State::kFull;\n",
             "  if (newest.is_full()) return State::kClosed;\n"),), FOUNDING),
    Bug("founded-over-a-silent-one",
        "a cluster is founded although a node on the list does not answer", (
        Edit("replica/members/founding.cpp",
             "  if (const auto silent = view.silent_one()) {\n",
             "  if (const auto silent = view.silent_one(); silent && place > 0) {\n"),), FOUNDING),
    Bug("opened-by-a-majority",
        "a cluster opens before every initial member has saved that it may", (
        Edit("raft/membership.cpp",
             "                     [full](const Progress& follower) { return "
             "follower.match_index >= full; });\n",
             "                     [full](const Progress& follower) {\n"
             "                       return follower.match_index >= full ||\n"
             "                              follower.id.node.value > 2;\n"
             "                     });\n"),), FOUNDING),
)
