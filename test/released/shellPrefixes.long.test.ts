import { HttpCluster } from '../support/cluster/HttpCluster';
import { clientOf, logsIn, start, urlsOf } from '../support/cluster/transferShell';
import { unpackRelease } from './Release';

test('nodes of 0.5.0 export their pairs, delete by prefix, and refuse --identity', async () => {
  const http = await HttpCluster.calm({}, unpackRelease('0.5.0').node);
  const log = clientOf(http);
  try {
    const keys = ['0/', '1/'].flatMap((prefix) =>
      Array.from({ length: 600 }, (_, at) => `${prefix}${1000 + at}`),
    );
    await log.appendMany(keys.map((key) => ({ key, value: key, kv: 'put' as const })));
    await log.trim(700);
    const remote = { MOKKA_URL: urlsOf(http), MOKKA_TOKEN: http.token };
    expect(logsIn((await start(http, ['export', '--pairs'], remote).ended).stdout)).toEqual(
      keys.map((key) => [key, key]),
    );
    const identity = await log.clusterIdentity();
    for (const [at, env] of [{ INDEX: '0' }, remote].entries()) {
      const put = await start(http, ['kv', 'put', '--identity', identity, 'a', '1'], env).ended;
      expect(put.stderr).toMatch(/^CHANGE_REFUSED: .*release/);
      const { stdout } = await start(http, ['kv', 'delete', '--yes', '--prefix', `${at}/`], env).ended;
      expect(stdout).toBe(`600 pairs with the prefix "${at}/" deleted\n`);
    }
    expect((await start(http, ['export', '--pairs'], remote).ended).stdout).toBe('');
  } finally {
    await log.close();
    await http.cluster.end();
  }
});
