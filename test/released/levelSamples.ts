import { readJson } from './samples';

/** The samples of release 0.3.0, from before and after a change of members, as README.md describes them. */

interface Logs {
  readonly floor: number;
  readonly lastLog: number;
  readonly logs: number;
  readonly lastLogHash: string;
}

interface Entries {
  readonly entries: number;
  readonly head: string;
}

interface Directories extends Logs {
  /** The file in `cluster` that the nodes run with. */
  readonly config: string;
  readonly level: number;
  readonly identity?: string;
  readonly nodes: Readonly<Record<string, Entries>>;
}

/** An append over HTTP, and the log that it made. */
interface Retry {
  readonly idempotencyKey: string;
  readonly key: string;
  readonly value: string;
  readonly index: number;
  readonly hash: string;
}

interface Manifest {
  readonly token: string;
  readonly retries: readonly Retry[];
  readonly directories: Readonly<Record<string, Directories>>;
  readonly backups: Readonly<Record<string, Logs & Entries>>;
}

const manifest = readJson('manifest.json', '0.3.0') as Manifest;

export const { token: TOKEN, retries: RETRIES } = manifest;
export const DIRECTORIES = Object.entries(manifest.directories);
export const BACKUPS = Object.entries(manifest.backups);
