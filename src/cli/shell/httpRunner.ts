import { escapeControls } from '../../text/escapeControls';
import { trimmedNote } from '../../prompt/commands/keyCommands';
import type { TailedList } from '../../prompt/commands/tailCommands';
import { ClusterOverHttp } from '../remote/ClusterOverHttp';
import type { RemoteCluster } from '../remote/remoteCluster';
import type { CommandRunner } from './CommandRunner';

/** Runs commands in this process, on a cluster over HTTP. */
export function httpRunner(cluster: RemoteCluster): CommandRunner {
  // Commands with the same signal, as the pages of a list, share their connections.
  const clusters = new WeakMap<AbortSignal, ClusterOverHttp>();
  return {
    run: async ({ command, given }, signal) => {
      const shared = clusters.get(signal) ?? new ClusterOverHttp(cluster, signal);
      clusters.set(signal, shared);
      return await command.run(shared.context, given);
    },
    info: (signal) => new ClusterOverHttp(cluster, signal).getDb().getState().getInfo(),
    follow: async ({ command, given }, { from, identity, key, prefix, show, notify }, signal) => {
      const { client, context } = new ClusterOverHttp(cluster, signal, (why) =>
        notify(escapeControls(`${why}; waiting for a node (Ctrl-C to stop)`)),
      );
      if (from === null && prefix === undefined) {
        const first = (await command.run(context, given)) as TailedList;
        trimmedNote(first.floor).forEach((note) => notify(note));
        await show(first.logs);
        from = first.next;
      }
      const keys = key === undefined ? { keyPrefix: prefix ?? '' } : { key };
      const logs = client.follow({ from: from ?? 'end', identity, ...keys, signal });
      for await (const entry of logs) await show([entry]);
    },
  };
}
