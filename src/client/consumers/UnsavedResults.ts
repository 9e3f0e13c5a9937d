import type { News } from './HeldEvents';

/**
 * The events that a worker has done, until a save covers them. A new leader gets them in the worker's report.
 */
export class UnsavedResults {
  /** Each with the number of the request that has sent it, the oldest first. */
  private readonly sent: { readonly number: number; readonly news: News }[] = [];

  add(number: number, news: News): void {
    if (news.done.length > 0) this.sent.push({ number, news });
  }

  savedTo(number: number): void {
    const unsaved = this.sent.findIndex((each) => each.number > number);
    this.sent.splice(0, unsaved < 0 ? Infinity : unsaved);
  }

  /** The field `unsaved` of a report. */
  format(hashOf: (key: string) => string): string {
    const lasts = new Map<string, number>();
    // A revived event comes after later ones of its key.
    for (const { news } of this.sent)
      news.keys.forEach((key, at) => lasts.set(key, Math.max(news.done[at] ?? 0, lasts.get(key) ?? 0)));
    return [...lasts].map(([key, index]) => `${hashOf(key)}:${index}`).join(' ');
  }
}
