import { execFileSync } from 'node:child_process';
import { REPOSITORY } from '../../support/repository';

test('NodeProcess, when it is required, loads neither prom-client nor the prompt for terminals', () => {
  const code = `require('./dist/node/NodeProcess.js'); Object.keys(require.cache).join('\\n')`;
  const loaded = execFileSync(process.execPath, ['-p', code], { cwd: REPOSITORY, encoding: 'utf8' });
  expect(loaded).toContain('PipePrompt');
  expect(loaded.split('\n').filter((file) => /prom-client|TerminalPrompt/.test(file))).toEqual([]);
});
