import { RequestError } from '../../shared/requestErrors';

/** Takes a node's refusal of a request, as without a leader. It throws any other error again. */
export function nullIfRefused(thrown: unknown): null {
  if (thrown instanceof RequestError) return null;
  throw thrown;
}

/** A read that runs once at a time. If the node refuses it, the next run tries again. */
export class BackgroundRead {
  private running: Promise<unknown> | null = null;

  constructor(private readonly read: () => Promise<void>) {}

  /** Begins the read unless it runs. Resolves when it has ended. */
  run(): Promise<unknown> {
    return (this.running ??= this.read()
      .finally(() => (this.running = null))
      .catch(nullIfRefused));
  }
}
