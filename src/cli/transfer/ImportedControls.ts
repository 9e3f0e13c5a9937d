import type { LogClient } from '../../client';
import { randomSession } from '../../client/arguments/sessions';
import { ConditionFailedError, ForbiddenKeyError } from '../../shared/requestErrors';
import { parse } from '../../shared/shapes';
import type { InputLog } from './logOfLine';

/**
 * Gives each consumer of an import that the cluster lacks a control pair. Its new generation has no progress,
 * so the consumer refuses to start until a reset.
 */
export class ImportedControls {
  /** The index of each consumer's pair that this run has put. It replaces or deletes no other pair. */
  private readonly indexes = new Map<string, number>();

  /** @param onPut is called with the name of each such consumer */
  constructor(
    private readonly client: Pick<LogClient, 'kv'>,
    private readonly signal: AbortSignal,
    private readonly onPut: (name: string) => void,
  ) {}

  /**
   * @param controls the input's last put or delete of each control pair, by the consumer's name
   * @param isContinued whether an earlier run has done this, perhaps with a token for other prefixes
   */
  async write(controls: ReadonlyMap<string, InputLog>, isContinued = false): Promise<void> {
    for (const [name, log] of controls)
      await this.writeOne(name, log).catch((thrown: unknown) => {
        if (!(thrown instanceof ConditionFailedError || (isContinued && thrown instanceof ForbiddenKeyError)))
          throw thrown;
      });
  }

  private async writeOne(name: string, { key, value, kv }: InputLog): Promise<void> {
    const options = { ifIndex: this.indexes.get(name) ?? 0, signal: this.signal };
    if (kv === 'delete') {
      if (this.indexes.delete(name)) await this.client.kv().delete(key, options);
      return;
    }
    const { version, keyPrefix, order, pausedAt } = Object(parse(value)) as Record<string, unknown>;
    const control = JSON.stringify({ version, generation: randomSession(), keyPrefix, order, pausedAt });
    this.indexes.set(name, (await this.client.kv().put(key, control, options)).index);
    if (options.ifIndex === 0) this.onPut(name);
  }
}
