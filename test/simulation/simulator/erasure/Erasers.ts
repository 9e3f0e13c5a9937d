import type { KeyOptions } from '../../../../src/api';
import { ERASURE } from '../../../../src/mokka/members/ClusterLevel';
import type { Erased } from '../../../../src/shared/contract';
import { toError } from '../../../../src/shared/errors';
import { RequestError } from '../../../../src/shared/requestErrors';
import { MAY_FAIL_WITH } from '../clients/ListClients';
import type { SimulatedCluster } from '../SimulatedCluster';

const CODES = [...MAY_FAIL_WITH, 'CHANGE_REFUSED', 'UNKNOWN_OUTCOME'];

/** An erasure that was begun. It has no answer while it waits, or after it has failed. */
export interface BegunErasure {
  answer: Erased | null;
}

/** Users who erase. */
export class Erasers {
  constructor(private readonly cluster: SimulatedCluster) {}

  erase(node: number, keys: KeyOptions): BegunErasure {
    const { cluster } = this;
    const begun: BegunErasure = { answer: null };
    const process = cluster.processAt(node);
    if (process === null || process.version < ERASURE.protocolVersion) return begun;
    const trace = (at: number, words: string): void =>
      cluster.trace.add(
        at,
        'trim',
        node,
        0,
        () => `an erasure of ${JSON.stringify(keys)} on node ${node} ${words}`,
      );
    const from = cluster.checks.committedLogs.length;
    trace(cluster.now, 'begins');
    cluster.checks.erasures.requested(keys);
    const answered = (answer: Erased): void =>
      process.answer((at) => {
        trace(at, `gives ${JSON.stringify(answer)}`);
        if (answer.to < from) cluster.violated(`an erasure after log ${from} ends at ${answer.to}`);
        for (const done of this.doneBy(answer)) cluster.checks.erasures.expectDone(done, keys, answer.to);
        begun.answer = answer;
      });
    const failed = (thrown: unknown): void => {
      if (thrown instanceof RequestError && CODES.includes(thrown.code))
        trace(cluster.now, `fails: ${thrown.message}`);
      else cluster.violated(`an erasure fails: ${toError(thrown).message}`);
    };
    process.handle(() => void process.mokka.served.erasures.erase(keys).then(answered, failed));
    return begun;
  }

  /** The machines that an answer calls done. One that has lost its disk since its report starts anew. */
  private doneBy({ notDone }: Erased): number[] {
    const { cluster } = this;
    if (cluster.settings.spares > 0) return [];
    return cluster.nodes.filter(
      (node) => cluster.machine(node).lostDisks.length === 0 && notDone.every((each) => each.node !== node),
    );
  }
}
