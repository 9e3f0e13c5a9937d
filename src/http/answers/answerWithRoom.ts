import { HTTP_BYTES_OWN } from '../../limits/http';
import type { HttpExchange } from './HttpExchange';
import type { BytesUnderWay } from './BytesUnderWay';
import type { HttpAnswer } from './problemAnswer';

/**
 * Sends the answer that `read` returns, once there is room for it. An answer may have a megabyte, and many requests may
 * wait for room. So a request that has to wait drops its answer, and reads it again when there is room.
 *
 * @throws RequestError BUSY
 */
export async function answerWithRoom(
  exchange: HttpExchange,
  bytes: BytesUnderWay,
  read: () => Promise<HttpAnswer>,
): Promise<void> {
  let answer: HttpAnswer | null = await read();
  const { length } = answer.body;
  if (length > HTTP_BYTES_OWN) {
    let release = bytes.tryTake(length);
    if (release === null) {
      answer = null;
      release = await bytes.take(length);
    }
    exchange.holdUntilClosed(release);
    if (exchange.gone) return;
  }
  exchange.answer(answer ?? (await read()));
}
