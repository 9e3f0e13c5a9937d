/** What the bench needs of a system's npm client. */
export interface Client {
  /** Resolves when the system has acknowledged the log. */
  readonly append: (key: string, value: string) => Promise<unknown>;
  /** How many logs the system holds. */
  readonly count: () => Promise<number>;
}

/** All servers of the bench listen here. */
export const HOST = '127.0.0.1';
