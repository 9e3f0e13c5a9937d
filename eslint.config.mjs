/** The rules of this project's structure, and the general rules that need no types. .oxlintrc.json has the others. */
import { readdirSync } from 'node:fs';
import { posix, sep } from 'node:path';
import eslint from '@eslint/js';
import importX, { createNodeResolver } from 'eslint-plugin-import-x';
import tseslint from 'typescript-eslint';

/** What the replication core may not touch: it is given a store, a way to send, and the time. */
const impureGlobals = [
  'setTimeout',
  'setInterval',
  'setImmediate',
  'clearTimeout',
  'clearInterval',
  'process',
  'performance',
];

const impureModules = '^(node:)?(axon|mokka|net|tls|https?|fs|timers|perf_hooks|readline)(/promises)?$';

/** What the page uses of a browser. */
const browserGlobals = [
  ...['document', 'location', 'history', 'sessionStorage', 'addEventListener', 'requestAnimationFrame'],
  ...['fetch', 'Headers', 'URLSearchParams', 'AbortController', 'AbortSignal', 'TextDecoderStream'],
  ...['crypto', 'setTimeout', 'clearTimeout'],
];

/** The folders and single files of src, the lowest first. Each may import only from those before it. */
const layers = [
  ...within('client', ['', 'arguments', 'answers', 'transports', 'nodes', 'appends', 'calls', 'reads']),
  ...within('client', ['locks/Moment.ts', 'locks/HeldLock.ts', 'pairs', 'transactions', 'locks']),
  ...within('client', ['LogClient.ts', 'consumers', 'index.ts']),
  ...['errors.ts', 'limits', 'text', 'system', 'collections', 'entry', 'api.ts'],
  ...within('config', ['input', 'members', '']),
  ...within('http', ['page', 'answers', 'access', 'contract', 'requests', 'lines', 'routes', '']),
  ...within('storage', ['', 'directory', 'keys', 'segments', 'search', 'room', 'archive', 'journal']),
  ...within('storage', ['receipts', 'earlier', 'durable', 'watch', 'backup']),
  ...within('transport', ['tls', '']),
  ...within('mokka', [
    'messages',
    'context.ts',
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
  ...within('cli', ['files', 'answers', 'render', 'process', 'commands', 'lines', 'terminal']),
  ...within('cli', ['socket', 'local', 'remote', 'shell', 'transfer', 'backups']),
  ...within('cli', ['hold', 'consumers', 'cluster', '']),
  ...['TCPMokka.ts', 'node', 'cluster_node.ts', 'embedded', 'index.ts'],
  ...within('bin', ['members', '']),
];

/** Layers in a folder. The empty name means the folder's own files. */
function within(folder, names) {
  return names.map((name) => posix.join(folder, name));
}

/** The layer of a file of src: the file itself, if it is listed, or else its folder. */
function layerOf(file) {
  const layer = [file, posix.dirname(file)].find((name) => layers.includes(name));
  if (layer === undefined) throw new Error(`src/${file} is in no layer: add its folder to eslint.config.mjs`);
  return layers.indexOf(layer);
}

const sources = readdirSync(new URL('src', import.meta.url), { recursive: true })
  .filter((file) => file.endsWith('.ts'))
  .map((file) => file.replaceAll(sep, '/'))
  .map((file) => ({ path: `./src/${file}`, layer: layerOf(file) }));

const filesWhere = (holds) => sources.filter(({ layer }) => holds(layer)).map(({ path }) => path);

const upward = layers
  .map((_, at) => ({
    target: filesWhere((layer) => layer === at),
    from: filesWhere((layer) => layer > at),
    message: 'nothing imports upward: see the layers in eslint.config.mjs',
  }))
  .filter(({ target, from }) => target.length > 0 && from.length > 0);

/** A program's client holds nothing of a node, and runs in a browser too. */
const clientAlone = {
  target: './src/client',
  from: './src',
  except: ['./client'],
  message: 'the client imports nothing of a node',
};

const sharedByTests = [
  { target: './test/support', from: './test', except: ['./support'] },
  { target: './test/!(unit)/**', from: './test/unit' },
  { target: './test/!(integration)/**', from: './test/integration' },
].map((zone) => ({ ...zone, message: 'what tests share belongs in test/support' }));

/** As in `const [a, b] = [x, y]`, where each name is far from its value. */
const parallelDeclaration = {
  selector: 'VariableDeclarator[id.type=ArrayPattern] > ArrayExpression.init:not(:has(> SpreadElement))',
  message: 'Write one declaration for each name.',
};

/** Programs that no compiler has seen: they run before there is one, or inside the compiled product. */
const PLAIN_SCRIPTS = [
  '*.mjs',
  '*.js',
  '.ci/*.js',
  'scripts/build/*.js',
  'test/{support/*,portability,released}/*.cjs',
];

export default tseslint.config(
  { ignores: ['dist/', 'coverage/', 'data/', 'node_modules/'] },
  eslint.configs.recommended,
  tseslint.configs.strict,
  {
    rules: {
      'max-lines-per-function': ['error', { max: 70, skipBlankLines: true, skipComments: true }],
      'max-lines': ['error', { max: 700, skipBlankLines: true, skipComments: true }],
      complexity: ['error', { max: 20, variant: 'modified' }],
      'no-restricted-imports': [
        'error',
        { name: 'readline', message: "Use 'node:readline': npm has a package of that name." },
      ],
    },
  },
  {
    files: ['src/**/*.ts'],
    plugins: { 'import-x': importX },
    settings: {
      'import-x/resolver-next': [createNodeResolver({ extensions: ['.ts', '.d.ts', '.js'] })],
      // Without this, no-cycle reads only JavaScript files, and so finds nothing.
      'import-x/extensions': ['.ts'],
    },
    rules: {
      'import-x/no-cycle': ['error', { ignoreExternal: true }],
      'import-x/no-restricted-paths': ['error', { zones: [...upward, clientAlone] }],
    },
  },
  {
    files: ['{src,scripts}/**/*.{ts,js}'],
    rules: { 'no-restricted-syntax': ['error', parallelDeclaration] },
  },
  {
    files: ['src/**/*.ts'],
    ignores: ['src/config/members/keyPair.ts'],
    rules: {
      'no-restricted-syntax': [
        'error',
        parallelDeclaration,
        {
          selector: 'PrivateIdentifier',
          message: "Members are `private`; NodeKeys alone hides secrets by '#'.",
        },
      ],
    },
  },
  {
    // Prettier wraps code, but no comments. Rows of tables, types and directives must stay on one line.
    files: ['src/**/*.{ts,js}'],
    rules: {
      'max-len': ['error', { comments: 110, code: 1000, ignorePattern: '\\* \\||@type|eslint-disable' }],
    },
  },
  {
    files: ['src/**/*.ts'],
    ignores: ['src/system/*.ts'],
    rules: {
      'no-restricted-properties': [
        'error',
        { object: 'process', property: 'platform', message: 'src/system has what differs between systems.' },
      ],
    },
  },
  {
    files: ['src/mokka/{log,pairs,expiry,replication,pushes,election}/*.ts'],
    rules: {
      'no-restricted-globals': ['error', ...impureGlobals],
      'no-restricted-properties': [
        'error',
        { object: 'Date', property: 'now', message: 'The core is given the time.' },
        { object: 'Math', property: 'random', message: 'The core is deterministic.' },
      ],
      'no-restricted-imports': [
        'error',
        {
          patterns: [
            { regex: impureModules, message: 'The core is given a store, a way to send, and the time.' },
          ],
        },
      ],
    },
  },
  {
    files: ['src/client/**/*.ts'],
    rules: {
      'no-restricted-globals': ['error', 'Buffer', 'process', 'require', 'setImmediate'],
      'no-restricted-imports': [
        'error',
        { patterns: [{ regex: '^[^.]', allowTypeImports: true, message: 'The client has no dependency.' }] },
      ],
    },
  },
  {
    files: ['test/**/*.ts'],
    plugins: { 'import-x': importX },
    settings: { 'import-x/resolver-next': [createNodeResolver({ extensions: ['.ts'] })] },
    rules: {
      'max-lines-per-function': 'off',
      'import-x/no-restricted-paths': ['error', { zones: sharedByTests }],
    },
  },
  {
    // A browser runs these files as they are. `npm run typecheck` checks their types.
    files: ['src/http/page/*.js'],
    rules: { 'max-lines': ['error', { max: 400 }] },
    languageOptions: { globals: Object.fromEntries(browserGlobals.map((name) => [name, 'readonly'])) },
  },
  {
    files: PLAIN_SCRIPTS,
    rules: { '@typescript-eslint/no-require-imports': 'off' },
    languageOptions: {
      globals: Object.fromEntries(
        [
          'module',
          'exports',
          'require',
          'process',
          'console',
          '__dirname',
          '__filename',
          'setInterval',
          'structuredClone',
          'URL',
        ].map((name) => [name, 'readonly']),
      ),
    },
  },
);
