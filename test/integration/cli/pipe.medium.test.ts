import type { LogEntry } from '../../../src/entry/Entry';
import type { NodeInfo } from '../../../src/api';
import { freeStartPort } from '../../support/ports';
import { Cluster } from '../../support/cluster/Cluster';
import { NodeProcess } from '../../support/cluster/NodeProcess';
import { until } from '../../support/until';
import { runs } from '../../support/runs';
import { temporaryFolder } from '../../support/temporaryFolder';

const LINES = runs(5_000, 1_000);

const STARTS = runs(3, 1);
/** Three nodes in their first seconds, on a machine that may be busy. */
const STARTED_WITHIN_MS = 120_000;

describe('lines that arrive together', () => {
  let cluster: Cluster;

  beforeAll(async () => {
    cluster = await Cluster.started();
  });

  afterAll(() => cluster.end());

  async function addsAreAnsweredInOrder(node: NodeProcess): Promise<void> {
    const answers = await Promise.all(
      Array.from({ length: LINES }, (_, n) => node.addLog('piped', `${node.options.index}-${n}`)),
    );
    expect(answers.map((entry) => entry.log.value.value)).toEqual(
      Array.from({ length: LINES }, (_, n) => `${node.options.index}-${n}`),
    );
    const indexes = answers.map((entry: LogEntry) => entry.index);
    expect(indexes).toEqual([...indexes].sort((a, b) => a - b));
    expect(new Set(indexes).size).toBe(LINES);
  }

  test(`${LINES} adds on the leader are answered in order`, async () => {
    await addsAreAnsweredInOrder(await cluster.leader());
  });

  test(`${LINES} adds on a follower are answered in order`, async () => {
    await addsAreAnsweredInOrder(await cluster.follower());
  });

  test('bad lines among good ones get their errors in the order of the input', async () => {
    const node = await cluster.follower();
    const lines = [
      'add_log a b',
      'nonsense',
      'get_log 01',
      'add_log',
      'get_log 1',
      '  info',
      'add_log __proto__ x',
    ];
    const answers = await Promise.all(lines.map((line) => node.command(line)));
    expect(answers.map((answer) => answer.error?.code ?? 'ok')).toEqual([
      'ok',
      'BAD_COMMAND',
      'BAD_ARGUMENT',
      'BAD_ARGUMENT',
      'ok',
      'ok',
      'ok',
    ]);
  });
});

test(`info right after an add shows that add, on each of ${STARTS} new clusters`, async () => {
  for (let count = 0; count < STARTS; count++) {
    const directory = temporaryFolder();
    const start = new NodeProcess({
      index: 0,
      script: 'start',
      dataDirectory: directory,
      startPort: await freeStartPort(),
    });
    try {
      await until(STARTED_WITHIN_MS, 'a leader', async () =>
        ((await start.command('info')).result as NodeInfo).leader === null ? undefined : true,
      );
      const answers = await Promise.all(
        ['add_log super test', 'get_log 1', 'info'].map((line) => start.command(line)),
      );
      expect(answers).toMatchObject(answers.map(() => ({ ok: true, result: { index: 1 } })));
    } finally {
      // The end of its input stops it.
      start.child.stdin?.end();
      await start.exited;
    }
  }
});
