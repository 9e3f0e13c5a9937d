import { rmSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { draftsOf, Replacement, targetOf, writing, notWritten } from './Replacement';

/**
 * How long, in ms, a process may hold the lock of the token file before another one takes it. A change takes
 * one sync. A process that was only slow loses nothing, so this can be as short as a person likes to wait
 * after a process was killed with the lock.
 */
export const FILE_LOCK_HELD_MS = 2000;

/** The longest pause, in ms, between two checks of the token file's lock: about as long as a change takes. */
const FILE_LOCK_POLL_MS = 40;

/**
 * How long, in ms, a command waits for the token file's lock in all. It is enough to fill the file with
 * tokens that are all created at once.
 */
export const FILE_LOCK_WAIT_MS_MAX = 60_000;

/**
 * Changes a file that other processes may change at the same time, and loses none of the changes. `next`
 * reads the file and returns its new text. It may be called more than once.
 *
 * The lock is the draft, which is the temporary file of a {@link Replacement}. A process reads the file only
 * after it has made its draft and seen no other. Another process's draft that stays for FILE_LOCK_HELD_MS is
 * removed, since its process may have been killed. If that process was only slow, it has no draft left to
 * rename, and begins again. So no clock and no process id has to be trusted.
 *
 * @param mode the permissions of the file if it does not exist yet
 * @throws the errors of `next`; FileError FILE_FAILED
 */
export async function changeText(path: string, mode: number, next: () => string): Promise<void> {
  const target = writing(path, () => targetOf(path));
  const began = performance.now();
  const firstSeen = new Map<string, number>();
  let heldMs = FILE_LOCK_HELD_MS;
  while (performance.now() - began < FILE_LOCK_WAIT_MS_MAX) {
    if (writing(path, () => isFree(target, firstSeen, heldMs))) {
      const replacement = writing(path, () => new Replacement(target, mode));
      try {
        if (writing(path, () => draftsOf(target)).every((draft) => draft === replacement.draft)) {
          const text = next();
          if (writing(path, () => replacement.commit(text))) return;
          // Another process removed this draft as stale, so wait longer before removing one in return. On a
          // slow disk, two processes would otherwise take the lock from each other for ever.
          heldMs *= 2;
        }
      } finally {
        writing(path, () => replacement.discard());
      }
    }
    // The pause is random, so that two processes that have collided do not collide again.
    await pause(Math.random() * FILE_LOCK_POLL_MS);
  }
  const seconds = FILE_LOCK_WAIT_MS_MAX / 1000;
  throw notWritten(path, new Error(`other processes have been changing it for ${seconds} s: try again`));
}

/**
 * Whether no draft (a writer's temporary file) locks the file. Removes drafts that this process has seen for
 * `heldMs`.
 */
function isFree(target: string, firstSeen: Map<string, number>, heldMs: number): boolean {
  const drafts = draftsOf(target);
  const now = performance.now();
  for (const draft of drafts)
    if (now - firstSeen.getOrInsert(draft, now) >= heldMs) rmSync(draft, { force: true });
  return drafts.length === 0;
}
