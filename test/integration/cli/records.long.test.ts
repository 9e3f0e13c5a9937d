/** The records of consumers at real terminals, and in pipes. */
import { spawnSync } from 'node:child_process';
import type { LogClient } from '../../../src/client';
import { recordKeysOf } from '../../../src/shared/consumers/records';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { clientOf, urlsOf } from '../../support/cluster/transferShell';
import { unless } from '../../support/processes/disturbances';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';
import { inTerminal, PromptTerminal } from './PromptTerminal';

const { control, marks, failing } = recordKeysOf('mailer');
const DELETION = JSON.stringify({ logs: [{ key: control, value: '', kv: 'delete' }] });

const withScript = unless(
  spawnSync('script', ['--version']).status === 0
    ? null
    : 'commands at a terminal, since util-linux’s script is not installed',
);

describe.each(['the socket', 'HTTP'])('at a shell, over %s', (way) => {
  let http: HttpCluster;
  let log: LogClient;

  beforeAll(async () => {
    http = await HttpCluster.calm();
    log = clientOf(http);
    await log.append('user/trimmed', 'v');
    await log.trim(1);
    for (const key of ['User/1', 'user/2']) {
      await log.kv().put(key, 'v');
      await Promise.all(Array.from({ length: 1100 }, (_, at) => log.kv(failing).put(`${at + 1}`, '{}')));
    }
  });
  afterAll(async () => {
    await log.close();
    await http.cluster.end();
  });

  function start(words: string) {
    const MOKKA_URL = way === 'HTTP' ? urlsOf(http) : '';
    const DATA_DIR = way === 'HTTP' ? 'nowhere' : http.cluster.dataDirectory;
    const env = { ...process.env, MOKKA_URL, MOKKA_TOKEN: http.token, DATA_DIR, INDEX: '0' };
    const line = `exec '${process.execPath}' '${MOKKA_CLUSTER[0]}' ${words}`;
    const { child, ended } = new StartedProgram(['script', '-qec', line, '/dev/null'], { env, input: true });
    let shown = '';
    child.stdout?.on('data', (text) => (shown += String(text)));
    const shows = (text: string) => until(SERVES_WITHIN_MS, text, () => shown.includes(text) || undefined);
    return { ended, shows, type: (text: string) => child.stdin?.write(text) };
  }
  const printed = async (words: string): Promise<string> => (await start(words).ended).stdout;
  const keysIn = (text: string) => text.match(/user\/\w+|_mokka\/consumers/gi);

  withScript('lists have the other logs and pairs in place of records', async () => {
    for (const words of [
      'tail',
      'tail 2',
      'list 2 2',
      'kv list',
      'kv list --limit 2',
      'tail | cat',
      'kv list --json',
    ])
      expect([words, keysIn(await printed(words))]).toEqual([words, ['User/1', 'user/2']]);
  });

  withScript('a key, a prefix or an index of records shows them', async () => {
    for (const words of ['get_log 3', 'kv list _mokka/', `tail --key '${failing}1'`]) {
      const text = await printed(words);
      expect([words, text.includes(failing)]).toEqual([words, true]);
    }
  });

  withScript('tail --follow hides old and new records', async () => {
    const tail = start('tail --follow');
    await tail.shows('user/2');
    for (const key of [marks, 'user/3']) await log.append(key, 'v');
    await tail.shows('user/3');
    tail.type('\x03');
    const { stdout } = await tail.ended;
    expect(keysIn(stdout)).toEqual(['User/1', 'user/2', 'user/3']);
  });

  withScript('tail --follow shows the records of a prefix that names them', async () => {
    const tail = start('tail --follow --from 2 --prefix _mokka/');
    await tail.shows(marks);
    tail.type('\x03');
    expect((await tail.ended).stdout).not.toMatch(/user\//i);
  });

  withScript('each change of a record warns, and Ctrl-C keeps the record', async () => {
    await log.kv().put(control, 'old');
    for (const words of [`kv delete '${control}'`, `kv put '${control}' new`, `transaction '${DELETION}'`]) {
      const change = start(words);
      await change.shows('Press Ctrl-C');
      change.type('\x03');
      const { status, stdout } = await change.ended;
      expect(stdout).toMatch(/repeat or lose events[^]*nothing was changed/);
      expect([status, (await log.kv().get(control))?.value]).toEqual([2, 'old']);
    }
  });

  withScript('a script at a terminal changes a record without any input', async () => {
    await log.kv().put(control, 'old');
    expect(await start(`kv delete '${control}'`).ended).toMatchObject({ status: 0 });
    expect(await log.kv().get(control)).toBeNull();
  });

  withScript('the question about a prefix warns of its records', async () => {
    await log.kv().put(control, 'old');
    for (const typed of ['\n', 'y\n']) {
      const change = start('kv delete --prefix _mokka/');
      await change.shows('[y/N]');
      change.type(typed);
      const { status, stdout } = await change.ended;
      expect(stdout).toContain('repeat or lose events');
      const isKept = (await log.kv().get(control))?.value === 'old';
      expect([status, isKept]).toEqual(typed === '\n' ? [2, true] : [0, false]);
    }
  });

  withScript('a change in a pipe, with JSON or without input does not warn', async () => {
    for (const rest of ['| cat', '--json', '< /dev/null']) {
      await log.kv().put(control, 'old');
      expect(await printed(`kv delete '${control}' ${rest}`)).not.toContain('lose events');
      expect(await log.kv().get(control)).toBeNull();
    }
  });

  withScript('a put whose typed value has ended the input warns, and is stored', async () => {
    const put = start(`kv put '${control}' -`);
    put.type('typed\n\x04');
    expect((await put.ended).stdout).toContain('lose events');
    expect((await log.kv().get(control))?.value).toContain('typed');
  });
});

inTerminal('a prompt hides records, and changes one only if the line is entered again', async () => {
  const terminal = await PromptTerminal.open(300);
  const enter = (line: string, answer: RegExp): Promise<void> => {
    terminal.type(line);
    return terminal.shows(answer);
  };
  try {
    await terminal.showsNotice(/node \d leads/);
    await enter('kv put mine 1', /^index +1$/m);
    await enter(`kv put ${control} old`, /old\nNothing is changed yet.*repeat or lose events/);
    await enter(`kv put ${control} old`, /^index +2$/m);
    await enter(`kv delete ${control}`, /control\nNothing is changed yet/);
    await enter(`transaction ${DELETION}`, /\}\nNothing is changed yet/);
    await enter('kv list _mokka/', /^2 .*#control +old$/m);
    await enter('kv list', /> kv list\n1 .*mine +1\n(?!2 )/);
    await enter('tail 1', /> tail 1\n1 .*mine +1\nnew logs appear/);
    const env = { ...process.env, MOKKA_URL: '', INDEX: '0', DATA_DIR: terminal.dataDirectory };
    for (const key of [marks, 'later'])
      await new StartedProgram([process.execPath, ...MOKKA_CLUSTER, 'add_log', key, 'v'], { env }).ended;
    await terminal.shows(/new logs appear.*\n4 .*later/);
  } finally {
    terminal.close();
  }
});
