import { toError } from '../../../src/shared/errors';
import { toLibraryNode, type FromLibraryNode } from '../cluster/libraryMessages';
import type { Client } from './Client';
import { ClientLoad } from './ClientLoad';

/**
 * Runs the loads that the bench requests over IPC, and ends this process with the bench.
 *
 * @param open is called with the first message, once for each client. Later loads use the same clients.
 */
export function answerLoads(open: (message: unknown) => Promise<Client>): void {
  let loads: ClientLoad | undefined;
  const answer = async (message: unknown): Promise<void> => {
    try {
      const { load } = toLibraryNode.parse(message);
      loads ??= new ClientLoad(() => open(message));
      send({ result: await loads.run(load, (progress) => send({ progress })) });
    } catch (thrown) {
      send({ failed: toError(thrown).message });
    }
  };
  process.on('message', (message) => void answer(message));
  process.on('disconnect', () => process.exit(1));
}

function send(message: FromLibraryNode): void {
  // The callback takes the error of a bench that is just gone; 'disconnect' says so too.
  process.send?.(message, undefined, undefined, () => undefined);
}
