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
    const lasts = new Map<string, number | undefined>();
    for (const { news } of this.sent) news.keys.forEach((key, at) => lasts.set(key, news.done[at]));
    return [...lasts].map(([key, index]) => `${hashOf(key)}:${index ?? 0}`).join(' ');
  }
}
