import { Worker, type MessagePort } from 'node:worker_threads';

/** Memory limits of a thread, MB. It runs only one small loop. */
const THREAD_LIMITS = {
  maxOldGenerationSizeMb: 8,
  maxYoungGenerationSizeMb: 2,
  codeRangeSizeMb: 4,
  stackSizeMb: 1,
};

/**
 * Starts a thread for a short piece of code. It does not keep the process alive, and gets none of the
 * process's flags, environment variables or streams.
 *
 * @param failed called when the thread could not start after this call, or has ended early
 * @param ports the message ports in `workerData`
 */
export function startThread(
  code: string,
  workerData: object,
  failed: (error: Error) => void,
  ports: MessagePort[] = [],
): Worker {
  const worker = new Worker(code, {
    eval: true,
    workerData,
    transferList: ports,
    execArgv: [],
    env: {},
    stdout: true,
    stderr: true,
    resourceLimits: THREAD_LIMITS,
  });
  worker.on('error', failed);
  worker.unref();
  return worker;
}

/** A number that threads share, for `Atomics`. */
export function sharedNumber(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
}
