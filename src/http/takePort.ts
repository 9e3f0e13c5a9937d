import type { HttpSettings } from '../config/HttpSettings';
import { StartError } from '../errors';
import { STOP_ANSWERS_MS_MAX } from '../limits';
import { claimPort, offerPort } from '../system/offeredPorts';
import type { HttpDoor } from './HttpDoor';

/**
 * Makes the HTTP server listen on its port. A port that a user chose is claimed from a process that has it only by
 * default. A default port is offered: when another process claims it, this server closes. The returned function ends
 * the offer.
 *
 * @throws StartError PORT_TAKEN or CANNOT_LISTEN
 */
export function takePort(
  door: HttpDoor,
  { port, isDefaultPort = false }: HttpSettings,
  portLeft: () => void,
): Promise<() => void> {
  return isDefaultPort ? takeOffered(door, port, portLeft) : takeClaimed(door, port);
}

async function takeClaimed(door: HttpDoor, port: number): Promise<() => void> {
  try {
    await door.listen();
    return () => undefined;
  } catch (thrown) {
    const isTaken = thrown instanceof StartError && thrown.code === 'PORT_TAKEN';
    if (isTaken && (await claimPort(port))) return takeClaimed(door, port);
    throw thrown;
  }
}

async function takeOffered(door: HttpDoor, port: number, portLeft: () => void): Promise<() => void> {
  let listening: Promise<void> | null = null;
  // The offer comes first, so that a process which finds the port taken also finds the offer.
  const endOffer = await offerPort(port, async () => {
    await listening;
    // The first call frees the port before it returns. The second one ends requests that were not answered in time.
    void door.stop(STOP_ANSWERS_MS_MAX).then(() => door.stop(0));
    portLeft();
  });
  try {
    listening = door.listen();
    await listening;
  } catch (thrown) {
    endOffer();
    await door.stop(0);
    throw thrown;
  }
  return endOffer;
}
