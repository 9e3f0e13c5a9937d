import { HttpCluster } from '../../support/cluster/HttpCluster';
import { fileOf, logsIn, start, urlsOf } from '../../support/cluster/transferShell';

let http: HttpCluster;
beforeAll(async () => {
  http = await HttpCluster.started();
});
afterAll(() => http.cluster.end());

test('a file is imported once with node 0 down, and its export can be imported again', async () => {
  await http.cluster.node(0).kill();
  const text = '\uFEFF{"key":"a","value":"tea"}\r\n\r\n{"key":"b","value":{"id":12345678901234567890}}';
  const logs = [
    ['a', 'tea'],
    ['b', '{"id":12345678901234567890}'],
  ];
  const bad = await start(http, ['import', fileOf(http, 'bad', `${text}\n{"key":"c"}`)]).ended;
  expect(bad).toMatchObject({ status: 2, stdout: '' });
  expect(bad.stderr).toMatch(/^BAD_ARGUMENT: line 4 of .*; nothing was stored\n$/);

  const file = fileOf(http, 'logs', text);
  expect(await start(http, ['import', file]).ended).toMatchObject({
    status: 0,
    stdout: '2 logs imported\n',
    stderr: '',
  });
  const again = await start(http, ['import', file, '--json']).ended;
  expect(JSON.parse(again.stdout)).toEqual({ command: 'import', ok: true, result: { logs: 2, skipped: 2 } });

  const exported = await start(http, ['export']).ended;
  expect([exported.status, exported.stderr, logsIn(exported.stdout)]).toEqual([0, '', logs]);

  const remote = { DATA_DIR: 'nowhere', MOKKA_URL: urlsOf(http), MOKKA_TOKEN: http.token };
  const piped = start(http, ['import', '-'], remote);
  piped.child.stdin?.end(exported.stdout);
  expect(await piped.ended).toMatchObject({ status: 0, stdout: '2 logs imported\n' });
  expect(logsIn((await start(http, ['export', '--key', 'b'], remote).ended).stdout)).toEqual([
    logs[1],
    logs[1],
  ]);
});
