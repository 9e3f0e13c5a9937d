/** `mokka-cluster consumers`: shows consumers, and mends one. See docs/consumer-operations.md. */
import { ConsumerChange } from '../cli/consumers/ConsumerChange';
import {
  afterOf,
  CHANGE_OPTIONS,
  CHANGE_USAGES,
  changeOf,
  isIrreversible,
} from '../cli/consumers/consumerWords';
import { renderConsumers } from '../prompt/render/renderConsumers';
import { REMOTE_OPTIONS } from '../cli/remote/remoteCluster';
import { connectTo } from '../cli/remote/ShellRequests';
import { defineProgram, JSON_OPTION, type Output, type Shell } from '../cli/shell/Program';
import { requireOneCluster } from '../cli/shell/urlVariable';
import { DEFAULT_CLUSTER_HELP, findCluster } from '../cli/transfer/findCluster';
import { withEnding } from '../cli/transfer/transferErrors';
import { listConsumers, type LogClient } from '../client';
import { RequestError } from '../shared/requestErrors';
import { TRANSFER_FIRST_DEADLINE_MS } from '../limits/transfer';

const USAGE = `${['consumers [NAME [--after INDEX]]', ...CHANGE_USAGES.values()].map((each) => `npx mokka-cluster ${each}`).join('\n')}

Shows each consumer as of its last save. With NAME it also lists failing, paused and dead events. ? marks what is not known.
retry ends all pauses, also those of RetryLater. With INDEX or --dead, it runs dead events again instead.
skip drops a waiting or dead event, and prints it. pause lets no call start until resume.
reset forgets the progress, and runs all events from START on. remove deletes a consumer that does not run.
reset, remove, and a skip without INDEX say what will be repeated or dropped, and ask.
${DEFAULT_CLUSTER_HELP}`;

export const program = defineProgram(USAGE, {
  options: { ...CHANGE_OPTIONS, ...JSON_OPTION, ...REMOTE_OPTIONS },
  takesWords: true,
  run: async (values, words, shell) => {
    const change = changeOf(values, words);
    const after = afterOf(values, words);
    const cluster = await findCluster(values, shell.env);
    if (change !== null && isIrreversible(change)) await requireOneCluster(values, cluster, shell.env);
    await using log = connectTo(cluster, { deadline: TRANSFER_FIRST_DEADLINE_MS });
    if (change === null) return await show(log, words[0], after, shell);
    return await new ConsumerChange(log, words[1] ?? '', shell, values.yes === true).run(change);
  },
});

async function show(
  log: LogClient,
  name: string | undefined,
  after: number | undefined,
  { style }: Shell,
): Promise<Output> {
  try {
    const result = await listConsumers(log, name === undefined ? {} : { name, after });
    return { lines: renderConsumers(result, style), result };
  } catch (thrown) {
    const usage = CHANGE_USAGES.get(name ?? '');
    const isMissing = thrown instanceof RequestError && thrown.code === 'NOT_FOUND';
    throw isMissing && usage !== undefined ? withEnding(thrown, `did you mean ${usage}?`) : thrown;
  }
}
