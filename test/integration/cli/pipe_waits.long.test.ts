import type { NodeInfo } from '../../../src/api';
import { PUSH_DEADLINE_MS } from '../../../src/limits/pushes';
import { AwakeTime } from '../../support/AwakeTime';
import { Cluster } from '../../support/cluster/Cluster';

/**
 * As long as a node tries an add, with a wide margin for a slow machine: less than two such waits in turn.
 */
const ANSWERS_MS_MAX = 1.9 * PUSH_DEADLINE_MS;

test('without a majority, pipelined adds and infos time out together, not one after another', async () => {
  const cluster = await Cluster.started();
  try {
    const [alone, ...others] = cluster.running;
    if (alone === undefined) throw new Error('no node runs');
    await Promise.all(others.map((node) => node.kill()));
    const waited = new AwakeTime();
    const lines = Array.from({ length: 4 }, () => ['add_log k v', 'info']).flat();
    const answers = await Promise.all(lines.map((line) => alone.command(line)));
    expect(waited.end()).toBeLessThan(ANSWERS_MS_MAX);
    expect(answers.map((answer) => answer.command)).toEqual(lines.map((line) => line.split(' ')[0]));
    for (const answer of answers)
      if (answer.command === 'info') expect((answer.result as NodeInfo).problem).toContain('not reachable');
      else expect(['NO_LEADER', 'UNKNOWN_OUTCOME']).toContain(answer.error?.code);
  } finally {
    await cluster.end();
  }
});
