# Runs the program $1 as an empty node, until standard input has a line or ends. So the node and its
# directory go away even if the tests are killed. Start this script in a process group of its own.
# Each library has a copy of these commands.
exec 2>&1
trap '' PIPE  # the caller reads the log only until the node serves
directory=$(mktemp -d "${TMPDIR:-/tmp}/ticketd-XXXXXX") || exit
"$1" start --id 1 --path "$directory/data" --http-port 0 --raft-port 0 --durability low &
trap '' HUP INT TERM
exec >/dev/null 2>&1  # so that the log ends if the node does
read -r _
kill -TERM -$$
wait
rm -rf "$directory"
