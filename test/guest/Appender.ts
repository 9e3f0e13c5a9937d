import type { Guest } from './Guest';

export const MEMBERS = [0, 1, 2];

/** Appends by curl to the three nodes in a guest, on the ports 2100 to 2102, and knows what their log must be. */
export class Appender {
  /** The values of the acknowledged appends. */
  readonly values: string[] = [];

  /** `curl` is that command with its options, up to the address of a node without its port. */
  constructor(
    private readonly guest: Guest,
    private readonly curl: string,
  ) {}

  private async ready(): Promise<void> {
    for (const member of MEMBERS)
      await this.guest.until(`node ${member} is ready`, this.ask(member, '/readyz'));
  }

  /** Appends one log at each node. An election may interrupt a try, so each append is named and repeated. */
  async append(): Promise<void> {
    await this.ready();
    for (const member of MEMBERS) {
      const value = `value-${this.values.length + 1}`;
      const since = await this.guest.run(
        `${this.ask(member, '/v1/info')} -o /dev/null -w '%header{mokka-since}'`,
      );
      const once = `-H 'Idempotency-Key: ${value}' -H 'Mokka-Since: ${since}'`;
      await this.guest.until(
        `node ${member} has stored ${value}`,
        `${this.ask(member, '/v1/log')} ${once} --json '${JSON.stringify({ key: 'key', value })}'`,
      );
      this.values.push(value);
    }
  }

  /**
   * Checks that each node has all acknowledged logs, and no other. A node refuses the read during an election.
   * Its first answer must be complete, since the leader confirms it.
   */
  async expectAll(): Promise<void> {
    await this.ready();
    for (const member of MEMBERS) {
      const page = await this.guest.until(
        `node ${member} answers a read`,
        this.ask(member, '/v1/log?from=1'),
      );
      const { logs } = JSON.parse(page) as { logs: { log: { value: { value: string } } }[] };
      expect(logs.map(({ log }) => log.value.value)).toEqual(this.values);
    }
  }

  private ask(member: number, path: string): string {
    return `curl -sS --fail-with-body --max-time 60 ${this.curl}:${2100 + member}'${path}'`;
  }
}
