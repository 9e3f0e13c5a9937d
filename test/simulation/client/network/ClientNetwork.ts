import type { OutgoingRequest, Transfer, Transport } from '../../../../src/client/transports/Transport';
import type { Random } from '../../../support/Random';
import { MS, type ClientProcess } from '../ClientProcess';
import type { Profile } from '../profiles';
import { Connection, type ConnectionSurroundings } from './Connection';
import { Pipe, type Link } from './Pipe';

const BALANCER = 'http://balancer.invalid';

/** The way from one program to the nodes. As the agent of `node:http`, it takes the idle connection that was used last. */
export class ClientNetwork implements ConnectionSurroundings {
  readonly hasBalancer: boolean;
  readonly urls: readonly string[];
  /** Nodes that no packet reaches or leaves. */
  readonly blackHoles = new Set<number>();
  limitsRate = false;
  onAnswer: (connection: Connection) => void = () => undefined;
  onRequest: (url: URL, connection: Connection) => void = () => undefined;
  /** Called with each part of a request's body. */
  onBody: (text: string, request: OutgoingRequest) => void = () => undefined;
  /** The number of requests for a stream of logs, and of those whose head has reached the client. */
  streamsRequested = 0;
  streamsOpened = 0;
  private connections: Connection[] = [];
  private made = 0;
  private readonly up: Link;
  private readonly down: Link;

  constructor(
    readonly program: ClientProcess,
    { hasBalancer, roundTrip, bytesPerMs }: Profile,
    random: Random,
  ) {
    this.hasBalancer = hasBalancer;
    this.urls = hasBalancer ? [BALANCER] : program.cluster.nodes.map((node) => `http://node${node}.invalid`);
    const delay = (): number => Math.round(roundTrip * MS * (0.45 + random.fraction() / 20));
    this.up = { bytesPerMs, delay, busyUntil: 0 };
    this.down = { ...this.up };
  }

  get open(): readonly Connection[] {
    return (this.connections = this.connections.filter(({ isClosed }) => !isClosed));
  }

  readonly transport: Transport = (address, request) => {
    const url = new URL(address);
    const idle = this.open.filter(({ origin, answer }) => origin === url.origin && answer === null);
    if (request.reconnects === true) for (const each of idle.splice(0)) each.close('closed while idle');
    const connection = idle.sort((a, b) => a.idleSince - b.idleSince).at(-1) ?? this.connect(url.origin);
    this.onRequest(url, connection);
    const transfer = connection.send(url, request, (text) => this.onBody(text, request));
    if (url.searchParams.has('follow')) this.countStream(transfer);
    return transfer;
  };

  private countStream({ head }: Transfer): void {
    this.streamsRequested++;
    head.then(() => this.streamsOpened++).catch(() => undefined);
  }

  private connect(origin: string): Connection {
    const { cluster } = this.program;
    const number = ++this.made;
    // The balancer takes the nodes in turn, and leaves out only those whose ports are closed.
    const running = cluster.nodes.filter((each) => cluster.processAt(each) !== null);
    const node = origin === BALANCER ? (running[number % running.length] ?? 0) : this.urls.indexOf(origin);
    const pipe = (link: Link): Pipe => new Pipe(cluster, link, () => this.blackHoles.has(node));
    const name = `#${number} to node ${node}`;
    const connection = new Connection(name, origin, node, pipe(this.up), pipe(this.down), this);
    this.connections.push(connection);
    return connection;
  }
}
