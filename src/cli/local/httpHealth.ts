import { request as httpRequest, type RequestOptions } from 'node:http';
import { z } from 'zod';
import { NodeUnreachableError } from './NodeClient';
import type { HttpSettings } from '../../config/HttpSettings';
import { toError } from '../../shared/errors';
import { escapeControls } from '../../text/escapeControls';
import { livenessSchema, problemSchema, readinessSchema } from '../../http/contract/schemas';
import type { Check } from '../../http/routes/probeRoutes';
import { KiB } from '../../limits/bytes';

/**
 * How long `mokka-cluster health` waits for its node, ms: longer than the node's own check, and less than
 * supervisors allow.
 */
const HEALTH_MS_MAX = 3000;

/**
 * The longest response that `mokka-cluster health` reads, characters. A response has some hundred characters,
 * and the description of a problem.
 */
export const HEALTH_LENGTH_MAX = 64 * KiB;

/** The result of a health check. */
export interface Health {
  readonly ok: boolean;
  readonly checks: readonly Check[];
  readonly problem: string | null;
}

/** All answers that a node may give to a health check. */
const answerSchema = z.union([readinessSchema, livenessSchema, problemSchema]);

/**
 * Checks a node of this machine over its HTTP. The certificate is not verified: the address belongs to this
 * machine, and nothing secret is sent.
 *
 * @throws NodeUnreachableError when nobody answers in time, or the answer does not come from a node.
 */
export async function httpHealth(
  { host = '127.0.0.1', port, tls = null }: Pick<HttpSettings, 'host' | 'port' | 'tls'>,
  live: boolean,
): Promise<Health> {
  const own = host === '0.0.0.0' ? '127.0.0.1' : host === '::' ? '::1' : host;
  const { request } = tls === null ? { request: httpRequest } : await import('node:https');
  const options = { host: own, port, path: live ? '/livez' : '/readyz?verbose', rejectUnauthorized: false };
  let body: string;
  try {
    body = await answerOf(request, options);
  } catch (thrown) {
    throw new NodeUnreachableError(
      `no node answers ${tls === null ? 'HTTP' : 'HTTPS'} on ${own}:${port} (${toError(thrown).message}): check that it is running with the same configuration`,
      false,
      { cause: thrown },
    );
  }
  const answer = answerSchema.safeParse(jsonOf(body)).data;
  if (answer === undefined)
    throw new NodeUnreachableError(
      `the server on ${own}:${port} is not a node: check HTTP_PORT, or the HTTP port in cluster.json`,
      false,
    );
  if ('code' in answer)
    return { ok: false, checks: [{ name: 'answers', ok: false }], problem: answer.detail };
  if ('checks' in answer)
    return { ok: answer.status === 'ready', checks: answer.checks ?? [], problem: answer.problem ?? null };
  const ok = answer.status === 'live' || answer.status === 'ready';
  return { ok, checks: [{ name: 'answers', ok }], problem: null };
}

/** The body of an answer with any status. The body says what the status means. */
function answerOf(request: typeof httpRequest, options: RequestOptions): Promise<string> {
  const late = AbortSignal.timeout(HEALTH_MS_MAX);
  return new Promise((resolve, reject) => {
    const outgoing = request({ ...options, agent: false, signal: late }, (answer) => {
      let body = '';
      answer.setEncoding('utf8').on('data', (text: string) => {
        body += text;
        if (body.length > HEALTH_LENGTH_MAX) outgoing.destroy(new Error('the response is too long'));
      });
      answer.once('end', () => resolve(body)).once('error', reject);
    });
    outgoing.once('error', (error) =>
      reject(late.aborted ? new Error(`no answer within ${HEALTH_MS_MAX} ms`) : error),
    );
    outgoing.end();
  });
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Formats a result for people. If the node is not healthy, it lists the failed checks and the problem. */
export function healthText({ ok, checks, problem }: Health): string {
  if (ok) return 'ok';
  const failed = checks.filter((check) => !check.ok).map(({ name }) => name);
  const lines = [`not ok: ${failed.join(', ')}`, ...(problem === null ? [] : [problem])];
  return lines.map((line) => escapeControls(line)).join('\n');
}
