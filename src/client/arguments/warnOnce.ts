/** Each call and option that this process has warned of. The client's own names limit their number. */
const warned = new Set<string>();

/** Warns of an option that is ignored. */
export function warnOnce(subject: string, message: string): void {
  if (warned.has(subject)) return;
  warned.add(subject);
  console.warn(`mokka-cluster: ${message}. The field is ignored.`);
}
