#!/bin/sh
# Usage: end.sh ID, with a pipe as its input. When the pipe closes, which it does however its writer ends, kills each
# process that has the run ID in TEST_RUNS of its environment: all that the run's tests started and did not end.

# The ps of macOS shows environments with -E. That of Linux refuses the option, and there /proc has them.
processes_of() {
  if all=$(ps -A -ww -E -o pid= -o args= 2> /dev/null); then
    printf '%s\n' "$all" | LC_ALL=C awk "/ TEST_RUNS=[0-9a-f -]*$1/ { print \$1 }"
  else
    grep -lszE "^TEST_RUNS=.*$1" /proc/[0-9]*/environ | cut -d / -f 3
  fi
}

cat > /dev/null
for _ in $(seq 100); do
  # A process that is killed may just have started another one, which the next pass finds.
  left=$(processes_of "$1")
  [ -z "$left" ] && exit
  # One may have ended since.
  kill -9 $left 2> /dev/null
  sleep 0.1
done
