import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import type * as Client from '../../../../src/client';
import { MOKKA_CLUSTER } from '../../../support/processes/programs';
import { clientIn, RELEASED, TODAY, type Release } from '../../../released/Release';
import { newFolder } from '../../../released/samples';
import { runToEnd, StartedProgram } from '../../../support/processes/StartedProgram';

/** Programs that send logs. Each resolves if its answers say that all are stored. */

export type Sender = (url: string, token: string, logs: readonly Client.NewLog[]) => Promise<void>;

const NDJSON = 'application/x-ndjson';
/** The pause of a source, ms: long enough to look like a sender that waits for answers. */
const PAUSE_MS = 3000;

const linesOf = (logs: readonly Client.NewLog[]): string =>
  logs.map((log) => `${JSON.stringify(log)}\n`).join('');

function fileOf(logs: readonly Client.NewLog[]): string {
  const path = join(newFolder(), 'logs.ndjson');
  writeFileSync(path, linesOf(logs));
  return path;
}

function expectAnswers(answers: string, logs: readonly Client.NewLog[]): void {
  const lines = answers.trimEnd().split('\n');
  expect(
    lines.find((line, at) => !line.includes(`"value":{"value":"${logs[at]?.value ?? ''}"`)),
  ).toBeUndefined();
  expect(lines.length).toBe(logs.length);
}

function clientOf(release: Release): Sender {
  const { connect } = clientIn(release);
  return async (endpoints, token, logs) => {
    const appended = await connect({ endpoints, token }).appendMany(logs, { deadline: 180_000 });
    expect(appended.count).toBe(logs.length);
  };
}

function curl(url: string, token: string, ...more: string[]): StartedProgram {
  const headers = ['-H', `Authorization: Bearer ${token}`, '-H', `Content-Type: ${NDJSON}`];
  return new StartedProgram(['curl', '-sS', '--noproxy', '*', ...headers, ...more, `${url}/v1/log`], {
    input: true,
  });
}

/** Writes one log, and the others at full speed after a pause. */
async function writeWithPause(
  input: NodeJS.WritableStream | null,
  logs: readonly Client.NewLog[],
): Promise<void> {
  input?.write(linesOf(logs.slice(0, 1)));
  await pause(PAUSE_MS);
  input?.end(linesOf(logs.slice(1)));
}

function post(url: string, token: string, more: object) {
  const headers = { authorization: `Bearer ${token}`, 'content-type': NDJSON, ...more };
  const body = request(`${url}/v1/log`, { method: 'POST', headers });
  return { body, answer: once(body, 'response').then(([answer]) => answer as IncomingMessage) };
}

export const SENDERS = {
  client: clientOf(TODAY),
  'client of the last release': clientOf(RELEASED),
  import: async (url, token, logs) => {
    const env = { ...process.env, MOKKA_URL: url, MOKKA_TOKEN: token };
    const ending = await runToEnd([process.execPath, ...MOKKA_CLUSTER, 'import', fileOf(logs)], { env });
    if (ending.status !== 0) throw new Error(ending.stderr);
  },
  'curl --data-binary': async (url, token, logs) => {
    const { stdout, stderr } = await curl(url, token, '--data-binary', `@${fileOf(logs)}`).ended;
    expectAnswers(stderr + stdout, logs);
  },
  'curl -T -': async (url, token, logs) => {
    const program = curl(url, token, '-X', 'POST', '-T', '-');
    await writeWithPause(program.child.stdin, logs);
    const { stdout, stderr } = await program.ended;
    expectAnswers(stderr + stdout, logs);
  },
} satisfies Record<string, Sender>;

const lengthOf = (logs: readonly Client.NewLog[]) => ({ 'content-length': Buffer.byteLength(linesOf(logs)) });

/** A program whose source pauses at the end of a line. It does not wait for answers. */
export function pausing(hasLength: boolean): Sender {
  return async (url, token, logs) => {
    const { body, answer } = post(url, token, hasLength ? lengthOf(logs) : {});
    await writeWithPause(body, logs);
    expectAnswers(await text(await answer), logs);
  };
}

/** A program that sends each line only after the answer to the last one. */
export function waiting(hasLength: boolean, headers: object = {}): Sender {
  return async (url, token, logs) => {
    const { body, answer } = post(url, token, {
      prefer: 'answers=early',
      ...headers,
      ...(hasLength && lengthOf(logs)),
    });
    const answers: string[] = [];
    body.write(linesOf(logs.slice(0, 1)));
    for await (const line of createInterface(await answer)) {
      const next = answers.push(line);
      if (next < logs.length) body.write(linesOf(logs.slice(next, next + 1)));
      else body.end();
    }
    expectAnswers(answers.join('\n'), logs);
  };
}
