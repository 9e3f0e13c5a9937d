import type { SimulatedCluster } from '../simulator/SimulatedCluster';
import { MS } from './ClientProcess';
import type { ClientNetwork } from './network/ClientNetwork';
import type { Connection } from './network/Connection';
import { SimulatedServer } from './network/SimulatedServer';
import type { Undo } from './wrap';

/** The targets of a fault. */
export interface Target {
  readonly cluster: SimulatedCluster;
  readonly networks: readonly ClientNetwork[];
  readonly node: number;
  /** When the fault ends, µs. */
  readonly endsAt: number;
  /** The fault strikes now, so the client's times count anew. */
  readonly strikes: () => void;
}

export interface Fault {
  readonly name: string;
  /** The client's times do not count while it lasts. `outage`: no call can succeed. `pause`: no program runs. */
  readonly excuse?: 'outage' | 'pause';
  /** Whether no entry can be committed while it lasts. */
  readonly stopsCluster?: true;
  /** Returns what ends it. */
  begin(target: Target): Undo;
}

const NOTHING: Undo = () => undefined;

export const FAULTS: readonly Fault[] = [
  { name: 'frozen', begin: freeze },
  { name: 'killed', begin: kill },
  { name: 'stopped', begin: stop },
  { name: 'out of reach of the programs', begin: hide },
  { name: 'black-holed', begin: together(hide, cutOutgoing, cutIncoming) },
  { name: 'without power', begin: together(hide, cutOutgoing, cutIncoming, kill) },
  { name: 'cut off', begin: together(cutOutgoing, cutIncoming) },
  { name: 'cannot send to its peers', begin: cutOutgoing },
  { name: 'cannot hear its peers', begin: cutIncoming },
  { name: 'full, if it follows', begin: fill },
  { name: 'silent connections', begin: silence },
  { name: 'a lost answer', begin: atNextAnswer((connection) => connection.reset()) },
  { name: 'a late answer', begin: atNextAnswer(({ down }, { endsAt }) => (down.silentUntil = endsAt)) },
  { name: 'late requests, and all stores are full', excuse: 'outage', begin: refuseSecondTries },
  { name: 'a lost answer, and its program is paused', excuse: 'pause', begin: atOneProgram(delaySecondTry) },
  { name: 'all requests get 429', excuse: 'outage', begin: limitRate },
  { name: 'the programs are paused', excuse: 'pause', begin: pausePrograms },
];

/** Schedules with locks have these too. */
export const LOCK_FAULTS: readonly Fault[] = [
  { name: 'all nodes are killed', excuse: 'outage', stopsCluster: true, begin: atNodes(3, kill) },
  { name: 'all nodes are frozen', excuse: 'outage', stopsCluster: true, begin: atNodes(3, freeze) },
  { name: 'two nodes are killed', excuse: 'outage', stopsCluster: true, begin: atNodes(2, kill) },
  { name: 'two nodes are frozen', excuse: 'outage', stopsCluster: true, begin: atNodes(2, freeze) },
  { name: 'one program is paused', excuse: 'pause', begin: atOneProgram(pausePrograms) },
  { name: 'one program gets no answers', excuse: 'outage', begin: atOneProgram(delayAnswers) },
  {
    name: 'the requests of one program are late',
    excuse: 'outage',
    begin: atOneProgram(atNodes(3, together(hide, silence))),
  },
  { name: 'the programs’ wall clocks jump', begin: moveClocks },
];

/** Schedules with a consumer have all faults above, and these. */
export const CONSUMER_FAULTS: readonly Fault[] = [
  { name: 'all stores are full', excuse: 'outage', begin: fillAll },
  {
    name: 'one program has late requests, and all stores are full',
    excuse: 'outage',
    begin: atOneProgram(refuseSecondTries),
  },
];

function atNodes(count: number, begin: Fault['begin']): Fault['begin'] {
  return together(
    ...Array.from(
      { length: count },
      (_, at) => (target: Target) => begin({ ...target, node: (target.node + at) % 3 }),
    ),
  );
}

function atOneProgram(begin: Fault['begin']): Fault['begin'] {
  return (target) =>
    begin({ ...target, networks: target.networks.filter((_, number) => number === target.node % 2) });
}

/** The next answer is late, by 600 ms if it is that of a renewal. No later request gets through. */
function delayAnswers(target: Target): Undo {
  const { cluster } = target;
  let show = NOTHING;
  const end = atNextAnswer(({ down, answer }) => {
    down.silentUntil =
      answer?.request.includes('/v1/renew') === true ? cluster.now + 600 * MS : target.endsAt;
    show = limitRate(target);
  })(target);
  return () => {
    end();
    show();
  };
}

