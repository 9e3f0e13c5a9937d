import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  listConsumers,
  pauseConsumer,
  RequestError,
  resumeConsumer,
  retryConsumer,
  type LogEntry,
} from '../../../src/client';
import { Random } from '../../support/Random';
import type { Application } from './Application';
import { unanswered, type Person } from './deskChecks';
import { VISIT_AGE_MS } from './Nodes';
import { DESK_FILE, TICKETS, VISITS, type Ticket } from './programs/model';

const PERSON_EVERY_MS = 400;
const KINDS: readonly Ticket['kind'][] = ['plain', 'plain', 'waits', 'dies'];
/** The operator erases one of this many last persons, whose tickets may still wait, run or be dead. */
const ERASED_AMONG = 6;
const OPERATOR_PAUSE_MS_MAX = 3000;

/**
 * The customers and the operator of the consumer `desk`, which needs today's release on all nodes. The
 * operator revives its dead tickets, pauses it, and erases persons. A rule of retention erases their visits.
 */
export class Desk {
  readonly persons: Person[] = [];
  readonly counts = new Map<string, number>(
    ['erased persons that were in files', 'visits that the rule erased', 'pauses of the desk'].map((name) => [
      name,
      0,
    ]),
  );
  private readonly random: Random;
  /** The visits that were not seen erased or trimmed yet, the oldest first. */
  private readonly visits: LogEntry[] = [];
  private ticketCount = 0;
  private isClosed = false;
  private running: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly application: Application,
    seed: number,
  ) {
    this.random = new Random(seed, 'desk');
    writeFileSync(join(application.supervisor.folder, DESK_FILE), '');
  }

  /** Call it when the workers have started. */
  async open(): Promise<void> {
    const { supervisor, log } = this.application;
    await supervisor.until('the desk is a consumer', async () =>
      (await listConsumers(log)).consumers.some(({ name }) => name === 'desk'),
    );
    this.running = Promise.all([this.repeat(this.addPerson), this.repeat(this.operate)]).catch(
      (error: unknown) => supervisor.fail(error),
    );
  }

  /** Ends customers and operator, and waits until all tickets have their replies, and all visits are gone. */
  async close(): Promise<void> {
    const { supervisor, observer } = this.application;
    this.isClosed = true;
    await this.running;
    const left = (): string[] => unanswered(this.persons, observer.replies);
    await supervisor.until(
      'each ticket has a reply',
      () => this.revive().then(() => left().length === 0),
      () => `but not ${left().join(', ')}`,
    );
    await supervisor.until('all visits are gone', () =>
      this.checkVisits().then(() => this.visits.length === 0),
    );
  }

  /** The files of the members that have a value of an erased person, or of a visit. */
  filesWithErased(): string[] {
    const secrets = this.persons.flatMap(({ id, isErased }) => (isErased ? secretOf(id) : []));
    return this.application.nodes.filesWith([...secrets, VISIT_TEXT]);
  }

  private async repeat(work: () => Promise<void>): Promise<void> {
    while (!this.isClosed) await work();
  }

  private readonly addPerson = async (): Promise<void> => {
    const { log, supervisor } = this.application;
    const id = randomUUID();
    const tickets = this.random
      .shuffle(KINDS)
      .map((kind) => ({ number: ++this.ticketCount, kind, secret: secretOf(id) }));
    await log.appendMany(tickets.map((ticket) => ({ key: TICKETS + id, value: JSON.stringify(ticket) })));
    this.persons.push({ id, tickets, isErased: false });
    this.visits.push(await log.append(VISITS + id, VISIT_TEXT));
    await supervisor.pause(PERSON_EVERY_MS);
  };

  private readonly operate = async (): Promise<void> => {
    const { log, supervisor } = this.application;
    await supervisor.pause(this.random.below(OPERATOR_PAUSE_MS_MAX));
    const pauses = this.random.perMille(300) || this.counts.get('pauses of the desk') === 0;
    if (pauses) await insist(() => pauseConsumer(log, 'desk'));
    await this.erase(this.persons.at(-1 - this.random.below(ERASED_AMONG)));
    await this.revive();
    if (pauses) await insist(() => resumeConsumer(log, 'desk')).then(() => this.count('pauses of the desk'));
    await this.checkVisits();
  };

  private async revive(): Promise<void> {
    await insist(() => retryConsumer(this.application.log, 'desk', { dead: true }));
  }

  /** Trims soon remove the files, so they are searched as soon as all members are done. */
  private async erase(person: Person | undefined): Promise<void> {
    if (person === undefined) return;
    const { log, supervisor, nodes } = this.application;
    const files = (): string[] => nodes.filesWith([secretOf(person.id)]);
    if (files().length > 0) this.count('erased persons that were in files');
    person.isErased = true;
    await supervisor.until('all members have erased a person', async () => {
      const { notDone } = await insist(() => log.erase({ key: TICKETS + person.id }));
      return notDone.length === 0;
    });
    const left = files();
    if (left.length > 0) throw new Error(`the erased person ${person.id} is still in ${left.join(', ')}`);
  }

  private async checkVisits(): Promise<void> {
    for (let [visit] = this.visits; visit !== undefined; [visit] = this.visits) {
      const found = await this.application.log.get(visit.index).catch((error: unknown) => {
        if (error instanceof RequestError && error.code === 'TRIMMED') return null;
        throw error;
      });
      if (found !== null && found.erased !== true) return;
      if (found !== null && Date.now() < visit.createdAt + VISIT_AGE_MS)
        throw new Error(`the visit at log ${visit.index} was erased early`);
      if (found !== null) this.count('visits that the rule erased');
      this.visits.shift();
    }
  }

  private count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }
}

const VISIT_TEXT = 'a private visit';

function secretOf(person: string): string {
  return `the secret of ${person}`;
}

/** Repeats a change whose answer was lost. Each of the operator's changes is safe to repeat. */
async function insist<Result>(change: () => Promise<Result>): Promise<Result> {
  for (;;)
    try {
      return await change();
    } catch (error) {
      if (!(error instanceof RequestError && error.code === 'UNKNOWN_OUTCOME')) throw error;
    }
}
