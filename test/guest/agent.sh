#!/bin/bash
# Runs in the guest, and carries out the scripts that Guest.ts sends to its second serial port.
# A request is a line of base64. An answer is a line with the exit status, and with stdout and stderr in base64.
exec </dev/ttyS1 >/dev/ttyS1
stty raw -echo
echo ready
while read -r script; do
  base64 -d <<<"$script" >/run/script
  bash -e -o pipefail /run/script </dev/null >/run/stdout 2>/run/stderr
  echo "$? $(base64 -w 0 /run/stdout) $(base64 -w 0 /run/stderr)"
done
