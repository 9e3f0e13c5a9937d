import { openCommandSocket, type CommandSocketOptions } from '../prompt/socket/openCommandSocket';
import type { NodeConfig } from '../config/ClusterConfig';
import type { HttpSettings } from '../config/HttpSettings';
import { StartError } from '../shared/errors';
import { openHttp, type OpenHttp, pageLine } from '../http/openHttp';
import type { ElectionLogger } from '../mokka/election/ElectionNode';
import type { TCPMokka } from '../TCPMokka';
import type { Input } from './leave';

const ADVICE = 'HTTP_PORT chooses other ports';

/** The servers of a node: its command socket and HTTP. */
export interface OpenServers extends Input {
  /** A line for a terminal with the address for a browser; null if the node serves no HTTP. */
  readonly page: string | null;
}

/**
 * Opens the command socket, and the HTTP server if the configuration has one. If HTTP on a default port
 * cannot be opened, the node runs without HTTP, and its log says so.
 *
 * @throws StartError when the socket, or HTTP that a user configured, cannot be opened.
 */
export async function openServers(
  mokka: TCPMokka,
  { dataDirectory, http, whyNoHttp }: NodeConfig,
  logger: ElectionLogger,
  options: Omit<CommandSocketOptions, 'dataDirectory'>,
): Promise<OpenServers> {
  if (whyNoHttp !== undefined) warnNoHttp(logger, `${whyNoHttp}; ${ADVICE}`);
  const server = http === null ? null : await openHttpServer(mokka, http, dataDirectory, logger);
  const tokensFile = http?.tokensFile ?? null;
  // Opened last, so that `npm start` shows the address of the page before the node answers commands.
  const socket = await openCommandSocket(mokka, { ...options, dataDirectory, tokensFile }).catch(
    async (thrown: unknown) => {
      // The second call of `stop` ends requests that have come meanwhile.
      await server?.stop(0).then(() => server.stop(0));
      throw thrown;
    },
  );
  return {
    page: server?.page ?? null,
    stop: async (deadline) => {
      await Promise.all([socket.stop(deadline), server?.stop(deadline)]);
    },
  };
}

/** Opens HTTP. Returns null when HTTP on a default port cannot be opened. */
async function openHttpServer(
  mokka: TCPMokka,
  http: HttpSettings,
  dataDirectory: string,
  logger: ElectionLogger,
): Promise<OpenServers | null> {
  const unexpected = (err: Error): void => logger.error({ event: 'http_failed', err }, err.message);
  const portLeft = (): void => warnNoHttp(logger, `another process was given port ${http.port}; ${ADVICE}`);
  const expires = (problem: string): void => logger.warn({ event: 'certificate_expires' }, problem);
  let certificate: OpenHttp['certificate'] = null;
  const certificateExpiresAt = (): number | null => certificate?.expiresAt ?? null;
  const { NodeMetrics } = await import('../metrics/NodeMetrics');
  const metrics = new NodeMetrics(mokka, { dataDirectory, certificateExpiresAt });
  try {
    const server = await openHttp(mokka, http, { unexpected, metrics, expires, portLeft });
    ({ certificate } = server);
    mokka.addWarning(() => certificate?.problem ?? null);
    logger.info({ event: 'http' }, `HTTP on ${server.address}`);
    return {
      page: pageLine(http),
      stop: async (deadline) => {
        await server.stop(deadline);
        metrics.close();
      },
    };
  } catch (thrown) {
    metrics.close();
    if (http.isDefaultPort !== true || !(thrown instanceof StartError)) throw thrown;
    warnNoHttp(logger, thrown.message);
    return null;
  }
}

function warnNoHttp(logger: ElectionLogger, why: string): void {
  logger.warn({ event: 'no_http' }, `no HTTP: ${why}`);
}
