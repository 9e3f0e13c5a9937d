import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';

/** The client sends it whenever an answer is late. */
export const PROBE = '/readyz?quorum';

type Serve = (request: IncomingMessage, answer: ServerResponse, body: string) => void;

/** A request that a fake node has received. */
export interface ReceivedRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
}

/** A server whose answers a test chooses. It answers probes and the request for a since by itself. */
export class FakeNode {
  readonly requests: ReceivedRequest[] = [];
  probes = 0;
  /** null: probes get no answer. By default they fail, so that a busy machine causes no second try. */
  probeStatus: number | null = 503;
  /** Gets each probe before its answer. */
  onProbe: (answer: ServerResponse) => void = () => undefined;
  /** Named in each answer; null: none is. */
  role: string | null = null;

  private constructor(
    private readonly server: Server,
    readonly url: string,
  ) {}

  static async start(serve: Serve): Promise<FakeNode> {
    const server = createServer();
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const node = new FakeNode(server, `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    server.on('request', (request: IncomingMessage, answer: ServerResponse) => {
      let body = '';
      request.setEncoding('utf8').on('data', (text: string) => (body += text));
      request.on('end', () => {
        if (node.role !== null) answer.setHeader('mokka-role', node.role);
        if (request.method === 'POST' && body === '') {
          answer.writeHead(200, { 'mokka-since': 'mark-1' }).end();
          return;
        }
        if (request.url === PROBE) {
          node.probes++;
          node.onProbe(answer);
          if (node.probeStatus !== null) answer.writeHead(node.probeStatus).end();
          return;
        }
        const { method = '', url = '', headers } = request;
        node.requests.push({ method, url, headers, body });
        serve(request, answer, body);
      });
    });
    return node;
  }

  stop(): void {
    this.server.close();
    this.server.closeAllConnections();
  }
}

/** The log with an index, as a node sends it. */
export function entry(index: number): object {
  const log = { key: 'key', value: { value: `value ${index}`, nonce: index } };
  return { index, term: 1, hash: 'ab'.repeat(32), createdAt: 1795797269912, log };
}

/** Answers with an error of a node's. */
export function refuse(answer: ServerResponse, status: number, code: string, more: object = {}): void {
  answer.writeHead(status, { 'content-type': 'application/problem+json' });
  answer.end(JSON.stringify({ code, detail: `${code} it is`, status, outcome: 'none', ...more }));
}

/** Answers with a result. */
export function respond(answer: ServerResponse, status: number, content: object): void {
  answer.writeHead(status, { 'content-type': 'application/json', 'mokka-since': 'mark-2' });
  answer.end(JSON.stringify(content));
}
