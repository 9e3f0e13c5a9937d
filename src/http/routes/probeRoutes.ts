import { setTimeout as pause } from 'node:timers/promises';
import type { MemberStatus, NodeInfo } from '../../api';
import { READY_BEHIND_ENTRIES } from '../../limits/http';
import { jsonAnswer, JSON_TYPE } from '../answers/jsonAnswer';
import { isConfirmed } from '../answers/QuorumWatch';
import type { RouteContext, Route } from '../contract/Route';
import { livenessSchema, readinessSchema, readyQuerySchema } from '../contract/schemas';
import { checked } from '../requests/requestBody';
import { roleHeader } from './answerHeaders';

/**
 * How long, in ms, a request to `/livez` or `/readyz` waits for the node. A supervisor should wait longer.
 */
export const PROBE_MS_MAX = 1500;

/**
 * `GET /livez`: the process answers, can read its store, and its disk does not hang. A lost quorum is no
 * reason to restart it.
 */
export const liveRoute: Route = {
  method: 'get',
  path: '/livez',
  operationId: 'getLiveness',
  scope: null,
  summary: 'Whether the process and its store work.',
  answers: {
    200: { description: 'The node is live', content: { [JSON_TYPE]: livenessSchema } },
    503: { description: 'The node is not live', content: { [JSON_TYPE]: livenessSchema } },
  },
  serve: async (exchange, { node }) => {
    const live = isLive(await inTime(node.getDb().getState().getInfo()));
    exchange.answer(jsonAnswer(live ? 200 : 503, { status: live ? 'live' : 'not live' }));
  },
};

/** Whether a node responds, and its disk does not hang. @param info null if the node did not return it */
export function isLive(info: NodeInfo | null): boolean {
  return info !== null && info.diskHangs !== true;
}

export interface Check {
  readonly name: string;
  readonly ok: boolean;
}

/** `GET /readyz`: the node knows a leader, its log is nearly up to date, and it has loaded its pairs. */
export const readyRoute: Route = {
  method: 'get',
  path: '/readyz',
  operationId: 'getReadiness',
  scope: null,
  summary:
    'Whether the node can serve: a leader is known, its log is nearly up to date, and it has loaded its pairs.',
  querySchema: readyQuerySchema,
  answers: {
    200: { description: 'The node is ready', content: { [JSON_TYPE]: readinessSchema } },
    503: { description: 'The node is not ready', content: { [JSON_TYPE]: readinessSchema } },
  },
  serve: async (exchange, { node }) => {
    const { verbose, quorum } = checked(exchange.query, readyQuerySchema);
    const { checks, problem } = await (quorum === undefined ? readiness(node) : confirmation(node));
    const ready = checks.every(({ ok }) => ok);
    const content = {
      status: ready ? 'ready' : 'not ready',
      ...(verbose !== undefined && { checks, problem }),
    };
    const headers = quorum === undefined ? {} : headersForClient(node, ready);
    exchange.answer(jsonAnswer(ready ? 200 : 503, content, headers));
  },
};

/** The results of the readiness checks of a node, and its problem if it has one. */
async function readiness(node: RouteContext['node']): Promise<{ checks: Check[]; problem: string | null }> {
  const state = node.getDb().getState();
  const [info, members] = await Promise.all([inTime(state.getInfo()), inTime(state.getStatus())]);
  return { checks: readyChecks(info, members), problem: info?.problem ?? null };
}

/**
 * The check of `/readyz?quorum`: a quorum confirms that the node has all logs. It waits for an election, so
 * that a client learns at once when the node serves again.
 */
async function confirmation(node: RouteContext['node']): ReturnType<typeof readiness> {
  const ok = (await inTime(isConfirmed(node.storedLogs))) === true;
  return {
    checks: [{ name: 'quorum', ok }],
    problem: ok ? null : 'No quorum confirms that this node has all logs.',
  };
}

/**
 * The headers of a response to `/readyz?quorum`. A ready node sends its role, since it gets the client's next
 * batch. A node that is not ready closes the connection, so that a balancer can lead the client to another
 * node.
 */
function headersForClient(node: RouteContext['node'], isReady: boolean): Record<string, string> {
  return isReady ? roleHeader(node) : { connection: 'close' };
}

/** Checks whether a node is ready, from its info and status; null: it did not return them. */
export function readyChecks(info: NodeInfo | null, members: readonly MemberStatus[] | null): Check[] {
  // A removed node is not in its own list of members.
  const own = members?.find(({ node }) => node === info?.node);
  const behind = own?.behind ?? null;
  return [
    { name: 'answers', ok: isLive(info) && members !== null },
    { name: 'leader known', ok: info !== null && info.leader !== null },
    { name: 'member', ok: info?.membership === 'voter' && own !== undefined },
    { name: 'log up to date', ok: behind !== null && behind < READY_BEHIND_ENTRIES },
    ...(info?.pairs === undefined ? [] : [{ name: 'pairs loaded', ok: own?.loadsPairs !== true }]),
  ];
}

/** The result of a call to the node; null if the call fails or takes too long. */
function inTime<T>(call: Promise<T>): Promise<T | null> {
  const late = pause(PROBE_MS_MAX, null, { ref: false });
  return Promise.race([call.catch(() => null), late]);
}
