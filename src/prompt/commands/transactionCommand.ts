import type { LogEntry } from '../../entry/Entry';
import { renderLogs } from '../render/renderTables';
import type { Command } from './Command';
import { listJson } from './entryJson';
import type { TransactionWords } from './transactionWords';

export const TRANSACTION = 'transaction';

const SHARED = {
  name: TRANSACTION,
  usage: `${TRANSACTION} JSON`,
  summary: 'store several logs together, or none; at a shell also transaction FILE',
  details:
    'JSON is {"logs": [{"key": "a", "value": "1", "kv": "put"}], "conditions": [{"key": "a", "ifIndex": 17}]}. Leave out "kv" for a plain log. A put with "ttlMs": 30000 expires. The condition "ifNoLogAfter": 17 requires that the key has no log after this index. Without logs, the conditions are only checked.',
  options: { flags: ['--base64'], wordsBeforeValue: 1 },
  // The schemas of a transaction take longer to load than any other command of the shell takes to run.
  parse: (text: string) =>
    // oxlint-disable-next-line typescript/no-require-imports -- `parse` cannot wait for an `import`
    (require('./transactionWords') as typeof import('./transactionWords')).parseTransactionLine(text),
};

/** A transaction without logs. It is a read. */
const check: Command<TransactionWords, { readonly index: number }> = {
  ...SHARED,
  effect: 'lookup',
  run: ({ node }, { transaction: { conditions, identity } }) =>
    node.transactions.check({ conditions, identity }),
  render: ({ index }) => `all conditions hold as of log ${index}; nothing was stored`,
};

export const transaction: Command<TransactionWords, { readonly logs: readonly LogEntry[] }> = {
  ...SHARED,
  effect: 'write',
  changedPairs: (given) => given.transaction.logs.filter(({ kv }) => kv !== undefined).map(({ key }) => key),
  variantFor: (given) => (given.transaction.logs.length === 0 ? check : null),
  run: async ({ node }, given) => ({
    logs: await node.transactions.transact(given.transaction, given.options),
  }),
  json: listJson,
  render: ({ logs }, style) => renderLogs(logs, style),
};
