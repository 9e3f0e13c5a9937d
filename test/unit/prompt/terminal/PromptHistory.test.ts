import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { COMMANDS } from '../../../../src/prompt/commands/CommandTable';
import { complete, RecentKeys, RECENT_KEYS_MAX } from '../../../../src/prompt/terminal/completion';
import { PromptHistory, HISTORY_LINES_MAX } from '../../../../src/prompt/terminal/PromptHistory';
import { HISTORY_LINE_LENGTH_MAX } from '../../../../src/limits/prompt';
import { temporaryFolder } from '../../../support/temporaryFolder';

const unexpected = (error: Error): never => {
  throw error;
};

describe('PromptHistory', () => {
  let directory: string;
  let file: string;
  beforeEach(() => {
    directory = temporaryFolder();
    file = join(directory, 'prompt_history');
  });

  test('keeps lines for the next run, newest first, for the owner alone', () => {
    const history = new PromptHistory(file, unexpected);
    expect(history.load()).toEqual([]);
    history.add('add_log super test');
    history.add('info');
    expect(new PromptHistory(file, unexpected).load()).toEqual(['info', 'add_log super test']);
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  test('makes a file that others can read private', () => {
    writeFileSync(file, 'info\n', { mode: 0o644 });
    new PromptHistory(file, unexpected).load();
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  test('cuts the file to its newest lines, and skips a line that is too long', () => {
    writeFileSync(file, Array.from({ length: HISTORY_LINES_MAX + 5 }, (_, at) => `line ${at}\n`).join(''));
    const history = new PromptHistory(file, unexpected);
    expect(history.load()).toHaveLength(HISTORY_LINES_MAX);
    expect(readFileSync(file, 'utf8').split('\n')[0]).toBe('line 5');
    expect(statSync(file).mode & 0o777).toBe(0o600);
    history.add('x'.repeat(HISTORY_LINE_LENGTH_MAX + 1));
    expect(readFileSync(file, 'utf8')).not.toContain('xx');
  });

  test('reports a file that cannot be written once, and goes on without a history', () => {
    const failures: Error[] = [];
    const history = new PromptHistory(join(directory, 'missing', 'history'), (error) => failures.push(error));
    expect(history.load()).toEqual([]);
    history.add('info');
    history.add('info');
    expect(failures).toHaveLength(1);
  });
});

describe('completion', () => {
  test('offers commands, and after add_log the recent keys, newest first', () => {
    const keys = new RecentKeys();
    for (const line of [
      'add_log super 1',
      'add_log sum 2',
      'get_log 3',
      'add_log super 3',
      'add_log  other x',
    ])
      keys.note(line);
    expect(complete('a', keys)).toEqual([['add_log ', 'add_log_if ', 'add_log_if_key '], 'a']);
    expect(complete('', keys)[0]).toEqual(COMMANDS.map(({ name }) => `${name} `));
    expect(complete('add_log su', keys)).toEqual([['super ', 'sum '], 'su']);
    expect(complete('add_log super v', keys)).toEqual([[], 'add_log super v']);
    expect(complete('get_log 1', keys)).toEqual([[], 'get_log 1']);
  });

  test('keeps at most RECENT_KEYS_MAX keys', () => {
    const keys = new RecentKeys();
    for (let count = 0; count < 2 * RECENT_KEYS_MAX; count++) keys.note(`add_log k${count} v`);
    expect(keys.startingWith('')).toHaveLength(RECENT_KEYS_MAX);
  });
});
