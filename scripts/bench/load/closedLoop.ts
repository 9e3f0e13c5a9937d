import type { Window } from './Window';

/**
 * Keeps `inflight` requests unanswered until the window takes no more, and counts their answers in it.
 *
 * @param request is given the number of the request, from 0.
 * @returns how many were answered, with those before and after the window.
 */
export async function closedLoop(
  window: Window,
  inflight: number,
  request: (number: number) => Promise<unknown>,
): Promise<number> {
  let sent = 0;
  const oneAfterAnother = async (): Promise<void> => {
    for (let sentAt = performance.now(); window.take(1, sentAt) > 0; sentAt = performance.now()) {
      await request(sent++);
      window.answered(performance.now(), sentAt);
    }
  };
  await Promise.all(Array.from({ length: inflight }, oneAfterAnother));
  return sent;
}
