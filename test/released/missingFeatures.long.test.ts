import { HttpCluster } from '../support/cluster/HttpCluster';
import { start, urlsOf } from '../support/cluster/transferShell';
import { unpackRelease } from './Release';

type Refusal = readonly [line: string, status: number, release: string];

const OF_TRANSACTIONS: Refusal[] = [
  ['transaction {"logs":[{"key":"a","value":"b"}]}', 18, '0.6.0'],
  ['transaction {"conditions":[]}', 18, '0.6.0'],
];

const OF_PAIRS: Refusal[] = [
  ['kv put a b', 18, '0.5.0'],
  ['kv put --ttl 5s a b', 18, '0.5.0'],
  ['kv delete --if-index 1 a', 18, '0.5.0'],
  ['kv get a', 2, '0.5.0'],
  ['kv list', 2, '0.5.0'],
];

const OF_OPTIONS: Refusal[] = [
  ['kv put --ttl 5s a b', 18, '0.6.0'],
  [`kv delete --identity ${'ab'.repeat(16)} a`, 18, '0.6.0'],
];

test.each<[Parameters<typeof unpackRelease>[0], Refusal[]]>([
  ['0.2.0', [...OF_TRANSACTIONS, ...OF_PAIRS, ['members', 2, '0.3.0']]],
  ['0.3.0', [...OF_TRANSACTIONS, ...OF_PAIRS]],
  ['0.4.0', [...OF_TRANSACTIONS, ...OF_PAIRS]],
  ['0.5.0', [...OF_TRANSACTIONS, ...OF_OPTIONS]],
])(
  'a command that nodes of %s lack names its release, and ends alike by the socket and over HTTP',
  async (version, refusals) => {
    const http = await HttpCluster.calm({}, unpackRelease(version).node);
    try {
      for (const env of [{ INDEX: '0' }, { MOKKA_URL: urlsOf(http), MOKKA_TOKEN: http.token }]) {
        const found = [];
        for (const [line] of refusals) {
          const { status, stderr } = await start(http, line.split(' '), env).ended;
          found.push([line, status, /a release before ([\d.]+),/.exec(stderr)?.[1] ?? stderr]);
        }
        expect(found).toEqual(refusals);
      }
      expect((await http.cluster.infos()).map(({ committedIndex }) => committedIndex)).toEqual([0, 0, 0]);
    } finally {
      await http.cluster.end();
    }
  },
);
