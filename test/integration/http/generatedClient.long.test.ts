import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runToEnd } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';
import { TestServer } from '../../support/fakes/FakeHttpNode';

const MODULES = join(REPOSITORY, 'node_modules');

const PROGRAM = `
import createClient from 'openapi-fetch';
import type { components, operations, paths } from './api.js';

const api = createClient<paths>({ baseUrl: process.argv[2] ?? '', headers: { authorization: 'Bearer token-of-admin' } });
const added = await api.POST('/v1/log', { body: { key: 'a', value: '1' }, params: { header: { 'Idempotency-Key': 'a' } } });
if (added.error) throw new Error(added.error.detail);
const index: number = added.data.index;
const page = await api.GET('/v1/log', { params: { query: { from: index } } });
if (page.error) throw new Error(page.error.detail);
const logs: components['schemas']['LogEntry'][] = page.data.logs;
const missing = await api.GET('/v1/log/{index}', { params: { path: { index: index + 1 } } });
export async function sell(): Promise<unknown[]> {
  const read = await api.POST('/v1/read', { body: { keys: ['a'] } });
  const conditions = [{ key: 'a', ifNoLogAfter: read.data?.index ?? 0 }];
  const checked = await api.POST('/v1/check', { body: { conditions } });
  const { data, error } = await api.POST('/v1/transaction', { body: { logs: [{ key: 'a', kv: 'delete' }], conditions } });
  return [read.data?.results, checked.data?.index, data?.logs[0]?.transaction?.last, error?.final];
}
export type Since = operations['append']['responses'][201]['headers']['Mokka-Since'];
console.log(index, logs.map(({ log }) => log.value.value).join(), missing.error?.code);
`;

test('a client generated from the OpenAPI document by openapi-typescript compiles, appends and reads', async () => {
  const opened = await TestServer.open();
  const directory = temporaryFolder();
  const at = (name: string) => join(directory, name);
  const run = (...args: string[]) => runToEnd([process.execPath, ...args]);
  try {
    symlinkSync(MODULES, at('node_modules'));
    writeFileSync(at('package.json'), '{"type":"module"}');
    writeFileSync(at('program.ts'), PROGRAM);
    writeFileSync(at('openapi.json'), await (await opened.fetch('/openapi.json')).text());
    const compilerOptions = {
      strict: true,
      module: 'NodeNext',
      target: 'ES2022',
      types: ['node'],
      skipLibCheck: true,
    };
    writeFileSync(at('tsconfig.json'), JSON.stringify({ compilerOptions, files: ['program.ts'] }));
    const made = await run(
      join(MODULES, '.bin', 'openapi-typescript'),
      at('openapi.json'),
      '-o',
      at('api.ts'),
    );
    expect(made).toMatchObject({ status: 0 });
    expect(await run(join(MODULES, '.bin', 'tsc'), '-p', directory)).toMatchObject({ status: 0, stdout: '' });
    expect(await run(at('program.js'), opened.server.address)).toMatchObject({
      status: 0,
      stdout: '1 1 NOT_FOUND\n',
    });
  } finally {
    await opened.close();
  }
});
