import type { ChildProcess } from 'node:child_process';
import type { BenchNode } from '../cluster/BenchNode';
import { fromLibraryNode, type ToLibraryNode } from '../cluster/libraryMessages';
import type { Load, LoadResult, OnProgress } from './load';
import { PipeLoad } from './PipeLoad';

/**
 * Loads a node, from this process or, where it is a library node, inside its own.
 *
 * @throws Error when a request is refused, the node ends, or it does not answer for long.
 */
export function runLoad(node: BenchNode, load: Load, onProgress: OnProgress): Promise<LoadResult> {
  return node.options.mode === 'library'
    ? requestLoad(node, `node ${node.index}`, { load }, onProgress)
    : new PipeLoad(node, load, onProgress).result;
}

/** A process that runs loads by itself. */
interface Loader {
  readonly process: ChildProcess;
  readonly ended: Promise<void>;
}

/**
 * Requests a load from a process over IPC.
 *
 * @param name of the process, for errors.
 * @throws Error when the load fails, or the process ends.
 */
export async function requestLoad(
  loader: Loader,
  name: string,
  message: ToLibraryNode,
  onProgress: OnProgress,
): Promise<LoadResult> {
  let onMessage: (message: unknown) => void = () => undefined;
  const result = new Promise<LoadResult>((resolve, reject) => {
    onMessage = (received) => {
      const { data } = fromLibraryNode.safeParse(received);
      // Nodes also send messages that are meant for `npm start`.
      if (data === undefined) return;
      if ('progress' in data) onProgress(data.progress);
      else if ('result' in data) resolve(data.result);
      else reject(new Error(`${name}: ${data.failed}`));
    };
    loader.process.on('message', onMessage);
    void loader.ended.then(() => reject(new Error(`${name} ended under load`)));
    loader.process.send(message);
  });
  return result.finally(() => loader.process.off('message', onMessage));
}
