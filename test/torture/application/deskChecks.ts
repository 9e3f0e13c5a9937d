/** Checks the replies to tickets against what the {@link Desk} has appended and erased. */
import { repeated, without, type Offenders } from './compare';
import type { Ticket } from './programs/model';

export interface Person {
  readonly id: string;
  readonly tickets: readonly Ticket[];
  /** Set before its erasure begins. */
  isErased: boolean;
}

export interface Reply {
  readonly person: string;
  readonly number: number;
}

/** The tickets that must get a reply, and have none. */
export function unanswered(persons: readonly Person[], replies: readonly Reply[]): string[] {
  const due = persons.flatMap(({ tickets, isErased }) => (isErased ? [] : tickets));
  return without(numbersOf(due), numbersOf(replies));
}

export function deskOffenders(persons: readonly Person[], replies: readonly Reply[]): Offenders {
  const tickets = persons.flatMap((person) => person.tickets);
  // A revived ticket runs after the later ones of its key.
  const dying = new Set(numbersOf(tickets.filter(({ kind }) => kind === 'dies')));
  const inOrder = replies.filter(({ number }) => !dying.has(String(number)));
  return {
    'tickets without a reply': unanswered(persons, replies),
    'tickets with a second reply': repeated(numbersOf(replies)),
    'replies without a ticket': without(numbersOf(replies), numbersOf(tickets)),
    'persons whose replies are out of order': [...Map.groupBy(inOrder, ({ person }) => person)]
      .filter(([, own]) => own.some(({ number }, at) => number < (own[at - 1]?.number ?? 0)))
      .map(([person]) => person),
  };
}

function numbersOf(items: readonly { readonly number: number }[]): string[] {
  return items.map(({ number }) => String(number));
}
