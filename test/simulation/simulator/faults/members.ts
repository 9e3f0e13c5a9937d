import type { Random } from '../../../support/Random';
import { later, MS, type Strike } from './Fault';

/** Somebody asks a node for other members. Some of those that left are stopped after a while, the others go on. */
export function changeMembers(random: Random): Strike {
  const type = random.pick(['add', 'add', 'remove', 'replace', 'replace'] as const);
  const draw = random.below(5040);
  const asked = random.below(5040);
  const stops = random.perMille(600);
  const wait = random.between(0, 2500) * MS;
  return (cluster) => {
    const { operators } = cluster;
    const change = operators.changeOf({ type, draw });
    const running = cluster.nodes.filter((node) => cluster.processAt(node) !== null);
    const node = running[asked % Math.max(1, running.length)];
    if (change === null || node === undefined) return;
    operators.ask(node, change);
    if (stops) later(cluster, wait, () => operators.stopFormer());
  };
}

/** People copy the present cluster.json to a machine, whose next process reads it. */
export function newFile(random: Random): Strike {
  const draw = random.below(5040);
  return (cluster) => cluster.updateFile(draw % cluster.size);
}
