import { connect, type LogClient } from '../../../src/client';
import type { Cluster } from '../../support/cluster/Cluster';
import type { BackupOutcome } from './backupChecks';
import { Backups } from './Backups';
import type { Outcome } from './checks';
import { without } from './compare';
import { Desk } from './Desk';
import { History } from './History';
import { MEMBERS, Nodes } from './Nodes';
import { Observer } from './Observer';
import {
  ACKNOWLEDGED_FILE,
  ANSWERS_FILE,
  BATCHES_FILE,
  DESK_FILE,
  ITEMS,
  MAILS_FILE,
  REMIND_AFTER_MS,
  REMINDERS_FILE,
  SOLD,
  type Batch,
  type Reminder,
} from './programs/model';
import { PYTHON_STARTED, writePythonDesk } from './pythonDesk';
import { prepareReleases } from './releases';
import { launchOf, Service, type Launch, type ProgramName } from './Service';
import { Supervisor } from './Supervisor';
import { followEveryLog } from '../../support/withRecords';

/** The nodes, the programs, the backups, and an observer of their log. */
export class Application {
  readonly observer = new Observer();
  readonly supervisor: Supervisor;
  readonly nodes: Nodes;
  readonly services: Readonly<Record<Exclude<ProgramName, 'desk'>, Service>>;
  /** The services that run by now. */
  readonly running: Service[];
  readonly desk: Desk;
  private readonly deskServices: readonly Service[];
  readonly log: LogClient;
  readonly history: History;
  readonly backups: Backups;

  constructor(cluster: Cluster, { logs, seed }: { logs: number; seed: number }) {
    this.supervisor = new Supervisor(cluster.dataDirectory, logs);
    const releases = prepareReleases(cluster.dataDirectory);
    this.nodes = new Nodes(cluster, this.supervisor, releases);
    const { endpoints, token } = this.nodes;
    this.log = connect({ endpoints, token });
    this.history = new History(logs, this.log, this.supervisor);
    this.backups = new Backups(this.nodes, this.observer, this.supervisor, seed);
    const env = {
      MOKKA_URL: endpoints.join(','),
      MOKKA_TOKEN: token,
      PAST_ORDER_COUNT: String(this.history.orders),
    };
    const service = (name: ProgramName): Service =>
      new Service(name, this.supervisor, (version) => launchOf(name, releases[version]), env);
    this.services = {
      shop: service('shop'),
      mailer: service('mailer'),
      sales: service('sales'),
      billing: service('billing'),
      clerk: service('clerk'),
      reminder: service('reminder'),
      audit: service('audit'),
    };
    this.running = Object.values(this.services);
    this.desk = new Desk(this, seed);
    const command = ['python3', writePythonDesk(this.supervisor.folder)];
    const python = (_: unknown, instance: number): Launch => ({
      command,
      started: PYTHON_STARTED,
      env: { URL: endpoints[instance], TOKEN: token },
    });
    this.deskServices = [
      new Service('desk', this.supervisor, () => launchOf('desk', releases.today), env),
      new Service('python', this.supervisor, python, {}),
    ];
  }

  /** Starts the nodes, and writes the history. */
  async prepare(): Promise<void> {
    const { nodes, history, observer, supervisor } = this;
    nodes.segmentBytes = history.segmentBytes;
    for (const index of MEMBERS) nodes.start(index);
    await nodes.healthy();
    observer.read(followEveryLog(this.log)).catch((error: unknown) => supervisor.fail(error));
    await history.write();
    await supervisor.untilLogIsRead(
      'the observer reads the history',
      () => observer.lastIndex >= history.lastIndex,
    );
  }

  async start(): Promise<void> {
    const { supervisor } = this;
    await Promise.all(Object.values(this.services).map((service) => service.startAll()));
    this.backups.start();
    await supervisor.untilLogIsRead(
      'the consumers of orders search past the history',
      () => this.sold > 0 && supervisor.linesOf(MAILS_FILE).length > 0 && this.reminded.length > 0,
    );
  }

  /** Call it when all nodes run today's release. */
  async openDesk(): Promise<void> {
    await Promise.all(this.deskServices.map((service) => service.startAll()));
    this.running.push(...this.deskServices);
    await this.desk.open();
  }

