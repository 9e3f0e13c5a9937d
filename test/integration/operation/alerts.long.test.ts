import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { runToEnd } from '../../support/processes/StartedProgram';

const HAS_PROMTOOL = spawnSync('promtool', ['--version']).status === 0;
const REASON = HAS_PROMTOOL ? '' : ' (skipped: promtool of Prometheus is not on the PATH)';

(HAS_PROMTOOL ? describe : describe.skip)(`the shipped alerts${REASON}`, () => {
  test('are valid rules for Prometheus', async () => {
    const checked = await runToEnd(['promtool', 'check', 'rules', 'scripts/deploy/alerts.yaml']);
    expect(checked).toMatchObject({ status: 0, stderr: '' });
  });

  test('fire in the cases of alerts.cases.yaml, and only there', async () => {
    const tested = await runToEnd(['promtool', 'test', 'rules', join(__dirname, 'alerts.cases.yaml')]);
    expect(tested).toMatchObject({ status: 0, stderr: '' });
  });
});
