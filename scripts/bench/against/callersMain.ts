/** The process of one side's clients. It takes the steps that the bench sends, and ends with it. */
import { toError } from '../../../src/shared/errors';
import { connectShipped } from '../clients/mokka';
import { Payloads } from '../load/requests';
import { Callers } from './Callers';
import { TURN_OF_FIGURE } from './figures';
import type { Answer, Step } from './Side';

let callers: Callers | undefined;

async function take(step: Step): Promise<number> {
  if (typeof step === 'object') {
    const { load, keyBytes, valueBytes, port, token, build } = step;
    callers = new Callers(load, new Payloads(keyBytes, valueBytes), () => connectShipped(port, token, build));
  }
  if (callers === undefined) throw new Error('no load has begun');
  if (step === 'turn') return TURN_OF_FIGURE[callers.load.figure](callers);
  await (step === 'finish' ? callers.finish() : callers.prepare());
  return 0;
}

function send(answer: Answer): void {
  // The callback takes the error of a bench that is just gone; 'disconnect' says so too.
  process.send?.(answer, undefined, undefined, () => undefined);
}

process.on('message', (step: Step) => {
  take(step).then(send, (thrown: unknown) => send({ failed: toError(thrown).message }));
});
process.on('disconnect', () => process.exit(1));