function moveClocks({ networks, node }: Target): Undo {
  for (const { program } of networks) {
    program.wallAhead += node % 2 === 0 ? 3_600_000 : -3_600_000;
    program.mostAhead = Math.max(program.mostAhead, program.wallAhead);
  }
  return NOTHING;
}

function together(...faults: readonly Fault['begin'][]): Fault['begin'] {
  return (target) => {
    const ends = faults.map((begin) => begin(target));
    return () => ends.forEach((end) => end());
  };
}

function freeze({ cluster, node }: Target): Undo {
  cluster.pause(node);
  return () => cluster.resume(node);
}

export function kill(target: Target): Undo {
  const { cluster, node } = target;
  cluster.crash(node);
  for (const connection of connectionsOf(target)) connection.reset();
  return () => cluster.start(node);
}

/** The server ends its requests before the process ends. */
function stop(target: Target): Undo {
  const { cluster, node } = target;
  const process = cluster.processAt(node);
  const exit = (): void => {
    if (cluster.processAt(node) !== process) return;
    target.strikes();
    kill(target);
  };
  process?.handle(() => {
    void SimulatedServer.of(process, cluster)
      .stop()
      .then(() => cluster.at(cluster.now + MS, exit));
  });
  return () => {
    exit();
    cluster.start(node);
  };
}

function hide({ networks, node }: Target): Undo {
  for (const { blackHoles } of networks) blackHoles.add(node);
  return () => networks.forEach(({ blackHoles }) => blackHoles.delete(node));
}

function cutOutgoing({ cluster, node }: Target): Undo {
  const peers = cluster.nodes.filter((peer) => peer !== node);
  for (const peer of peers) cluster.network.cut(node, peer);
  return () => peers.forEach((peer) => cluster.network.heal(node, peer));
}

function cutIncoming({ cluster, node }: Target): Undo {
  const peers = cluster.nodes.filter((peer) => peer !== node);
  for (const peer of peers) cluster.network.cut(peer, node);
  return () => peers.forEach((peer) => cluster.network.heal(peer, node));
}

function fill({ cluster, node }: Target): Undo {
  if (node === cluster.leader) return NOTHING;
  const { disk } = cluster.machine(node);
  disk.room = 'none';
  return () => (disk.room = 'some');
}

/** As when a firewall forgets the open connections: new ones work. Their requests arrive when the fault ends. */
function silence(target: Target): Undo {
  for (const { up, down } of connectionsOf(target)) up.silentUntil = down.silentUntil = target.endsAt;
  return NOTHING;
}

/** Strikes the next answer to an append of each program, at whichever node. */
function atNextAnswer(strike: (connection: Connection, target: Target) => void): Fault['begin'] {
  return (target) => {
    for (const network of target.networks)
      network.onAnswer = (connection) => {
        if (connection.answer?.request.startsWith('POST') !== true) return;
        network.onAnswer = NOTHING;
        network.program.note(`${connection.name} is struck`);
        target.strikes();
        strike(connection, target);
      };
    return () => target.networks.forEach((network) => (network.onAnswer = NOTHING));
  };
}

/** Second tries are refused for good. The first ones arrive when the stores take logs again. */
function refuseSecondTries(target: Target): Undo {
  const { networks, endsAt } = target;
  for (const { up } of networks.flatMap(({ open }) => open)) up.silentUntil = endsAt + 300 * MS;
  return fillAll(target);
}

function fillAll({ cluster }: Target): Undo {
  for (const { disk } of cluster.machines) disk.room = 'full';
  return () => cluster.machines.forEach(({ disk }) => (disk.room = 'some'));
}

/** The other program goes on, so the log grows between two tries of an append. */
function delaySecondTry(target: Target): Undo {
  let resume = NOTHING;
  const end = atNextAnswer((connection) => {
    connection.reset();
    resume = pausePrograms(target);
  })(target);
  return () => {
    end();
    resume();
  };
}

function limitRate({ networks }: Target): Undo {
  for (const network of networks) network.limitsRate = true;
  return () => networks.forEach((network) => (network.limitsRate = false));
}

function pausePrograms({ networks }: Target): Undo {
  for (const { program } of networks) program.isPaused = true;
  return () => networks.forEach(({ program }) => program.resume());
}

function connectionsOf({ networks, node }: Target): Connection[] {
  return networks.flatMap(({ open }) => open).filter((connection) => connection.node === node);
}
