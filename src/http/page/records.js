/** Guards the records of consumers. This file needs no browser. */

/** The keys of the records begin with one of these, as in src/shared/consumers/records.ts. */
const PREFIXES = ['_mokka/consumers/', '_mokka/events/'];

/** The warning before a pair is changed; '' if it is no record. @param {string} key */
export function recordWarning(key) {
  if (!PREFIXES.some((prefix) => key.startsWith(prefix))) return '';
  return 'This is a record of a consumer. A change can make it repeat or lose events. To mend or remove it, use npx mokka-cluster consumers.';
}
