/** Checks all addresses of a cluster at once, and explains why one cannot be used. */
import { parse } from '../../shared/shapes';
import { Fault } from '../../client/clientErrors';
import { HttpRequest } from '../../client/transports/HttpRequest';
import { fieldsOf, reasonOf, type Transport } from '../../client/transports/Transport';
import { type Trouble, down, wrong } from '../local/whyUnreachable';
import { PLAIN_GET } from '../local/inspectNode';

/**
 * How long, in ms, a shell command waits for an address to answer whether its node is ready: the node's own
 * check, and time for a busy machine or a slow network.
 */
export const REMOTE_PROBE_MS_MAX = 5000;

/**
 * When a node is ready, the addresses that come before that node's in --url get this many ms more to answer.
 * So the same node answers each command, and a machine that is off delays a command by at most this time.
 */
const REMOTE_ORDER_MS = 250;

/**
 * The states of an address, the best first:
 * - `ready`: its node can serve.
 * - `unready`: its node answers. Mostly it knows no leader.
 * - `other`: something else answers. It may be a proxy that passes only some paths to a node.
 * - `down`: nothing answers now.
 * - `wrong`: the address or the certificate is wrong, so another try would fail too.
 */
const STATES = ['ready', 'unready', 'other', 'down', 'wrong'] as const;

export interface Probe {
  readonly url: string;
  readonly state: (typeof STATES)[number];
  /** The state in words, with advice. */
  readonly cause: string;
}

type Explain = (url: string, thrown: unknown) => Trouble | Promise<Trouble>;

/** OpenSSL's codes for a certificate that no trusted authority has signed. */
const NOT_TRUSTED = /SELF_SIGNED|^UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|^CERT_(UNTRUSTED|SIGNATURE_FAILURE)/;

/**
 * Returns a result for each address, in their order. It ends early when a node is ready; the addresses that
 * have not answered by then count as down. No token is sent.
 */
export function probeNodes(
  urls: readonly string[],
  transport: Transport,
  explain: Explain,
  signal: AbortSignal,
): Promise<Probe[]> {
  const requests = urls.map((url) => ({ url, ending: new AbortController() }));
  const endFrom = (first: number): void => requests.slice(first).forEach(({ ending }) => ending.abort());
  let timer: NodeJS.Timeout | undefined;
  const probes = requests.map(async ({ url, ending }, at) => {
    const request = new HttpRequest(transport, url, AbortSignal.any([signal, ending.signal]));
    const probe = await probeNode(url, request, explain);
    if (probe.state !== 'ready') return probe;
    endFrom(at + 1);
    timer ??= setTimeout(endFrom, REMOTE_ORDER_MS, 0);
    return probe;
  });
  return Promise.all(probes).finally(() => clearTimeout(timer));
}

/** The first of the results with the best state; undefined if nothing answers. */
export function bestOf(probes: readonly Probe[]): Probe | undefined {
  const sorted = STATES.flatMap((state) => probes.filter((probe) => probe.state === state));
  return sorted.find(({ state }) => state !== 'down' && state !== 'wrong');
}

/** Names each address and its cause. Addresses with the same cause share it. */
export function describeProbes(probes: readonly Probe[]): string {
  const groups = [...Map.groupBy(probes, ({ cause }) => cause)];
  return groups.map(([cause, same]) => `${same.map(({ url }) => url).join(', ')}: ${cause}`).join('; ');
}

async function probeNode(url: string, request: HttpRequest, explain: Explain): Promise<Probe> {
  const endsAt = performance.now() + REMOTE_PROBE_MS_MAX;
  try {
    const { status } = await request.open('/readyz', PLAIN_GET, REMOTE_PROBE_MS_MAX);
    const content = parse(await request.readAll(() => Math.max(1, endsAt - performance.now())));
    const said = content !== null && 'status' in content ? content.status : null;
    if (said === 'ready') return { url, state: 'ready', cause: 'the node is ready' };
    if (said === 'not ready') return { url, state: 'unready', cause: 'the node is not ready' };
    const { code } = fieldsOf(content);
    // If the URL has a route's path, as in /v1/log/readyz, the node reports the missing token first.
    if (code === 'BAD_COMMAND' || (code === 'UNAUTHENTICATED' && url.includes('/v1/')))
      return { url, state: 'wrong', cause: 'the node has no such path: leave the path out of --url' };
    return { url, state: 'other', cause: `the answer (${status}) is not that of a node` };
  } catch (thrown) {
    return { url, ...(await explain(url, thrown instanceof Fault ? thrown.error.cause : thrown)) };
  } finally {
    request.close();
  }
}

export function whyNoAnswer(url: string, thrown: unknown): Trouble {
  const code = String(fieldsOf(thrown).code);
  const reason = reasonOf(thrown).trim();
  if (NOT_TRUSTED.test(code))
    return wrong(
      `the certificate is not trusted (${code}): give its root CA certificate with --ca FILE, or the certificate itself if it is self-signed`,
    );
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return wrong(`the certificate is for another host: use one of its host names in --url (${reason})`);
  if (code.includes('CERT_'))
    return wrong(`the certificate cannot be used (${reason}): give the node a new one`);
  if (/wrong version number|packet length too long/.test(reason))
    return wrong('the port does not serve TLS: write http:// in --url');
  if (code === 'ECONNREFUSED') return down('nothing listens there (ECONNREFUSED)');
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return down(`the host name is not known (${code})`);
  if (code === 'ECONNRESET' || code.startsWith('HPE_')) {
    const tls = url.startsWith('http:') ? ', and write https:// if it serves TLS' : '';
    return down(`the connection ended without an answer: give the node’s HTTP port in --url${tls}`);
  }
  return down(reason);
}
