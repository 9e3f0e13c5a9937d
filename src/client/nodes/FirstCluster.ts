import { RequestError } from '../../shared/requestErrors';

/**
 * The cluster that a client has met first. The indexes that its program passes are of that cluster, unless
 * they come with an identity. After a restore the same indexes name other logs.
 */
export class FirstCluster {
  /** Its identity; null until a node has sent one. Only this class sets it. */
  identity: string | null = null;
  /** Whether a node has sent another identity since. Only this class sets it. */
  hasChanged = false;

  met(identity: string | null): void {
    this.identity ??= identity;
    this.hasChanged ||= identity !== null && identity !== this.identity;
  }

  /** The error for an index that is used in a cluster; null if that is the first one, or unknown. */
  refusalIn(other: string | null): RequestError | null {
    if (other === null || this.identity === null || other === this.identity) return null;
    return new RequestError('POSITION_FOREIGN', {
      cause: `this client's indexes are of the cluster ${this.identity}, and this one is ${other}: its data were restored from a backup, or removed`,
      outcome: 'nothing was read or stored',
      advice: 'restart the program, or connect anew and read again',
    });
  }

  /** @throws the error of {@link refusalIn} */
  checkIndexes(other: string | null): void {
    const refusal = this.refusalIn(other);
    if (refusal !== null) throw refusal;
  }
}
