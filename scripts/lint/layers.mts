/** Which file may import which. All paths are relative to the root of the clone, and have no extension. */
import { posix } from 'node:path';

/** The folders and single files of src, the lowest first. Each may import only from those before it. */
const LAYERS = [
  ...within('shared', ['', 'consumers']),
  ...within('client', ['', 'arguments', 'answers', 'transports', 'nodes', 'appends', 'calls', 'reads']),
  ...within('client', ['locks/Moment', 'locks/HeldLock', 'pairs', 'transactions', 'locks']),
  ...within('client', ['LogClient', 'consumers', 'index']),
  ...['limits', 'text', 'system', 'collections', 'entry', 'api'],
  ...within('config', ['input', 'members', '']),
  ...within('http', ['page', 'answers', 'access', 'contract', 'requests', 'lines', 'routes', '']),
  ...within('storage', ['', 'directory', 'keys', 'segments', 'search', 'room', 'archive', 'journal']),
  ...within('storage', ['receipts', 'earlier', 'durable', 'watch', 'backup']),
  ...within('transport', ['tls', '']),
  ...within('mokka', [
    'messages',
    'context',
    'members',
    'log',
    'pairs',
    'expiry',
    'replication',
    'pushes',
    'election',
  ]),
  ...within('mokka', ['status', 'requests', 'changes', '']),
  ...['consumers', 'metrics'],
  ...within('prompt', ['answers', 'render', 'commands', 'lines', 'terminal', 'socket', '']),
  ...within('cli', [
    'process',
    'local',
    'remote',
    'shell',
    'transfer',
    'backups',
    'hold',
    'consumers',
    'cluster',
  ]),
  ...['TCPMokka', 'node', 'cluster_node', 'embedded', 'index'],
  ...within('bin', ['members', '']),
];

/** Layers in a folder. The empty name means the folder's own files. */
function within(folder: string, names: readonly string[]): string[] {
  return names.map((name) => posix.join(folder, name));
}

/** The layer of a file of src: the file itself, if it is listed, or else its folder. -1 if it has none. */
export function layerOf(file: string): number {
  const path = posix.relative('src', file);
  return LAYERS.indexOf(LAYERS.includes(path) ? path : posix.dirname(path));
}

/** The rule that an import breaks, or null. */
export function faultOfImport(importer: string, imported: string): string | null {
  const isIn = (folder: string): boolean => imported.startsWith(`${folder}/`);
  if (importer.startsWith('src/')) {
    if (importer.startsWith('src/client/') && !isIn('src/client') && !isIn('src/shared'))
      return 'The client imports nothing of a node.';
    return layerOf(imported) > layerOf(importer)
      ? 'Nothing imports upward: see scripts/lint/layers.mts.'
      : null;
  }
  const own = importer.split('/', 2).join('/');
  const isForeign = own === 'test/support' ? isIn('test') : isIn('test/unit') || isIn('test/integration');
  return own.startsWith('test/') && isForeign && !isIn(own)
    ? 'What tests share belongs in test/support.'
    : null;
}
