import type { Answer } from '../support/cluster/NodeProcess';
import { healthy } from '../support/cluster/onCluster';
import { Comparison } from './Comparison';
import { contentOf } from './httpAnswers';
import { SampleCluster, type SampleRequest } from './SampleCluster';
import { foundersOf, readJson } from './samples';

/**
 * Programs read the JSON of lines and of HTTP. These lines and requests went to node 0 of a new cluster of
 * 0.8.0, in this order. Today's answers must have all that those had. New fields pass, and so do other words
 * for people.
 */

const VERSION = '0.8.0';

const LINES = readJson('lines.json', VERSION) as { line: string; answer: Answer }[];
const REQUESTS = readJson('http.json', VERSION) as {
  /** `$SINCE` and `$IDENTITY` are those of the cluster. */
  request: SampleRequest;
  /** A stream is read until it has this text. */
  last?: string;
  answer: { status: number; headers: object; body: unknown };
}[];

test('lines and HTTP requests get answers that have all fields and codes of 0.8.0', async () => {
  const nodes = await SampleCluster.create(VERSION, foundersOf(VERSION));
  const comparison = new Comparison(0);
  try {
    await nodes.start();
    await healthy(nodes.cluster);
    for (const { line, answer } of LINES) {
      await nodes.cluster.converged();
      comparison.compare(line, answer, await nodes.cluster.node(0).command(line));
    }

    const since = await nodes.log.since();
    const identity = await nodes.log.clusterIdentity();
    for (const { request, last = null, answer } of REQUESTS) {
      await nodes.cluster.converged();
      const text = JSON.stringify(request).replaceAll('$SINCE', since).replaceAll('$IDENTITY', identity);
      const now = await nodes.send(0, JSON.parse(text) as SampleRequest, last);
      comparison.compare(`${request.method} ${request.path}`, answer, { ...now, body: contentOf(now) });
    }
    expect(comparison.differences).toEqual([]);
  } finally {
    await nodes.end();
  }
});
