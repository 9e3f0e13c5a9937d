import type { Prompt } from '../prompt/lines/Prompt';
import { STOP_ANSWERS_MS_MAX } from '../limits/process';
import type { ReplicatedMokka } from '../mokka/ReplicatedMokka';

/** A source of requests: a prompt, the servers, or the node's own client. */
export type Input = Pick<Prompt, 'stop'>;

/**
 * Answers the running requests, disconnects the node from its peers, and then answers the requests that
 * waited for the cluster. A step that fails does not prevent the next.
 */
export async function leave(mokka: ReplicatedMokka, inputs: readonly Input[]): Promise<void> {
  const stopInputs = (): Promise<unknown> =>
    Promise.all(inputs.map((input) => input.stop(STOP_ANSWERS_MS_MAX)));
  await stopInputs()
    .finally(() => mokka.disconnect())
    .finally(stopInputs);
}
