# Lets one line of package.json work in sh and in Windows' cmd.exe:
#
#   set INDEX=0 && node scripts/build/start.js ; . scripts/exec.sh && node dist/cluster_node.js
#
# For cmd.exe, `set` sets a variable, and `; . scripts/exec.sh` are arguments that the build ignores. sh reads this file.

# The status of the command before the semicolon.
before=$?

# In sh, `set` has made INDEX=0 an argument.
if [ $# -gt 0 ]; then export "$@"; fi

# npm sends signals to its shell alone. So the program must take the place of the shell.
# zsh's `exec` would call this function again.
node() { unset -f node; exec node "$@"; }

return $before
