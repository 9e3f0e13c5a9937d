import { RequestError } from '../../shared/requestErrors';

/** A read that runs once at a time. If the node refuses it, as without a leader, the next run tries again. */
export class BackgroundRead {
  private running: Promise<void> | null = null;

  constructor(private readonly read: () => Promise<void>) {}

  /** Begins the read unless it runs. Resolves when it has ended. */
  run(): Promise<void> {
    return (this.running ??= this.read()
      .finally(() => (this.running = null))
      .catch((thrown: unknown) => {
        if (!(thrown instanceof RequestError)) throw thrown;
      }));
  }
}
