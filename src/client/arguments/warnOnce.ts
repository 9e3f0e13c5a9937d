/** The options that a process warns of. That is more than the client's own tables name. */
const CLIENT_OPTION_WARNINGS_MAX = 1000;

/** The calls and options that this process has warned of. */
const warned = new Set<string>();

/** Warns of an option that does not do what its caller may expect. */
export function warnOnce(subject: string, message: string, outcome = 'The field is ignored'): void {
  if (warned.has(subject) || warned.size >= CLIENT_OPTION_WARNINGS_MAX) return;
  warned.add(subject);
  console.warn(`mokka-cluster: ${message}. ${outcome}.`);
}
