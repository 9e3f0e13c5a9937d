/**
 * The calls and options that this process has warned of. The set stays small, because it has only names from
 * the client's own tables.
 */
const warned = new Set<string>();

/** Warns of an option that is ignored. */
export function warnOnce(subject: string, message: string): void {
  if (warned.has(subject)) return;
  warned.add(subject);
  console.warn(`mokka-cluster: ${message}. The field is ignored.`);
}
