import { runInProcess } from '../../../support/processes/runInProcess';
import { temporaryFolder } from '../../../support/temporaryFolder';

const GEN_KEYS = ['gen-keys', '--nodes', '1'];

test('plain gen-keys at a terminal says on stderr how to use its keys', async () => {
  const { stdout, stderr } = await runInProcess(GEN_KEYS, { errIsTerminal: true });
  expect(stdout).toMatch(/^pair\[1\] \{.*\}$/);
  expect(stderr).toMatch(/cluster\.json[^]*node-0\.key[^]*gen-keys --out/);
});

test('gen-keys writes nothing to stderr without a terminal, or with --out', async () => {
  expect(await runInProcess(GEN_KEYS)).not.toHaveProperty('stderr');
  expect(
    await runInProcess([...GEN_KEYS, '--out', temporaryFolder()], { errIsTerminal: true }),
  ).not.toHaveProperty('stderr');
});
