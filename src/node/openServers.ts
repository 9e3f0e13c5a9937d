import type Logger from 'bunyan';
import type { Prompt } from '../cli/lines/Prompt';
import { openCommandSocket, type CommandSocketOptions } from '../cli/socket/openCommandSocket';
import type { NodeConfig } from '../config/ClusterConfig';
import type { HttpSettings } from '../config/HttpSettings';
import { StartError } from '../errors';
import { openHttp, type OpenHttp, pageLine } from '../http/openHttp';
import { NodeMetrics } from '../metrics/NodeMetrics';
import type { ReplicatedMokka } from '../mokka/ReplicatedMokka';

const ADVICE = 'HTTP_PORT chooses other ports';

/** The servers of a node: its command socket and HTTP. */
export interface OpenDoors extends Pick<Prompt, 'stop'> {
  /** A line for a terminal with the address for a browser; null if the node serves no HTTP. */
  readonly page: string | null;
}

/**
 * Opens the command socket, and the HTTP server if the configuration has one. If HTTP on a default port cannot be
 * opened, the node runs without HTTP, and its log says so.
 *
 * @throws StartError when the socket, or HTTP that a user configured, cannot be opened.
 */
export async function openDoors(
  mokka: ReplicatedMokka,
  { dataDirectory, http, whyNoHttp }: NodeConfig,
  logger: Logger,
  options: Omit<CommandSocketOptions, 'dataDirectory'>,
): Promise<OpenDoors> {
  if (whyNoHttp !== undefined) sayNoHttp(logger, `${whyNoHttp}; ${ADVICE}`);
  const door = http === null ? null : await openDoor(mokka, http, dataDirectory, logger);
  // Opened last, so that `npm start` shows the address of the page before the node answers commands.
  const socket = await openCommandSocket(mokka, { ...options, dataDirectory });
  return {
    page: door?.page ?? null,
    stop: async (deadline) => {
      await Promise.all([socket.stop(deadline), door?.stop(deadline)]);
    },
  };
}

/** Opens HTTP. Returns null when HTTP on a default port cannot be opened. */
async function openDoor(
  mokka: ReplicatedMokka,
  http: HttpSettings,
  dataDirectory: string,
  logger: Logger,
): Promise<OpenDoors | null> {
  const unexpected = (err: Error): void => logger.error({ event: 'http_failed', err }, err.message);
  const portLeft = (): void => sayNoHttp(logger, `another process was given port ${http.port}; ${ADVICE}`);
  const expires = (problem: string): void => logger.warn({ event: 'certificate_expires' }, problem);
  let certificate: OpenHttp['certificate'] = null;
  const certificateExpiresAt = (): number | null => certificate?.expiresAt ?? null;
  const metrics = new NodeMetrics(mokka, { dataDirectory, certificateExpiresAt });
  try {
    const door = await openHttp(mokka, http, { unexpected, metrics, expires, portLeft });
    ({ certificate } = door);
    mokka.addWarning(() => certificate?.problem ?? null);
    logger.info({ event: 'http' }, `HTTP on ${door.address}`);
    return {
      page: pageLine(http),
      stop: async (deadline) => {
        await door.stop(deadline);
        metrics.close();
      },
    };
  } catch (thrown) {
    metrics.close();
    if (http.isDefaultPort !== true || !(thrown instanceof StartError)) throw thrown;
    sayNoHttp(logger, thrown.message);
    return null;
  }
}

function sayNoHttp(logger: Logger, why: string): void {
  logger.warn({ event: 'no_http' }, `no HTTP: ${why}`);
}
