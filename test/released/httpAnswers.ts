import { request, type IncomingHttpHeaders } from 'node:http';

/** A request that a program sent to a node. */
export interface RecordedRequest {
  readonly method: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

export interface RecordedAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** Sends a request on a connection of its own. An answer without end is read until `last` is in it. */
export function ask(
  port: number,
  { body, ...asked }: RecordedRequest,
  last: string | null,
): Promise<RecordedAnswer> {
  return new Promise((resolve, reject) => {
    const sent = request({ host: '127.0.0.1', port, agent: false, ...asked }, (answer) => {
      const { statusCode: status = 0, headers } = answer;
      let text = '';
      const end = (): void => resolve({ status, headers, body: text });
      answer.setEncoding('utf8').on('data', (piece: string) => {
        text += piece;
        if (last === null || !text.includes(last)) return;
        end();
        sent.destroy();
      });
      answer.once('end', end);
    });
    sent.once('error', reject);
    sent.end(body);
  });
}

/** What a program reads in an answer's body, by its type. */
export function contentOf({ headers, body }: RecordedAnswer): unknown {
  const type = headers['content-type']?.split(';')[0] ?? '';
  const parse = (text: string): unknown => JSON.parse(text);
  if (type.endsWith('json') && !type.endsWith('ndjson')) return parse(body);
  const lines = body.split('\n').filter((line) => line !== '');
  if (type === 'application/x-ndjson') return lines.map(parse);
  if (type === 'text/event-stream')
    return lines.map((line) => (line.startsWith('data: ') ? parse(line.slice(6)) : line));
  return body;
}
