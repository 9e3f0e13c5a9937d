import { isLoopback } from '../config/members/Member';
import type { HttpSettings } from '../config/HttpSettings';
import { StartError } from '../shared/errors';
import { STOP_ANSWERS_MS_MAX } from '../limits/process';
import { claimPort, offerPort } from '../system/offeredPorts';
import { httpAddress } from '../config/httpConfig';
import type { Certificate } from './Certificate';
import { sharedToken } from './access/tokenFile';
import type { HttpMetrics, HttpNode } from './contract/Route';
import type { HttpServer } from './HttpServer';

/** Options of the HTTP server that are not settings. */
export interface HttpOptions {
  /**
   * Called with errors that are answered as INTERNAL, and when the token file or the certificate can no
   * longer be read.
   */
  readonly unexpected?: (error: Error) => void;
  /** The node's metrics, such as a NodeMetrics. Without them there is no `/metrics`. */
  readonly metrics?: HttpMetrics;
  /** Called when the certificate has expired or soon will, and then once a day. `problem` says what to do. */
  readonly expires?: (problem: string) => void;
  /**
   * Called when the server has closed because it had its port only by default, and another process is
   * configured to use that port.
   */
  readonly portLeft?: () => void;
}

/** The running HTTP server of a node. */
export interface OpenHttp {
  /** The server's URL, such as `http://127.0.0.1:2100`. With TLS it begins with https. */
  readonly address: string;
  /** The server's certificate; null without TLS. */
  readonly certificate: Pick<Certificate, 'expiresAt' | 'problem'> | null;
  /** The token that the cluster's nodes share, with all scopes; null if there is none. */
  readonly token: string | null;
  /**
   * Accepts no more requests, and ends streams and long polls. Resolves when the other requests are answered,
   * or after `deadline` ms. Call it before the node's `disconnect`, and once more afterwards to end requests
   * that could not be answered.
   */
  stop(deadline?: number): Promise<void>;
}

/**
 * Serves HTTP for a node in this process, until it is stopped: see docs/http.md.
 *
 * @throws StartError PORT_TAKEN, CANNOT_LISTEN, BAD_CONFIG (an address that other machines reach, without TLS
 * or `plain`; a certificate that cannot be used), BAD_KEY (a token file that is malformed or open to other
 * users).
 */
export async function openHttp(
  node: HttpNode,
  settings: HttpSettings,
  {
    unexpected = () => undefined,
    metrics,
    expires = () => undefined,
    portLeft = () => undefined,
  }: HttpOptions = {},
): Promise<OpenHttp> {
  const { host = '127.0.0.1', tls = null, plain = false, origins = [], doors = [] } = settings;
  if (tls === null && !plain && !isLoopback(host))
    throw new StartError(
      'BAD_CONFIG',
      `HTTP on ${host}, which other machines can reach, needs TLS (settings.http.tls), or "plain": true behind a proxy or in a container`,
    );
  // Loaded only for a node that serves HTTP.
  const [{ HttpServer }, { Origins }, { Tokens }, { routeContext }, { allRoutes }, { Certificate }] =
    await Promise.all([
      import('./HttpServer'),
      import('./access/Origins'),
      import('./access/Tokens'),
      import('./routeContext'),
      import('./routes/allRoutes'),
      import('./Certificate'),
    ]);
  const { tokensFile = null, sharedTokenFile = null } = settings;
  const token = sharedTokenFile === null ? null : sharedToken(sharedTokenFile);
  const tokens = new Tokens(tokensFile, token, unexpected);
  const context = { ...routeContext(node.served), metrics: metrics ?? null, memberUrls: doors };
  const certificate = tls === null ? null : await Certificate.open(tls, { unusable: unexpected, expires });
  const options = { tls: certificate, guards: { tokens, origins: new Origins(host, origins) }, unexpected };
  const server = new HttpServer(allRoutes(metrics !== undefined), context, options);
  let endOffer = (): void => undefined;
  try {
    await tokens.open();
    if (settings.isDefaultPort === true) endOffer = await takeOffered(server, host, settings.port, portLeft);
    else await takeClaimed(server, host, settings.port);
  } catch (thrown) {
    await server.stop(0);
    throw thrown;
  }
  let isOpen = true;
  node.addWarning(() => (isOpen ? tokens.problem : null));
  node.addWarning(() => (isOpen ? (certificate?.filesProblem ?? null) : null));
  return {
    address: addressOf({ ...settings, port: server.port }),
    token,
    certificate,
    stop: (deadline = STOP_ANSWERS_MS_MAX) => {
      isOpen = false;
      endOffer();
      return server.stop(deadline);
    },
  };
}

/**
 * Listens on a port that a user chose. A process that has it only by default is asked to release it.
 *
 * @throws StartError PORT_TAKEN or CANNOT_LISTEN
 */
async function takeClaimed(server: HttpServer, host: string, port: number): Promise<void> {
  try {
    await server.listen(host, port);
  } catch (thrown) {
    const isTaken = thrown instanceof StartError && thrown.code === 'PORT_TAKEN';
    if (!isTaken || !(await claimPort(port))) throw thrown;
    await takeClaimed(server, host, port);
  }
}

/** Listens on the default port until another process asks for it. The returned function ends that offer. */
async function takeOffered(
  server: HttpServer,
  host: string,
  port: number,
  portLeft: () => void,
): Promise<() => void> {
  let listening: Promise<void> | null = null;
  // Listen for requests to release the port before binding it. So a process that finds the port taken can
  // always ask for it.
  const endOffer = await offerPort(port, async () => {
    await listening;
    // The first call of `stop` frees the port before it returns. The second one ends requests that were not
    // answered in time.
    void server.stop(STOP_ANSWERS_MS_MAX).then(() => server.stop(0));
    portLeft();
  });
  try {
    listening = server.listen(host, port);
    await listening;
  } catch (thrown) {
    endOffer();
    throw thrown;
  }
  return endOffer;
}

/** A line for a terminal: the node's address for a browser, with the token that the cluster's nodes share. */
export function pageLine(settings: HttpSettings): string {
  const { sharedTokenFile = null } = settings;
  const token = sharedTokenFile === null ? '' : `#token=${sharedToken(sharedTokenFile)}`;
  return `in a browser: ${addressOf(settings)}/${token}`;
}

/** The URL of a server with these settings, such as `http://127.0.0.1:2100`. */
function addressOf({ host = '127.0.0.1', port, tls = null }: HttpSettings): string {
  return httpAddress(tls !== null, host, port);
}
