import type { BenchNode } from '../cluster/BenchNode';
import { askForLoad } from './askForLoad';
import type { Load, LoadResult, OnProgress } from './load';
import { PipeLoad } from './PipeLoad';

/**
 * Loads a node, from this process or, where it is a library node, inside its own.
 *
 * @throws Error when a request is refused, the node ends, or it does not answer for long.
 */
export function runLoad(node: BenchNode, load: Load, onProgress: OnProgress): Promise<LoadResult> {
  return node.options.mode === 'library'
    ? askForLoad(node, `node ${node.index}`, { load }, onProgress)
    : new PipeLoad(node, load, onProgress).result;
}