  /** Waits for a new order and a new claim, and until the programs have handled all orders up to it. */
  async working(): Promise<void> {
    const { supervisor, observer, history } = this;
    const { orders, claims, events } = observer;
    await this.observed();
    const before = { orders: orders.length, claims: claims.length, audited: this.audited };
    await supervisor.until('a shop places an order', () => orders.length > before.orders);
    // Faults shall meet the audit inside the history, so there it only has to get on.
    const due = before.audited < history.lastIndex ? before.audited + 1 : (events.at(-1) ?? 0);
    // Waiting for the reminders of the newest orders would make each round longer by their age.
    const oldBefore = Date.now() - 2 * REMIND_AFTER_MS;
    await this.ordersHandled(orders.filter(({ createdAt }) => createdAt < oldBefore).length);
    await supervisor.until(`the audit reaches log ${due}`, () => this.audited >= due);
    await supervisor.until('a clerk stores a claim', () => claims.length > before.claims);
  }

  /** Closes the shops, lets the other programs finish, and stops them. */
  async finish(): Promise<Omit<Outcome, 'counts' | keyof BackupOutcome>> {
    const { supervisor, observer, nodes } = this;
    const { shop, clerk, ...others } = this.services;
    await this.desk.close();
    await Promise.all([shop.stopAll(), clerk.stopAll(), this.backups.stop()]);
    await this.observed();
    await this.ordersHandled(observer.orders.length);
    await supervisor.until(
      'the audit reaches the last event',
      () => this.audited >= (observer.events.at(-1) ?? 0),
    );
    await Promise.all([...Object.values(others), ...this.deskServices].map((service) => service.stopAll()));
    await this.observed();
    await supervisor.until(
      'all sessions and locks are gone',
      () => observer.expiring.size === 0,
      () => [...observer.expiring].join(', '),
    );
    await nodes.healthy(observer.lastIndex);
    return {
      log: observer,
      members: await Promise.all(MEMBERS.map((index) => nodes.stateOf(index))),
      acknowledged: supervisor.linesOf(ACKNOWLEDGED_FILE),
      mails: supervisor.linesOf(MAILS_FILE),
      reminders: supervisor.recordsOf(REMINDERS_FILE),
      batches: supervisor.recordsOf(BATCHES_FILE),
      answers: supervisor.recordsOf(ANSWERS_FILE),
      persons: this.desk.persons,
      deskLines: supervisor.linesOf(DESK_FILE),
      filesWithErased: this.desk.filesWithErased(),
    };
  }

  async end(): Promise<void> {
    await Promise.all([this.log.close(), this.supervisor.end()]);
  }

  /** Waits until the observer has read all logs that are committed now. */
  async observed(): Promise<void> {
    const { next } = await this.log.entries({ from: 'end' });
    await this.supervisor.until('the observer reaches the end', () => this.observer.lastIndex >= next - 1);
  }

  private get sold(): number {
    return ITEMS.reduce((sum, item) => sum + Number(this.observer.pairs.get(SOLD + item) ?? 0), 0);
  }

  /** The id of the order of each reminder. */
  private get reminded(): string[] {
    return this.supervisor.recordsOf<Reminder>(REMINDERS_FILE).map(({ id }) => id);
  }

  /** The last event of the latest batch. */
  private get audited(): number {
    const line = this.supervisor.linesOf(BATCHES_FILE).at(-1);
    return line === undefined ? 0 : ((JSON.parse(line) as Batch).ranges.at(-1)?.[1] ?? 0);
  }

  /** Only the first `remindedOrders` need their reminder. */
  private async ordersHandled(remindedOrders: number): Promise<void> {
    const { supervisor, observer } = this;
    const all = observer.orders.map(({ id }) => id);
    const ordered = observer.orders.reduce((sum, { quantity }) => sum + quantity, 0);
    const eachHas = (what: string, done: () => readonly string[], ids = all): Promise<void> =>
      supervisor.until(
        `each order has ${what}`,
        () => without(ids, done()).length === 0,
        () => `but not ${String(without(ids, done())[0])}`,
      );
    // On a busy machine, each sample blocks the programs. Then this consumer runs one call at a time, and lags.
    for (let last = this.sold; last < ordered; last = this.sold)
      await supervisor.until(
        `the read model gets on from ${last} towards ${ordered}`,
        () => this.sold > last,
      );
    await eachHas('an invoice', () => observer.invoices);
    await eachHas('a mail', () => supervisor.linesOf(MAILS_FILE));
    await eachHas('a reminder', () => this.reminded, all.slice(0, remindedOrders));
  }
}
