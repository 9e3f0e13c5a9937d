/** Guards the records of consumers. This file needs no browser. */

/** The keys of the records begin with this, as in src/shared/consumers/records.ts. */
const CONSUMERS_PREFIX = '_mokka/consumers/';

/** The warning before a pair is changed; '' if it is no record. @param {string} key */
export function recordWarning(key) {
  if (!key.startsWith(CONSUMERS_PREFIX)) return '';
  return 'This is a record of a consumer. A change can make it repeat or lose events. To mend or remove it, use npx mokka-cluster consumers.';
}
