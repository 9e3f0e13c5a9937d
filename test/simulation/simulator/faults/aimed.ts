/**
 * Faults that wait for a transition: a node saves another register, term or level. The others learn of it within a few ms, so a
 * fault at a random time hardly ever falls in between.
 */
import type { Transition } from '../Transitions';
import type { SimulatedCluster } from '../SimulatedCluster';
import type { Random } from '../../../support/Random';
import { later, MS, type Strike } from './Fault';
import { between, cutFor } from './links';
import { wipeOne } from './wipes';

/** @param node the node that has made the transition */
type AimedStrike = (cluster: SimulatedCluster, node: number) => void;

function aim(random: Random, strike: AimedStrike): Strike {
  const transition = random.pick<Transition>([
    'voters',
    'voters',
    'voters',
    'register',
    'register',
    'term',
    'level',
  ]);
  // The first node to make a transition is a leader or a candidate. Its followers come next.
  const skipped = random.pick([0, 0, 0, 1, 2]);
  const wait = random.pick([0, 0, 0, 1, 5]) * MS;
  return (cluster) =>
    cluster.transitions.onNext(transition, skipped, (node) =>
      later(cluster, wait, () => strike(cluster, node)),
    );
}

/** Chooses the node of the transition, or any voter. */
function victimOf(random: Random): (cluster: SimulatedCluster, node: number) => number {
  const isSame = random.perMille(400);
  const draw = random.below(5040);
  return ({ voters }, node) => (isSame ? node : (voters[draw % voters.length] ?? node));
}

export function aimedCrash(random: Random): Strike {
  const choose = victimOf(random);
  const down = random.pick([1, 20, 300, 1000]) * MS;
  return aim(random, (cluster, node) => {
    const victim = choose(cluster, node);
    cluster.crash(victim);
    later(cluster, down, () => cluster.start(victim));
  });
}

export function aimedWipe(random: Random): Strike {
  const choose = victimOf(random);
  const down = random.pick([1, 20, 300]) * MS;
  return aim(random, (cluster, node) => void wipeOne(cluster, choose(cluster, node), down));
}

/**
 * Cuts the node off, with as many voters as just fail to be a majority. Then a voter of the far side changes sides, most often
 * without its disk: soon, or when the far side has elected a leader.
 */
export function aimedCut(random: Random): Strike {
  const order = random.shuffle([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  const time = random.between(600, 1500) * MS;
  const losesDisk = random.perMille(750);
  const awaitsElection = random.perMille(600);
  // A leader that does not run does not notice that it has lost its quorum.
  const freezes = random.perMille(600);
  const wait = random.between(10, 100) * MS;
  return aim(random, (cluster, node) => {
    const others = order.filter((other) => other !== node && cluster.voters.includes(other));
    const near = [node, ...others.slice(0, Math.max(0, cluster.quorum - 2))];
    const far = cluster.nodes.filter((other) => !near.includes(other));
    const mover = others.at(-1);
    if (mover === undefined) return;
    cutFor(cluster, time, between(near, far));
    if (freezes) cluster.pause(node);
    later(cluster, time, () => cluster.resume(node));
    const changeSides = (): void => {
      if (losesDisk) wipeOne(cluster, mover, MS);
      const left = far.filter((other) => other !== mover);
      cutFor(cluster, time / 2, between([mover], left));
      for (const [from, to] of between([mover], near)) cluster.network.heal(from, to);
      cluster.resume(node);
    };
    if (awaitsElection) cluster.transitions.onNext('term', 1, () => later(cluster, wait, changeSides));
    else later(cluster, wait, changeSides);
  });
}
