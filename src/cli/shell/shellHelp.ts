import { PAGE_LOGS_MAX } from '../../shared/limits';
import { LIST_ENTRIES_DEFAULT } from '../../limits/reads';
import { DURATION_FORMS } from '../../text/duration';
import { findCommand, COMMANDS } from '../../prompt/commands/CommandTable';
import { isPairCommand, KV } from '../../prompt/commands/pairWords';
import { renderHelp, type Style, type CommandHelp } from '../../prompt/render/render';
import { TIME_FORMS } from './indexOrTime';
import { optionRows } from './Program';
import { COMMAND_OPTIONS } from './shellWords';

const OPTIONS = [
  ...optionRows(COMMAND_OPTIONS),
  { usage: '-h, --help', summary: 'show this help, or the help for COMMAND' },
  { usage: '--version', summary: 'print the version' },
];

const CONDITIONS = `--if-index INDEX  fail with CONDITION_FAILED unless the pair has this index; 0: unless there is none
--identity ID     fail with POSITION_FOREIGN unless the cluster has this identity. Take it from info before you
                  read the pair: after a restore, the same index may be another put`;
const ANY_KEY = `--base64          the keys and values among the arguments are in base64
--                ends the options: put it before a key or value that begins with a dash`;

/** Details of a command, worded for a shell. */
const NOTES: Readonly<Record<string, string>> = {
  add_log: `The first argument is KEY. The others are joined with spaces to make VALUE: "my key" my value.
Use - as VALUE to read it from stdin unchanged, and "" for an empty value.
Put options before add_log. To store a word that is an option, put -- before KEY.`,
  add_log_if: 'INDEX 0 means none: the log must be empty.',
  add_log_if_key:
    'INDEX 0 means none: KEY must have no log. If that fails with TRIMMED, give the floor as INDEX.',
  list: `COUNT is ${LIST_ENTRIES_DEFAULT} by default.`,
  get: 'Quote a KEY that contains spaces: "my key"',
  history: `COUNT is ${LIST_ENTRIES_DEFAULT} by default. Quote a KEY that contains spaces: "my key"`,
  'kv put': `The words after KEY are joined with spaces to make VALUE.
Use - as VALUE to read it from stdin unchanged, and "" for an empty value.
--ttl TIME        the pair expires after a time such as ${DURATION_FORMS}. A put without it removes the TTL
${CONDITIONS}
${ANY_KEY}`,
  'kv get': `It fails with NOT_FOUND if there is none. A terminal shows a long value shortened, except with --json or --raw.
--raw             print exactly the value, and no line end after it
${ANY_KEY}`,
  'kv delete': `--prefix P        instead of KEY: delete all pairs whose keys begin with P. It shows their number, and asks.
                  Pairs that are put after the count has begun stay
--yes             with --prefix: do not ask. Without a terminal it is required
${CONDITIONS}
${ANY_KEY}`,
  'kv list': `It shows all pairs whose keys begin with PREFIX. With --json, each page is one line.
--after KEY       begin after this key
--limit COUNT     show only one page, of at most COUNT pairs (1 to ${PAGE_LOGS_MAX})
${ANY_KEY}`,
  transaction: `FILE has JSON in UTF-8. - reads it from stdin, and an argument that begins with { is the JSON itself:
{"logs":[{"key":"stock/tea","value":"4","kv":"put"},{"key":"order/17","value":"tea"}],
 "conditions":[{"key":"stock/tea","ifIndex":12},{"key":"order/17","ifNoLogAfter":16}]}
"kv"              "put" or "delete" for a pair; leave it out for a plain log
"ttlMs"           with "kv":"put": the pair expires after this many ms
"ifIndex"         the key’s pair must have this index, which kv get shows
"ifNoLogAfter"    the key must have no log after this index
"idempotencyKey"  beside "logs": a unique text, with which a repeated command stores the logs once
"since"           beside "idempotencyKey": it makes a repeat after a trim fail (docs/guarantees.md#once)
Without logs, the conditions are only checked. So {"conditions":[]} shows the last index.
Take that index before you read a missing pair or a key’s last log, and give it as "ifNoLogAfter".`,
  trim: `Without --yes, nothing is removed.
--force  also remove logs that a consumer still needs. Without it, such a trim fails with CHANGE_REFUSED, unless the disks are full`,
  erase: `Without --yes, it only counts the logs. The present pair of KEY keeps its value.
It waits for the running members, and ends with status 20 if a member is not done.
--prefix P  instead of KEY: all keys that begin with P. First delete their pairs, with kv delete --prefix P
--          ends the options: put it before a key that begins with a dash`,
  tail: `N is ${LIST_ENTRIES_DEFAULT} by default.
--key KEY       show only the logs of this key, oldest first
--follow        keep printing new logs until Ctrl-C, even if the node restarts
--prefix P      with --follow: show only the keys that begin with P, from now on or from --from
--from INDEX    with --follow: start at this log, for example to resume after an interruption
--from TIME     with --follow: start at the first log at or after a time such as
                ${TIME_FORMS}
--identity ID   with --from: fail with POSITION_FOREIGN unless the cluster has this identity.
                info shows the identity, and a restore changes it`,
};

/**
 * The output of `--help`. With the name of a command, it describes only that.
 *
 * @throws RequestError BAD_COMMAND
 */
export function shellHelp(name: string | undefined, style: Style, programs: readonly CommandHelp[]): string {
  if (name === KV)
    return COMMANDS.filter((each) => isPairCommand(each.name))
      .map((each) => shellHelp(each.name, style, programs))
      .join('\n\n');
  if (name !== undefined) {
    const { usage, summary } = findCommand(name);
    return [`npx mokka-cluster [--node N | --url A,B,C] [--json] ${usage}`, summary, NOTES[name] ?? '']
      .join('\n')
      .trimEnd();
  }
  const commands = COMMANDS.filter(({ effect }) => effect !== 'exit');
  const rows = [...commands, ...OPTIONS].map(({ usage, summary }) => ({ name: usage, usage, summary }));
  return [
    'npx mokka-cluster [--node N | --url A,B,C] [--json] COMMAND…   sends one command to a running node:',
    renderHelp({ commands: rows }, style),
    '',
    'npx mokka-cluster PROGRAM…   runs a program; PROGRAM --help shows its options:',
    renderHelp({ commands: programs }, style),
  ].join('\n');
}
