/** Matches the result of {@link indexName}. */
export const INDEX_NAME = /^\d{20}$/;

/** An entry's index as the name of a file. Such names sort in the order of the log. */
export function indexName(index: number): string {
  return String(index).padStart(20, '0');
}
