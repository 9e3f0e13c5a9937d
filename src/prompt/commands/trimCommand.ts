import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import type { Pair, PassedConsumers, Trimmed } from '../../api';
import { CONSUMERS_PREFIX, recordKeysOf } from '../../shared/consumers/records';
import { nameConsumers, readPassedInTime } from '../../consumers/passedConsumers';
import { readConsumers, type Reads } from '../../consumers/records/readConsumers';
import { badArgument, ConditionFailedError, RequestError } from '../../shared/requestErrors';
import { escapeControls } from '../../text/escapeControls';
import type { Command, CommandNode } from './Command';
import { wholeNumber } from './wholeNumber';

/**
 * How long a refused `trim` waits for consumers to save, and the pause between its tries, ms. An
 * instance saves within about a second.
 */
const TRIM_SAVES_MS_MAX = 4000;
const TRIM_SAVES_PAUSE_MS = 250;

export interface TrimWords {
  readonly index: number;
  readonly force: boolean;
  readonly yes: boolean;
}

export const trim: Command<TrimWords, Trimmed> = {
  name: 'trim',
  usage: 'trim INDEX --yes',
  summary: 'permanently remove the logs up to this index, on all nodes',
  details:
    'Later logs keep their indexes, and pairs stay. Reading a removed log fails with TRIMMED. Without --yes, trim only says what it would remove, and which consumers it would pass. If a consumer needs some of the logs, it fails with CHANGE_REFUSED, unless you add --force or the disks are full.',
  effect: 'control',
  options: { flags: ['--yes', '--force'], comeLast: true },
  parse: parseTrim,
  run: ({ node }, words) => runTrim(node, words),
  render: ({ floor }) => `the log begins with ${floor + 1}`,
  caveats: passedNote,
};

function parseTrim(text: string): TrimWords {
  const [digits = '', ...options] = text.split(' ').filter((word) => word !== '');
  const index = wholeNumber(digits);
  const yes = options.includes('--yes');
  const force = options.includes('--force');
  if (index === null || options.length > Number(yes) + Number(force))
    throw badArgument(`trim needs the index of a log: ${trim.usage}`);
  return { index, force, yes };
}

/** The refusal of a trim without --yes. `passed` is null if the consumers could not be read. */
export function trimQuestion({ index, force }: TrimWords, passed: PassedConsumers | null): RequestError {
  return badArgument(
    `this would permanently remove all logs up to ${index}, on every node${passingClause(passed)}; nothing was done: to confirm, run trim ${index} --yes${force ? ' --force' : ''}`,
  );
}

function passingClause(passed: PassedConsumers | null): string {
  if (passed === null) return ' (whether a consumer needs them could not be checked)';
  if (passed.count === 0) return '';
  return `, and pass ${nameConsumers(passed)}, which may lose events from log ${passed.needed} on`;
}

function passedNote({ passed }: Trimmed): string[] {
  if (passed === undefined) return [];
  const note =
    passed === null
      ? 'this node could not check whether the trim has passed a consumer'
      : `the trim has passed ${nameConsumers(passed)}, which may have lost events from log ${passed.needed} on`;
  return [escapeControls(`${note}: see mokka-cluster consumers`)];
}

async function runTrim(node: CommandNode, words: TrimWords): Promise<Trimmed> {
  const { index, force, yes } = words;
  if (yes) return force ? node.trim(index, { force }) : trimAfterSaves(node, index);
  const passed = await readPassedInTime(await readsOf(node), index);
  throw trimQuestion(words, passed);
}

/** A quiet consumer's last save may be old. So a refused trim asks for saves, and is tried again. */
async function trimAfterSaves(node: CommandNode, index: number): Promise<Trimmed> {
  for (let askedAt: number | null = null; ;) {
    try {
      return await node.trim(index);
    } catch (thrown) {
      const isRefused = thrown instanceof RequestError && thrown.code === 'CHANGE_REFUSED';
      if (!isRefused || (askedAt !== null && performance.now() - askedAt >= TRIM_SAVES_MS_MAX)) throw thrown;
      // A consumer may have saved since the refusal. So one more try follows, even if none was asked.
      if (askedAt === null && !(await askForSaves(node, index))) return node.trim(index);
      askedAt ??= performance.now();
    }
    await pause(TRIM_SAVES_PAUSE_MS);
  }
}

/** Puts control pairs again, which makes instances save. false: none runs, or a request has failed. */
async function askForSaves(node: CommandNode, index: number): Promise<boolean> {
  try {
    const controls = await runningControls(await readsOf(node), index);
    for (const { key, value, index: ifIndex } of controls)
      await node.logApi.push(key, { value }, { kv: 'put', ifIndex }).catch((thrown: unknown) => {
        // Someone else's put has the same effect.
        if (!(thrown instanceof ConditionFailedError)) throw thrown;
      });
    return controls.length > 0;
  } catch (thrown) {
    if (thrown instanceof RequestError) return false;
    throw thrown;
  }
}

/** The control pairs of the running consumers that need a log up to this index. */
async function runningControls(reads: Reads, index: number): Promise<Pair[]> {
  const found: Pair[] = [];
  for await (const { name, instance, needed } of readConsumers(reads, CONSUMERS_PREFIX)) {
    if (instance === null || needed === null || needed > index) continue;
    const control = await reads.pairs.get(recordKeysOf(name).control);
    if (control !== null) found.push(control);
  }
  return found;
}

async function readsOf(node: CommandNode): Promise<Reads> {
  const { floor } = await node.getDb().getState().getInfo();
  return { pairs: node.pairs, floor: { logNumber: floor }, turn: nextTurn };
}
