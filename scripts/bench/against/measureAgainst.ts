import { ROOT } from '../cluster/BenchNode';
import type { Run } from '../Run';
import { buildOf } from './commitBuild';
import { loadsOf, type PairedLoad } from './loads';
import { Side } from './Side';
import { type Both, inOrder, rowOf, takeTurns } from './turns';

const SHORT_HASH_LENGTH = 8;

/** `--against`: the working tree beside a commit. Each round has a new pair of clusters that run at once. */
export async function measureAgainst(run: Run, hash: string): Promise<void> {
  const names = { now: 'the working tree', before: hash.slice(0, SHORT_HASH_LENGTH) };
  const builds = { now: ROOT, before: await buildOf(hash, run) };
  const loads = run.options.againstRows.flatMap((row) => loadsOf(row, run.options));
  const results = new Map<PairedLoad, Both<number>[][]>(loads.map((load) => [load, []]));
  for (let round = 1; round <= run.options.rounds; round++) {
    const sides = await inOrder(round, (side) => Side.start(names[side], builds[side], run));
    for (const [load, rounds] of results) {
      const what = `round ${round} of ${run.options.rounds}, ${load.name}`;
      run.progress.show(what);
      await inOrder(round, (side) => sides[side].begin(load));
      const turns = await takeTurns(load, round, (side) => sides[side].turn());
      const keptLeader = await inOrder(round, (side) => sides[side].finish());
      if (keptLeader.now && keptLeader.before) rounds.push(turns);
      else
        run.progress.note(
          `${what} is left out: the nodes of ${keptLeader.now ? names.before : names.now} had an election`,
        );
    }
    await inOrder(round, (side) => sides[side].end());
  }
  for (const [load, rounds] of results) run.report(rowOf(load, names.before, rounds));
}
