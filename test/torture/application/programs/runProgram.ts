import { connect, type LogClient } from 'mokka-cluster/client';

/**
 * Runs a program with a client, and a signal that aborts at SIGTERM. Any error ends the process, and so fails
 * the run. No program catches one of an outage, because each is far shorter than the client's deadline.
 */
export function runProgram(main: (log: LogClient, stop: AbortSignal) => Promise<unknown>): void {
  const { MOKKA_URL = '', MOKKA_TOKEN = '' } = process.env;
  const log = connect({ endpoints: MOKKA_URL.split(','), token: MOKKA_TOKEN });
  const stop = new AbortController();
  process.once('SIGTERM', () => stop.abort());
  main(log, stop.signal).catch((error: unknown) => {
    console.error(error);
    process.exit(1);
  });
  console.log(`started with ${require.resolve('mokka-cluster/client')}`);
}
