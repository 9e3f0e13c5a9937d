import { spawn, type ChildProcess } from 'node:child_process';
import { canListProcesses } from './processes';

/**
 * The guard's program. It uses only what is built into each shell, because a small image has no `ps`. It
 * lists the processes until it finds no new group, since a process can start one before it is killed.
 */
const SCRIPT = `
read session || exit
if read leader_has_ended; then
  read end
  # A process with the id of the ended leader belongs to another session.
  if kill -0 "$session" || { [ "$1" = list ] && [ -e "/proc/$session" ]; }; then exit; fi
fi
kill -KILL "-$session"
[ "$1" = list ] || exit
killed=" $session " before=
while [ "$killed" != "$before" ]; do
  before=$killed
  for file in /proc/[0-9]*/stat; do
    # The name of a process can have line ends. After it come state, parent, group and session.
    last=
    while read -r line; do last=$line; done < "$file"
    set -- \${last##*") "}
    [ "$4" = "$session" ] || continue
    case $killed in *" $3 "*) continue ;; esac
    kill -KILL "-$3"
    killed="$killed$3 "
  done
done`;

/**
 * A watchdog process that kills a session if this process dies, even by SIGKILL. It is a shell that waits for
 * the end of its stdin. It has a session of its own, so no signal for this process reaches it. Without
 * /bin/sh it does nothing.
 */
export class SessionGuard {
  private readonly shell = spawn('/bin/sh', ['-c', SCRIPT, 'guard', canListProcesses() ? 'list' : ''], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });

  constructor() {
    this.shell.on('error', () => undefined).stdin.on('error', () => undefined);
  }

  /** Guards the session that this child leads. */
  watch(leader: ChildProcess): void {
    if (leader.pid === undefined) return;
    this.shell.stdin.write(`${leader.pid}\n`);
    leader.once('exit', () => this.shell.stdin.write('\n'));
  }

  /** Ends the guard, and leaves the session alone. */
  close(): void {
    this.shell.kill('SIGKILL');
  }
}
