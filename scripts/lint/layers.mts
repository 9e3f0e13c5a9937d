/** Which file may import which. All paths are relative to the root of the clone, and have no extension. */
import { posix } from 'node:path';

/**
 * The layers of src, the lowest first. Each is a row of parts that stand side by side, and do not import
 * each other. A part lists its folders and single files, of which each may import only those before it.
 */
const LAYERS: readonly (readonly (readonly string[])[])[] = [
  [within('shared', ['', 'consumers'])],
  [
    [
      'limits',
      'text',
      'system',
      'collections',
      'entry',
      'api',
      ...within('config', ['input', 'members', '']),
    ],
  ],
  [
    within('http', ['page', 'answers', 'access', 'contract', 'requests', 'lines', 'routes', '']),
    [
      ...within('storage', ['', 'directory', 'keys', 'segments', 'search', 'room', 'archive', 'journal']),
      ...within('storage', ['receipts', 'erasure', 'earlier', 'durable', 'watch']),
    ],
    within('transport', ['tls', '']),
  ],
  [
    [
      ...within('mokka', ['messages', 'context', 'members', 'log', 'pairs', 'expiry', 'replication']),
      ...within('mokka', ['pushes', 'election', 'status', 'requests', 'erasure', 'changes', '']),
    ],
    ['backup'],
  ],
  [
    [
      ...within('consumers', ['records', 'backlog', 'keys', 'workers', 'leader', 'status', 'changes', '']),
      'metrics',
      'TCPMokka',
    ],
  ],
  [
    within('prompt', ['answers', 'render', 'commands', 'lines', 'terminal', 'socket', '']),
    [
      ...within('client', ['', 'arguments', 'answers', 'transports', 'nodes', 'appends', 'calls', 'reads']),
      ...within('client', ['locks/Moment', 'locks/HeldLock', 'pairs', 'transactions', 'events', 'locks']),
      ...within('client', ['LogClient', 'consumers', 'index']),
    ],
  ],
  [
    [
      ...within('cli', ['process', 'local', 'remote', 'shell', 'transfer', 'backups']),
      ...within('cli', ['hold', 'consumers', 'cluster']),
    ],
  ],
  [['node', 'cluster_node', 'embedded', 'index', ...within('bin', ['members', ''])]],
];

/** Folders or files in a folder. The empty name means the folder's own files. */
function within(folder: string, names: readonly string[]): string[] {
  return names.map((name) => posix.join(folder, name));
}

const POSITIONS = new Map(
  LAYERS.flatMap((parts, layer) =>
    parts.flatMap((part) => part.map((name, order) => [name, { layer, part, order }] as const)),
  ),
);

/** The position of a file of src: its own, if it is listed, or else that of its folder. */
export function positionOf(file: string) {
  const path = posix.relative('src', file);
  return POSITIONS.get(path) ?? POSITIONS.get(posix.dirname(path));
}

function importsDownward(importer: string, imported: string): boolean {
  const from = positionOf(importer);
  const to = positionOf(imported);
  if (from === undefined || to === undefined) return true;
  return from.part === to.part ? to.order <= from.order : to.layer < from.layer;
}

/** The rule that an import breaks, or null. */
export function faultOfImport(importer: string, imported: string): string | null {
  const isIn = (folder: string): boolean => imported.startsWith(`${folder}/`);
  if (importer.startsWith('src/')) {
    if (importer.startsWith('src/client/') && !isIn('src/client') && !isIn('src/shared'))
      return 'The client imports nothing of a node.';
    return importsDownward(importer, imported)
      ? null
      : 'Nothing imports upward or sideways: see scripts/lint/layers.mts.';
  }
  const own = importer.split('/', 2).join('/');
  const isForeign = own === 'test/support' ? isIn('test') : isIn('test/unit') || isIn('test/integration');
  return own.startsWith('test/') && isForeign && !isIn(own)
    ? 'What tests share belongs in test/support.'
    : null;
}
