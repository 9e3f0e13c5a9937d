import { connect } from '../../src/client';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { healthy } from '../support/cluster/onCluster';
import { unpackRelease } from './Release';

const KEYS = Array.from({ length: 20 }, (_, at) => String(at));

let http: HttpCluster;
let old: number;
let upgraded: number;

beforeAll(async () => {
  http = await HttpCluster.calm({}, unpackRelease('0.5.0').node);
  const { cluster } = http;
  old = (await cluster.leader()).options.index;
  upgraded = (old + 1) % 3;
  await cluster.node(upgraded).kill();
  http.start(upgraded);
  await healthy(cluster);
  const pairs = connect({ endpoints: `http://127.0.0.1:${http.portOf(old)}`, token: http.token }).kv();
  await Promise.all(KEYS.map((key) => pairs.put(key, key)));
});
afterAll(() => http.cluster.end());

/** Makes concurrent gets at one address, which leads each request to a node. Returns the statuses of POST /v1/read. */
async function getThrough(nodeFor: (path: string) => number): Promise<Set<number>> {
  const statuses = new Set<number>();
  const balancer: typeof fetch = async (url, init) => {
    const { pathname, search } = new URL(url);
    const answer = await http.fetch(nodeFor(pathname), pathname + search, init);
    if (pathname === '/v1/read') statuses.add(answer.status);
    return answer;
  };
  const pairs = connect({ endpoints: 'http://balancer.test', fetch: balancer }).kv();
  for (let round = 0; round < 4; round++)
    expect(await Promise.all(KEYS.map(async (key) => (await pairs.get(key))?.value))).toEqual(KEYS);
  return statuses;
}

test('a node of 0.5.0 gets no request for many keys', async () => {
  expect(await getThrough(() => old)).toEqual(new Set());
});

test('an upgraded follower of a leader of 0.5.0 reads many keys', async () => {
  expect(await getThrough(() => upgraded)).toEqual(new Set([200]));
});

test('gets succeed if a balancer leads their shared requests to a node of 0.5.0', async () => {
  expect(await getThrough((path) => (path === '/v1/read' ? old : upgraded))).toEqual(new Set([404]));
});
