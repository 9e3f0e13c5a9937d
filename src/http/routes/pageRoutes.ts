import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { toError } from '../../shared/errors';
import { RequestError } from '../../shared/requestErrors';
import { lacksDescriptors } from '../../system/systemErrors';
import { NOT_STORED } from '../answers/jsonAnswer';
import type { HttpExchange } from '../answers/HttpExchange';
import type { Route } from '../contract/Route';

/** The folder with the page's files. null in a bundle that is an ES module, which has no `__dirname`. */
const PAGE = typeof __dirname === 'string' ? join(__dirname, '..', 'page') : null;

const SCRIPTS = [
  ...['page', 'api', 'Push', 'repeat', 'elements', 'words', 'members', 'rates', 'views', 'tokenPrefixes'],
  ...['addLog', 'keyHistory', 'lastLogs', 'logLookUp', 'logRows', 'prefixSearch', 'json', 'wholeFields'],
  ...['consumerChanges', 'consumerList', 'consumerRows', 'consumerWords'],
  ...['pairDialog', 'pairFields', 'pairList', 'pairRows', 'pairWords'],
];

/** The files of the page, with their types. No other file of the folder is served. */
const TYPES: Readonly<Record<string, string>> = {
  'index.html': 'text/html; charset=utf-8',
  'page.css': 'text/css; charset=utf-8',
  'icon.svg': 'image/svg+xml',
  ...Object.fromEntries(SCRIPTS.map((name) => [`${name}.js`, 'text/javascript; charset=utf-8'])),
};

/** Headers that restrict what the page can do in a browser, whatever text a log contains. */
const HEADERS = {
  ...NOT_STORED,
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "connect-src 'self'",
    "img-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; '),
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
};

export const pageRoute: Route = {
  method: 'get',
  path: '/',
  operationId: 'getPage',
  scope: null,
  summary:
    'A web page that shows the leader, the members, the last logs and the logs of a key. It asks for a token.',
  answers: { 200: { description: 'The page', content: { 'text/html': null } } },
  serve: (exchange) => serveFile(exchange, 'index.html'),
};

export const pageFileRoute: Route = {
  method: 'get',
  path: '/page/{file}',
  operationId: 'getPageFile',
  scope: null,
  summary: 'The scripts, styles and other files of the web page.',
  pathSchema: z.strictObject({ file: z.string() }),
  answers: {
    200: {
      description: 'A file',
      content: { 'text/javascript': null, 'text/css': null, 'image/svg+xml': null },
    },
  },
  serve: (exchange) => serveFile(exchange, exchange.path['file'] ?? ''),
};

async function serveFile({ outgoing }: HttpExchange, name: string): Promise<void> {
  const type = Object.hasOwn(TYPES, name) ? TYPES[name] : undefined;
  if (type === undefined) throw new RequestError('BAD_COMMAND', 'the page has no such file');
  if (PAGE === null) throw noPage();
  const content = await readFile(join(PAGE, name)).catch((thrown: unknown) => {
    const { code }: NodeJS.ErrnoException = toError(thrown);
    if (code === 'ENOENT' || code === 'ENOTDIR') throw noPage();
    if (!lacksDescriptors(thrown)) throw thrown;
    throw new RequestError(
      'BUSY',
      'the node has too many open files: close connections to it, or raise its limit (ulimit -n)',
    );
  });
  // This answer needs no token. So it has no Mokka-Since, which shows how long the log is.
  outgoing
    .writeHead(200, { ...HEADERS, 'content-type': type, 'content-length': content.length })
    .end(content);
}

function noPage(): RequestError {
  return new RequestError(
    'BAD_COMMAND',
    'the files of the page are missing, perhaps because this program is bundled: keep mokka-cluster out of the bundle, or open the page of another node',
  );
}
