import type { Pair, RenewalResult } from '../../../../src/api';
import { toError } from '../../../../src/shared/errors';
import { RequestError } from '../../../../src/shared/requestErrors';
import { RENEWABLE_MS_MAX } from '../../../../src/shared/limits';
import type { Clients } from '../clients/Clients';
import { MAY_FAIL_WITH } from '../clients/ListClients';
import type { SimulatedCluster } from '../SimulatedCluster';
import type { HolderPlan } from './expiryPlan';

/** A pair with a TTL, as its holder knows it. The index is 0 until the put is answered. */
export type Held = Pick<Pair, 'key' | 'value'> & { readonly ttlMs: number; index: number };

/** Clients that put pairs with a TTL, and renew them. `ExpiryChecks` learns what they may rely on. */
export class Holders {
  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly clients: Clients,
  ) {}

  hold({ put, renewals }: HolderPlan): Held {
    const { cluster } = this;
    const held = { key: put.key, value: put.value, ttlMs: put.ttlMs, index: 0 };
    cluster.checks.expiry.sent(held, cluster.now);
    this.clients.push(put, (index) => {
      held.index = index;
      let at = cluster.now;
      for (const { after, node } of renewals) cluster.at((at += after), () => this.renew(node, held));
    });
    return held;
  }

  /** `done` is not called after an error, or if the node dies. */
  renew(node: number, held: Held, done: (result: RenewalResult) => void = () => undefined): void {
    const { cluster } = this;
    const process = cluster.processAt(node);
    if (process?.knowsTransactions !== true) return;
    const sentAt = cluster.now;
    const what = `the renewal of ${held.key}@${held.index} on node ${node}`;
    const trace = (words: string): void =>
      cluster.trace.add(cluster.now, 'list', node, 0, () => `${what} ${words}`);
    const wasPresent = this.isPresent(held);
    const wrong = held.ttlMs > RENEWABLE_MS_MAX ? 'renewed' : 'unrenewable';
    const answered = ([result = wrong]: RenewalResult[]): void =>
      process.answer(() => {
        trace(`gives ${result}`);
        if (result === wrong || (!wasPresent && result !== 'changed'))
          cluster.violated(`${what} gives ${result}`);
        if (result === 'renewed') cluster.checks.expiry.sent(held, sentAt);
        done(result);
      });
    const failed = (thrown: unknown): void => {
      const { message } = toError(thrown);
      const codes = [...MAY_FAIL_WITH, 'CHANGE_REFUSED'];
      if (thrown instanceof RequestError && codes.includes(thrown.code)) trace(`fails: ${message}`);
      else cluster.violated(`${what} fails: ${message}`);
    };
    trace('begins');
    process.handle(() => void process.mokka.served.renewals.renew({ pairs: [held] }).then(answered, failed));
  }

  /** Whether no committed log has replaced or deleted it. */
  isPresent({ key, index }: Held): boolean {
    const { checks } = this.cluster;
    return index > checks.committedLogs.length || checks.pairs.present.get(key)?.index === index;
  }
}
