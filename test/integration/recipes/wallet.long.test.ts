import type { LogClient } from '../../../src/client';
import { runToEnd, type Ending } from '../../support/processes/StartedProgram';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { AppendGate } from './AppendGate';
import { clientOf, commandsOf, environmentOf, exampleCommand, STEP_MS_MAX } from './examples';

const WRITERS = 4;

let http: HttpCluster;
let log: LogClient;
beforeAll(async () => {
  http = await HttpCluster.calm();
  log = clientOf(http);
});
afterAll(() => http.cluster.end());

function wallet(words: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Ending> {
  const command = [...exampleCommand('wallet.mts'), ...words];
  return runToEnd(command, { env: { ...environmentOf(http), ...env }, timeout: STEP_MS_MAX });
}

describe('the event sourcing recipe', () => {
  test('the commands of the page print the lines in their comments', async () => {
    const commands = commandsOf('Event sourcing');
    expect(commands).not.toEqual([]);
    for (const line of commands)
      expect(await runToEnd(['sh', '-c', line], { env: environmentOf(http) })).toMatchObject({
        status: 0,
        stdout: `${line.split('# ')[1] ?? ''}\n`,
      });
  });

  test('four writers that withdraw from one wallet each decide on all earlier events, and never overdraw it', async () => {
    // It pays for 100 of the 160 withdrawals, of 9 and the fee each.
    await wallet(['shared', '1000']);
    // So all four make their first decision on the same balance.
    const gate = await AppendGate.before(http.portOf(0), WRITERS);
    const words = ['shared', ...Array.from({ length: 40 }, () => '-9')];
    const endings = await Promise.all(gate.addresses.map((MOKKA_URL) => wallet(words, { MOKKA_URL })));
    gate.close();

    expect(endings).toMatchObject(endings.map(() => ({ status: 0, stderr: '' })));
    const answers = endings.flatMap(({ stdout }) => stdout.trimEnd().split('\n'));
    const stored = Array.from({ length: 100 }, (_, at) => `stored, balance ${10 * at}`);
    const refused = Array.from({ length: 60 }, () => 'refused, balance 0');
    expect(answers.sort()).toEqual([...stored, ...refused].sort());

    const { logs } = await log.history('wallet/shared', { limit: 1000 });
    const withdrawal = [
      { type: 'charged', amount: 1 },
      { type: 'withdrawn', amount: 9 },
    ];
    expect(logs.map((entry): unknown => JSON.parse(entry.log.value.value))).toEqual([
      ...stored.flatMap(() => withdrawal),
      { type: 'deposited', amount: 1000 },
    ]);
  });

  test('a wallet keeps its balance when its events are trimmed', async () => {
    await wallet(['trimmed', '100', '-30']);
    await log.trim((await log.append('last', '')).index);
    expect(await wallet(['trimmed', '5'])).toMatchObject({ status: 0, stdout: 'stored, balance 74\n' });
    const replay = await wallet(['trimmed']);
    expect(replay).toMatchObject({ status: 1, stdout: '' });
    expect(replay.stderr).toContain('TRIMMED');
  });
});
