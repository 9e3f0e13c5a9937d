/** Words about a consumer, for the messages of both its instances and the nodes. */
import { RequestError } from '../requestErrors';
import { MISSING_PROGRESS, type RecordFault } from './records';

/** For messages: `the consumer "mailer"`. */
export function theConsumer({ name }: { readonly name: string }): string {
  return `the consumer ${JSON.stringify(name)}`;
}

/** For messages: a command that a person can paste into a shell, whatever the consumer's name is. */
export function commandFor(action: string, name: string, option = ''): string {
  const word = /^[\w./-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`;
  const words = !name.startsWith('-')
    ? [word, option]
    : option.startsWith('-')
      ? [option, '--', word]
      : ['--', word, option];
  return ['mokka-cluster consumers', action, ...words].filter((each) => each !== '').join(' ');
}

/** As `consumers` shows it: `progress is missing`. */
export function describeFault({ record, flaw }: RecordFault): string {
  return `${record} is ${flaw}`;
}

/** A fault with its way out. */
export function faultAdvice(name: string, fault: RecordFault): string {
  const cause = `its record ${describeFault(fault)}`;
  if (fault.flaw === 'of a later version') return `${cause}: upgrade mokka-cluster`;
  if (fault.record === 'control') return `${cause}: run ${commandFor('remove', name)}`;
  const origin = fault.flaw === 'missing' ? ', as after an import' : '';
  return `${cause}${origin}: choose an index, a time or end, and run ${commandFor('reset', name, '--from START')}`;
}

/** The refusal of a change, for a consumer that has a fault. */
export function unusable({
  name,
  fault,
}: {
  readonly name: string;
  readonly fault: RecordFault | null;
}): RequestError {
  const message = `${theConsumer({ name })} was not changed, because ${faultAdvice(name, fault ?? MISSING_PROGRESS)}`;
  return new RequestError('CHANGE_REFUSED', message);
}

export function wasRemoved(consumer: { readonly name: string }): RequestError {
  return new RequestError(
    'NOT_FOUND',
    `${theConsumer(consumer)} was removed while this instance ran: a new start begins at the option from, or else at the first log`,
  );
}

export function noSuchConsumer(name: string): RequestError {
  return new RequestError(
    'NOT_FOUND',
    `there is no consumer ${JSON.stringify(name)}: mokka-cluster consumers lists them`,
  );
}
