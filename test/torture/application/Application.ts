import { connect, type LogClient } from '../../../src/client';
import type { Cluster } from '../../support/cluster/Cluster';
import { without, type Outcome } from './checks';
import { MEMBERS, Nodes } from './Nodes';
import { Observer } from './Observer';
import { ACKNOWLEDGED_FILE, ITEMS, MAILS_FILE, SOLD } from './programs/model';
import { Service, type ProgramName } from './Service';
import { Supervisor } from './Supervisor';

/** The nodes, the programs, and an observer of their log. */
export class Application {
  readonly observer = new Observer();
  readonly supervisor: Supervisor;
  readonly nodes: Nodes;
  readonly services: Readonly<Record<ProgramName, Service>>;
  readonly log: LogClient;

  constructor(cluster: Cluster) {
    this.supervisor = new Supervisor(cluster.dataDirectory);
    this.nodes = new Nodes(cluster, this.supervisor);
    const { endpoints, token } = this.nodes;
    this.log = connect({ endpoints, token });
    const env = { MOKKA_URL: endpoints.join(','), MOKKA_TOKEN: token };
    const service = (name: ProgramName): Service => new Service(name, this.supervisor, env);
    this.services = {
      shop: service('shop'),
      mailer: service('mailer'),
      sales: service('sales'),
      billing: service('billing'),
    };
  }

  async start(): Promise<void> {
    for (const index of MEMBERS) this.nodes.start(index);
    await this.nodes.healthy();
    this.observer.read(this.log.follow()).catch((error: unknown) => this.supervisor.fail(error));
    await Promise.all(Object.values(this.services).map((service) => service.startAll()));
  }

  /** Waits for a new order, and until the programs have handled all orders up to it. */
  async working(): Promise<void> {
    const { orders } = this.observer;
    await this.observed();
    const before = orders.length;
    await this.supervisor.until('a shop places an order', () => orders.length > before);
    await this.ordersHandled();
  }

  /** Closes the shops, lets the other programs finish, and stops them. */
  async finish(): Promise<Omit<Outcome, 'counts'>> {
    const { supervisor, observer, nodes } = this;
    const { shop, ...others } = this.services;
    await shop.stopAll();
    await this.observed();
    await this.ordersHandled();
    await Promise.all(Object.values(others).map((service) => service.stopAll()));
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
    };
  }

  async end(): Promise<void> {
    await Promise.all([this.log.close(), this.supervisor.end()]);
  }

  /** Waits until the observer has read all logs that are committed now. */
  private async observed(): Promise<void> {
    const { next } = await this.log.entries({ from: 'end' });
    await this.supervisor.until('the observer reaches the end', () => this.observer.lastIndex >= next - 1);
  }

  private async ordersHandled(): Promise<void> {
    const { supervisor, observer } = this;
    const ids = observer.orders.map(({ id }) => id);
    const ordered = observer.orders.reduce((sum, { quantity }) => sum + quantity, 0);
    const sold = (): number =>
      ITEMS.reduce((sum, item) => sum + Number(observer.pairs.get(SOLD + item) ?? 0), 0);
    const eachHas = (what: string, done: () => readonly string[]): Promise<void> =>
      supervisor.until(
        `each order has ${what}`,
        () => without(ids, done()).length === 0,
        () => `but not ${String(without(ids, done())[0])}`,
      );
    await supervisor.until(
      `the read model counts ${ordered}`,
      () => sold() >= ordered,
      () => `but only ${sold()}`,
    );
    await eachHas('an invoice', () => observer.invoices);
    await eachHas('a mail', () => supervisor.linesOf(MAILS_FILE));
  }
}
